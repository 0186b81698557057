package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.ShareSettings;
import io.walrus.node.adapter.kafka.group.ShareMembers.Assigned;
import io.walrus.node.adapter.kafka.group.ShareMembers.Member;
import io.walrus.node.operation.plane.WorkQueue;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;

/**
 * Answers ShareGroupHeartbeat. It creates the queues that the member's topics lack, and assigns it
 * every partition that has one.
 */
final class ShareHeartbeats {
    /**
     * A heartbeat must not time out, so a large subscription takes several, which follow each other
     * quickly.
     */
    private static final int PREPARED_MAX = 64;

    private static final int PREPARING_MILLIS = 200;
    private static final int MEMBER_BYTES = 1_000;
    private static final int TOPIC_BYTES = 400;

    private final KafkaServices services;
    private final Coordinators coordinators;

    ShareHeartbeats(KafkaServices services, Coordinators coordinators) {
        this.services = services;
        this.coordinators = coordinators;
    }

    CompletionStage<ShareGroupHeartbeatResponseData> heartbeat(KafkaRequest request) {
        var data = request.data(ShareGroupHeartbeatRequestData.class);
        return CompletableFuture.completedStage(data)
                .thenAccept(ShareHeartbeats::check)
                .thenCompose(
                        valid ->
                                coordinators.run(
                                        request,
                                        Operation.READ,
                                        data.groupId(),
                                        shard -> heartbeat(shard, request, data)))
                .exceptionally(
                        failure -> {
                            ApiError error = ApiError.fromThrowable(failure);
                            return new ShareGroupHeartbeatResponseData()
                                    .setErrorCode(error.error().code())
                                    .setErrorMessage(error.message());
                        });
    }

    private static void check(ShareGroupHeartbeatRequestData data) {
        List<String> topics = data.subscribedTopicNames();
        ConsumerHeartbeats.requireText("group id", data.groupId());
        ConsumerHeartbeats.requireText("member id", data.memberId());
        ConsumerHeartbeats.requireText("rack", data.rackId());
        ConsumerHeartbeats.require(
                data.memberEpoch() >= ShareGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH,
                "expected a member epoch of at least -1, got " + data.memberEpoch());
        ConsumerHeartbeats.require(
                data.memberEpoch() != 0 || (topics != null && !topics.isEmpty()),
                "a joining member must send topic names");
        var _ = ShareSettings.checkedGroup(data.groupId());
    }

    private CompletionStage<ShareGroupHeartbeatResponseData> heartbeat(
            Shard shard, KafkaRequest request, ShareGroupHeartbeatRequestData data) {
        String name = data.groupId();
        ShareMembers members = shard.shareMembers();
        if (data.memberEpoch() == ShareGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH) {
            if (!members.remove(name, data.memberId())) {
                throw Errors.UNKNOWN_MEMBER_ID.exception();
            }
            return shard.confirm(
                    new ShareGroupHeartbeatResponseData()
                            .setMemberId(data.memberId())
                            .setMemberEpoch(data.memberEpoch()));
        }
        ShareSettings settings = ShareSettings.of(shard.stored().configsOf(name));
        Member member = admit(shard, request, data);
        members.keep(name, member, settings.sessionMillis());
        ShareMembers.Group group = members.find(name).orElseThrow();
        List<String> topics = member.topics;
        return shard.confirm(true)
                .thenCompose(isCurrent -> prepare(request, name, group, topics, settings))
                .handleAsync(
                        (isPrepared, failure) -> {
                            if (failure != null
                                    && !(Errors.maybeUnwrapException(failure)
                                            instanceof RetriableException)) {
                                members.remove(name, member.id);
                                throw new CompletionException(Errors.maybeUnwrapException(failure));
                            }
                            if (!members.find(name).equals(Optional.of(group))) {
                                throw Errors.NOT_COORDINATOR.exception();
                            }
                            members.assign(group, member, assignmentOf(name, member.topics));
                            return replyTo(
                                    data,
                                    member,
                                    failure == null && isPrepared
                                            ? settings.heartbeatMillis()
                                            : PREPARING_MILLIS);
                        },
                        services.groupThread());
    }

    private static Member admit(
            Shard shard, KafkaRequest request, ShareGroupHeartbeatRequestData data) {
        String group = data.groupId();
        ShareMembers members = shard.shareMembers();
        if (data.subscribedTopicNames() == null) {
            return members.resume(group, data.memberId(), data.memberEpoch());
        }
        List<String> topics = data.subscribedTopicNames().stream().distinct().sorted().toList();
        ConsumerHeartbeats.requireRights(topics, request.rights());
        boolean joins = data.memberEpoch() == 0;
        long bytes =
                MEMBER_BYTES
                        + MemberApis.sizeOf(request)
                        + request.context().clientId().length()
                        + (long) TOPIC_BYTES * topics.size();
        MemberApis.requireRoom(shard, request, group, bytes, joins);
        Member member =
                joins
                        ? members.join(group, data.memberId(), request.context(), data.rackId())
                        : members.resume(group, data.memberId(), data.memberEpoch());
        members.subscribe(group, member, topics, bytes);
        return member;
    }

