package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.adapter.kafka.api.BrokerState;
import io.walrus.node.adapter.kafka.api.ClientLibrary;
import io.walrus.node.adapter.kafka.api.KafkaReply;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.KafkaTransactions;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.TransactionalProducer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.Nullable;

/**
 * One Produce request. Each partition's batch becomes one atomic append, and every value of {@code
 * acks} gets the durability of a native append.
 *
 * <p>Leadership moves at rollovers, so a batch is forwarded if another node leads its partition. An
 * idempotent producer finds that leader in the reply, as does librdkafka once every node keeps the
 * {@linkplain ProducerOrder order of other producers}.
 *
 * <p>A batch is decompressed only once its memory is reserved, and releases that memory when its
 * append ends. While a batch waits for memory, the later batches and requests of the connection
 * wait too. It waits for {@link NodeMemory.Use#BATCHES}, because the share for requests may be full
 * of requests that are all waiting.
 */
final class Produce {

    /** The first version whose reply can name the current leader. */
    private static final int VERSION_WITH_LEADERS = 10;

    /** The first version that needs no AddPartitionsToTxn. */
    private static final int VERSION_THAT_JOINS = 12;

    private final KafkaServices services;
    private final KafkaRequest request;
    private final Decompression decompression;
    private final Pipelines pipelines;
    private final ProduceResponseData response = new ProduceResponseData();
    private final Deque<Unstarted> unstarted = new ArrayDeque<>();
    private final Set<PartitionProduceResponse> idempotent =
            Collections.newSetFromMap(new IdentityHashMap<>(4));
    private final List<CompletionStage<?>> appends = new ArrayList<>();
    private final CompletableFuture<Void> allStarted = new CompletableFuture<>();
    private Partitions partitions;
    private long convertedBytes;

    private record Unstarted(
            String topic,
            PartitionProduceData data,
            PartitionProduceResponse result,
            Pipelines.Turn turn) {}

    Produce(
            KafkaServices services,
            KafkaRequest request,
            Decompression decompression,
            Pipelines pipelines) {
        this.services = services;
        this.request = request;
        this.decompression = decompression;
        this.pipelines = pipelines;
        this.partitions = new Partitions(services, request);
    }

    CompletionStage<KafkaReply> start() {
        ProduceRequestData data = request.data(ProduceRequestData.class);
        if (data.acks() < -1 || data.acks() > 1) {
            throw Errors.INVALID_REQUIRED_ACKS.exception();
        }

        for (TopicProduceData topic : data.topicData()) {
            var topicResponse = new TopicProduceResponse().setName(topic.name());
            response.responses().add(topicResponse);
            for (PartitionProduceData batch : topic.partitionData()) {
                var result =
                        new PartitionProduceResponse().setIndex(batch.index()).setBaseOffset(-1);
                topicResponse.partitionResponses().add(result);
                Pipelines.Turn turn = pipelines.arrived(request, topic.name(), batch);
                unstarted.add(new Unstarted(topic.name(), batch, result, turn));
            }
        }
        if (isTooEarlyForTransaction() || unstarted.stream().anyMatch(this::needsCurrentView)) {
            request.holdsBack().accept(true);
            var _ = new PartitionReads(services, request).catchUp().thenRun(this::startLate);
        } else {
            startAppends();
        }
        return allStarted
                .thenCompose(started -> Stages.all(appends))
                .thenApply(done -> data.acks() == 0 ? withoutAck() : KafkaReply.of(withLeaders()));
    }

    /** A refusal must not rest on metadata that is older than the client's. */
    private boolean needsCurrentView(Unstarted batch) {
        return KafkaTopics.partition(partitions.view(), batch.topic(), batch.data().index())
                .map(this::prefersRedirect)
                .orElse(true);
    }

    private boolean isTooEarlyForTransaction() {
        return transactionalId() != null
                && partitions.view().featureLevel() < FeatureLevel.RECOVERY;
    }

    private @Nullable String transactionalId() {
        return request.data(ProduceRequestData.class).transactionalId();
    }

