package io.walrus.protocol.internal;

import io.walrus.protocol.Command;
import io.walrus.protocol.TopicName;

/**
 * Asks the receiving node to roll over a segment that it leads, even an empty one. The reply is
 * {@code OK} once the node no longer leads that segment, so the request can be repeated.
 */
public record RollSegment(String topic, int segment) implements Command.InternalOnTopic {
    public RollSegment {
        TopicName.check(topic);
        if (segment < 1) {
            throw new IllegalArgumentException("segment must be at least 1, got " + segment);
        }
    }
}
