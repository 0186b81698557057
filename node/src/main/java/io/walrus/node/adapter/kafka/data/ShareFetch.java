package io.walrus.node.adapter.kafka.data;

import static io.walrus.protocol.GroupCommand.GiveBack.UNHANDLED;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.PlacedBatch;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaReply;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.ShareSettings;
import io.walrus.node.adapter.kafka.data.ShareSession.Holding;
import io.walrus.node.adapter.kafka.data.ShareSession.PartitionId;
import io.walrus.node.operation.group.TakeOptions;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.read.RecordSink.Isolation;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Receipt;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;

/**
 * Takes the records for one ShareFetch, and collects its reply.
 *
 * <p>The request waits in the line of each of its queues, beside the native workers. Under a
 * backlog, it asks one at a time with its whole limits, so that batches stay whole. If recent takes
 * were small, it asks several at once, each for an equal part. The first records end the waiting,
 * and the reply includes those of the attempts that are in flight. Whatever is taken is either sent
 * or given back.
 *
 * <p>The node asks each queue's coordinator, so it redirects a consumer only while that holds no
 * records of the partition. Any thread may call; the lock guards the results, and is taken before
 * the session's.
 */
final class ShareFetch {
    private static final int ATTEMPTS_MAX = 8;

    /**
     * A take reserves all the bytes that it asks for, so a larger one would shorten other replies.
     */
    private static final int TAKE_BYTES_MAX = 1 << 20;

    /**
     * The default {@code share.acquire.mode}, in which the last batch may exceed the limit of
     * records.
     */
    private static final byte BATCH_OPTIMIZED = 0;

    private static final int WAIT_MILLIS_MAX = 60_000;

    /**
     * A consumer fetches again at once, so a partition that cannot be asked delays the reply by
     * this much.
     */
    private static final int PAUSE_MILLIS = 500;

    /** Slows down the early replies that a consumer with another subscription would get in vain. */
    private static final int OTHER_TOPICS_DELAY_MILLIS = 10;

    /** The part of the request's limits that one attempt may use. */
    private record Portion(int records, int bytes) {}

    /** A partition that can be asked. */
    private record Source(PartitionId key, TopicMetadata partition, WorkQueue queue) {}

    private final class Attempts implements WorkQueues.Source {
        private final Source source;
        private final Portion portion;

        Attempts(Source source, Portion portion) {
            this.source = source;
            this.portion = portion;
        }

        @Override
        public WorkQueue queue() {
            return source.queue();
        }

        @Override
        public CompletionStage<List<Buffer>> attempt() {
            return ShareFetch.this.attempt(source, portion);
        }

        @Override
        public void onRefused(RefusedException refusal) {
            if (refusal.code() != ErrorCode.AT_LIMIT) {
                fail(source.key(), new ApiError(Partitions.readError(refusal), refusal.message()));
            }
        }
    }

    private final KafkaServices services;
    private final KafkaRequest request;
    private final ShareFetchRequestData data;
    private final ShareSession session;
    private final ShareSettings settings;
    private final WorkQueues queues;
    private final FetchReads reads;
    private final Requester requester;
    private final WorkQueues.Wait wait;
    private final Reservation replyMemory;
    private final Map<PartitionId, PartitionData> results = new LinkedHashMap<>();

    private final List<FetchedRecords> encoded = new ArrayList<>();
    private volatile boolean hasReplied;

    private int sentRecords;

    /** The size of the largest take, where one that has used up its portion counts as unlimited. */
    private int takeRecordsMax;

    ShareFetch(
            KafkaServices services,
            FetchReads reads,
            KafkaRequest request,
            ShareSession session,
            ShareSettings settings) {
        this.services = services;
        this.reads = reads;
        this.request = request;
        this.data = request.data(ShareFetchRequestData.class);
        this.session = session;
        this.settings = settings;
        this.queues = services.dataPlane().queues();
        this.requester =
                Requester.of(
                        () -> !hasReplied && request.isConnected() && !session.isClosed(),
                        request.rights()::chargedUser,
                        request.requester()::awaitStore);
        this.wait = queues.newWait(requester);
        this.replyMemory =
                request.memory().newReservation(services.memory().budget(NodeMemory.Use.REPLIES));
    }

