package io.walrus.protocol.internal;

import io.walrus.protocol.Command;
import io.walrus.protocol.TopicName;

/**
 * Asks a node for entries of the run of its key index that has a topic offset. The reply is a batch
 * whose next offset is the number of that run, or {@code EMPTY}. Only nodes may send it.
 *
 * @param run the number from the previous reply, or 0
 */
public record KeyRunCommand(String topic, long topicOffset, long run, long firstEntry)
        implements Command.InternalOnTopic {
    public KeyRunCommand {
        TopicName.check(topic);
        if (topicOffset < 0 || run < 0 || firstEntry < 0) {
            throw new IllegalArgumentException(
                    "expected no negative number, got offset %s, run %s and entry %s"
                            .formatted(topicOffset, run, firstEntry));
        }
    }
}
