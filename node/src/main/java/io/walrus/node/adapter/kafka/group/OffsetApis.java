package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.operation.kafkagroup.OffsetsState;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.OffsetDeleteResponse;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/**
 * OffsetCommit, OffsetFetch and OffsetDelete. An offset is stored and looked up with the id of its
 * topic, so it never applies to a later topic with the same name.
 */
final class OffsetApis {

    /** An offset's metadata may grow to this length even at the memory limit. */
    private static final int SMALL_METADATA_LENGTH = 64;

    /** A topic of a request, with the error that applies to all of its partitions. */
    record Found(String name, Uuid id, int partitions, Errors error) {
        Errors errorOf(int index) {
            return error == Errors.NONE && (index < 0 || index >= partitions)
                    ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                    : error;
        }

        Errors errorOfCommit(int index, String text) {
            return errorOf(index) == Errors.NONE
                            && text.length() > ShardFactory.CONFIG.offsetMetadataMaxSize()
                    ? Errors.OFFSET_METADATA_TOO_LARGE
                    : errorOf(index);
        }
    }

    private final Coordinators coordinators;
    private final MetadataService metadata;
    private final KafkaTopics topics;

    OffsetApis(Coordinators coordinators, MetadataService metadata, KafkaTopics topics) {
        this.coordinators = coordinators;
        this.metadata = metadata;
        this.topics = topics;
    }

    CompletionStage<OffsetCommitResponseData> commit(KafkaRequest request) {
        var data = request.data(OffsetCommitRequestData.class);
        // The client may have learned of a new topic or partition from another node.
        CompletionStage<Boolean> known =
                data.topics().stream().allMatch(this::isKnown)
                        ? CompletableFuture.completedStage(true)
                        : metadata.catchUp();
        return known.thenCompose(
                isUpToDate ->
                        coordinators.run(
                                request,
                                Operation.READ,
                                data.groupId(),
                                shard -> commit(shard, request, data)));
    }

    private boolean isKnown(OffsetCommitRequestTopic topic) {
        Found found = find(topic.name(), topic.topicId(), name -> true);
        return topic.partitions().stream()
                .allMatch(partition -> found.errorOf(partition.partitionIndex()) == Errors.NONE);
    }

    private CompletionStage<OffsetCommitResponseData> commit(
            Shard shard, KafkaRequest request, OffsetCommitRequestData data) {
        var response =
                OffsetCommitResponse.newBuilder(
                        OffsetCommitResponse.useTopicIds(request.version()));
        var accepted = new ArrayList<OffsetCommitRequestTopic>();
        var seen = new HashSet<Partition>();
        long addedBytes = 0;
        for (OffsetCommitRequestTopic topic : data.topics()) {
            Found found = find(topic.name(), topic.topicId(), request.rights()::mayRead);
            var valid = new OffsetCommitRequestTopic().setName(found.name()).setTopicId(found.id());
            for (OffsetCommitRequestPartition partition : topic.partitions()) {
                String text = Objects.requireNonNullElse(partition.committedMetadata(), "");
                Errors error = found.errorOfCommit(partition.partitionIndex(), text);
                if (error != Errors.NONE) {
                    response.addPartition(
                            topic.topicId(), topic.name(), partition.partitionIndex(), error);
                    continue;
                }
                var key = new Partition(found.name(), partition.partitionIndex());
                if (!seen.add(key) || !replacesStored(shard, data.groupId(), key, text)) {
                    addedBytes += OffsetsState.bytesOfOffset(data.groupId(), found.name(), text);
                }
                valid.partitions().add(partition);
            }
            if (!valid.partitions().isEmpty()) {
                accepted.add(valid);
            }
        }
        if (accepted.isEmpty()) {
            return CompletableFuture.completedStage(response.build().data());
        }
        if (addedBytes > 0
                && shard.memory().admit(request, data.groupId(), addedBytes, true).isPresent()) {
            throw Errors.INVALID_COMMIT_OFFSET_SIZE.exception();
        }
        var checked =
                new OffsetCommitRequestData()
                        .setGroupId(data.groupId())
                        .setMemberId(data.memberId())
                        .setGroupInstanceId(data.groupInstanceId())
                        .setGenerationIdOrMemberEpoch(data.generationIdOrMemberEpoch())
                        .setRetentionTimeMs(data.retentionTimeMs())
                        .setTopics(accepted);
        return shard.memory()
                .reserve(
                        data.groupId(),
                        addedBytes,
                        shard.store(shard.kafka().commitOffset(request.context(), checked)))
                .thenApply(stored -> response.merge(stored).build().data());
    }