    /** Completes when the reply has records, or the time is up. */
    CompletionStage<?> take() {
        long startNanos = services.scheduler().nanoTime();
        List<PartitionId> keys = session.nextTurn(startNanos);
        if (data.isRenewAck() || data.maxRecords() <= 0 || data.maxBytes() <= 0) {
            return CompletableFuture.completedStage(null);
        }
        // The client may have heard of a topic or a queue from a node that is ahead.
        CompletionStage<?> current =
                keys.stream().allMatch(this::hasQueue)
                        ? CompletableFuture.completedStage(true)
                        : services.metadata().catchUp();
        return current.thenCompose(known -> awaitAny(keys))
                .thenCompose(ended -> pauseSince(startNanos));
    }

    private boolean hasQueue(PartitionId key) {
        ClusterMetadata view = services.metadata().view();
        return services.topics()
                .topic(view, key.topicId())
                .flatMap(topic -> KafkaTopics.partition(view, topic.name(), key.index()))
                .flatMap(partition -> WorkQueue.find(view, partition, session.group()))
                .isPresent();
    }

    private CompletionStage<?> awaitAny(List<PartitionId> keys) {
        var partitions = new Partitions(services, request);
        List<Source> sources =
                keys.stream().flatMap(key -> sourceOf(partitions, key).stream()).toList();
        int fitting = data.maxRecords() / session.expectedTakeRecords();
        int attempts = Math.max(1, Math.min(ATTEMPTS_MAX, Math.min(sources.size(), fitting)));
        var portion =
                new Portion(
                        Math.min(Command.BATCH_ENTRIES_MAX, data.maxRecords() / attempts),
                        Math.max(1, Math.min(TAKE_BYTES_MAX, data.maxBytes() / attempts)));
        int millisMax =
                Math.min(
                        Math.max(0, data.maxWaitMs()),
                        sources.size() < keys.size() ? PAUSE_MILLIS : WAIT_MILLIS_MAX);
        CompletionStage<?> ended =
                wait.start(
                        sources.stream().map(one -> new Attempts(one, portion)).toList(),
                        attempts,
                        millisMax);
        if (data.shareAcquireMode() != BATCH_OPTIMIZED
                && sources.size() == keys.size()
                && !wait.isEnded()) {
            giveWayToOtherBrokers(partitions, sources, millisMax);
        }
        return ended;
    }

    /**
     * With a limit of records, a consumer asks one broker at a time. It must not wait here while a
     * partition on another broker has a backlog.
     */
    private void giveWayToOtherBrokers(Partitions partitions, List<Source> sources, int millisMax) {
        Set<String> fetched =
                sources.stream()
                        .map(one -> one.partition().topicName())
                        .collect(Collectors.toSet());
        wait.endIfAnyHasWork(queuesElsewhere(partitions, fetched), millisMax);
        // A topic that has a partition here, but is not fetched, is for other members.
        List<String> others =
                settings.topics().stream()
                        .filter(
                                topic ->
                                        partitions.view().partitionsOf(topic).stream()
                                                .noneMatch(partitions::leads))
                        .filter(
                                topic ->
                                        !fetched.contains(topic) && request.rights().mayRead(topic))
                        .toList();
        if (!others.isEmpty()) {
            services.scheduler()
                    .schedule(
                            OTHER_TOPICS_DELAY_MILLIS,
                            () ->
                                    wait.endIfAnyHasWork(
                                            queuesElsewhere(partitions, others), millisMax));
        }
    }

    private List<WorkQueue> queuesElsewhere(Partitions partitions, Collection<String> topics) {
        return topics.stream()
                .flatMap(topic -> partitions.view().partitionsOf(topic).stream())
                .filter(partitions::isLedByOtherBroker)
                .flatMap(one -> WorkQueue.find(partitions.view(), one, session.group()).stream())
                .toList();
    }