    /** franz-go follows a redirect at once and reports nothing, but ignores any other hint. */
    private boolean prefersRedirect(TopicMetadata partition) {
        return partitions.isLedByOtherBroker(partition)
                && request.version() >= VERSION_WITH_LEADERS
                && ClientLibrary.of(request) == ClientLibrary.FRANZ_GO
                && request.data(ProduceRequestData.class).acks() == -1;
    }

    private void startLate() {
        request.holdsBack().accept(false);
        partitions = new Partitions(services, request);
        startAppends();
    }

    /** Starts the appends in order, until one has to wait for memory. Event loop only. */
    private void startAppends() {
        while (!unstarted.isEmpty()) {
            Unstarted next = unstarted.remove();
            try {
                if (!tryStart(next)) {
                    return;
                }
            } catch (RuntimeException | Error thrown) {
                refuse(next, thrown);
            }
        }
        allStarted.complete(null);
    }

    /** Returns false if the batch waits for memory, after which it resumes the request. */
    private boolean tryStart(Unstarted next) {
        TopicMetadata partition = partitionOf(next);
        MemoryRecords records = ProducedBatch.orCorrupt(() -> recordsOf(next, partition));
        var batch =
                ProducedBatch.Measured.of(
                        records, BatchRules.of(partition, services), decompression);
        NodeMemory memory = services.memory();
        // A connection with much in flight must not fill the share of the small ones.
        boolean isSmall =
                request.memory().budget().equals(memory.budget(NodeMemory.Use.SMALL_REQUESTS));
        Reservation reserved =
                memory.tryReserveRequest(
                        request.memory(),
                        batch.memoryBytes(),
                        isSmall ? convertedBytes : NodeMemory.SMALL_BYTES_MAX);
        convertedBytes += batch.convertedBytes();
        if (reserved != null) {
            appends.add(append(partition, batch, reserved, next));
            return true;
        }
        request.holdsBack().accept(true);
        var _ =
                request.awaitMemory(memory.budget(NodeMemory.Use.BATCHES), batch.memoryBytes())
                        .thenAccept(granted -> resume(next, batch, granted));
        return false;
    }

    /** The partition may have moved, or have been deleted, during the wait. */
    private void resume(Unstarted next, ProducedBatch.Measured batch, Reservation granted) {
        request.holdsBack().accept(false);
        try {
            partitions = new Partitions(services, request);
            TopicMetadata partition = partitionOf(next);
            appends.add(append(partition, batch, granted, next));
        } catch (RuntimeException | Error thrown) {
            granted.close();
            refuse(next, thrown);
        }
        startAppends();
    }

    /** Anything but a refusal fails the request, once its other appends have ended. */
    private void refuse(Unstarted batch, Throwable thrown) {
        OutOfMemory.check(thrown);
        batch.turn().end(false);
        if (thrown instanceof BatchRules.InvalidRecords invalid) {
            fail(
                    batch.result().setRecordErrors(invalid.records),
                    invalid.error,
                    invalid.getMessage());
        } else if (thrown instanceof ApiException refused) {
            fail(batch.result(), Errors.forException(refused), refused.getMessage());
        } else {
            appends.add(CompletableFuture.failedStage(thrown));
        }
    }

    private TopicMetadata partitionOf(Unstarted batch) {
        return partitions.find(batch.topic(), batch.data().index(), request.rights()::mayWrite);
    }

    private MemoryRecords recordsOf(Unstarted batch, TopicMetadata partition) {
        if (!(batch.data().records() instanceof MemoryRecords records)) {
            throw Errors.INVALID_RECORD.exception("expected a record batch, found none");
        }
        ProduceRequest.validateRecords(request.version(), records);
        // After a disconnect alone, librdkafka may return without refreshing its metadata.
        if (services.state(request).evictsClients()) {
            throw Errors.NOT_LEADER_OR_FOLLOWER.exception(BrokerState.REFUSAL);
        }
        if (request.data(ProduceRequestData.class).acks() == -1) {
            InSyncReplicas.require(partition, services);
        }
        if (records.firstBatch().isTransactional() && isTooEarlyForTransaction()) {
            throw Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT.exception(
                    "transactions are not enabled yet; upgrade all nodes, and then run 'walrus cluster upgrade'");
        }
        if (records.firstBatch().hasProducerId()) {
            if (prefersRedirect(partition)) {
                throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
            }
            idempotent.add(batch.result());
        }
        return records;
    }

