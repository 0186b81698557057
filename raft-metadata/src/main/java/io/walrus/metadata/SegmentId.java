package io.walrus.metadata;

import java.util.Objects;

/**
 * Identifies a segment of a topic.
 *
 * @param topic the topic's name
 * @param number the segment's number within the topic, starting at 1
 */
public record SegmentId(String topic, int number) {
    public SegmentId {
        Objects.requireNonNull(topic, "topic");
        if (number < 1) {
            throw new IllegalArgumentException(
                    "a segment number must be at least 1, got " + number);
        }
    }
}