    /**
     * Leaves out a partition that has no queue, that is moving, or whose offsets are unknown until
     * a segment is sealed.
     */
    private Optional<Source> sourceOf(Partitions partitions, PartitionId key) {
        TopicMetadata partition;
        try {
            partition = partitions.find(key.topicId(), key.index(), request.rights()::mayRead);
        } catch (ApiException refused) {
            fail(key, ApiError.fromThrowable(refused));
            return Optional.empty();
        }
        if (partitions.isCutOff() || mustRedirect(partitions, key, partition)) {
            fail(key, new ApiError(Errors.NOT_LEADER_OR_FOLLOWER));
            return Optional.empty();
        }
        Optional<WorkQueue> queue =
                WorkQueue.find(services.metadata().view(), partition, session.group());
        queue.ifPresent(found -> session.use(key, found));
        return queue.filter(found -> TopicOffsets.firstSealing(partition).isEmpty())
                .filter(found -> !isPaused(found))
                .map(found -> new Source(key, partition, found));
    }

    /**
     * Only the leader can pin a partition, but a redirected consumer drops its acknowledgements.
     */
    private boolean mustRedirect(Partitions partitions, PartitionId key, TopicMetadata partition) {
        return partitions.isLedByOtherBroker(partition)
                && !session.holdsAny(key, services.scheduler().nanoTime());
    }

    private boolean isPaused(WorkQueue queue) {
        return services.plane()
                .leaderPins()
                .isPaused(queue.partition(), services.scheduler().nanoTime());
    }

    /**
     * A consumer without room is refused, because it would otherwise stay first in line and block
     * the others.
     */
    private CompletionStage<List<Buffer>> attempt(Source source, Portion portion) {
        int reserved =
                session.reserve(
                        source.key(),
                        Math.min(Command.BATCH_ENTRIES_MAX, withLastBatch(portion.records())),
                        settings.heldMax(),
                        services.scheduler().nanoTime());
        if (reserved == 0) {
            return Refusals.failed(ErrorCode.AT_LIMIT, "the consumer cannot take more records now");
        }
        // This check follows the reservation, which keeps rebalancing from starting a move.
        if (hasMoved(source)) {
            return redirect(source, reserved);
        }
        return queues.take(source.queue(), optionsFor(source, portion, reserved), requester)
                .whenComplete(
                        (taken, failure) ->
                                deliver(
                                        source,
                                        failure == null ? taken : List.of(),
                                        portion,
                                        reserved));
    }

    /** Returns how many records may be sent for a limit, so that the last batch can stay whole. */
    private int withLastBatch(int records) {
        return data.shareAcquireMode() == BATCH_OPTIMIZED
                ? (int) Math.min(Integer.MAX_VALUE, 2L * records)
                : records;
    }

    private boolean hasMoved(Source source) {
        return services.metadata()
                .view()
                .topic(source.partition().name())
                .filter(now -> mustRedirect(new Partitions(services, request), source.key(), now))
                .isPresent();
    }

    /** Frees the reservation, ends the request, and leaves the records to the next in line. */
    private CompletionStage<List<Buffer>> redirect(Source source, int reserved) {
        session.hold(source.key(), new Holding(source.queue(), List.of()), reserved);
        fail(source.key(), new ApiError(Errors.NOT_LEADER_OR_FOLLOWER));
        wait.end();
        return Refusals.failed(ErrorCode.AT_LIMIT, "the partition has another leader");
    }

    private TakeOptions optionsFor(Source source, Portion portion, int reserved) {
        Set<BatchCodec> codecs = ConsumerCodecs.of(request).forTopic(source.partition().settings());
        return new TakeOptions(
                reserved,
                portion.bytes(),
                settings.holdMillis(),
                true,
                PlacedBatch.codecs(codecs::contains),
                Math.min(reserved, portion.records()));
    }

    private void deliver(Source source, List<Buffer> entries, Portion portion, int reserved) {
        var taken = new TakenRecords(entries, settings.endOfHold(services.scheduler().nanoTime()));
        boolean isSent = send(source, taken, !entries.isEmpty() && mayRead(source), reserved);
        giveBack(
                source,
                taken.withoutOffsets().stream().map(receipt -> explained(source, receipt)).toList(),
                PAUSE_MILLIS);
        if (isSent) {
            noteTake(Held.countOf(taken.held()), portion);
            wait.end();
        } else {
            giveBack(
                    source,
                    Held.receiptsOf(taken.held()).stream()
                            .map(receipt -> receipt.because(UNHANDLED))
                            .toList(),
                    0);
        }
    }

