package io.walrus.node.storage.write;

import io.walrus.metadata.CompactionState;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.protocol.internal.TopicOption;
import java.util.List;
import java.util.Map;

/**
 * The size and the age at which a topic's own settings end its open segment.
 *
 * @param bytesMax replaces the node's limit, unless it is 0
 * @param ageMillisMax a segment ends this long after its first append
 */
public record SegmentLimits(long bytesMax, long ageMillisMax) {

    /**
     * The settings are suspended while this many small segments wait to be compacted or merged,
     * because tiny segments would otherwise make the metadata grow without limit.
     */
    public static final int SEGMENTS_MAX = 256;

    /** A segment up to this size is merged soon. */
    public static final long SMALL_BYTES_MAX = 16 << 20;

    /**
     * They are also suspended at this many retained segments, since STATE lists even merged ones.
     */
    public static final int RETAINED_MAX = 100_000;

    static final SegmentLimits NONE = new SegmentLimits(0, Long.MAX_VALUE);

    public static SegmentLimits of(TopicMetadata topic) {
        return hasTooMany(topic, 0) ? NONE : setOn(topic);
    }

    public static boolean areSuspended(TopicMetadata topic) {
        return hasTooMany(topic, 0);
    }

    /** Returns whether a topic has just reached the number of segments that suspends its limits. */
    public static boolean areSuspendedFrom(TopicMetadata topic) {
        return hasTooMany(topic, 0) && !hasTooMany(topic, 1) && !setOn(topic).equals(NONE);
    }

    /** Returns whether {@link #SEGMENTS_MAX} small segments are waiting. */
    public static boolean hasBacklog(TopicMetadata topic) {
        return hasBacklog(topic, 0);
    }

    private static boolean hasBacklog(TopicMetadata topic, int excess) {
        List<SegmentMetadata> segments = topic.segments();
        int at = segments.size() - SEGMENTS_MAX - excess;
        return at >= 0 && isWaiting(topic, segments.get(at));
    }

    private static boolean hasTooMany(TopicMetadata topic, int excess) {
        int retained = topic.lastSegment().number() - topic.firstSegment().number() + 1;
        return hasBacklog(topic, excess)
                || (retained >= RETAINED_MAX + excess && !topic.wasCompacted());
    }

    /** Attached segments are never merged, but their number does not grow either. */
    private static boolean isWaiting(TopicMetadata topic, SegmentMetadata segment) {
        return !segment.isMergeOnly()
                && segment.remote().filter(RemoteCopy::isAttached).isEmpty()
                && segment.size().map(SegmentSize::bytes).orElse(0L) <= SMALL_BYTES_MAX
                && segment.baseOffset().orElse(Long.MAX_VALUE)
                        >= topic.compaction().map(CompactionState::cleanedOffset).orElse(0L);
    }

    private static SegmentLimits setOn(TopicMetadata topic) {
        Map<String, String> settings = topic.settings();
        if (settings.isEmpty()) {
            return NONE;
        }
        long age = ageMillisOf(settings);
        long jitterMax = Math.min(age, TopicOption.SEGMENT_JITTER_MILLIS.numberIn(settings));
        // The jitter must differ between partitions, and stay the same for one segment.
        long scattered = (topic.id() * 31 + topic.lastSegment().number()) * 0x9e3779b97f4a7c15L;
        return new SegmentLimits(
                TopicOption.SEGMENT_BYTES.numberIn(settings),
                jitterMax > 0 ? age - Math.floorMod(scattered, jitterMax) : age);
    }

    private static long ageMillisOf(Map<String, String> settings) {
        boolean compacts = TopicSettings.isCompactionEnabled(settings);
        long ageMillis = TopicOption.segmentMillisIn(settings, compacts);
        return compacts
                ? Math.min(ageMillis, TopicOption.COMPACTION_LAG_MILLIS_MAX.numberIn(settings))
                : ageMillis;
    }
}
