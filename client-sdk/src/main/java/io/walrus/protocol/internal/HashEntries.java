package io.walrus.protocol.internal;

import io.walrus.protocol.Command;
import io.walrus.protocol.TopicName;

/**
 * Asks a replica to hash its own copy of the offsets {@code [from, end)} of a sealed segment. It
 * may stop early, so the reply has the {@code next} offset beside the {@code sum} of the entries'
 * hashes.
 */
public record HashEntries(String topic, int segment, long generation, long from, long end)
        implements Command.InternalOnTopic {
    public HashEntries {
        TopicName.check(topic);
        if (segment < 1 || generation < 0 || from < 0 || end < 0) {
            throw new IllegalArgumentException(
                    "expected a segment from 1 and no negative number, got segment %d, generation %d and the offsets from %d to %d"
                            .formatted(segment, generation, from, end));
        }
    }
}
