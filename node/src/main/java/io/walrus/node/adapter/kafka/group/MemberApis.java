package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;

/** The requests of group members, in the classic protocol and in that of KIP-848. */
final class MemberApis {

    /** The heap that a small item of a request needs, such as one subscribed topic. */
    private static final int ITEM_BYTES = 100;

    private final Coordinators coordinators;

    MemberApis(Coordinators coordinators) {
        this.coordinators = coordinators;
    }

    CompletionStage<JoinGroupResponseData> join(KafkaRequest request) {
        var data = request.data(JoinGroupRequestData.class);
        return run(request, data.groupId(), shard -> join(shard, request, data))
                .exceptionally(
                        failure ->
                                new JoinGroupResponseData()
                                        .setMemberId(data.memberId())
                                        .setErrorCode(Errors.forException(failure).code()))
                .thenApply(response -> new JoinGroupResponse(response, request.version()).data());
    }

    private static CompletionStage<JoinGroupResponseData> join(
            Shard shard, KafkaRequest request, JoinGroupRequestData data) {
        if (data.sessionTimeoutMs() < ShardFactory.CONFIG.classicGroupMinSessionTimeoutMs()
                || data.sessionTimeoutMs()
                        > ShardFactory.CONFIG.classicGroupMaxSessionTimeoutMs()) {
            throw Errors.INVALID_SESSION_TIMEOUT.exception();
        }
        long bytes = sizeOf(request) + (long) ITEM_BYTES * data.protocols().size();
        requireRoom(shard, request, data.groupId(), bytes, data.memberId().isEmpty());
        List<String> topics = Subscriptions.requestedBy(data);
        if (!request.rights().mayOnGroup(Operation.READ, data.groupId(), () -> topics)) {
            // Clients do not expect TOPIC_AUTHORIZATION_FAILED here.
            throw request.rights().refusalOnGroup(Operation.READ, data.groupId());
        }
        // The last argument says that no streams group has a topology to clean up first.
        Supplier<CompletionStage<JoinGroupResponseData>> join =
                () ->
                        shard.await(
                                response ->
                                        shard.kafka()
                                                .classicGroupJoin(
                                                        request.context(), data, response, true));
        CompletionStage<JoinGroupResponseData> joined = shard.tasks().joining(data.groupId(), join);
        return shard.memory()
                .reserve(
                        data.groupId(),
                        bytes + (long) ITEM_BYTES * topics.size(),
                        shard.subscriptions().during(data.groupId(), topics, joined))
                .thenApply(
                        response -> {
                            if (response.errorCode() == Errors.NONE.code()) {
                                shard.memory().joined(data.groupId(), response.memberId(), bytes);
                                shard.subscriptions().joined(data, response);
                            }
                            return response;
                        });
    }

    CompletionStage<SyncGroupResponseData> sync(KafkaRequest request) {
        var data = request.data(SyncGroupRequestData.class);
        if (!((SyncGroupRequest) request.body()).areMandatoryProtocolTypeAndNamePresent()) {
            return CompletableFuture.failedStage(Errors.INCONSISTENT_GROUP_PROTOCOL.exception());
        }
        return run(
                request,
                data.groupId(),
                shard -> {
                    long bytes = sizeOf(request);
                    if (shard.memory().admit(request, data.groupId(), bytes, false).isPresent()) {
                        // SyncGroup has no code for a limit, and this one makes clients back off.
                        throw Errors.COORDINATOR_NOT_AVAILABLE.exception();
                    }
                    CompletionStage<SyncGroupResponseData> synced =
                            shard.await(
                                    response ->
                                            shard.kafka()
                                                    .classicGroupSync(
                                                            request.context(), data, response));
                    return shard.memory().reserve(data.groupId(), bytes, synced);
                });
    }

