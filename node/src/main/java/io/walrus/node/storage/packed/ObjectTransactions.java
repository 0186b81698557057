package io.walrus.node.storage.packed;

import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.producer.CrossingTransactions;
import io.walrus.node.storage.producer.CrossingTransactions.Start;
import io.walrus.node.storage.producer.SegmentTransactions.Prefix;
import io.walrus.wal.EntryVisitor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads what a segment's object shows about its transactions, without a node. A slice shows the
 * transactions of its whole object, but only its own records. One thread at a time. The methods
 * block, and report unexpected bytes as damage.
 */
public final class ObjectTransactions {
    /** Stands for the transaction and the producer of a record that may have lost its header. */
    public static final long UNKNOWN = -1;

    private static final int READ_BYTES = 1 << 20;

    private record Entry(long transaction, long producerId, long millis, boolean isMarker) {}

    private static final class Range implements ObjectLayout.Bytes {
        final long position;
        private final byte[] bytes;

        Range(long position, byte[] bytes) {
            this.position = position;
            this.bytes = bytes;
        }

        static Range read(ObjectTail.Source source, long position, long end) throws IOException {
            if (position < 0 || end <= position || end - position > StoredBlock.SECTION_BYTES_MAX) {
                throw StoredBlock.damaged("invalid range [%d, %d)".formatted(position, end));
            }
            byte[] bytes = source.read(position, (int) (end - position));
            if (position + bytes.length < end) {
                throw StoredBlock.damaged(
                        "expected %d bytes, found %d".formatted(end, position + bytes.length));
            }
            return new Range(position, bytes);
        }

        @Override
        public int length() {
            return bytes.length;
        }

        @Override
        public byte[] copy(int from, int end) {
            return Arrays.copyOfRange(bytes, from, end);
        }
    }

    private final ObjectTail.Source source;
    private final ObjectLayout layout;

    /** Lists no ended transactions if the object has its markers. */
    private final CrossingTransactions crossing;

    /** The segment's transactional entries are among the object's offsets {@code [start, end)}. */
    private final long start;

    private final long end;
    private Range window;

    /**
     * @param count the segment's range of offsets
     * @param source reads the whole object, even for a slice
     */
    public ObjectTransactions(RemoteCopy copy, long count, ObjectTail.Source source)
            throws IOException {
        long bytes = copy.object().bytes();
        this.source = source;
        this.window = Range.read(source, bytes - copy.tailBytes(), bytes);
        this.layout = ObjectLayout.of(window, bytes, copy.tailBytes(), copy.objectCount(count));
        Optional<Prefix> summary = layout.summary().map(all -> all.transactions().prefix(1, 0));
        this.crossing =
                summary.map(ObjectTransactions::crossingIn)
                        .or(layout::crossingTransactions)
                        .orElse(CrossingTransactions.unknownUntil(Long.MAX_VALUE));
        this.start = copy.sliceStart();
        this.end = summary.map(Prefix::count).orElse(start + count);
    }

    private static CrossingTransactions crossingIn(Prefix summary) {
        var crossing = new CrossingTransactions.Builder();
        for (Open open : summary.unfinished()) {
            long producerId = ProducerEpoch.unpack(open.producer()).id();
            crossing.addRecord(open.transaction(), producerId, open.first().offset());
        }
        return crossing.build(false);
    }

    /** Returns whether the segment was merged or compacted before its upload. */
    public boolean isRewritten() {
        return layout.summary().isEmpty();
    }

    /** Returns the producer of each transaction that has records here, and ends later. */
    public Map<Long, Long> unfinished() {
        var producers = new HashMap<Long, Long>();
        crossing.unfinished().forEach((number, first) -> producers.put(number, first.producerId()));
        return producers;
    }

    /** Returns false if a transaction may end here although {@link #endedAmong} omits it. */
    public boolean showsAllEnds() {
        return crossing.listsAllEnded();
    }