    private CompletionStage<?> append(
            TopicMetadata partition,
            ProducedBatch.Measured measured,
            Reservation reserved,
            Unstarted next) {
        PartitionProduceResponse result = next.result();
        return reserved.closeAfter(
                        () -> {
                            ProducedBatch batch =
                                    measured.convert(
                                            BatchRules.of(partition, services), decompression);
                            result.setLogStartOffset(TopicOffsets.startOf(partition));
                            return next.turn()
                                    .store(
                                            partition,
                                            inTransaction(
                                                    requestOf(batch, partition), batch.sender()));
                        })
                .whenComplete(
                        (outcome, failure) ->
                                next.turn().end(outcome instanceof AppendResult.Stored))
                .thenCompose(outcome -> reportWithTime(partition, outcome, result));
    }

    private AppendRequest requestOf(ProducedBatch batch, TopicMetadata partition) {
        var append = AppendRequest.ofRecords(batch.records(), batch.first(), partition.id());
        return isAcknowledged() ? append.needingOffset() : append;
    }

    private AppendRequest inTransaction(AppendRequest append, ProducedBatch.Sender sender) {
        if (!sender.isTransactional()) {
            return append;
        }
        TransactionalProducer producer =
                KafkaTransactions.producerOf(
                        request, transactionalId(), sender.producerId(), sender.epoch());
        return append.in(new InTransaction.Sent(producer, request.version() >= VERSION_THAT_JOINS));
    }

    private boolean isAcknowledged() {
        return request.data(ProduceRequestData.class).acks() != 0;
    }

    private CompletionStage<?> reportWithTime(
            TopicMetadata partition, AppendResult outcome, PartitionProduceResponse result) {
        StoredTopic topic = StoredTopic.of(partition);
        CompletionStage<?> reported = report(topic, outcome, result);
        if (outcome instanceof AppendResult.Stored stored
                && isAcknowledged()
                && TopicSettings.usesAppendTime(partition.settings())) {
            return reported.thenCompose(done -> AppendTimes.of(services, topic, stored))
                    .thenAccept(result::setLogAppendTimeMs);
        }
        return reported;
    }

    private CompletionStage<?> report(
            StoredTopic topic, AppendResult outcome, PartitionProduceResponse result) {
        if (outcome instanceof AppendResult.Failed failed) {
            fail(
                    result,
                    errorOf(failed.code(), topic),
                    failed.code() == ErrorCode.UNKNOWN
                            ? "the partition's leader failed or did not answer in time; the batch may have been stored"
                            : failed.message());
            return CompletableFuture.completedStage(null);
        }
        var stored = (AppendResult.Stored) outcome;
        ClusterMetadata view = services.metadata().view();
        OptionalLong base =
                topic.knownIn(view)
                        .map(known -> TopicOffsets.baseOf(known, stored.segment().number()))
                        .orElse(OptionalLong.empty());
        if (base.isPresent()) {
            result.setBaseOffset(base.getAsLong() + stored.firstOffset());
            return CompletableFuture.completedStage(null);
        }
        return isAcknowledged()
                ? awaitOffset(topic, stored, result)
                : CompletableFuture.completedStage(null);
    }

    /**
     * The leader may have stored the batch in a segment whose offsets this node does not know yet.
     * If they stay unknown, the producer must treat the batch like one whose reply was lost.
     */
    private CompletionStage<?> awaitOffset(
            StoredTopic topic, AppendResult.Stored stored, PartitionProduceResponse result) {
        return services.dataPlane()
                .offsetOf(
                        topic, new CursorPosition(stored.segment().number(), stored.firstOffset()))
                .thenApply(result::setBaseOffset)
                .exceptionally(
                        unknown ->
                                result.setErrorCode(Errors.REQUEST_TIMED_OUT.code())
                                        .setErrorMessage(
                                                "the batch was stored, but its offset is not known yet"));
    }