    /** Returns whether a commit needs no more memory than the offset that it replaces. */
    static boolean replacesStored(Shard shard, String group, Partition partition, String text) {
        return shard.stored()
                .offset(group, partition)
                .filter(
                        old ->
                                text.length()
                                        <= Math.max(SMALL_METADATA_LENGTH, old.metadata().length()))
                .isPresent();
    }

    /** Catches up first, because a topic may just have been deleted and created again. */
    CompletionStage<OffsetFetchResponseData> fetch(KafkaRequest request) {
        List<OffsetFetchRequestGroup> groups =
                Batches.distinct(
                        ((OffsetFetchRequest) request.body()).groups(),
                        OffsetFetchRequestGroup::groupId);
        return metadata.catchUp()
                .thenCompose(
                        isUpToDate ->
                                Stages.each(groups, group -> fetch(request, group, isUpToDate)))
                .thenApply(
                        found ->
                                new OffsetFetchResponse.Builder(found)
                                        .build(request.version())
                                        .data());
    }

    private CompletionStage<OffsetFetchResponseGroup> fetch(
            KafkaRequest request, OffsetFetchRequestGroup group, boolean isUpToDate) {
        CompletionStage<OffsetFetchResponseGroup> found =
                isUpToDate
                        ? coordinators.run(
                                request,
                                Operation.DESCRIBE,
                                group.groupId(),
                                shard ->
                                        shard.confirm(
                                                request.replyMemory()
                                                        .keep(read(shard, request, group))))
                        : CompletableFuture.failedStage(Errors.NOT_COORDINATOR.exception());
        return found.exceptionally(
                failure ->
                        OffsetFetchResponse.groupError(
                                group, fetchError(group.groupId(), failure), request.version()));
    }

    /**
     * librdkafka does not repeat an OffsetFetch after NOT_COORDINATOR, so the node that holds the
     * lease asks the client to wait instead. Without the lease, a node may be cut off and must send
     * the client away.
     */
    private Errors fetchError(String group, Throwable failure) {
        Errors error = Errors.forException(failure);
        if (error == Errors.NOT_COORDINATOR && coordinators.hasLease(group)) {
            return Errors.COORDINATOR_LOAD_IN_PROGRESS;
        }
        // Consumers before Kafka 3.9 do not retry after COORDINATOR_NOT_AVAILABLE here.
        return error == Errors.COORDINATOR_NOT_AVAILABLE ? Errors.NOT_COORDINATOR : error;
    }

    private OffsetFetchResponseGroup read(
            Shard shard, KafkaRequest request, OffsetFetchRequestGroup group) {
        boolean isAll = group.topics() == null;
        var refused = new ArrayList<OffsetFetchResponseTopics>();
        var checked =
                new OffsetFetchRequestGroup()
                        .setGroupId(group.groupId())
                        .setMemberId(group.memberId())
                        .setMemberEpoch(group.memberEpoch());
        var seen = new HashMap<String, Set<Integer>>();
        for (OffsetFetchRequestTopics topic :
                isAll ? committedTopics(shard, group) : group.topics()) {
            Found found =
                    find(topic.name(), topic.topicId(), request.rights()::maySeeCommittedOffsets);
            if (found.error() == Errors.NONE) {
                Set<Integer> indexes = seen.computeIfAbsent(found.name(), name -> new HashSet<>());
                checked.topics()
                        .add(
                                new OffsetFetchRequestTopics()
                                        .setName(found.name())
                                        .setTopicId(found.id())
                                        .setPartitionIndexes(
                                                topic.partitionIndexes().stream()
                                                        .filter(indexes::add)
                                                        .toList()));
            } else if (!isAll) {
                // As in Kafka, an unknown name is a topic without offsets.
                refused.add(
                        withoutOffsets(
                                topic,
                                found.error() == Errors.UNKNOWN_TOPIC_OR_PARTITION
                                        ? Errors.NONE
                                        : found.error()));
            }
        }
        OffsetFetchResponseGroup response = shard.kafka().fetchOffsets(checked, Shard.LATEST);
        if (isAll) {
            response.topics()
                    .forEach(
                            topic ->
                                    topic.partitions()
                                            .removeIf(
                                                    partition ->
                                                            partition.committedOffset()
                                                                    == OffsetFetchResponse
                                                                            .INVALID_OFFSET));
            response.topics().removeIf(topic -> topic.partitions().isEmpty());
        }
        if (((OffsetFetchRequest) request.body()).requireStable()) {
            response.topics().forEach(topic -> hideUnstable(shard, group.groupId(), topic));
        }
        response.topics().addAll(refused);
        return response;
    }