    /**
     * Completes with whether all queues are prepared. A failure of one does not stop the others.
     */
    private CompletionStage<Boolean> prepare(
            KafkaRequest request,
            String name,
            ShareMembers.Group group,
            List<String> topics,
            ShareSettings settings) {
        ClusterMetadata view = services.metadata().view();
        List<TopicMetadata> due =
                topics.stream()
                        .filter(KafkaTopics::isVisible)
                        .flatMap(topic -> view.partitionsOf(topic).stream())
                        .filter(
                                partition ->
                                        WorkQueue.find(view, partition, name)
                                                .map(group.prepared::get)
                                                .filter(settings.deliveriesMax()::equals)
                                                .isEmpty())
                        .toList();
        if (due.isEmpty()) {
            return CompletableFuture.completedStage(true);
        }
        group.prepared.keySet().removeIf(queue -> !isCurrent(view, queue));
        // Queues that keep failing must not take the turns of the others.
        var some = new ArrayList<>(due);
        if (due.size() > PREPARED_MAX
                && due.stream().allMatch(partition -> partition.partition() > 0)) {
            Collections.rotate(some, services.random().nextInt(due.size()));
        } else {
            some.sort(Comparator.comparingInt(TopicMetadata::partition));
        }
        var queues = new ShareQueues(services, request, name);
        var failures = new ConcurrentLinkedQueue<Throwable>();
        Function<TopicMetadata, CompletionStage<Void>> step =
                partition ->
                        queues.prepare(partition, settings)
                                .thenRun(() -> notePrepared(group, name, partition, settings))
                                .exceptionally(
                                        failure -> {
                                            failures.add(Errors.maybeUnwrapException(failure));
                                            return null;
                                        });
        return ShareQueues.firstPartitionsFirst(
                        some.subList(0, Math.min(PREPARED_MAX, some.size())), step)
                .thenCompose(done -> outcomeOf(failures, due.size() <= PREPARED_MAX));
    }

    private void notePrepared(
            ShareMembers.Group group,
            String name,
            TopicMetadata partition,
            ShareSettings settings) {
        WorkQueue.find(services.metadata().view(), partition, name)
                .ifPresent(queue -> group.prepared.put(queue, settings.deliveriesMax()));
    }

    private static CompletionStage<Boolean> outcomeOf(
            Collection<Throwable> failures, boolean hasTriedAll) {
        return failures.stream()
                .filter(failure -> !(failure instanceof RetriableException))
                .findFirst()
                .map(CompletableFuture::<Boolean>failedStage)
                .orElseGet(
                        () -> CompletableFuture.completedStage(failures.isEmpty() && hasTriedAll));
    }

    private static boolean isCurrent(ClusterMetadata view, WorkQueue queue) {
        return queue.partition()
                .knownIn(view)
                .flatMap(partition -> WorkQueue.find(view, partition, queue.group()))
                .equals(Optional.of(queue));
    }

    private List<Assigned> assignmentOf(String group, List<String> topics) {
        ClusterMetadata view = services.metadata().view();
        var assignment = new ArrayList<Assigned>();
        for (String name : topics) {
            TopicMetadata topic = KafkaTopics.topic(view, name).orElse(null);
            var partitions = new BitSet();
            if (topic != null) {
                view.partitionsOf(name).stream()
                        .filter(one -> WorkQueue.find(view, one, group).isPresent())
                        .forEach(one -> partitions.set(one.partition()));
            }
            if (topic != null && !partitions.isEmpty()) {
                assignment.add(new Assigned(services.topics().idOf(topic), name, partitions));
            }
        }
        return assignment;
    }

    private static ShareGroupHeartbeatResponseData replyTo(
            ShareGroupHeartbeatRequestData data, Member member, int intervalMillis) {
        var reply =
                new ShareGroupHeartbeatResponseData()
                        .setMemberId(member.id)
                        .setMemberEpoch(member.epoch)
                        .setHeartbeatIntervalMs(intervalMillis);
        if (data.memberEpoch() != member.epoch || data.subscribedTopicNames() != null) {
            reply.setAssignment(
                    new ShareGroupHeartbeatResponseData.Assignment()
                            .setTopicPartitions(
                                    member.assignment.stream()
                                            .map(
                                                    one ->
                                                            new ShareGroupHeartbeatResponseData
                                                                            .TopicPartitions()
                                                                    .setTopicId(one.topicId())
                                                                    .setPartitions(one.indexes()))
                                            .toList()));
        }
        return reply;
    }
}
