package io.walrus.metadata;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.internal.InternalCommands.DropKeyIndex;
import io.walrus.metadata.internal.InternalCommands.KeepKeyIndex;
import io.walrus.metadata.internal.InternalCommands.RecordGrowth;

/** The rules of the commands that change a partition's {@link KeyMetadata}. */
final class KeyCommands {
    private KeyCommands() {}

    static Transition recordGrowth(ClusterMetadata state, RecordGrowth command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        if (topic.keys().pendingGrowth().orElse(Integer.MAX_VALUE) > command.partitions()) {
            return Commands.unchanged(state);
        }
        KeyMetadata recorded = topic.keys().endingAt(command.end());
        // The leader did not know of any later growth when it found the end.
        KeyMetadata next =
                topic.partitions() > command.partitions()
                        ? recorded.grownTo(command.partitions() + 1)
                        : recorded;
        return Commands.changed(state.withTopic(topic.withKeys(next)));
    }

    static Transition keepIndex(ClusterMetadata state, KeepKeyIndex command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        return topic.keys().isIndexed() || topic.keys().indexDrops() != command.indexDrops()
                ? Commands.unchanged(state)
                : Commands.changed(state.withTopic(topic.withKeys(topic.keys().indexed())));
    }

    static Transition dropIndex(ClusterMetadata state, DropKeyIndex command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        return topic.keys().indexDrops() > command.indexDrops()
                ? Commands.unchanged(state)
                : Commands.changed(
                        state.withEachPartition(
                                topic, one -> one.withKeys(one.keys().withoutIndex())));
    }
}
