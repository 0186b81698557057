package io.walrus.node.storage.producer;

import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.ProducerSequence;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Which numbered entries one segment has, or is about to have, and where.
 *
 * <p>A producer's entries come into a segment without a gap: after one that was refused, those
 * behind it are refused too, until it is sent again. Of each producer the last {@value
 * #SEQUENCES_MAX} are known, and at least the last five batches. Those batches are enough for a
 * Kafka producer, which never has more in flight. A {@link ProducerHistory} adds what the topic's
 * earlier segments have.
 *
 * <p>Once a {@link ProducerEpoch} has entries, the earlier epochs of its producer are fenced. That
 * follows from the entries alone, so it needs no state of its own.
 *
 * <p>Any thread; the lock is held for a look-up.
 */
public final class ProducerTable {

    /** A segment takes no more producers than this. */
    static final int PRODUCERS_MAX = 10_000;

    /** More than a client has in flight on one connection. */
    static final int SEQUENCES_MAX = 8_192;

    /** The memory of a run, with the reference to it. */
    static final long RUN_BYTES = 40;

    /** One run more than a producer needs, because the log may still refuse the last one. */
    private static final int RUNS_KEPT = ProducerHistory.RUNS_MIN + 1;

    private static final long LINE_BYTES = 200 + RUNS_KEPT * RUN_BYTES;

    /**
     * A segment ends after this many conditional appends have expected an offset beyond its end.
     */
    private static final int PREMATURE_MAX = 1_000;

    private static final long PREMATURE_BYTES = 128;

    private static final long NOT_YET = -1;
    private static final long NO_EPOCH = -1;

    /** Kafka's sequence numbers wrap from 2^31 - 1 to 0. */
    private static final long WRAP = 1L << 31;

    /** What the table says of entries that come. */
    public enum Look {
        /** They are the next ones. */
        NEXT,
        /** The first one is here, or under way. */
        KNOWN,
        /** The first one is in an earlier segment. */
        EARLIER,
        /** One before them is missing. */
        GAP,
        /** A later one was taken, this one was not. */
        OVERTAKEN,
        /** Too old to tell. */
        FORGOTTEN,
        /** A later epoch of their producer has entries. */
        FENCED
    }

    /** Entries in a row, by number and by offset. */
    public static final class Run {
        private final long sequence;
        private int count;
        private long offset = NOT_YET;

        private Run(long sequence, int count) {
            this.sequence = sequence;
            this.count = count;
        }

        private long end() {
            return sequence + count;
        }

        private boolean isFollowedBy(Run next) {
            return offset != NOT_YET
                    && next.offset == offset + count
                    && next.sequence == end()
                    && (long) count + next.count <= SEQUENCES_MAX / 2;
        }
    }

    /** One producer's entries, in the order of their numbers. */
    private static final class Line {
        private final Deque<Run> runs = new ArrayDeque<>(RUNS_KEPT + 1);
        private long next;
        private long forgottenEnd;
        private long undoneStart = Long.MAX_VALUE;
        private boolean isKafka;
        private long transaction;
        private long idleSinceMillis = ProducerHistory.UNDATED;

        int extraRuns() {
            return Math.max(0, runs.size() - RUNS_KEPT);
        }

        Run holding(long sequence) {
            for (Iterator<Run> last = runs.descendingIterator(); last.hasNext(); ) {
                Run run = last.next();
                if (run.sequence <= sequence) {
                    return sequence < run.end() ? run : null;
                }
            }
            return null;
        }
    }

    private record Condition(ProducerSequence first, long expectedOffset) {}

    private final NavigableMap<Long, Line> lines = new TreeMap<>();

    /** The appends that expected an offset beyond the end, with the end that each of them found. */
    private final Map<Condition, Long> premature = new HashMap<>();

    private final SegmentTransactions transactions = new SegmentTransactions();

    /** The sum of {@link Line#extraRuns}. */
    private long extraRuns;

    public synchronized boolean isFull() {
        return lines.size() >= PRODUCERS_MAX
                || transactions.isFull()
                || premature.size() >= PREMATURE_MAX;
    }

    /** The memory for the last batches of every producer. */
    public synchronized long essentialBytes() {
        return LINE_BYTES * lines.size();
    }

    /** The memory for older batches, refusals and transactions, which a rollover frees. */
    public synchronized long reclaimableBytes() {
        return RUN_BYTES * extraRuns
                + PREMATURE_BYTES * premature.size()
                + transactions.memoryBytes();
    }

    /**
     * Returns the memory of the producers that have been idle for this long. Appends read no clock,
     * so a producer counts as idle from the first call after its last append.
     */
    public synchronized long idleBytes(long nowMillis, long idleMillis) {
        long bytes = 0;
        for (Line line : lines.values()) {
            line.idleSinceMillis = Math.min(line.idleSinceMillis, nowMillis);
            if (nowMillis - line.idleSinceMillis >= idleMillis) {
                bytes += LINE_BYTES + RUN_BYTES * line.extraRuns();
            }
        }
        return bytes;
    }

    public synchronized boolean knows(long producer) {
        return lines.containsKey(producer);
    }

    public SegmentTransactions transactions() {
        return transactions;
    }

    /**
     * Notes stored records of a transaction. Each transaction may have an epoch of its own, so the
     * earlier epochs, which are fenced, are forgotten.
     */
    public synchronized void storedIn(long transaction, long producer, long offset, int count) {
        Map<Long, Line> fenced = lines.subMap(ProducerEpoch.firstOf(producer), producer);
        fenced.values().forEach(line -> extraRuns -= line.extraRuns());
        fenced.clear();
        Line line = lines.get(producer);
        if (line != null) {
            // Only Kafka's producers use one epoch for several transactions.
            line.isKafka |= line.transaction != 0 && line.transaction != transaction;
            line.transaction = transaction;
        }
        transactions.addRecords(transaction, producer, offset, count);
    }

    /** Whether an append is to be written: it has no numbers, or is its producer's next one. */
    public boolean isNext(QueuedAppend append) {
        return append.request.first().isNone()
                || (look(append) == Look.NEXT
                        && (!append.request.isJoinedRecords() || restFollowsFirst(append)));
    }

    /**
     * Whether each joined record is next once the one before it is written. An earlier segment may
     * have later numbers, and numbers from 2^31 on do not wrap like those below.
     */
    private boolean restFollowsFirst(QueuedAppend append) {
        ProducerSequence sent = append.request.first();
        ProducerHistory.Producer past = append.earlier.of(sent.producer());
        return (past == null || past.next() <= firstOf(append).sequence())
                && (sent.sequence() >= WRAP || sent.sequence() + append.request.count() <= WRAP);
    }

    public synchronized Look look(QueuedAppend append) {
        return look(firstOf(append), append.earlier, append.request.isRecords());
    }

    /**
     * The number of an append's first entry as the log stores it. Stored numbers never wrap, so a
     * record's number below 2^31 stands for the nearest one with the same low 31 bits.
     */
    public ProducerSequence firstOf(QueuedAppend append) {
        ProducerSequence first = append.request.first();
        if (first.isNone() || !append.request.isRecords() || first.sequence() >= WRAP) {
            return first;
        }
        long wraps =
                (nextOf(first.producer(), append.earlier) - first.sequence() + WRAP / 2) / WRAP;
        return wraps <= 0 ? first : first.plus(wraps * WRAP);
    }

    private synchronized long nextOf(long producer, ProducerHistory earlier) {
        Line line = lines.get(producer);
        if (line != null && !line.runs.isEmpty()) {
            return line.next;
        }
        ProducerHistory.Producer past = earlier.of(producer);
        return past == null ? 0 : past.next();
    }

    /** Looks at this segment alone. */
    Look look(ProducerSequence first) {
        return look(first, ProducerHistory.NONE, false);
    }

    /**
     * @param isStrict whether a producer must start at 0 and continue without a gap from segment to
     *     segment; otherwise, it may start each segment at any number that it has not used
     */
    private synchronized Look look(
            ProducerSequence first, ProducerHistory earlier, boolean isStrict) {
        if (first.isKafka() && latestEpoch(first.producer(), earlier) > first.producer()) {
            return Look.FENCED;
        }
        long sequence = first.sequence();
        Line line = lines.get(first.producer());
        if (line != null && sequence < line.next && line.holding(sequence) != null) {
            return Look.KNOWN;
        }
        ProducerHistory.Producer past = earlier.of(first.producer());
        if (past != null && past.holding(sequence) != null) {
            return Look.EARLIER;
        }
        if (line != null && sequence < line.forgottenEnd
                || past != null && sequence < past.forgottenEnd()) {
            return Look.FORGOTTEN;
        }
        if (isStrict && (line == null || line.runs.isEmpty())) {
            long expected = past == null ? 0 : past.next();
            boolean skips =
                    sequence > expected
                            && (line == null || sequence <= line.next)
                            && maySkip(first, earlier);
            return skips ? Look.NEXT : compare(sequence, expected);
        }
        return line == null ? Look.NEXT : compare(sequence, line.next);
    }

    /** Whether a producer may start this segment at a later number than expected. */
    private boolean maySkip(ProducerSequence first, ProducerHistory earlier) {
        return switch (first.origin()) {
            case NATIVE -> earlier.mayLackEntriesOf(first.producer());
            case KAFKA -> false;
            case KAFKA_OLDEST -> {
                long latest = latestEpoch(first.producer(), earlier);
                yield latest == NO_EPOCH || !hasEntries(latest) && earlier.mayLackEntriesOf(latest);
            }
        };
    }

    /** The latest epoch of a Kafka producer that has entries here or earlier, packed. */
    private synchronized long latestEpoch(long producer, ProducerHistory earlier) {
        Long here = lines.floorKey(ProducerEpoch.lastOf(producer));
        while (here != null && here >= ProducerEpoch.firstOf(producer) && !hasEntries(here)) {
            here = lines.lowerKey(here);
        }
        Long past = earlier.producers().floorKey(ProducerEpoch.lastOf(producer));
        long latest = Math.max(here == null ? NO_EPOCH : here, past == null ? NO_EPOCH : past);
        return latest >= ProducerEpoch.firstOf(producer) ? latest : NO_EPOCH;
    }

    private boolean hasEntries(long producer) {
        Line line = lines.get(producer);
        return line != null && !line.runs.isEmpty();
    }

    private static Look compare(long sequence, long expected) {
        if (sequence == expected) {
            return Look.NEXT;
        }
        return sequence > expected ? Look.GAP : Look.OVERTAKEN;
    }

    /**
     * Returns the end with which to compare a conditional append, given the current one. An offset
     * that has been passed never matches again, but one beyond the end may. All attempts of such an
     * append therefore get the end that the first one found, so that a delayed attempt is not
     * stored after its sender was refused.
     */
    public synchronized long endFor(AppendRequest request, long end) {
        var condition = new Condition(request.first(), request.condition().offset());
        if (condition.expectedOffset() > end && !request.first().isNone()) {
            premature.putIfAbsent(condition, end);
        }
        return premature.getOrDefault(condition, end);
    }

    /** Explains why an append is not its producer's next one. */
    public String outOfOrder(QueuedAppend append) {
        ProducerSequence first = append.request.first();
        long next = nextOf(first.producer(), append.earlier);
        return "expected sequence number %d from producer %s, got %d; nothing was stored, send its batches in order"
                .formatted(
                        first.sequence() < WRAP ? next % WRAP : next,
                        first.isKafka() ? ProducerEpoch.unpack(first.producer()) : first.producer(),
                        first.sequence());
    }

    /** Explains why an append is fenced. */
    public String fenced(QueuedAppend append) {
        long producer = append.request.first().producer();
        return "expected producer %s or later, got epoch %d; this attempt stored nothing"
                .formatted(
                        ProducerEpoch.unpack(latestEpoch(producer, append.earlier)),
                        ProducerEpoch.unpack(producer).epoch());
    }

    /** Entries that are next are being written from now on. */
    public Run begin(ProducerSequence first, int count) {
        return begin(first, count, true);
    }

    /**
     * @param keepsBatches whether the producer's last batches are remembered however long they are,
     *     which only records need
     */
    public synchronized Run begin(ProducerSequence first, int count, boolean keepsBatches) {
        Line line = lines.computeIfAbsent(first.producer(), producer -> new Line());
        extraRuns -= line.extraRuns();
        joinLast(line);
        var run = new Run(first.sequence(), count);
        line.runs.addLast(run);
        line.next = run.end();
        line.isKafka |= first.isKafka();
        line.idleSinceMillis = ProducerHistory.UNDATED;
        while (isOld(line.runs.peekFirst(), line, keepsBatches)
                && line.runs.size() > (keepsBatches ? RUNS_KEPT : 1)) {
            line.forgottenEnd = line.runs.pollFirst().end();
        }
        extraRuns += line.extraRuns();
        return run;
    }

    /** A run of records may hold many requests, so it is kept until the last of them is old. */
    private static boolean isOld(Run run, Line line, boolean isRecords) {
        return (line.isKafka && run.offset != NOT_YET)
                || line.next - (isRecords ? run.end() - 1 : run.sequence) > SEQUENCES_MAX;
    }

    /** Few long runs instead of many short ones. */
    private static void joinLast(Line line) {
        Run last = line.runs.pollLast();
        Run before = line.runs.peekLast();
        if (before != null && before.isFollowedBy(last)) {
            before.count += last.count;
        } else if (last != null) {
            line.runs.addLast(last);
        }
    }

    public synchronized void stored(Run run, long firstOffset) {
        run.offset = firstOffset;
    }

    /** Nothing of it was written; it may come again. */
    public synchronized void undo(ProducerSequence first, Run run) {
        Line line = lines.get(first.producer());
        if (line == null) {
            return;
        }
        if (line.runs.remove(run) && line.runs.size() >= RUNS_KEPT) {
            extraRuns--;
        }
        line.undoneStart = Math.min(line.undoneStart, run.sequence);
        line.next = line.runs.isEmpty() ? line.undoneStart : line.runs.peekLast().end();
    }

    /** Notes a refused append, unless it repeats one that an earlier segment has. */
    public void refused(QueuedAppend append) {
        if (!append.request.first().isNone() && look(append) == Look.NEXT) {
            refused(firstOf(append));
        }
    }

    /** Entries came and were refused: nothing behind them is taken before they come again. */
    synchronized void refused(ProducerSequence first) {
        if (!isFull()) {
            lines.computeIfAbsent(
                    first.producer(),
                    producer -> {
                        var line = new Line();
                        line.next = first.sequence();
                        return line;
                    });
        }
    }

    /** What the segment has, once its writer has stopped; empty if that is not known for sure. */
    public synchronized Optional<ProducerHistory> history(int segment) {
        var producers = new HashMap<Long, ProducerHistory.Producer>();
        for (Map.Entry<Long, Line> one : lines.entrySet()) {
            Line line = one.getValue();
            if (line.runs.stream().anyMatch(run -> run.offset == NOT_YET)
                    || line.forgottenEnd > 0 && line.runs.size() < ProducerHistory.RUNS_MIN) {
                return Optional.empty();
            }
            List<ProducerHistory.Run> runs =
                    line.runs.stream()
                            .map(
                                    run ->
                                            new ProducerHistory.Run(
                                                    run.sequence, run.count, segment, run.offset))
                            .toList();
            if (!runs.isEmpty()) {
                long kind = line.isKafka ? ProducerHistory.KAFKA_IN_SEGMENT : 0;
                producers.put(
                        one.getKey(), new ProducerHistory.Producer(kind, line.forgottenEnd, runs));
            }
        }
        return Optional.of(new ProducerHistory(producers, false, 0, List.of()));
    }

    /** Where a known entry is; negative while that is not settled. */
    public synchronized long offsetOf(ProducerSequence mark) {
        Run run = runOf(mark);
        return run == null || run.offset == NOT_YET
                ? NOT_YET
                : run.offset + mark.sequence() - run.sequence;
    }

    /** How many entries lie in a row from a known one on, at most {@code countMax}. */
    public synchronized int inARow(ProducerSequence mark, int countMax) {
        Run run = runOf(mark);
        return run == null ? 0 : (int) Math.min(run.end() - mark.sequence(), countMax);
    }

    private Run runOf(ProducerSequence mark) {
        Line line = lines.get(mark.producer());
        return line == null ? null : line.holding(mark.sequence());
    }
}
