package io.walrus.node.operation.plane;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredTopic;
import java.util.Optional;

/**
 * One incarnation of a group in one partition. A call never reaches a later group of the same name.
 *
 * @param id the id of the topic that stores the group's state
 */
public record WorkQueue(StoredTopic partition, String group, long id) {
    /** Returns the group of that name, unless the partition has no state for it. */
    public static Optional<WorkQueue> find(
            ClusterMetadata view, TopicMetadata partition, String group) {
        return view.topic(new GroupTopic(partition.id(), group).name())
                .map(own -> new WorkQueue(StoredTopic.of(partition), group, own.id()));
    }
}
