package io.walrus.node.segment.compaction;

import io.walrus.metadata.CompactionState;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.protocol.internal.TopicOption;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Whether a partition needs a pass at one moment, and over which segments. Pure.
 *
 * <p>The rules are Kafka's, but ages count from the append and not from a record's timestamp. The
 * segments below the cleaned offset are <em>clean</em>, and the others are <em>dirty</em>.
 *
 * @param segments the oldest segments, up to the first one that may not be changed yet
 * @param tombstoneOffset the topic offset below which tombstones have expired
 * @param nextCheckMillis when a pass may become due without a change of the facts
 */
record CompactionPlan(
        Facts facts,
        Work work,
        List<SegmentMetadata> segments,
        long tombstoneOffset,
        long nextCheckMillis) {

    enum Work {
        NONE,
        /** Joins small segments that have accumulated, and keeps all their records. */
        MERGE,
        /** Joins the {@link OldSegments} of a topic without compaction. */
        MERGE_OLD,
        /** Rewrites one segment; see {@link Repairs}. */
        REPAIR,
        CLEAN
    }

    /** A pass that only merges must save at least this many segments. */
    static final int SURPLUS_SEGMENTS_MIN = 16;

    /** How often to check something that changes without notice, such as a reader's position. */
    static final long POLL_MILLIS = 5_000;

    /**
     * The inputs of the decision.
     *
     * @param sizes by segment number
     * @param isReadable whether a live node has a segment
     * @param old present if the topic is not compacted
     * @param nowMillis the time by which ages are measured
     */
    record Facts(
            TopicMetadata topic,
            RetentionRule rule,
            Map<Integer, SegmentSize> sizes,
            Predicate<SegmentMetadata> isReadable,
            Predicate<SegmentMetadata> isMergeable,
            long mergedBytesMax,
            Optional<OldSegments> old,
            long nowMillis,
            CompactionState passes) {

        /** Takes the dates of the passes from the metadata. */
        Facts(
                TopicMetadata topic,
                RetentionRule rule,
                Map<Integer, SegmentSize> sizes,
                Predicate<SegmentMetadata> isReadable,
                Predicate<SegmentMetadata> isMergeable,
                long mergedBytesMax,
                Optional<OldSegments> old,
                long nowMillis) {
            this(
                    topic,
                    rule,
                    sizes,
                    isReadable,
                    isMergeable,
                    mergedBytesMax,
                    old,
                    nowMillis,
                    topic.compaction().orElse(CompactionState.NONE));
        }

        SegmentSize size(SegmentMetadata segment) {
            return sizes.getOrDefault(segment.number(), SegmentSize.EMPTY);
        }

        boolean isDirty(SegmentMetadata segment) {
            return segment.endOffset().orElseThrow() > passes().cleanedOffset();
        }

        long setting(TopicOption option) {
            return option.numberIn(topic.settings());
        }
    }

    /**
     * Sets the upper bound of what may be compacted, and plans as if no reader or producer held
     * compaction back.
     */
    static CompactionPlan of(Facts facts) {
        List<SegmentMetadata> all = facts.topic().segments();
        List<SegmentMetadata> available =
                all.stream()
                        .limit(all.size() - 1)
                        .takeWhile(segment -> isAvailable(facts, segment))
                        .toList();
        if (facts.old().isPresent()) {
            return over(facts, available, facts.nowMillis() + facts.old().get().smallAgeMillis());
        }
        SegmentMetadata next = all.get(available.size());
        // A holder that has not reported the size may do so without any change of the metadata.
        boolean lacksSize =
                available.size() < all.size() - 1
                        && next.endOffset().isPresent()
                        && facts.isReadable().test(next);
        long lag = facts.setting(TopicOption.COMPACTION_LAG_MILLIS_MIN);
        for (int at = 0; at < available.size() && lag > 0; at++) {
            long oldEnough = after(facts.size(available.get(at)).newestMillis(), lag);
            if (facts.isDirty(available.get(at)) && oldEnough > facts.nowMillis()) {
                return over(facts, available.subList(0, at), oldEnough);
            }
        }
        return over(facts, available, lacksSize ? facts.nowMillis() + POLL_MILLIS : Long.MAX_VALUE);
    }

    static CompactionPlan toRepair(Facts facts, SegmentMetadata damaged) {
        return new CompactionPlan(facts, Work.REPAIR, List.of(damaged), 0, Long.MAX_VALUE);
    }

    /** Leaves out the segments that one of these readers has not finished. */
    CompactionPlan keepingUnread(Collection<CursorPosition> readers) {
        TopicMetadata topic = facts.topic();
        return whileAll(
                segment -> {
                    int next = topic.segmentAfter(segment.number()).orElseThrow().number();
                    return readers.stream().allMatch(reader -> topic.isBehind(reader, next));
                });
    }

    /**
     * Leaves out the segments whose producers are not in the checkpoint of that state of the topic,
     * because a resend could not be recognized afterwards.
     */
    CompactionPlan withinCheckpoint(TopicMetadata latest) {
        int firstLacking = ProducerHistory.firstLackingIn(latest);
        return whileAll(segment -> segment.generation() > 0 || segment.number() < firstLacking);
    }

    boolean isDue() {
        return work != Work.NONE;
    }

    /** Whether the pass keeps every place, and every record that can be read. */
    boolean isMergeOnly() {
        return work == Work.MERGE_OLD || work == Work.REPAIR;
    }

    long recordsToClean() {
        return work == Work.CLEAN ? segments.stream().mapToLong(SegmentMetadata::records).sum() : 0;
    }

    /** The topic offset below which a complete pass has cleaned everything, or 0. */
    long cleanedOffset() {
        return work == Work.CLEAN ? segments.get(segments.size() - 1).endOffset().orElseThrow() : 0;
    }

    private CompactionPlan whileAll(Predicate<SegmentMetadata> isAllowed) {
        return over(facts, segments.stream().takeWhile(isAllowed).toList(), nextCheckMillis);
    }

    /**
     * The metadata makes sure that a given-up segment cannot return with deleted keys. A merge
     * passes over the segments that were uploaded before tiering was turned off.
     */
    private static boolean isAvailable(Facts facts, SegmentMetadata segment) {
        return segment.endOffset().isPresent()
                && facts.topic().isStable(segment.number())
                && (segment.isGivenUp()
                        || segment.records() == 0
                        || (facts.old().isPresent() && segment.remote().isPresent())
                        || (facts.isReadable().test(segment)
                                && facts.sizes().containsKey(segment.number())));
    }

    private static CompactionPlan over(
            Facts facts, List<SegmentMetadata> segments, long dueMillis) {
        if (facts.old().isPresent()) {
            boolean isDue = facts.old().get().isDue(facts, segments.size());
            return new CompactionPlan(
                    facts, isDue ? Work.MERGE_OLD : Work.NONE, segments, 0, dueMillis);
        }
        long keptMillis = TopicSettings.tombstoneMillis(facts.topic().settings());
        long tombstoneOffset = facts.passes().cleanedOffsetAt(facts.nowMillis() - keptMillis);
        List<SegmentMetadata> filled =
                segments.stream().filter(one -> one.records() > 0 && !one.isGivenUp()).toList();
        long nextMillis =
                LongStream.concat(
                                filled.stream()
                                        .filter(facts::isDirty)
                                        .mapToLong(dirty -> overdueMillis(facts, dirty)),
                                filled.stream()
                                        .mapToLong(one -> expiryMillis(facts, one, keptMillis)))
                        .min()
                        .orElse(Long.MAX_VALUE);
        Work work = Work.NONE;
        if (nextMillis <= facts.nowMillis() || exceedsDirtyRatio(facts, filled)) {
            work = Work.CLEAN;
        } else if (MergePlan.surplusOf(facts, segments) >= SURPLUS_SEGMENTS_MIN) {
            work = Work.MERGE;
        }
        return new CompactionPlan(
                facts, work, segments, tombstoneOffset, Math.min(dueMillis, nextMillis));
    }

    private static long overdueMillis(Facts facts, SegmentMetadata dirty) {
        long lag = facts.setting(TopicOption.COMPACTION_LAG_MILLIS_MAX);
        return after(facts.size(dirty).oldestMillis(), lag);
    }

    /** When all tombstones of a segment will have expired, so that a pass is certain to help. */
    private static long expiryMillis(Facts facts, SegmentMetadata segment, long keptMillis) {
        if (segment.compacted().filter(one -> one.tombstones() > 0).isEmpty()) {
            return Long.MAX_VALUE;
        }
        return facts.passes().marks().stream()
                .filter(mark -> mark.offset() >= segment.endOffset().orElseThrow())
                .mapToLong(mark -> after(mark.millis(), keptMillis))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private static boolean exceedsDirtyRatio(Facts facts, List<SegmentMetadata> filled) {
        long dirty = 0;
        long all = 0;
        for (SegmentMetadata segment : filled) {
            long bytes = Math.max(1, facts.size(segment).bytes());
            all += bytes;
            dirty += facts.isDirty(segment) ? bytes : 0;
        }
        return dirty > all * TopicOption.DIRTY_RATIO_MIN.ratioIn(facts.topic().settings());
    }

    private static long after(long millis, long ageMillis) {
        return ageMillis > Long.MAX_VALUE / 2 ? Long.MAX_VALUE : millis + ageMillis;
    }
}
