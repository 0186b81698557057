package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.operation.topic.SettingsChange;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteRecordsRequest;

/**
 * Answers CreateTopics, CreatePartitions, DeleteTopics and DeleteRecords. Each topic of a request
 * succeeds or fails on its own.
 */
final class TopicApis {

    private static final int DEFAULT = -1;

    private final KafkaServices services;
    private final TopicConfigs configs;

    TopicApis(KafkaServices services, TopicConfigs configs) {
        this.services = services;
        this.configs = configs;
    }

    CompletionStage<CreateTopicsResponseData> createTopics(KafkaRequest request) {
        CreateTopicsRequestData data = request.data(CreateTopicsRequestData.class);
        var calls = new ClusterCalls(services, request, data.timeoutMs());
        var reply = new CreateTopicsResponseData();
        return RequestParts.eachDistinct(
                        calls.currentView(),
                        data.topics(),
                        CreatableTopic::name,
                        (view, topic) -> {
                            var result = new CreatableTopicResult().setName(topic.name());
                            return create(calls, view, topic, data.validateOnly(), result)
                                    .thenApply(done -> result);
                        },
                        (topic, error) ->
                                new CreatableTopicResult()
                                        .setName(topic.name())
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message()))
                .thenAccept(reply.topics()::addAll)
                .thenApply(done -> reply);
    }

    private CompletionStage<?> create(
            ClusterCalls calls,
            ClusterMetadata view,
            CreatableTopic topic,
            boolean validatesOnly,
            CreatableTopicResult result) {
        String name = topic.name();
        calls.requireMayCreate(name);
        if (!KafkaTopics.isVisible(name)) {
            throw new InvalidTopicException(
                    "a topic name must have 1 to 249 characters from A-Z a-z 0-9 . _ -, and must"
                            + " not be '.', '..' or the name of an internal topic");
        }
        if (view.topic(name).isPresent()) {
            throw exists(name);
        }
        ReplicaAssignment assignment = ReplicaAssignment.of(view, topic);
        int partitions = partitionsOf(topic, assignment);
        checkPartitions(view, 0, partitions);
        int replicas =
                assignment.isGiven()
                        ? assignment.partitions().get(0).size()
                        : replicasOf(view, topic.replicationFactor());
        Map<String, String> settings = configs.checked(settingsOf(topic));
        var _ = TopicConfigs.valid(() -> SettingsChange.ofNewTopic(settings));
        var retention =
                TopicConfigs.ruleFor(settings, Map.of(), Optional.empty(), view.retention());
        int actualReplicas = view.replicasOf(replicas);
        result.setErrorMessage(null);
        if (calls.rights().mayOnTopic(Operation.DESCRIBE_CONFIGS, name)) {
            result.setNumPartitions(partitions).setReplicationFactor((short) actualReplicas);
            configs.describe(settings, retention.orElse(view.retention()), actualReplicas)
                    .forEach(value -> result.configs().add(configOf(value)));
        } else {
            result.setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        }
        if (validatesOnly) {
            return validate(assignment);
        }
        return calls.call(
                        plane ->
                                plane.create(
                                        new NewTopic(
                                                name,
                                                partitions,
                                                replicas,
                                                retention,
                                                settings,
                                                place(assignment),
                                                calls.rights().chargedUser())))
                .thenAccept(
                        isCreated -> {
                            if (!isCreated) {
                                throw exists(name);
                            }
                            configs.warnAbout(view, name, settings, actualReplicas);
                            KafkaTopics.topic(services.metadata().view(), name)
                                    .map(services.topics()::idOf)
                                    .ifPresent(result::setTopicId);
                        });
    }

    private static CreatableTopicConfigs configOf(ConfigValue value) {
        return new CreatableTopicConfigs()
                .setName(value.name())
                .setValue(value.value())
                .setConfigSource(value.source().id());
    }

    private int partitionsOf(CreatableTopic topic, ReplicaAssignment assignment) {
        if (assignment.isGiven()) {
            return assignment.partitions().size();
        }
        return topic.numPartitions() == DEFAULT
                ? services.options().partitions()
                : topic.numPartitions();
    }

    private static Map<String, String> settingsOf(CreatableTopic topic) {
        var settings = new HashMap<String, String>();
        for (CreatableTopicConfig config : topic.configs()) {
            settings.put(config.name(), TopicConfigs.required(config.name(), config.value()));
        }
        return settings;
    }

    /** Returns 0 for the cluster's default. */
    private static int replicasOf(ClusterMetadata view, int asked) {
        int max = Math.min(view.nodes().size(), ClusterMetadata.REPLICAS_MAX);
        if (asked != DEFAULT && (asked < 1 || asked > max)) {
            throw new InvalidReplicationFactorException(
                    "the replication factor must be -1 for the default, or between 1 and %d in this cluster of %d node(s), got %d"
                            .formatted(max, view.nodes().size(), asked));
        }
        return asked == DEFAULT ? 0 : asked;
    }

    CompletionStage<CreatePartitionsResponseData> createPartitions(KafkaRequest request) {
        CreatePartitionsRequestData data = request.data(CreatePartitionsRequestData.class);
        var calls = new ClusterCalls(services, request, data.timeoutMs());
        return RequestParts.eachDistinct(
                        calls.currentView(),
                        data.topics(),
                        CreatePartitionsTopic::name,
                        (view, topic) ->
                                grow(calls, view, topic, data.validateOnly())
                                        .thenApply(done -> resultOf(topic, ApiError.NONE)),
                        TopicApis::resultOf)
                .thenApply(new CreatePartitionsResponseData()::setResults);
    }

    private CompletionStage<?> grow(
            ClusterCalls calls,
            ClusterMetadata view,
            CreatePartitionsTopic asked,
            boolean validatesOnly) {
        TopicMetadata topic = calls.topicFor(Operation.ALTER, view, asked.name());
        checkPartitions(view, topic.partitions(), asked.count());
        ReplicaAssignment assignment =
                ReplicaAssignment.of(
                        view, asked, asked.count() - topic.partitions(), view.replicasOf(topic));
        if (validatesOnly) {
            return validate(assignment);
        }
        return calls.call(
                        plane ->
                                plane.grow(
                                                asked.name(),
                                                asked.count(),
                                                place(assignment),
                                                calls.rights().chargedUser())
                                        .thenApply(grown -> false)
                                        .exceptionallyCompose(
                                                Refusals.orElse(Reason.FEWER_PARTITIONS, true)))
                .thenAccept(
                        hasMore -> {
                            if (hasMore) {
                                throw new InvalidPartitionsException(
                                        "another request has just added more partitions");
                            }
                        });
    }

    private static CreatePartitionsTopicResult resultOf(
            CreatePartitionsTopic topic, ApiError error) {
        return new CreatePartitionsTopicResult()
                .setName(topic.name())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    private void checkPartitions(ClusterMetadata view, int current, int asked) {
        if (asked <= current || asked > Partition.COUNT_MAX) {
            throw new InvalidPartitionsException(
                    "%sthe number of partitions must be between %d and %d, got %d"
                            .formatted(
                                    current == 0
                                            ? ""
                                            : "the topic has " + current + " partition(s), so ",
                                    current + 1,
                                    Partition.COUNT_MAX,
                                    asked));
        }
        int limit = services.options().topicsMax();
        if (TopicKind.countedIn(view) + asked - current > limit) {
            throw new PolicyViolationException(
                    "the cluster has %d partitions and this node's limit is %d; delete some topics, or restart the node with a higher --topics-max"
                            .formatted(TopicKind.countedIn(view), limit));
        }
    }

    /** Each attempt chooses the leaders again, since a node may have begun to drain. */
    private List<Placement> place(ReplicaAssignment assignment) {
        return assignment.placements(services.liveNodes().get());
    }

    private CompletionStage<?> validate(ReplicaAssignment assignment) {
        return CompletableFuture.completedStage(place(assignment));
    }

    private static TopicExistsException exists(String name) {
        // Some clients compare the text, so it is Kafka's.
        return new TopicExistsException("Topic '" + name + "' already exists.");
    }

    CompletionStage<DeleteTopicsResponseData> deleteTopics(KafkaRequest request) {
        DeleteTopicsRequestData data = request.data(DeleteTopicsRequestData.class);
        var calls = new ClusterCalls(services, request, data.timeoutMs());
        List<DeleteTopicState> topics = new ArrayList<>(data.topics());
        data.topicNames().forEach(name -> topics.add(new DeleteTopicState().setName(name)));
        var reply = new DeleteTopicsResponseData();
        return RequestParts.eachDistinct(
                        calls.currentView(),
                        topics,
                        topic -> topic,
                        (view, topic) -> delete(calls, toDelete(calls, view, topic)),
                        (topic, error) ->
                                new DeletableTopicResult()
                                        .setName(topic.name())
                                        .setTopicId(topic.topicId())
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message()))
                .thenAccept(reply.responses()::addAll)
                .thenApply(done -> reply);
    }

    private TopicMetadata toDelete(
            ClusterCalls calls, ClusterMetadata view, DeleteTopicState asked) {
        boolean hasId = !Uuid.ZERO_UUID.equals(asked.topicId());
        if (hasId == (asked.name() != null)) {
            throw new InvalidRequestException("expected either the name or the id of a topic");
        }
        String name =
                hasId
                        ? services.topics()
                                .topic(view, asked.topicId())
                                .orElseThrow(Errors.UNKNOWN_TOPIC_ID::exception)
                                .name()
                        : asked.name();
        return calls.toDelete(view, name);
    }

    private CompletionStage<DeletableTopicResult> delete(ClusterCalls calls, TopicMetadata topic) {
        return calls.delete(topic)
                .thenApply(
                        deleted ->
                                new DeletableTopicResult()
                                        .setName(topic.name())
                                        .setTopicId(services.topics().idOf(topic)));
    }

    CompletionStage<DeleteRecordsResponseData> deleteRecords(KafkaRequest request) {
        DeleteRecordsRequestData data = request.data(DeleteRecordsRequestData.class);
        var calls = new ClusterCalls(services, request, data.timeoutMs());
        var reply = new DeleteRecordsResponseData();
        List<Trim> trims = new ArrayList<>();
        for (DeleteRecordsTopic topic : data.topics()) {
            topic.partitions().forEach(partition -> trims.add(new Trim(topic.name(), partition)));
        }
        return RequestParts.eachDistinct(
                        calls.currentView(),
                        trims,
                        trim -> Map.entry(trim.topic(), trim.asked().partitionIndex()),
                        (view, trim) ->
                                trim(calls, view, trim)
                                        .thenApply(start -> trim.result(start, Errors.NONE)),
                        (trim, error) -> trim.result(-1, error.error()))
                .thenApply(
                        results -> {
                            results.forEach(
                                    result -> add(reply, result.getKey(), result.getValue()));
                            return reply;
                        });
    }

    private record Trim(String topic, DeleteRecordsPartition asked) {
        Map.Entry<String, DeleteRecordsPartitionResult> result(long start, Errors error) {
            return Map.entry(
                    topic,
                    new DeleteRecordsPartitionResult()
                            .setPartitionIndex(asked.partitionIndex())
                            .setLowWatermark(start)
                            .setErrorCode(error.code()));
        }
    }

    /** Returns the new start offset. As in Kafka, an open transaction does not limit it. */
    private static CompletionStage<Long> trim(ClusterCalls calls, ClusterMetadata view, Trim trim) {
        if (!TopicConfigs.deletes(
                calls.topicFor(Operation.DELETE, view, trim.topic()).settings())) {
            throw Errors.POLICY_VIOLATION.exception();
        }
        TopicMetadata partition =
                KafkaTopics.partition(view, trim.topic(), trim.asked().partitionIndex())
                        .orElseThrow(Errors.UNKNOWN_TOPIC_OR_PARTITION::exception);
        StoredTopic stored = StoredTopic.of(partition);
        return calls.callIdempotent(plane -> plane.offsets(stored))
                .thenCompose(
                        range -> {
                            long offset = offsetOf(trim.asked(), range.end());
                            return offset <= range.start()
                                    ? CompletableFuture.completedStage(range.start())
                                    : calls.callIdempotent(
                                            plane ->
                                                    plane.trim(stored, offset)
                                                            .thenApply(trimmed -> offset));
                        });
    }

    private static long offsetOf(DeleteRecordsPartition asked, long end) {
        long offset = asked.offset() == DeleteRecordsRequest.HIGH_WATERMARK ? end : asked.offset();
        if (offset < 0 || offset > end) {
            throw Errors.OFFSET_OUT_OF_RANGE.exception();
        }
        return offset;
    }

    private static void add(
            DeleteRecordsResponseData reply, String topic, DeleteRecordsPartitionResult result) {
        if (reply.topics().find(topic) == null) {
            reply.topics().add(new DeleteRecordsTopicResult().setName(topic));
        }
        reply.topics().find(topic).partitions().add(result);
    }
}