    /**
     * Returns which of some earlier transactions are known to have ended. Their markers are usually
     * near the start.
     *
     * @param lastOfProducers some of those transactions by their producers. A later transaction of
     *     the producer also shows that such a one has ended
     */
    public Set<Long> endedAmong(Set<Long> transactions, Map<Long, Long> lastOfProducers)
            throws IOException {
        var sought = new HashSet<>(transactions);
        sought.removeAll(crossing.unfinished().keySet());
        sought.remove(UNKNOWN);
        var open = new HashSet<>(sought);
        crossing.ended()
                .forEach(
                        (producerId, transaction) -> {
                            open.remove(transaction);
                            open.remove(lastOfProducers.get(producerId));
                        });
        for (int block : isRewritten() ? new int[0] : layout.blocksBetween(start, end)) {
            if (open.isEmpty()) {
                break;
            }
            for (Entry entry : entriesOf(block)) {
                open.remove(
                        entry.isMarker()
                                ? Long.valueOf(entry.transaction())
                                : lastOfProducers.get(entry.producerId()));
            }
        }
        sought.removeAll(open);
        return sought;
    }

    /**
     * Returns the producer of each transaction that has a record from a time on, and of which the
     * object does not show whether it ends here. Both may be {@link #UNKNOWN}.
     */
    public Map<Long, Long> untrackedSince(long millis) throws IOException {
        var lastOfProducers = new HashMap<Long, Long>();
        long untilMillis = crossing.unknownUntilMillis();
        if (untilMillis > 0 && untilMillis >= millis) {
            for (int block : layout.blocksBetween(start, end)) {
                if (block + 1 == layout.blockCount()
                        || layout.rowOf(block + 1).appendedMillisMin() >= millis) {
                    addUntracked(entriesOf(block), millis, lastOfProducers);
                }
            }
        }
        var producers = new HashMap<Long, Long>();
        lastOfProducers.forEach((producerId, number) -> producers.put(number, producerId));
        return producers;
    }

    private void addUntracked(List<Entry> entries, long millis, Map<Long, Long> lastOfProducers) {
        for (Entry entry : entries) {
            if (millis <= entry.millis() && entry.millis() <= crossing.unknownUntilMillis()) {
                lastOfProducers.put(entry.producerId(), entry.transaction());
            } else if (entry.transaction() != UNKNOWN) {
                lastOfProducers.remove(entry.producerId());
            }
        }
    }

    /** Counts the records of each of some unfinished transactions that has any. */
    public Map<Long, Long> recordsOf(Set<Long> transactions) throws IOException {
        var records = new HashMap<Long, Long>();
        for (int block : blocksThatMayHave(transactions)) {
            for (Entry entry : entriesOf(block)) {
                if (!entry.isMarker() && transactions.contains(entry.transaction())) {
                    records.merge(entry.transaction(), 1L, Long::sum);
                }
            }
        }
        return records;
    }

    private int[] blocksThatMayHave(Set<Long> transactions) {
        long first = crossing.unknownUntilMillis() > 0 ? start : end;
        for (long transaction : transactions) {
            Start known = crossing.unfinished().get(transaction);
            first = Math.min(first, known == null ? start : Math.max(start, known.offset()));
        }
        return first < end ? layout.blocksBetween(first, end) : new int[0];
    }

    private List<Entry> entriesOf(int block) throws IOException {
        var entries = new ArrayList<Entry>();
        EntryVisitor collector =
                (offset, millis, stored) -> {
                    if (start <= offset && offset < end) {
                        entryOf(offset, millis, stored).ifPresent(entries::add);
                    }
                    return true;
                };
        PackedBlock.decode(read(block)).visit(0, collector);
        return entries;
    }

    /** Before 0.7.0, a rewrite removed the headers of the records that it read from other nodes. */
    private Optional<Entry> entryOf(long offset, long millis, ByteBuffer stored) {
        if (!EntryHeader.isTransactional(stored)) {
            return EntryHeader.isRecord(stored) && EntryHeader.markOf(offset, stored).isNone()
                    ? Optional.of(new Entry(UNKNOWN, UNKNOWN, millis, false))
                    : Optional.empty();
        }
        boolean isMarker = EntryHeader.isMarker(stored);
        return Optional.of(
                new Entry(
                        EntryHeader.transactionOf(offset, stored),
                        isMarker ? UNKNOWN : CrossingTransactions.producerIdOf(offset, stored),
                        millis,
                        isMarker));
    }

    private StoredBlock read(int block) throws IOException {
        long from = layout.positionOf(block);
        long to = layout.positionOf(block + 1);
        if (from < window.position || to > window.position + window.length()) {
            long ahead = Math.min(from + READ_BYTES, layout.positionOf(layout.blockCount()));
            window = Range.read(source, from, Math.max(to, ahead));
        }
        return layout.splitDamaged(window, window.position).apply(block);
    }
}
