package io.walrus.protocol.internal;

import io.walrus.protocol.Command;
import io.walrus.protocol.TopicName;

/** Asks a replica whether it has compressed a sealed segment, or is going to. */
public record AskPacking(String topic, int segment) implements Command.InternalOnTopic {
    public AskPacking {
        TopicName.check(topic);
        if (segment < 1) {
            throw new IllegalArgumentException("expected a segment from 1, got " + segment);
        }
    }
}
