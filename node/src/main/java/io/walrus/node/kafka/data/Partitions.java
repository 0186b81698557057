package io.walrus.node.kafka.data;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.kafka.api.Brokers;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.kafka.api.KafkaTopics;
import io.walrus.node.segment.Refusals;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/** The partitions of one request in one view of the metadata, and whether this node serves them. */
final class Partitions {

    private final ClusterMetadata view;
    private final List<Node> brokers;
    private final int nodeId;

    Partitions(KafkaServices services) {
        this.view = services.metadata().view();
        this.brokers = services.brokers().all(view);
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
     * Refuses a client that should use another node. A client with an older epoch is served if this
     * node still leads, because every rollover raises the epoch.
     */
    void requireLeader(TopicMetadata partition, int clientEpoch) {
        if (clientEpoch > Brokers.leaderEpoch(partition)) {
            throw Errors.UNKNOWN_LEADER_EPOCH.exception();
        }
        if (Brokers.leader(brokers, partition).filter(leader -> leader.id() == nodeId).isEmpty()) {
            throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
        }
    }

    /** The broker that a redirected client should use for a partition. */
    record Leader(Node broker, int epoch) {}

    /**
     * Looks up the leaders of the redirected partitions of a reply, all in the latest view. A
     * partition that has no leader at the moment is skipped.
     */
    static <T> void nameLeaders(
            KafkaServices services,
            List<T> redirected,
            BiFunction<T, ClusterMetadata, Optional<TopicMetadata>> partitionOf,
            BiConsumer<T, Leader> name) {
        if (redirected.isEmpty()) {
            return;
        }
        var now = new Partitions(services);
        for (T result : redirected) {
            partitionOf
                    .apply(result, now.view)
                    .flatMap(now::leader)
                    .ifPresent(leader -> name.accept(result, leader));
        }
    }

    private Optional<Leader> leader(TopicMetadata partition) {
        return Brokers.leader(brokers, partition)
                .map(broker -> new Leader(broker, Brokers.leaderEpoch(partition)));
    }

    /** The error for a failed read; consumers throw on any code that Kafka would not send. */
    static Errors readError(Throwable failure) {
        if (Errors.maybeUnwrapException(failure) instanceof ApiException refused) {
            return Errors.forException(refused);
        }
        return switch (Refusals.of(failure).code()) {
            case NO_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case DAMAGED -> Errors.CORRUPT_MESSAGE;
            case STORAGE_FAILED -> Errors.KAFKA_STORAGE_ERROR;
            default -> Errors.NOT_LEADER_OR_FOLLOWER;
        };
    }

    /** Completes when all the stages have. */
    static CompletionStage<Void> all(List<CompletionStage<?>> stages) {
        return CompletableFuture.allOf(
                stages.stream()
                        .map(CompletionStage::toCompletableFuture)
                        .toArray(CompletableFuture<?>[]::new));
    }
}
