package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.Acl.Operation;
import io.walrus.node.adapter.kafka.api.KafkaReply;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.ShareSettings;
import io.walrus.node.adapter.kafka.data.ShareAcknowledgements.Range;
import io.walrus.node.adapter.kafka.data.ShareSession.PartitionId;
import io.walrus.node.operation.group.Suspects;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.task.Limit;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.GroupCommand.GiveBack;
import io.walrus.protocol.Receipt;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidShareSessionEpochException;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.PartitionData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ShareRequestMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Runs each ShareFetch and ShareAcknowledge in its {@link ShareSession}.
 *
 * <p>A session ends with its last request, or with the connection that opened it. Its records are
 * then given back, and that delivery counts, so a record that crashes its consumers becomes a dead
 * letter. The same login may use a session on other connections. Any thread may call.
 */
final class ShareSessions {
    private static final long CHECK_MILLIS = 500;
    private static final int MEMBER_ID_LENGTH_MAX = 255;

    /** How long a session keeps the group's configs before it asks for them again. */
    private static final long SETTINGS_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Id(String login, String group, String member) {}

    private static final class Open {
        final ShareSession session;
        final Requester connection;
        volatile ShareSettings settings = ShareSettings.DEFAULT;
        volatile long askedNanos;

        Open(ShareSession session, Requester connection) {
            this.session = session;
            this.connection = connection;
        }
    }

    private final KafkaServices services;
    private final FetchReads reads;
    private final ShareMemory memory;
    private final Ticker checks;
    private final Map<Id, Open> sessions = new ConcurrentHashMap<>();

    ShareSessions(KafkaServices services, FetchReads reads) {
        this.services = services;
        this.reads = reads;
        this.memory = new ShareMemory(services.memory().budget(NodeMemory.Use.READ_AHEAD));
        this.checks = Ticker.started(services.scheduler(), CHECK_MILLIS, this::closeAbandoned);
        services.plane().limits().watch(Limit.SHARE_SESSION_MEMORY, memory::usedRatio);
    }

    CompletionStage<KafkaReply> fetch(KafkaRequest request) {
        var data = request.data(ShareFetchRequestData.class);
        return CompletableFuture.completedStage(data)
                .thenCompose(
                        same ->
                                fetch(
                                        request,
                                        data,
                                        idOf(request, data.groupId(), data.memberId())))
                .exceptionallyCompose(
                        failure -> {
                            ApiError error = errorOf(failure);
                            var reply =
                                    new ShareFetchResponseData()
                                            .setErrorCode(error.error().code())
                                            .setErrorMessage(error.message());
                            // As in Kafka, the wait keeps a consumer from retrying in a tight loop.
                            long millis =
                                    error.is(Errors.SHARE_SESSION_LIMIT_REACHED)
                                            ? Math.min(CHECK_MILLIS, data.maxWaitMs())
                                            : 0;
                            return services.scheduler()
                                    .delay(Math.max(0, millis))
                                    .thenApply(waited -> KafkaReply.of(reply));
                        });
    }

    private CompletionStage<KafkaReply> fetch(
            KafkaRequest request, ShareFetchRequestData data, Id id) {
        var named = new LinkedHashMap<PartitionId, List<Range>>();
        for (var topic : data.topics()) {
            for (var partition : topic.partitions()) {
                List<Range> ranges =
                        named.computeIfAbsent(
                                new PartitionId(topic.topicId(), partition.partitionIndex()),
                                key -> new ArrayList<>());
                for (var batch : partition.acknowledgementBatches()) {
                    ranges.add(
                            new Range(
                                    batch.firstOffset(),
                                    batch.lastOffset(),
                                    batch.acknowledgeTypes()));
                }
            }
        }
        int epoch = data.shareSessionEpoch();
        if (epoch != ShareRequestMetadata.INITIAL_EPOCH) {
            return fetch(request, id, resume(id, epoch), named);
        }
        if (named.values().stream().anyMatch(ranges -> !ranges.isEmpty())) {
            throw new InvalidRequestException(
                    "the request that opens a share session must not acknowledge records");
        }
        Open opened = open(id, request);
        return readSettings(opened).thenCompose(known -> fetch(request, id, opened, named));
    }