    /** A leader with lower limits for other nodes may still take the batch from its producer. */
    private Errors errorOf(ErrorCode code, StoredTopic topic) {
        var now = new Partitions(services, request);
        return code == ErrorCode.TOO_LARGE
                        && topic.knownIn(now.view()).filter(now::isLedByOtherBroker).isPresent()
                ? Errors.NOT_LEADER_OR_FOLLOWER
                : errorOf(code);
    }

    private Errors errorOf(ErrorCode code) {
        return switch (code) {
            case NO_LEADER, STOPPING -> Errors.NOT_LEADER_OR_FOLLOWER;
            case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
            case NO_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case OUT_OF_ORDER -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case OLD_EPOCH -> Errors.INVALID_PRODUCER_EPOCH;
            case STORAGE_FULL, STORAGE_FAILED -> Errors.KAFKA_STORAGE_ERROR;
            case UNKNOWN, TIMED_OUT, BUSY -> Errors.REQUEST_TIMED_OUT;
            case UNSUPPORTED -> Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT;
            default ->
                    transactionalId() == null
                            ? Errors.UNKNOWN_SERVER_ERROR
                            : KafkaTransactions.errorOfChange(code)
                                    .map(
                                            error ->
                                                    KafkaTransactions.abortableIfKnown(
                                                            request, error))
                                    .orElse(Errors.UNKNOWN_SERVER_ERROR);
        };
    }

    private static void fail(
            PartitionProduceResponse result, Errors error, @Nullable String message) {
        result.setErrorCode(error.code()).setErrorMessage(message);
    }

    /**
     * A closed connection is the only way to report an error to a producer that reads no replies.
     */
    private KafkaReply withoutAck() {
        for (TopicProduceResponse topic : response.responses()) {
            for (PartitionProduceResponse result : topic.partitionResponses()) {
                if (result.errorCode() != Errors.NONE.code()) {
                    return KafkaReply.close(
                            "a batch for %s with acks=0 failed: %s"
                                    .formatted(topic.name(), result.errorMessage()));
                }
            }
        }
        return KafkaReply.NONE;
    }

    /**
     * Names the current leaders. That saves a redirected producer its backoff, and librdkafka also
     * moves to the leader of a batch that was stored.
     */
    private ProduceResponseData withLeaders() {
        if (request.version() < VERSION_WITH_LEADERS) {
            return response;
        }
        var now = new Partitions(services, request);
        for (TopicProduceResponse topic : response.responses()) {
            for (PartitionProduceResponse result : topic.partitionResponses()) {
                KafkaTopics.partition(now.view(), topic.name(), result.index())
                        .filter(partition -> namesLeader(result, now.isLedByOtherBroker(partition)))
                        .flatMap(now::leader)
                        .ifPresent(leader -> nameLeader(result, leader));
            }
        }
        return response;
    }

    private boolean namesLeader(PartitionProduceResponse result, boolean hasMoved) {
        return result.errorCode() == Errors.NONE.code()
                ? hasMoved && (idempotent.contains(result) || mayChangeNodes())
                : result.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code();
    }

    /** The Java client would have to be disconnected, which fails a batch that it may not retry. */
    private boolean mayChangeNodes() {
        return ClientLibrary.of(request) == ClientLibrary.LIBRDKAFKA
                && partitions.view().featureLevel() >= FeatureLevel.INTEGRITY;
    }

    private void nameLeader(PartitionProduceResponse result, Partitions.Leader current) {
        Node leader = current.broker();
        result.currentLeader().setLeaderId(leader.id()).setLeaderEpoch(current.epoch());
        if (response.nodeEndpoints().find(leader.id()) == null) {
            response.nodeEndpoints()
                    .add(
                            new ProduceResponseData.NodeEndpoint()
                                    .setNodeId(leader.id())
                                    .setHost(leader.host())
                                    .setPort(leader.port())
                                    .setRack(leader.rack()));
        }
    }
}
