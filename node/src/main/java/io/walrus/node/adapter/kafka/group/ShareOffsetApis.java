package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.Brokers;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.ShareSettings;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Stages;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Shows, moves and deletes the queues of share groups. A queue's start offset is that of its first
 * unfinished record.
 */
final class ShareOffsetApis {
    private final KafkaServices services;
    private final Coordinators coordinators;

    ShareOffsetApis(KafkaServices services, Coordinators coordinators) {
        this.services = services;
        this.coordinators = coordinators;
    }

    /** Runs work on a group's coordinator, with a current view of its queues. */
    private <T> CompletionStage<T> run(
            KafkaRequest request, Operation operation, String group, Function<Shard, T> work) {
        return services.metadata()
                .catchUp()
                .thenCompose(
                        isCurrent ->
                                coordinators.run(
                                        request,
                                        operation,
                                        group,
                                        shard -> shard.confirm(work.apply(shard))));
    }

    CompletionStage<DescribeShareGroupOffsetsResponseData> describe(KafkaRequest request) {
        var groups =
                Batches.distinct(
                        request.data(DescribeShareGroupOffsetsRequestData.class).groups(),
                        DescribeShareGroupOffsetsRequestGroup::groupId);
        return new ConcurrencyLimit(1)
                .each(groups, group -> describe(request, group))
                .thenApply(all -> new DescribeShareGroupOffsetsResponseData().setGroups(all));
    }

    private CompletionStage<DescribeShareGroupOffsetsResponseGroup> describe(
            KafkaRequest request, DescribeShareGroupOffsetsRequestGroup asked) {
        String group = asked.groupId();
        var reply = new DescribeShareGroupOffsetsResponseGroup().setGroupId(group);
        return run(
                        request,
                        Operation.DESCRIBE,
                        group,
                        shard ->
                                ShareAdminApis.allowedPartitions(
                                        services,
                                        request.rights(),
                                        Operation.DESCRIBE,
                                        ShareSettings.checkedGroup(group)))
                .thenCompose(
                        all ->
                                new ConcurrencyLimit(1)
                                        .each(
                                                wanted(request, asked, all).entrySet(),
                                                topic ->
                                                        describe(
                                                                request,
                                                                group,
                                                                topic.getKey(),
                                                                topic.getValue())))
                .thenApply(topics -> request.replyMemory().keep(reply.setTopics(topics)))
                .exceptionally(
                        failure -> {
                            ApiError error = ApiError.fromThrowable(failure);
                            return reply.setTopics(List.of())
                                    .setErrorCode(error.error().code())
                                    .setErrorMessage(error.message());
                        });
    }

    /** A request without topics gets all that its client may see. */
    private static Map<String, Set<Integer>> wanted(
            KafkaRequest request,
            DescribeShareGroupOffsetsRequestGroup asked,
            List<TopicMetadata> all) {
        var wanted = new LinkedHashMap<String, Set<Integer>>();
        if (asked.topics() == null) {
            all.stream()
                    .filter(one -> request.rights().maySeeCommittedOffsets(one.topicName()))
                    .forEach(
                            one ->
                                    wanted.computeIfAbsent(
                                                    one.topicName(), first -> new TreeSet<>())
                                            .add(one.partition()));
        } else {
            asked.topics()
                    .forEach(
                            one ->
                                    wanted.computeIfAbsent(
                                                    one.topicName(), first -> new TreeSet<>())
                                            .addAll(one.partitions()));
        }
        return wanted;
    }

    private CompletionStage<DescribeShareGroupOffsetsResponseTopic> describe(
            KafkaRequest request, String group, String topic, Set<Integer> indexes) {
        boolean isAllowed = request.rights().maySeeCommittedOffsets(topic);
        var queues = new ShareQueues(services, request, group);
        Function<Integer, CompletionStage<DescribeShareGroupOffsetsResponsePartition>> describe =
                index -> {
                    var result =
                            new DescribeShareGroupOffsetsResponsePartition()
                                    .setPartitionIndex(index)
                                    .setStartOffset(-1)
                                    .setLeaderEpoch(-1);
                    TopicMetadata partition =
                            KafkaTopics.partition(services.metadata().view(), topic, index)
                                    .orElse(null);
                    if (!isAllowed || partition == null) {
                        return CompletableFuture.completedStage(
                                result.setErrorCode(
                                        (isAllowed
                                                        ? Errors.NONE
                                                        : Errors.TOPIC_AUTHORIZATION_FAILED)
                                                .code()));
                    }
                    return queues.progress(partition)
                            .handle(
                                    (found, failure) -> {
                                        if (failure != null) {
                                            ApiError error = ApiError.fromThrowable(failure);
                                            return result.setErrorCode(error.error().code())
                                                    .setErrorMessage(error.message());
                                        }
                                        found.ifPresent(
                                                queue ->
                                                        result.setStartOffset(queue.offset())
                                                                .setLag(queue.lag())
                                                                .setLeaderEpoch(
                                                                        Brokers.leaderEpoch(
                                                                                partition)));
                                        return result;
                                    });
                };
        return new ConcurrencyLimit(ShareQueues.CALLS_MAX)
                .each(indexes, describe)
                .thenApply(
                        partitions ->
                                new DescribeShareGroupOffsetsResponseTopic()
                                        .setTopicName(topic)
                                        .setTopicId(idOf(topic, isAllowed))
                                        .setPartitions(partitions));
    }