    /** The acknowledgements and the takes start together, so that they share a sync. */
    private CompletionStage<KafkaReply> fetch(
            KafkaRequest request, Id id, Open open, Map<PartitionId, List<Range>> named) {
        var data = request.data(ShareFetchRequestData.class);
        boolean isLast = data.shareSessionEpoch() == ShareRequestMetadata.FINAL_EPOCH;
        ShareSettings settings = open.settings;
        if (!isLast) {
            update(id, open, named.keySet(), data.forgottenTopicsData());
        }
        var fetch = new ShareFetch(services, reads, request, open.session, settings);
        var acknowledgements =
                new ShareAcknowledgements(
                        services, request, open.session, settings, data.isRenewAck());
        CompletionStage<?> stored =
                Stages.each(
                        named.entrySet(),
                        one ->
                                acknowledgements
                                        .apply(one.getKey(), one.getValue())
                                        .thenAccept(
                                                result ->
                                                        fetch.acknowledged(one.getKey(), result)));
        CompletionStage<?> ended =
                isLast ? stored.thenCompose(done -> close(id, open)) : fetch.take();
        return stored.thenCombine(ended, (one, other) -> fetch.reply())
                .whenComplete(
                        (reply, failure) -> {
                            if (failure != null) {
                                fetch.release();
                            }
                        });
    }

    private void update(
            Id id,
            Open open,
            Set<PartitionId> added,
            List<ShareFetchRequestData.ForgottenTopic> forgotten) {
        try {
            added.forEach(open.session::add);
        } catch (ShareSessionLimitReachedException full) {
            var _ = close(id, open);
            throw full;
        }
        for (var topic : forgotten) {
            topic.partitions()
                    .forEach(index -> open.session.forget(new PartitionId(topic.topicId(), index)));
        }
    }

    CompletionStage<ShareAcknowledgeResponseData> acknowledge(KafkaRequest request) {
        var data = request.data(ShareAcknowledgeRequestData.class);
        return CompletableFuture.completedStage(data)
                .thenCompose(
                        same ->
                                acknowledge(
                                        request,
                                        data,
                                        idOf(request, data.groupId(), data.memberId())))
                .exceptionally(
                        failure -> {
                            ApiError error = errorOf(failure);
                            return new ShareAcknowledgeResponseData()
                                    .setErrorCode(error.error().code())
                                    .setErrorMessage(error.message());
                        });
    }

    private CompletionStage<ShareAcknowledgeResponseData> acknowledge(
            KafkaRequest request, ShareAcknowledgeRequestData data, Id id) {
        if (data.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH) {
            throw new InvalidShareSessionEpochException(
                    "only a ShareFetch can open a share session");
        }
        Open open = resume(id, data.shareSessionEpoch());
        ShareSettings settings = open.settings;
        var acknowledgements =
                new ShareAcknowledgements(
                        services, request, open.session, settings, data.isRenewAck());
        var reply =
                new ShareAcknowledgeResponseData()
                        .setAcquisitionLockTimeoutMs(settings.holdMillis());
        var stored = new ArrayList<CompletionStage<Void>>();
        for (var topic : data.topics()) {
            var results = new ShareAcknowledgeTopicResponse().setTopicId(topic.topicId());
            reply.responses().add(results);
            for (var partition : topic.partitions()) {
                var result = new PartitionData().setPartitionIndex(partition.partitionIndex());
                result.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
                results.partitions().add(result);
                List<Range> ranges =
                        partition.acknowledgementBatches().stream()
                                .map(
                                        batch ->
                                                new Range(
                                                        batch.firstOffset(),
                                                        batch.lastOffset(),
                                                        batch.acknowledgeTypes()))
                                .toList();
                stored.add(
                        acknowledgements
                                .apply(
                                        new PartitionId(
                                                topic.topicId(), partition.partitionIndex()),
                                        ranges)
                                .thenAccept(
                                        error ->
                                                result.setErrorCode(error.error().code())
                                                        .setErrorMessage(error.message())));
            }
        }
        boolean isLast = data.shareSessionEpoch() == ShareRequestMetadata.FINAL_EPOCH;
        return Stages.all(stored)
                .thenCompose(
                        done -> isLast ? close(id, open) : CompletableFuture.completedStage(null))
                .thenApply(done -> reply);
    }