    CompletionStage<HeartbeatResponseData> heartbeat(KafkaRequest request) {
        var data = request.data(HeartbeatRequestData.class);
        return run(
                        request,
                        data.groupId(),
                        shard ->
                                shard.store(
                                        shard.kafka()
                                                .classicGroupHeartbeat(request.context(), data)))
                .exceptionally(
                        failure -> {
                            // Clients do not expect this code here. Sessions restart after loading.
                            Errors error = Errors.forException(failure);
                            return new HeartbeatResponseData()
                                    .setErrorCode(
                                            (error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                                                            ? Errors.NONE
                                                            : error)
                                                    .code());
                        });
    }

    CompletionStage<LeaveGroupResponseData> leave(KafkaRequest request) {
        LeaveGroupRequestData data = ((LeaveGroupRequest) request.body()).normalizedData();
        return run(
                        request,
                        data.groupId(),
                        shard ->
                                shard.store(
                                        shard.kafka().classicGroupLeave(request.context(), data)))
                .exceptionally(failure -> notLeft(data, Errors.forException(failure)))
                .thenApply(response -> new LeaveGroupResponse(response, request.version()).data());
    }

    /** An unknown group is reported for each member. */
    private static LeaveGroupResponseData notLeft(LeaveGroupRequestData data, Errors error) {
        if (error != Errors.UNKNOWN_MEMBER_ID) {
            return new LeaveGroupResponseData().setErrorCode(error.code());
        }
        var response = new LeaveGroupResponseData();
        for (var member : data.members()) {
            var unknown = new LeaveGroupResponseData.MemberResponse().setErrorCode(error.code());
            unknown.setMemberId(member.memberId()).setGroupInstanceId(member.groupInstanceId());
            response.members().add(unknown);
        }
        return response;
    }

    CompletionStage<ConsumerGroupHeartbeatResponseData> consumerHeartbeat(KafkaRequest request) {
        var data = request.data(ConsumerGroupHeartbeatRequestData.class);
        return coordinators
                .run(
                        request,
                        Operation.READ,
                        data.groupId(),
                        shard -> consumerHeartbeat(shard, request, data))
                .exceptionally(
                        failure -> {
                            ApiError error = ApiError.fromThrowable(failure);
                            return new ConsumerGroupHeartbeatResponseData()
                                    .setErrorCode(error.error().code())
                                    .setErrorMessage(error.message());
                        });
    }

    private static CompletionStage<ConsumerGroupHeartbeatResponseData> consumerHeartbeat(
            Shard shard, KafkaRequest request, ConsumerGroupHeartbeatRequestData data) {
        ConsumerHeartbeats.check(data, request.version(), request.rights());
        List<String> topics = data.subscribedTopicNames();
        long bytes = 0;
        if (data.memberEpoch() >= 0 && (topics != null || data.subscribedTopicRegex() != null)) {
            bytes = sizeOf(request) + (topics == null ? 0 : (long) ITEM_BYTES * topics.size());
            requireRoom(shard, request, data.groupId(), bytes, data.memberEpoch() == 0);
        }
        var result =
                shard.image()
                        .listingOnly(
                                request.rights()::maySubscribe,
                                () ->
                                        shard.kafka()
                                                .consumerGroupHeartbeat(request.context(), data));
        return shard.memory().reserve(data.groupId(), bytes, shard.store(result));
    }

    private <T> CompletionStage<T> run(
            KafkaRequest request, String group, Function<Shard, CompletionStage<T>> work) {
        if (group.isEmpty()) {
            return CompletableFuture.failedStage(Errors.INVALID_GROUP_ID.exception());
        }
        return switch (request.body().apiKey()) {
            case JOIN_GROUP, SYNC_GROUP -> coordinators.runWhileAllowed(request, group, work);
            default -> coordinators.run(request, Operation.READ, group, work);
        };
    }

    static void requireRoom(
            Shard shard, KafkaRequest request, String group, long bytes, boolean isNew) {
        Optional<String> refusal = shard.memory().admit(request, group, bytes, isNew);
        if (refusal.isPresent()) {
            throw new GroupMaxSizeReachedException(refusal.get());
        }
    }

    static long sizeOf(KafkaRequest request) {
        return request.body().data().size(new ObjectSerializationCache(), request.version());
    }
}