    private static void hideUnstable(Shard shard, String group, OffsetFetchResponseTopics topic) {
        for (OffsetFetchResponsePartitions result : topic.partitions()) {
            int index = result.partitionIndex();
            if (0 <= index
                    && index < Partition.COUNT_MAX
                    && !shard.isStable(group, new Partition(topic.name(), index))) {
                result.setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code())
                        .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                        .setCommittedLeaderEpoch(-1)
                        .setMetadata("");
            }
        }
    }

    /** Kafka's coordinator compares topic ids only for the partitions that a request names. */
    private static List<OffsetFetchRequestTopics> committedTopics(
            Shard shard, OffsetFetchRequestGroup group) {
        var topics = new ArrayList<OffsetFetchRequestTopics>();
        for (var topic : shard.kafka().fetchOffsets(group, Shard.LATEST).topics()) {
            var asked = new OffsetFetchRequestTopics().setName(topic.name());
            topic.partitions().forEach(one -> asked.partitionIndexes().add(one.partitionIndex()));
            topics.add(asked);
        }
        return topics;
    }

    private static OffsetFetchResponseTopics withoutOffsets(
            OffsetFetchRequestTopics topic, Errors error) {
        var response =
                new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
        for (int index : topic.partitionIndexes()) {
            response.partitions()
                    .add(
                            new OffsetFetchResponsePartitions()
                                    .setPartitionIndex(index)
                                    .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                                    .setErrorCode(error.code()));
        }
        return response;
    }

    /** A token needs the admin right only on the topics that the request names. */
    CompletionStage<OffsetDeleteResponseData> delete(KafkaRequest request) {
        var data = request.data(OffsetDeleteRequestData.class);
        if (!request.rights().mayOnGroupId(Operation.DELETE, data.groupId())) {
            throw request.rights().refusalOnGroup(Operation.DELETE, data.groupId());
        }
        return data.groupId().isEmpty()
                ? CompletableFuture.failedStage(Errors.INVALID_GROUP_ID.exception())
                : coordinators.runUnchecked(
                        request.body().apiKey(),
                        data.groupId(),
                        shard -> delete(shard, request, data));
    }

    private CompletionStage<OffsetDeleteResponseData> delete(
            Shard shard, KafkaRequest request, OffsetDeleteRequestData data) {
        var response = new OffsetDeleteResponse.Builder();
        var checked = new OffsetDeleteRequestData().setGroupId(data.groupId());
        for (OffsetDeleteRequestTopic topic : data.topics()) {
            Found found =
                    find(topic.name(), Uuid.ZERO_UUID, request.rights()::mayDeleteCommittedOffsets);
            var valid = new OffsetDeleteRequestTopic().setName(topic.name());
            for (OffsetDeleteRequestPartition partition : topic.partitions()) {
                Errors error = found.errorOf(partition.partitionIndex());
                if (error == Errors.NONE) {
                    valid.partitions().add(partition);
                } else {
                    response.addPartition(topic.name(), partition.partitionIndex(), error);
                }
            }
            if (!valid.partitions().isEmpty()) {
                checked.topics().add(valid);
            }
        }
        return shard.store(shard.kafka().deleteOffsets(request.context(), checked))
                .thenApply(deleted -> response.merge(deleted).build().data());
    }

    /** Looks a topic up by its id if the request has one, and by its name otherwise. */
    Found find(String name, Uuid id, Predicate<String> isAllowed) {
        ClusterMetadata view = metadata.view();
        boolean isById = !id.equals(Uuid.ZERO_UUID);
        Optional<TopicMetadata> topic =
                isById ? topics.topic(view, id) : KafkaTopics.topic(view, name);
        if (isById && topic.isEmpty()) {
            return new Found(name, id, 0, Errors.UNKNOWN_TOPIC_ID);
        }
        if (!isAllowed.test(topic.map(TopicMetadata::name).orElse(name))) {
            return new Found(name, id, 0, Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        return topic.map(
                        found ->
                                new Found(
                                        found.name(),
                                        topics.idOf(found),
                                        found.partitions(),
                                        Errors.NONE))
                .orElseGet(() -> new Found(name, id, 0, Errors.UNKNOWN_TOPIC_OR_PARTITION));
    }
}
