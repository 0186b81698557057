package io.walrus.node.operation.coordinator;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.operation.topic.StateReplicas;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Locates the coordinators that the whole cluster shares. Each kind has one internal topic, which
 * is created at its first use. A key determines a partition of that topic, and the partition's
 * leader is the coordinator.
 */
public enum CoordinatorTopic {
    KAFKA_OFFSETS(OffsetsTopic.NAME),
    TRANSACTIONS(TopicKind.TRANSACTIONS_TOPIC),
    CURSORS(TopicKind.CURSORS_TOPIC);

    /** Part of the stored format, because it determines where the state of a key is. */
    public static final int PARTITIONS = 3;

    private final String topic;

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    private final List<String> names;

    CoordinatorTopic(String topic) {
        this.topic = topic;
        this.names =
                IntStream.range(0, PARTITIONS)
                        .mapToObj(index -> TopicName.ofPartition(topic, index))
                        .toList();
    }

    /** Returns the partition of a Kafka group or a transactional id. */
    public static int indexOf(String key) {
        return indexOf(key.hashCode());
    }

    /** Returns the partition of a number, such as that of a transaction. */
    public static int indexOf(long key) {
        return Math.floorMod(key, PARTITIONS);
    }

    /** Returns the stored name of a partition. */
    public String nameOf(int index) {
        return names.get(index);
    }

    /** Returns a partition, if the view has it. */
    public Optional<TopicMetadata> partition(ClusterMetadata view, int index) {
        return view.topic(nameOf(index));
    }

    public boolean existsIn(ClusterMetadata view) {
        return view.topic(topic).isPresent();
    }

    /** Returns the settings with which the topic is created. */
    public NewTopic newTopic(ClusterMetadata view) {
        return new NewTopic(topic, PARTITIONS, StateReplicas.ofShared(view, topic));
    }

    /** Returns the refusal of a request that was sent to a partition of another topic. */
    public Optional<RefusedException> mismatch(TopicMetadata partition) {
        return partition.topicName().equals(topic)
                ? Optional.empty()
                : Optional.of(
                        new RefusedException(
                                ErrorCode.BAD_REQUEST,
                                "expected a partition of %s, got %s"
                                        .formatted(topic, partition.name())));
    }
}
