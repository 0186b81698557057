package io.walrus.node.operation.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import java.util.Optional;

/**
 * Decides which groups a partition inherits: those that partition 0 already had when the partition
 * was added to the topic.
 *
 * <p>Ids grow with the version of the metadata, so the ids alone answer this. An inherited group
 * therefore exists from the moment that the partition does, and retention cannot remove an entry
 * before the group is there. Its state is created on first use, at the partition's first entry.
 */
public final class InheritedGroups {

    private InheritedGroups() {}

    /** Returns whether the partition inherits the group, whether or not it has its state yet. */
    public static boolean includes(ClusterMetadata view, TopicMetadata partition, String group) {
        return partition.partition() > 0
                && inFirstPartition(view, partition, group)
                        .filter(own -> own.id() < partition.id())
                        .isPresent();
    }

    /** Returns the topic with the state of the group of that name in partition 0. */
    public static Optional<TopicMetadata> inFirstPartition(
            ClusterMetadata view, TopicMetadata partition, String group) {
        return view.topic(partition.topicName())
                .flatMap(first -> view.topic(new GroupTopic(first.id(), group).name()));
    }
}