    private static Id idOf(
            KafkaRequest request, @Nullable String groupId, @Nullable String member) {
        if (groupId == null
                || member == null
                || member.isEmpty()
                || member.length() > MEMBER_ID_LENGTH_MAX) {
            throw new InvalidRequestException(
                    "expected a group id, and a member id of 1 to %d characters"
                            .formatted(MEMBER_ID_LENGTH_MAX));
        }
        String group = ShareSettings.checkedGroup(groupId);
        if (!request.rights().mayOnGroupId(Operation.READ, group)) {
            throw request.rights().refusalOnGroup(Operation.READ, group);
        }
        return new Id(request.rights().gate().name(), group, member);
    }

    private Open open(Id id, KafkaRequest request) {
        Optional.ofNullable(sessions.get(id)).ifPresent(earlier -> close(id, earlier));
        var session =
                new ShareSession(
                        id.group(),
                        request.rights().chargedUser(),
                        memory,
                        services.plane().leaderPins());
        session.begin(ShareRequestMetadata.INITIAL_EPOCH);
        var opened = new Open(session, request.requester());
        Optional.ofNullable(sessions.put(id, opened)).ifPresent(raced -> close(id, raced));
        checks.request();
        return opened;
    }

    private Open resume(Id id, int epoch) {
        Open open = sessions.get(id);
        if (open == null) {
            throw Errors.SHARE_SESSION_NOT_FOUND.exception();
        }
        if (epoch != ShareRequestMetadata.FINAL_EPOCH) {
            open.session.begin(epoch);
        }
        if (services.scheduler().nanoTime() - open.askedNanos >= SETTINGS_NANOS) {
            var _ = readSettings(open);
        }
        return open;
    }

    /** While the group's coordinator is down, a session continues with the settings that it has. */
    private CompletionStage<Void> readSettings(Open open) {
        open.askedNanos = services.scheduler().nanoTime();
        return ShareSettings.read(services, open.session.group())
                .thenAccept(settings -> open.settings = settings)
                .exceptionally(unavailable -> null);
    }

    /** Ends all sessions because the node stops, which is not the fault of their records. */
    CompletionStage<?> closeAll() {
        services.plane().leaderPins().endDeliveries();
        return Stages.each(
                List.copyOf(sessions.entrySet()),
                one -> close(one.getKey(), one.getValue(), GiveBack.UNHANDLED));
    }

    private CompletionStage<Void> close(Id id, Open open) {
        return close(id, open, Suspects.INTERRUPTED);
    }

    /** A record that cannot be given back is redelivered when its hold expires. */
    private CompletionStage<Void> close(Id id, Open open, String reason) {
        sessions.remove(id, open);
        return Stages.each(open.session.close(), left -> giveBack(left, reason))
                .handle((late, failure) -> null);
    }

    private CompletionStage<List<Receipt>> giveBack(ShareSession.Holding left, String reason) {
        WorkQueues queues = services.dataPlane().queues();
        return ShareAcknowledgements.inParts(
                left.records(), receipts -> queues.giveBack(left.queue(), receipts, reason, 0));
    }

    private boolean closeAbandoned() {
        sessions.forEach(
                (id, open) -> {
                    if (!open.connection.isConnected()) {
                        var _ = close(id, open);
                    }
                });
        return !sessions.isEmpty();
    }

    /** Any other exception is a bug, which the connection reports. */
    private static ApiError errorOf(Throwable failure) {
        if (Errors.maybeUnwrapException(failure) instanceof ApiException refused) {
            return ApiError.fromThrowable(refused);
        }
        throw new CompletionException(Errors.maybeUnwrapException(failure));
    }
}
