package io.walrus.node.segment.retention;

import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.write.SegmentLimits;
import io.walrus.protocol.internal.TopicOption;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Decides when the open segment of a tiered partition is sealed, because only sealed segments are
 * uploaded. Pure.
 *
 * <p>The other reasons to seal by age are suspended in a partition with many segments, which is the
 * normal state of a tiered one. This deadline only becomes longer instead.
 */
final class TieredSeal {

    /** Kafka's default for {@code segment.ms}. */
    private static final long AGE_MILLIS_MAX = TimeUnit.DAYS.toMillis(7);

    /** The minimum age grows with the history, so that a limit of 0 cannot flood the metadata. */
    private static final long FLOOR_MILLIS_MIN = 10_000;

    private static final long FLOOR_MILLIS_PER_SEGMENT = 100;
    private static final long FLOOR_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);
    private static final long BACKLOG_FLOOR_MILLIS = TimeUnit.DAYS.toMillis(1);

    private TieredSeal() {}

    /**
     * Returns the time from the open segment's first append to its seal.
     *
     * @param rule the topic's own rule, or else the cluster's
     * @param sealedSegments the number of retained segments, including those that were folded
     * @param hasBacklog whether too many small segments are waiting to be folded
     */
    static long ageMillis(
            Map<String, String> settings,
            RetentionRule rule,
            SegmentSize open,
            int sealedSegments,
            boolean hasBacklog) {
        long floor =
                hasBacklog
                        ? BACKLOG_FLOOR_MILLIS
                        : Math.min(
                                FLOOR_MILLIS_MAX,
                                FLOOR_MILLIS_MIN + FLOOR_MILLIS_PER_SEGMENT * sealedSegments);
        long localBytes = localBytesOf(settings);
        boolean isLarge =
                localBytes == 0
                        || RetentionPlan.isLargePart(open.bytes(), localBytes)
                        || RetentionPlan.isLargePart(open.bytes(), rule.bytes())
                        || RetentionPlan.isLargePart(open.entries(), rule.entries());
        long wanted =
                LongStream.of(
                                TopicOption.SEGMENT_MILLIS.numberIn(settings),
                                TopicOption.LOCAL_RETENTION_MILLIS.numberIn(settings),
                                rule.ageMillis() > 0 ? rule.ageMillis() / RetentionPlan.PARTS : -1)
                        .filter(limit -> limit >= 0)
                        .reduce(AGE_MILLIS_MAX, Math::min);
        return isLarge ? floor : Math.max(floor, wanted);
    }

    /** Returns whether the number of a partition's segments delays its seals. */
    static boolean isDelayed(TopicMetadata topic, RetentionRule rule) {
        if (!SegmentLimits.areSuspended(topic)) {
            return false;
        }
        Map<String, String> settings = topic.settings();
        int sealed = topic.lastSegment().number() - topic.firstSegment().number();
        long usual =
                Math.min(
                        TopicOption.SEGMENT_MILLIS.numberIn(settings),
                        ageMillis(settings, rule, SegmentSize.EMPTY, sealed, false));
        return ageMillis(settings, rule, SegmentSize.EMPTY, sealed, SegmentLimits.hasBacklog(topic))
                > usual;
    }

    /** Returns whether an append can shorten the age although the topic has no rule. */
    static boolean dependsOnSize(Map<String, String> settings) {
        return localBytesOf(settings) > 0;
    }

    private static long localBytesOf(Map<String, String> settings) {
        return TopicOption.LOCAL_RETENTION_BYTES.numberIn(settings);
    }
}
