package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.BrokerState;
import io.walrus.node.adapter.kafka.api.Brokers;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The partitions of one request in one view of the metadata, and the brokers that lead them. */
final class Partitions {

    private final ClusterMetadata view;
    private final KafkaTopics topics;
    private final Brokers cluster;
    private final int nodeId;

    /** Null until it is needed, which is never for the partitions that this node leads. */
    private volatile @Nullable List<Node> brokers;

    Partitions(KafkaServices services, KafkaRequest request) {
        this.view = services.metadata().view();
        this.topics = services.topics();
        this.cluster = services.brokers(request);
        this.nodeId = services.nodeId();
    }

    ClusterMetadata view() {
        return view;
    }

    /**
     * Returns a partition that the client has the right to use.
     *
     * @throws ApiException if there is none
     */
    TopicMetadata find(String topic, int index, Predicate<String> right) {
        if (!right.test(topic)) {
            throw Errors.TOPIC_AUTHORIZATION_FAILED.exception();
        }
        return KafkaTopics.partition(view, topic, index)
                .orElseThrow(Errors.UNKNOWN_TOPIC_OR_PARTITION::exception);
    }

    /**
     * Like the first overload, for a request that names a leader epoch. An older epoch is served,
     * because every rollover raises it.
     */
    TopicMetadata find(String topic, int index, Predicate<String> right, int clientEpoch) {
        TopicMetadata partition = find(topic, index, right);
        if (clientEpoch > Brokers.leaderEpoch(partition)) {
            throw Errors.UNKNOWN_LEADER_EPOCH.exception();
        }
        return partition;
    }

    /** Like the first overload, for a request that names the topic by its id. */
    TopicMetadata find(Uuid topicId, int index, Predicate<String> right) {
        TopicMetadata topic =
                topics.topic(view, topicId).orElseThrow(Errors.UNKNOWN_TOPIC_ID::exception);
        return find(topic.name(), index, right);
    }

    /** Whether a client may have heard of this partition or epoch from a node that is ahead. */
    boolean isBehind(String topic, int index, int clientEpoch) {
        return KafkaTopics.partition(view, topic, index)
                .filter(partition -> clientEpoch <= Brokers.leaderEpoch(partition))
                .isEmpty();
    }

    boolean leads(TopicMetadata partition) {
        return partition.lastSegment().leaderNode() == nodeId;
    }

    /** Whether a client could reach the partition's leader directly, on another broker. */
    boolean isLedByOtherBroker(TopicMetadata partition) {
        int leader = partition.lastSegment().leaderNode();
        return leader != nodeId && brokers().stream().anyMatch(broker -> broker.id() == leader);
    }

    /** The broker that a client should use for a partition. */
    record Leader(Node broker, int epoch) {}

    /** Returns empty if this node is cut off, because the leader that it knows may be outdated. */
    Optional<Leader> leader(TopicMetadata partition) {
        if (isCutOff()) {
            return Optional.empty();
        }
        return Brokers.leader(brokers(), partition)
                .map(broker -> new Leader(broker, Brokers.leaderEpoch(partition)));
    }

    boolean isCutOff() {
        return cluster.state(view) == BrokerState.CUT_OFF;
    }

    private List<Node> brokers() {
        List<Node> known = brokers;
        if (known == null) {
            known = cluster.all(view);
            brokers = known;
        }
        return known;
    }

    /** The error for a failed read; consumers throw on any code that Kafka would not send. */
    static Errors readError(Throwable failure) {
        if (Errors.maybeUnwrapException(failure) instanceof ApiException refused) {
            return Errors.forException(refused);
        }
        RefusedException refusal = Refusals.from(failure);
        if (refusal.is(Reason.STORE_UNAVAILABLE) || refusal.is(Reason.DOWNLOADING)) {
            return Errors.KAFKA_STORAGE_ERROR;
        }
        return switch (refusal.code()) {
            case NO_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case DAMAGED -> Errors.CORRUPT_MESSAGE;
            case STORAGE_FAILED -> Errors.KAFKA_STORAGE_ERROR;
            default -> Errors.NOT_LEADER_OR_FOLLOWER;
        };
    }
}
