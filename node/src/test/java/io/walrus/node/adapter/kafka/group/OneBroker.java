package io.walrus.node.adapter.kafka.group;

import io.vertx.core.json.JsonObject;
import io.walrus.node.adapter.kafka.api.KafkaReplyMemory;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.NoBacklog;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.kafkagroup.OneCoordinator;
import io.walrus.node.routing.FailingRequests;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.Origin;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.StateMemory;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** The group APIs on a {@link OneCoordinator}. Requests and replies pass through their encoding. */
final class OneBroker implements AutoCloseable {

    static final String GROUP = "g";
    static final int PARTITION = CoordinatorTopic.indexOf(GROUP);
    static final int SESSION_MILLIS = 10_000;
    static final int BYTES_MAX = 100_000;

    /** Returns a token's rights on the topics whose names start with the prefixes. */
    static KafkaRights token(String readPrefix, String adminPrefix) {
        return token("test", readPrefix, adminPrefix);
    }

    static KafkaRights token(String name, String readPrefix, String adminPrefix) {
        var token =
                NewToken.of(name, List.of(readPrefix + "*"), List.of(), List.of(adminPrefix + "*"));
        var entry = new JsonObject(token.entry()).put("transactions", List.of("*"));
        Tokens tokens = Tokens.parse("{\"tokens\": [%s]}".formatted(entry));
        AccessGate gate = AccessControl.of(() -> tokens).newGate(Origin.of(""));
        gate.login().introduce(token.token());
        return new KafkaRights(gate);
    }

    final OneCoordinator node = new OneCoordinator();
    final ClusterClock clock;
    final FailingRequests outcomes =
            new FailingRequests(node.scheduler::nanoTime, TimeUnit.SECONDS.toNanos(5));
    final KafkaTopics topics;
    final Coordinators coordinators;
    final MemberApis members;
    final OffsetApis offsets;
    final GroupAdminApis admin;
    KafkaRights rights = token("", "");
    final MemoryBudget replies = new MemoryBudget(1 << 30);

    private final GroupThread thread = new GroupThread();

    OneBroker() {
        this(0);
    }

    OneBroker(int rebalanceDelayMillis) {
        node.scheduler.advance(TimeUnit.DAYS.toMillis(10) - TimeUnit.MINUTES.toMillis(1));
        clock = new ClusterClock(node.scheduler);
        node.create("orders", 2);
        node.create("payments", 1_000);
        topics = new KafkaTopics(node.metadata);
        coordinators =
                new Coordinators(
                        node.offsets,
                        node.metadata,
                        topics,
                        node.scheduler,
                        new Waiters(node.scheduler),
                        clock,
                        outcomes,
                        thread,
                        new Shard.Settings(
                                index -> new StateMemory(BYTES_MAX), rebalanceDelayMillis));
        members = new MemberApis(coordinators);
        offsets = new OffsetApis(coordinators, node.metadata, topics);
        admin = new GroupAdminApis(coordinators);
    }

    /** Like the listener, turns a failure into Kafka's error reply. */
    @SuppressWarnings("unchecked")
    <T extends ApiMessage> CompletableFuture<T> send(
            Function<KafkaRequest, CompletionStage<T>> handler, ApiMessage data, int apiVersion) {
        short version = (short) apiVersion;
        ApiKeys key = ApiKeys.forId(data.apiKey());
        var context =
                new RequestContext(
                        new RequestHeader(key, version, "test", 1),
                        "connection",
                        InetAddress.getLoopbackAddress(),
                        KafkaPrincipal.ANONYMOUS,
                        new ListenerName("test"),
                        SecurityProtocol.PLAINTEXT,
                        ClientInformation.EMPTY,
                        false);
        AbstractRequest body =
                AbstractRequest.parseRequest(
                                key, version, MessageUtil.toByteBufferAccessor(data, version))
                        .request;
        Reservation memory = new MemoryBudget(0).newReservation();
        return handler.apply(
                        new KafkaRequest(
                                context,
                                body,
                                rights,
                                Runnable::run,
                                () -> true,
                                new NoBacklog(),
                                memory,
                                new KafkaReplyMemory(memory, replies),
                                holdsBack -> {}))
                .handle(
                        (reply, failure) ->
                                failure == null ? reply : body.getErrorResponse(failure).data())
                .thenApply(
                        reply ->
                                (T)
                                        AbstractResponse.parseResponse(
                                                        key,
                                                        MessageUtil.toByteBufferAccessor(
                                                                reply, version),
                                                        version)
                                                .data())
                .toCompletableFuture()
                .orTimeout(60, TimeUnit.SECONDS);
    }

