package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.PartitionReplicas;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Answers AlterPartitionReassignments and ListPartitionReassignments. A reassignment sets a topic's
 * number of replicas, and the cluster places them. Nothing else is stored, so any node derives the
 * progress from the segments.
 */
final class ReassignmentApis {

    private final KafkaServices services;

    ReassignmentApis(KafkaServices services) {
        this.services = services;
    }

    CompletionStage<AlterPartitionReassignmentsResponseData> alter(KafkaRequest request) {
        request.rights().requireOnCluster(Operation.ALTER);
        var data = request.data(AlterPartitionReassignmentsRequestData.class);
        var calls = new ClusterCalls(services, request, data.timeoutMs());
        boolean allowsChange = data.allowReplicationFactorChange();
        var reply =
                new AlterPartitionReassignmentsResponseData()
                        .setAllowReplicationFactorChange(allowsChange)
                        .setErrorMessage(null);
        return RequestParts.eachDistinct(
                        calls.currentView(),
                        data.topics(),
                        ReassignableTopic::name,
                        (view, topic) -> alterTopic(calls, view, topic, allowsChange),
                        (topic, error) -> resultOf(topic, index -> error))
                .thenApply(reply::setResponses);
    }

    /** The partitions that ask for another factor share one outcome. */
    private CompletionStage<ReassignableTopicResponse> alterTopic(
            ClusterCalls calls,
            ClusterMetadata view,
            ReassignableTopic asked,
            boolean allowsChange) {
        TopicMetadata topic =
                KafkaTopics.topic(view, asked.name())
                        .orElseThrow(Errors.UNKNOWN_TOPIC_OR_PARTITION::exception);
        if (asked.partitions().stream()
                        .map(ReassignablePartition::partitionIndex)
                        .distinct()
                        .count()
                < asked.partitions().size()) {
            throw new InvalidRequestException("the request names a partition more than once");
        }
        Map<Integer, ApiError> answered = new HashMap<>();
        List<Integer> factors = new ArrayList<>();
        for (ReassignablePartition one : asked.partitions()) {
            try {
                if (changesFactor(view, asked.name(), one, allowsChange)) {
                    factors.add(one.replicas().size());
                } else {
                    answered.put(one.partitionIndex(), ApiError.NONE);
                }
            } catch (ApiException refused) {
                answered.put(one.partitionIndex(), RequestParts.errorOf(refused));
            }
        }
        return setFactor(calls, topic, factors)
                .thenApply(done -> ApiError.NONE)
                .exceptionally(RequestParts::errorOf)
                .thenApply(
                        shared -> resultOf(asked, index -> answered.getOrDefault(index, shared)));
    }

    /** Returns false if the partition has these replicas already, or throws Kafka's exception. */
    private boolean changesFactor(
            ClusterMetadata view, String topic, ReassignablePartition asked, boolean allowsChange) {
        TopicMetadata partition =
                KafkaTopics.partition(view, topic, asked.partitionIndex())
                        .orElseThrow(Errors.UNKNOWN_TOPIC_OR_PARTITION::exception);
        var current = PartitionReplicas.of(view, partition, services.liveNodes().get());
        List<Integer> target = asked.replicas();
        if (target == null) {
            throw current.adding(view, partition).isEmpty()
                    ? Errors.NO_REASSIGNMENT_IN_PROGRESS.exception()
                    : new InvalidReplicaAssignmentException(
                            "the new replication factor already applies; to undo it, reassign the topic with the former one");
        }
        ReplicaAssignment.check(view, target);
        int factor = current.all().size();
        if (target.size() != factor && !allowsChange) {
            throw new InvalidReplicationFactorException(
                    "the request forbids a change of the replication factor, so expected %d replica(s), got %s"
                            .formatted(factor, target));
        }
        // After a success, a tool would take the brokers that it has left out to be empty.
        if (target.size() == factor && !current.all().containsAll(target)) {
            throw new InvalidReplicaAssignmentException(
                    "the replication factor is already %d, and Walrus chooses the brokers itself, so expected %s, got %s; to empty a broker, use 'walrus node leave'"
                            .formatted(factor, current.all(), target));
        }
        return target.size() != factor;
    }

    /** A request for some partitions must not cost the others their replicas. */
    private static CompletionStage<Void> setFactor(
            ClusterCalls calls, TopicMetadata topic, List<Integer> factors) {
        if (factors.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        int factor = factors.get(0);
        int agreeing = Collections.frequency(factors, factor);
        if (agreeing < topic.partitions()) {
            return CompletableFuture.failedStage(
                    new InvalidReplicaAssignmentException(
                            "a topic has one replication factor, so expected %d replica(s) for all %d partitions in one request, got them for %d"
                                    .formatted(factor, topic.partitions(), agreeing)));
        }
        return calls.callIdempotent(plane -> plane.setReplicas(topic, factor));
    }

    private static ReassignableTopicResponse resultOf(
            ReassignableTopic asked, IntFunction<ApiError> errors) {
        var result = new ReassignableTopicResponse().setName(asked.name());
        for (ReassignablePartition one : asked.partitions()) {
            ApiError error = errors.apply(one.partitionIndex());
            result.partitions()
                    .add(
                            new ReassignablePartitionResponse()
                                    .setPartitionIndex(one.partitionIndex())
                                    .setErrorCode(error.error().code())
                                    .setErrorMessage(error.message()));
        }
        return result;
    }

    /** Without a current view, an empty list would report a change as complete. */
    CompletionStage<ListPartitionReassignmentsResponseData> list(KafkaRequest request) {
        request.rights().requireOnCluster(Operation.DESCRIBE);
        var data = request.data(ListPartitionReassignmentsRequestData.class);
        return new ClusterCalls(services, request, data.timeoutMs())
                .currentView()
                .thenApply(
                        view ->
                                ongoing(
                                        view,
                                        RequestParts.listedPartitions(
                                                request,
                                                view,
                                                data.topics(),
                                                ListPartitionReassignmentsTopics::name,
                                                ListPartitionReassignmentsTopics
                                                        ::partitionIndexes)));
    }

    private ListPartitionReassignmentsResponseData ongoing(
            ClusterMetadata view, List<TopicMetadata> partitions) {
        Set<Integer> live = services.liveNodes().get();
        Map<String, OngoingTopicReassignment> topics = new LinkedHashMap<>();
        for (TopicMetadata partition : partitions) {
            var replicas = PartitionReplicas.of(view, partition, live);
            List<Integer> adding = replicas.adding(view, partition);
            if (!adding.isEmpty()) {
                topics.computeIfAbsent(
                                partition.topicName(),
                                name -> new OngoingTopicReassignment().setName(name))
                        .partitions()
                        .add(
                                new OngoingPartitionReassignment()
                                        .setPartitionIndex(partition.partition())
                                        .setReplicas(replicas.all())
                                        .setAddingReplicas(adding));
            }
        }
        return new ListPartitionReassignmentsResponseData()
                .setErrorMessage(null)
                .setTopics(List.copyOf(topics.values()));
    }
}
