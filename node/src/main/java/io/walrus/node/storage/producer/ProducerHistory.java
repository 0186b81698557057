package io.walrus.node.storage.producer;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.ProducerSequence;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where the latest numbered entries of each producer are in some sealed segments of a topic.
 * Immutable; {@link ProducerHistoryFormat} encodes it.
 *
 * @param producers by producer id
 * @param hasForgotten whether producers have expired, or were dropped to limit the size
 * @param lostSegment the latest segment whose producers can never be known completely, or 0
 * @param unread the segments whose producers have yet to be added, in ascending order
 */
public record ProducerHistory(
        NavigableMap<Long, Producer> producers,
        boolean hasForgotten,
        int lostSegment,
        List<Integer> unread) {

    /** The history of a topic without numbered entries. */
    public static final ProducerHistory NONE = new ProducerHistory(Map.of(), false, 0, List.of());

    /** The number of batches that a Kafka producer may have in flight. */
    static final int RUNS_MIN = 5;

    /** Kafka's default for {@code producer.id.expiration.ms}. */
    public static final long EXPIRY_MILLIS = TimeUnit.DAYS.toMillis(1);

    static final int UNREAD_MAX = 64;

    /** Stands in for the time while a node cannot trust its clock. */
    public static final long UNDATED = Long.MAX_VALUE;

    /**
     * The history of a single segment has no times. This value in place of one marks a Kafka
     * producer, in a way that earlier releases ignore.
     */
    static final long KAFKA_IN_SEGMENT = 1;

    /** Entries with consecutive sequence numbers at consecutive offsets: one batch or more. */
    public record Run(long sequence, int count, int segment, long offset) {
        public long end() {
            return sequence + count;
        }
    }

    /**
     * The latest entries of one producer.
     *
     * @param seenMillis when its latest segment was added, in milliseconds since 1970, or {@link
     *     #UNDATED}
     * @param forgottenEnd the sequence number below which its entries are no longer remembered
     * @param runs at least one, in ascending order of their sequence numbers and without overlap
     */
    public record Producer(long seenMillis, long forgottenEnd, List<Run> runs) {

        public Producer {
            runs = List.copyOf(runs);
        }

        Run last() {
            return runs.get(runs.size() - 1);
        }

        long next() {
            return last().end();
        }

        public @Nullable Run holding(long sequence) {
            for (int i = runs.size() - 1; i >= 0; i--) {
                Run run = runs.get(i);
                if (run.sequence() <= sequence) {
                    return sequence < run.end() ? run : null;
                }
            }
            return null;
        }

        /** Forgets all runs but that many of the latest. */
        Producer keeping(int count) {
            int first = runs.size() - count;
            return first <= 0
                    ? this
                    : new Producer(
                            seenMillis,
                            runs.get(first - 1).end(),
                            runs.subList(first, runs.size()));
        }

        /** Runs overlap only if entries were stored twice while a segment could not be read. */
        private Producer plus(Producer other) {
            long forgotten = Math.max(forgottenEnd, other.forgottenEnd);
            var all = new ArrayList<>(runs);
            all.addAll(other.runs);
            all.sort(Comparator.comparingLong(Run::sequence));
            var merged = new ArrayList<Run>();
            long end = forgotten;
            for (Run run : all) {
                if (run.end() > end) {
                    int known = (int) Math.max(0, end - run.sequence());
                    merged.add(
                            new Run(
                                    run.sequence() + known,
                                    run.count() - known,
                                    run.segment(),
                                    run.offset() + known));
                    end = run.end();
                }
            }
            long windowStart = end - ProducerTable.SEQUENCES_MAX;
            long recent = merged.stream().filter(run -> run.end() > windowStart).count();
            return new Producer(Math.max(seenMillis, other.seenMillis), forgotten, merged)
                    .keeping((int) Math.max(RUNS_MIN, recent));
        }
    }

    public ProducerHistory {
        producers = Collections.unmodifiableNavigableMap(new TreeMap<>(producers));
        unread = List.copyOf(unread);
    }

    ProducerHistory(
            Map<Long, Producer> producers,
            boolean hasForgotten,
            int lostSegment,
            List<Integer> unread) {
        this(new TreeMap<>(producers), hasForgotten, lostSegment, unread);
    }

    /** Returns what a topic's checkpoint remembers, or what is known before its first one. */
    public static ProducerHistory checkpointOf(TopicMetadata topic) {
        return decoded(topic, ProducerHistoryFormat::decode);
    }

    /** Likewise, without the producers, which is much faster. */
    public static ProducerHistory headOf(TopicMetadata topic) {
        return decoded(topic, ProducerHistoryFormat::decodeHead);
    }

    private static ProducerHistory decoded(
            TopicMetadata topic, Function<byte[], ProducerHistory> decoder) {
        return topic.producers()
                .map(ProducerCheckpoint::bytes)
                .map(decoder)
                .or(
                        () ->
                                topic.segmentAfterRestore()
                                        .map(next -> NONE.restoredBefore(next.number())))
                .orElse(NONE);
    }

    /** Returns the first segment whose producers a topic's checkpoint has yet to take over. */
    public static int firstLackingIn(TopicMetadata topic) {
        return headOf(topic).unread.stream()
                .filter(number -> topic.segment(number).filter(one -> !one.isGivenUp()).isPresent())
                .findFirst()
                .orElse(topic.producers().map(ProducerCheckpoint::segment).orElse(0) + 1);
    }

    /** Returns the segments with the batches that a Kafka producer may still resend. */
    public Set<Integer> segmentsOfLastBatches() {
        return producers.values().stream()
                .flatMap(producer -> producer.keeping(RUNS_MIN).runs().stream())
                .map(Run::segment)
                .collect(Collectors.toSet());
    }

    /** Returns the place of a numbered entry, if it is remembered. */
    public Optional<CursorPosition> placeOf(ProducerSequence mark) {
        return Optional.ofNullable(of(mark.producer()))
                .map(producer -> producer.holding(mark.sequence()))
                .map(
                        run ->
                                new CursorPosition(
                                        run.segment(),
                                        run.offset() + mark.sequence() - run.sequence()));
    }

    /**
     * Returns whether an entry would be remembered if it were in a segment that this history
     * covers.
     */
    public boolean wouldRemember(ProducerSequence mark, int segment) {
        Producer known = of(mark.producer());
        if (lostSegment >= segment || unread.contains(segment)) {
            return false;
        }
        // A producer that was forgotten may have returned with later entries.
        return known == null
                ? !hasForgotten
                : mark.sequence()
                        >= (hasForgotten ? known.runs().get(0).sequence() : known.forgottenEnd());
    }

    public boolean knows(long producer) {
        return producers.containsKey(producer);
    }

    public @Nullable Producer of(long producer) {
        return producers.isEmpty() ? null : producers.get(producer);
    }

    /** Whether the producer may have stored later entries than this history shows. */
    boolean mayLackEntriesOf(long producer) {
        int unknown = Math.max(lostSegment, unread.isEmpty() ? 0 : unread.get(unread.size() - 1));
        Producer known = of(producer);
        return known == null ? hasForgotten || unknown > 0 : known.last().segment() < unknown;
    }

    /** Notes a segment that has to be read. If too many are waiting, the oldest is given up. */
    public ProducerHistory withUnread(int segment) {
        List<Integer> all =
                Stream.concat(unread.stream(), Stream.of(segment)).distinct().sorted().toList();
        var more = new ProducerHistory(producers, hasForgotten, lostSegment, all);
        return all.size() > UNREAD_MAX ? more.withLost(all.get(0)) : more;
    }

    /** Gives up a segment that was removed or lost before it could be read. */
    public ProducerHistory withLost(int segment) {
        return new ProducerHistory(
                producers, hasForgotten, Math.max(lostSegment, segment), unreadBut(segment));
    }

    /**
     * Notes that the segments before this one came from a backup. Whatever the original topic
     * stored afterwards is lost, so each producer may skip numbers until it has entries in a new
     * segment.
     */
    public ProducerHistory restoredBefore(int segment) {
        return withLost(segment);
    }

    /** Replaces the producers. */
    public ProducerHistory withOnly(Map<Long, Producer> others) {
        return new ProducerHistory(others, hasForgotten, lostSegment, unread);
    }

    /** Adds the producers of one segment. */
    public ProducerHistory with(int segment, ProducerHistory ofSegment, long nowMillis) {
        var merged = new HashMap<>(producers);
        ofSegment.producers.forEach(
                (id, added) -> {
                    var dated = new Producer(nowMillis, added.forgottenEnd(), added.runs());
                    Producer all = merged.merge(id, dated, Producer::plus);
                    if (added.seenMillis() == KAFKA_IN_SEGMENT) {
                        merged.put(id, all.keeping(RUNS_MIN));
                    }
                });
        var next = new ProducerHistory(merged, hasForgotten, lostSegment, unreadBut(segment));
        return ofSegment.hasForgotten ? next.withLost(segment) : next;
    }

    /** Dates the producers that are undated. */
    public ProducerHistory datedAt(long nowMillis) {
        var kept = new HashMap<>(producers);
        kept.replaceAll(
                (id, known) ->
                        known.seenMillis() == UNDATED
                                ? new Producer(nowMillis, known.forgottenEnd(), known.runs())
                                : known);
        return withOnly(kept);
    }

    /**
     * Forgets the producers that have been idle for a day.
     *
     * @param isActive whether a producer has entries in a segment that this history does not cover
     */
    public ProducerHistory withoutExpired(long nowMillis, LongPredicate isActive) {
        var kept = new HashMap<>(producers);
        boolean forgets =
                kept.entrySet()
                        .removeIf(
                                one ->
                                        one.getValue().seenMillis() < nowMillis - EXPIRY_MILLIS
                                                && !isActive.test(one.getKey()));
        return new ProducerHistory(kept, hasForgotten || forgets, lostSegment, unread);
    }

    private List<Integer> unreadBut(int segment) {
        return unread.stream().filter(number -> number != segment).toList();
    }
}