    static JoinGroupRequestData joinRequest(String member, int metadataBytes) {
        var request =
                new JoinGroupRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(member)
                        .setProtocolType("test")
                        .setSessionTimeoutMs(SESSION_MILLIS)
                        .setRebalanceTimeoutMs(SESSION_MILLIS);
        request.protocols()
                .add(
                        new JoinGroupRequestProtocol()
                                .setName("p")
                                .setMetadata(new byte[metadataBytes]));
        return request;
    }

    /** Makes a member the only one of a stable classic group. */
    JoinGroupResponseData joinAndSync() {
        JoinGroupResponseData joined = send(members::join, joinRequest("", 1), 3).join();
        var sync =
                new SyncGroupRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(joined.memberId())
                        .setGenerationId(joined.generationId());
        send(members::sync, sync, 3).join();
        return joined;
    }

    Errors heartbeat(JoinGroupResponseData member) {
        var request =
                new HeartbeatRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(member.memberId())
                        .setGenerationId(member.generationId());
        return Errors.forCode(send(members::heartbeat, request, 4).join().errorCode());
    }

    static OffsetCommitRequestData commitRequest(
            String topic, int index, long offset, String metadata) {
        var partition =
                new OffsetCommitRequestPartition()
                        .setPartitionIndex(index)
                        .setCommittedOffset(offset)
                        .setCommittedMetadata(metadata);
        return new OffsetCommitRequestData()
                .setGroupId(GROUP)
                .setTopics(
                        List.of(
                                new OffsetCommitRequestTopic()
                                        .setName(topic)
                                        .setPartitions(List.of(partition))));
    }

    Errors commit(OffsetCommitRequestData request, int version) {
        return Errors.forCode(
                send(offsets::commit, request, version)
                        .join()
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .errorCode());
    }

    Errors commit(String topic, int index, long offset) {
        return commit(commitRequest(topic, index, offset, ""), 8);
    }

    /** Returns the offset in partition 0, or the error. Version 1 reports all errors there. */
    Object fetch(String topic) {
        var request =
                new OffsetFetchRequestData()
                        .setGroupId(GROUP)
                        .setTopics(
                                List.of(
                                        new OffsetFetchRequestTopic()
                                                .setName(topic)
                                                .setPartitionIndexes(List.of(0))));
        var found = send(offsets::fetch, request, 1).join().topics().get(0).partitions().get(0);
        return found.errorCode() == 0 ? found.committedOffset() : Errors.forCode(found.errorCode());
    }

    double used(Limit limit) {
        return Usages.of(coordinators::measure).ratioOf(limit);
    }

    List<String> groups() {
        return send(admin::list, new ListGroupsRequestData(), 5).join().groups().stream()
                .map(group -> group.groupId())
                .toList();
    }

    /** Starts the next segment, so that the state is loaded again. */
    void move() {
        node.roll(PARTITION, 1);
        pass(100);
        pass(0);
    }

    /** Moves the clock on the coordinator's thread, so that no timer runs halfway through. */
    void pass(long millis) {
        coordinators
                .runUnchecked(
                        ApiKeys.HEARTBEAT,
                        "other",
                        shard -> {
                            node.scheduler.advance(millis);
                            return shard.confirm(true);
                        })
                .toCompletableFuture()
                .join();
    }

    @Override
    public void close() {
        coordinators.close();
        thread.close();
    }
}