    private synchronized void noteTake(int records, Portion portion) {
        takeRecordsMax =
                Math.max(takeRecordsMax, records < portion.records() ? records : Integer.MAX_VALUE);
    }

    private boolean mayRead(Source source) {
        return request.rights().mayRead(source.partition().topicName())
                && request.rights().mayOnGroupId(Operation.READ, session.group());
    }

    /**
     * A delivery that no consumer has seen does not count. An exception is a redriven record that
     * has lost both its segment and its offset, which would otherwise never leave the queue.
     */
    private static Receipt explained(Source source, Receipt withoutOffset) {
        return withoutOffset.because(
                source.partition().isRemoved(withoutOffset.segment())
                        ? "it has no offset, so a share consumer cannot receive it"
                        : UNHANDLED);
    }

    private void giveBack(Source source, List<Receipt> unsent, int delayMillis) {
        if (!unsent.isEmpty()) {
            var _ = queues.giveBack(source.queue(), unsent, delayMillis);
        }
    }

    /** Uses the session's reservation, and returns whether the reply has got any records. */
    private synchronized boolean send(
            Source source, TakenRecords taken, boolean isAllowed, int reserved) {
        int count = Held.countOf(taken.held());
        boolean fits = sentRecords + count <= withLastBatch(data.maxRecords());
        List<Held> held = isAllowed && fits && !hasReplied ? taken.held() : List.of();
        if (!session.hold(source.key(), new Holding(source.queue(), held), reserved)
                || held.isEmpty()) {
            return false;
        }
        sentRecords += count;
        FetchedRecords records = reads.emptyAt(held.get(0).first(), Isolation.COMMITTED);
        encoded.add(records);
        taken.encodeInto(records, source.partition());
        replyMemory.add(records.bytes());
        resultOf(source.key()).setRecords(records.build()).setAcquiredRecords(taken.acquired());
        return true;
    }

    private CompletionStage<Void> pauseSince(long startNanos) {
        long millis =
                Math.min(PAUSE_MILLIS, data.maxWaitMs())
                        - TimeUnit.NANOSECONDS.toMillis(
                                services.scheduler().nanoTime() - startNanos);
        return wait.isEnded() || millis <= 0
                ? CompletableFuture.completedStage(null)
                : services.scheduler().delay(millis);
    }

    /** Adds a partition to the reply, with the result of its acknowledgements. */
    synchronized void acknowledged(PartitionId key, ApiError result) {
        PartitionData partition = resultOf(key);
        if (result.isFailure()) {
            partition
                    .setAcknowledgeErrorCode(result.error().code())
                    .setAcknowledgeErrorMessage(result.message());
        }
    }

    private synchronized void fail(PartitionId key, ApiError error) {
        if (!hasReplied) {
            resultOf(key).setErrorCode(error.error().code()).setErrorMessage(error.message());
        }
    }

    private PartitionData resultOf(PartitionId key) {
        return results.computeIfAbsent(
                key,
                first ->
                        new PartitionData()
                                .setPartitionIndex(key.index())
                                .setRecords(MemoryRecords.EMPTY));
    }

    synchronized KafkaReply reply() {
        hasReplied = true;
        wait.end();
        session.onTaken(takeRecordsMax);
        var reply = new ShareFetchResponseData().setAcquisitionLockTimeoutMs(settings.holdMillis());
        results.forEach(
                (key, result) -> {
                    ShareFetchableTopicResponse topic = reply.responses().find(key.topicId());
                    if (topic == null) {
                        topic = new ShareFetchableTopicResponse().setTopicId(key.topicId());
                        reply.responses().add(topic);
                    }
                    // Without a leader's id, an error redirects no consumer.
                    result.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
                    topic.partitions().add(result);
                });
        return new KafkaReply.Message(reply, this::release);
    }

    /** Ends the fetch, after which the records of its reply must not be read. */
    synchronized void release() {
        hasReplied = true;
        encoded.forEach(FetchedRecords::release);
    }
}
