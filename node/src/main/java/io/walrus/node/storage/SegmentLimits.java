package io.walrus.node.storage;

import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import java.util.Map;

/**
 * The size and the age at which a topic's own settings end its open segment.
 *
 * @param bytesMax replaces the node's limit, unless it is 0
 * @param ageMillisMax an append that comes later than this after the first starts a new segment
 */
public record SegmentLimits(long bytesMax, long ageMillisMax) {

    /**
     * The settings apply while a partition has fewer segments than this. Users of Kafka set tiny
     * segments to hasten compaction, which here would only make the metadata grow without limit.
     */
    public static final int SEGMENTS_MAX = 256;

    static final SegmentLimits NONE = new SegmentLimits(0, Long.MAX_VALUE);

    static SegmentLimits of(TopicMetadata topic) {
        return topic.segments().size() < SEGMENTS_MAX ? setOn(topic) : NONE;
    }

    /** Returns whether a topic has just reached the number of segments that suspends its limits. */
    public static boolean areSuspendedFrom(TopicMetadata topic) {
        return topic.segments().size() == SEGMENTS_MAX && !setOn(topic).equals(NONE);
    }

    private static SegmentLimits setOn(TopicMetadata topic) {
        Map<String, String> settings = topic.settings();
        if (settings.isEmpty()) {
            return NONE;
        }
        long age = TopicSettings.number(settings, TopicSettings.SEGMENT_MILLIS, Long.MAX_VALUE);
        long jitterMax =
                Math.min(
                        age,
                        TopicSettings.number(settings, TopicSettings.SEGMENT_JITTER_MILLIS, 0));
        // The jitter must differ between partitions, and stay the same for one segment.
        long scattered = (topic.id() * 31 + topic.lastSegment().number()) * 0x9e3779b97f4a7c15L;
        return new SegmentLimits(
                TopicSettings.number(settings, TopicSettings.SEGMENT_BYTES, 0),
                jitterMax > 0 ? age - Math.floorMod(scattered, jitterMax) : age);
    }
}
