package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * Answers ElectLeaders, which never has anything to change. The leader of a segment is its first
 * replica, which Kafka calls the preferred one, and a failed leader is replaced without a request.
 */
final class ElectionApi {

    private final KafkaServices services;

    ElectionApi(KafkaServices services) {
        this.services = services;
    }

    CompletionStage<ElectLeadersResponseData> elect(KafkaRequest request) {
        ElectLeadersRequestData data = request.data(ElectLeadersRequestData.class);
        request.rights().requireOnCluster(Operation.ALTER);
        boolean isPreferred = data.electionType() == ElectionType.PREFERRED.value;
        if (!isPreferred && data.electionType() != ElectionType.UNCLEAN.value) {
            throw new InvalidRequestException(
                    "the election type must be 0 or 1, got " + data.electionType());
        }
        return new ClusterCalls(services, request, data.timeoutMs())
                .currentView()
                .thenApply(view -> reply(request, view, data, isPreferred));
    }

    private ElectLeadersResponseData reply(
            KafkaRequest request,
            ClusterMetadata view,
            ElectLeadersRequestData data,
            boolean isPreferred) {
        // Metadata names another broker if the leader has no Kafka port.
        Set<Integer> available =
                isPreferred
                        ? services.brokers(request).all(view).stream()
                                .map(Node::id)
                                .collect(Collectors.toSet())
                        : services.liveNodes().get();
        Errors unavailable =
                isPreferred
                        ? Errors.PREFERRED_LEADER_NOT_AVAILABLE
                        : Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE;
        boolean isAll = data.topicPartitions() == null;
        var reply = new ElectLeadersResponseData();
        for (TopicPartitions topic : isAll ? all(view) : data.topicPartitions()) {
            List<PartitionResult> results = new ArrayList<>();
            for (int index : topic.partitions()) {
                Optional<TopicMetadata> partition =
                        KafkaTopics.partition(view, topic.topic(), index);
                Errors error =
                        partition
                                .map(
                                        one ->
                                                isLed(one, available)
                                                        ? Errors.ELECTION_NOT_NEEDED
                                                        : unavailable)
                                .orElse(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                // As in Kafka, a request for all partitions omits those that need no election.
                if (!isAll || error != Errors.ELECTION_NOT_NEEDED) {
                    results.add(
                            new PartitionResult()
                                    .setPartitionId(index)
                                    .setErrorCode(error.code())
                                    .setErrorMessage(error.message()));
                }
            }
            reply.replicaElectionResults()
                    .add(
                            new ReplicaElectionResult()
                                    .setTopic(topic.topic())
                                    .setPartitionResult(results));
        }
        return reply;
    }

    private static boolean isLed(TopicMetadata partition, Set<Integer> available) {
        return partition
                .openSegment()
                .filter(open -> available.contains(open.leaderNode()))
                .isPresent();
    }

    private static List<TopicPartitions> all(ClusterMetadata view) {
        return KafkaTopics.all(view).stream()
                .map(
                        topic ->
                                new TopicPartitions()
                                        .setTopic(topic.name())
                                        .setPartitions(
                                                IntStream.range(0, topic.partitions())
                                                        .boxed()
                                                        .toList()))
                .toList();
    }
}