    private Uuid idOf(String topic, boolean isAllowed) {
        return KafkaTopics.topic(services.metadata().view(), topic)
                .filter(found -> isAllowed)
                .map(services.topics()::idOf)
                .orElse(Uuid.ZERO_UUID);
    }

    CompletionStage<AlterShareGroupOffsetsResponseData> alter(KafkaRequest request) {
        var data = request.data(AlterShareGroupOffsetsRequestData.class);
        String group = data.groupId();
        var reply = new AlterShareGroupOffsetsResponseData();
        return run(
                        request,
                        Operation.READ,
                        group,
                        shard -> {
                            ShareAdminApis.requireEmpty(shard, ShareSettings.checkedGroup(group));
                            return ShareSettings.of(shard.stored().configsOf(group));
                        })
                .thenCompose(
                        settings ->
                                Stages.inOrder(
                                        List.copyOf(data.topics()),
                                        topic ->
                                                alter(request, group, topic, settings)
                                                        .thenAccept(reply.responses()::add)))
                .handle(
                        (done, failure) -> {
                            ApiError error = errorOf(failure);
                            return reply.setErrorCode(error.error().code())
                                    .setErrorMessage(error.message());
                        });
    }

    private CompletionStage<AlterShareGroupOffsetsResponseTopic> alter(
            KafkaRequest request,
            String group,
            AlterShareGroupOffsetsRequestTopic topic,
            ShareSettings settings) {
        String name = topic.topicName();
        boolean isAllowed = request.rights().mayDeleteCommittedOffsets(name);
        var queues = new ShareQueues(services, request, group);
        return new ConcurrencyLimit(ShareQueues.CALLS_MAX)
                .each(
                        topic.partitions(),
                        asked ->
                                CompletableFuture.completedStage(asked)
                                        .thenCompose(
                                                same ->
                                                        queues.move(
                                                                find(
                                                                        name,
                                                                        asked.partitionIndex(),
                                                                        isAllowed),
                                                                asked.startOffset(),
                                                                settings))
                                        .handle(
                                                (done, failure) -> {
                                                    ApiError error = errorOf(failure);
                                                    return new AlterShareGroupOffsetsResponsePartition()
                                                            .setPartitionIndex(
                                                                    asked.partitionIndex())
                                                            .setErrorCode(error.error().code())
                                                            .setErrorMessage(error.message());
                                                }))
                .thenApply(
                        results ->
                                new AlterShareGroupOffsetsResponseTopic()
                                        .setTopicName(name)
                                        .setTopicId(idOf(name, isAllowed))
                                        .setPartitions(results));
    }

    private TopicMetadata find(String topic, int index, boolean isAllowed) {
        if (!isAllowed) {
            throw Errors.TOPIC_AUTHORIZATION_FAILED.exception();
        }
        return KafkaTopics.partition(services.metadata().view(), topic, index)
                .orElseThrow(Errors.UNKNOWN_TOPIC_OR_PARTITION::exception);
    }

    CompletionStage<DeleteShareGroupOffsetsResponseData> delete(KafkaRequest request) {
        var data = request.data(DeleteShareGroupOffsetsRequestData.class);
        String group = data.groupId();
        var reply = new DeleteShareGroupOffsetsResponseData();
        return run(
                        request,
                        Operation.DELETE,
                        group,
                        shard ->
                                ShareAdminApis.deletablePartitions(
                                        services, shard, request.rights(), group))
                .thenCompose(
                        all ->
                                Stages.inOrder(
                                        data.topics(),
                                        topic ->
                                                delete(request, group, topic.topicName(), all)
                                                        .thenAccept(reply.responses()::add)))
                .handle(
                        (done, failure) -> {
                            ApiError error = errorOf(failure);
                            return reply.setErrorCode(error.error().code())
                                    .setErrorMessage(error.message());
                        });
    }

    private CompletionStage<DeleteShareGroupOffsetsResponseTopic> delete(
            KafkaRequest request, String group, String topic, List<TopicMetadata> all) {
        boolean isAllowed = request.rights().mayDeleteCommittedOffsets(topic);
        List<TopicMetadata> partitions =
                all.stream().filter(one -> one.topicName().equals(topic)).toList();
        CompletionStage<?> deleted =
                isAllowed && !partitions.isEmpty()
                        ? new ShareQueues(services, request, group).delete(partitions)
                        : CompletableFuture.failedStage(
                                isAllowed
                                        ? new UnknownTopicOrPartitionException(
                                                "share group %s has no queue in topic %s"
                                                        .formatted(group, topic))
                                        : Errors.TOPIC_AUTHORIZATION_FAILED.exception());
        return deleted.handle(
                (done, failure) -> {
                    ApiError error = errorOf(failure);
                    return new DeleteShareGroupOffsetsResponseTopic()
                            .setTopicName(topic)
                            .setTopicId(idOf(topic, isAllowed))
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message());
                });
    }

    private static ApiError errorOf(@Nullable Throwable failure) {
        return failure == null ? ApiError.NONE : ApiError.fromThrowable(failure);
    }
}
