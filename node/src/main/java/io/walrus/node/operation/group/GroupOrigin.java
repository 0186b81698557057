package io.walrus.node.operation.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.TopicMetadata;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The protocol through which a group was created in a partition. It is a setting of the topic with
 * the group's state, so failovers and backups keep it, and older nodes ignore it.
 */
public enum GroupOrigin {
    NATIVE,
    KAFKA,

    /** The group was created before origins were recorded, or does not exist. */
    UNKNOWN;

    private static final String KAFKA_VALUE = "kafka";

    /** An inherited group has the origin that it has in partition 0. */
    public static GroupOrigin of(ClusterMetadata view, TopicMetadata partition, String group) {
        Optional<TopicMetadata> own =
                InheritedGroups.includes(view, partition, group)
                        ? InheritedGroups.inFirstPartition(view, partition, group)
                        : view.topic(new GroupTopic(partition.id(), group).name());
        return own.map(topic -> topic.settings().get(GroupTopic.ORIGIN))
                .map(value -> value.equals(KAFKA_VALUE) ? KAFKA : NATIVE)
                .orElse(UNKNOWN);
    }

    /** Returns the command that records {@link #KAFKA} in the topic with a group's state. */
    public static MetadataCommand kafkaMarkOf(TopicMetadata own) {
        return new PartitionCommand.ChangeSettings(
                own.name(),
                own.id(),
                new TreeMap<>(Map.of(GroupTopic.ORIGIN, KAFKA_VALUE)),
                new TreeSet<>());
    }
}
