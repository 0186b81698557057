package io.walrus.node.adapter.kafka.transaction;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.KafkaTransactions;
import io.walrus.node.adapter.kafka.group.GroupApis;
import io.walrus.node.operation.transaction.Participant;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionalProducer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;

/**
 * The APIs of Kafka's transaction coordinator. Any node answers them, so a producer does not notice
 * when its coordinator moves. A request waits for the markers of the previous transaction, where
 * Kafka would answer {@code CONCURRENT_TRANSACTIONS}.
 */
public final class TransactionApis {

    private static final System.Logger LOG = System.getLogger(TransactionApis.class.getName());
    private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The time in which running producers notice that their coordinator has lost their ids. */
    private static final long LOSS_NOTICED_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** The first version of EndTxn that starts a new epoch. */
    private static final int END_VERSION_WITH_EPOCH = 5;

    /** The first version that knows {@code PRODUCER_FENCED}, except for InitProducerId. */
    private static final int VERSION_WITH_FENCED = 2;

    private static final int INIT_VERSION_WITH_FENCED = 4;

    private final KafkaServices services;
    private final Transactions transactions;

    private volatile long warnedNanos;

    public TransactionApis(KafkaServices services) {
        this.services = services;
        this.transactions = services.transactions();
        this.warnedNanos = services.scheduler().nanoTime() - WARNING_NANOS;
    }

    /**
     * The later versions of AddPartitionsToTxn are for brokers, and those of InitProducerId for
     * two-phase commits.
     */
    public List<KafkaApi> apis() {
        var queries = new TransactionQueries(services);
        return List.of(
                KafkaApi.of(ApiKeys.INIT_PRODUCER_ID, 0, 5, this::init),
                KafkaApi.of(ApiKeys.ADD_PARTITIONS_TO_TXN, 0, 3, this::addPartitions),
                KafkaApi.of(ApiKeys.ADD_OFFSETS_TO_TXN, 0, 4, this::addOffsets),
                KafkaApi.of(ApiKeys.END_TXN, 0, 5, this::end),
                KafkaApi.query(ApiKeys.LIST_TRANSACTIONS, 0, 1, queries::list),
                KafkaApi.query(ApiKeys.DESCRIBE_TRANSACTIONS, 0, 0, queries::describe));
    }

    /**
     * Without transactions, ids are random, so that no node has to ask another for one. As in
     * Kafka, such a producer gets a new id even if it names its old one.
     */
    private CompletionStage<InitProducerIdResponseData> init(KafkaRequest request) {
        var data = request.data(InitProducerIdRequestData.class);
        var response = new InitProducerIdResponseData();
        boolean continues = data.producerId() != RecordBatch.NO_PRODUCER_ID;
        if (continues != (data.producerEpoch() != RecordBatch.NO_PRODUCER_EPOCH)) {
            throw Errors.INVALID_REQUEST.exception();
        }
        if (data.transactionalId() == null) {
            if (!request.rights().mayProduceIdempotently()) {
                throw Errors.CLUSTER_AUTHORIZATION_FAILED.exception();
            }
            return CompletableFuture.completedStage(
                    response.setProducerId(services.random().nextLong(ProducerEpoch.ID_END)));
        }
        String id = KafkaTransactions.checkedId(request, Operation.WRITE, data.transactionalId());
        requireContact(request);
        int timeoutMillis = data.transactionTimeoutMs();
        if (timeoutMillis < 1 || timeoutMillis > TransactionalProducer.TIMEOUT_MILLIS_MAX) {
            throw Errors.INVALID_TRANSACTION_TIMEOUT.exception();
        }
        TransactionalProducer expected =
                continues
                        ? KafkaTransactions.producerOf(
                                request, id, data.producerId(), data.producerEpoch())
                        : null;
        return answer(
                        request,
                        transactions.init(
                                id, timeoutMillis, expected, request.rights().chargedUser()))
                .thenApply(
                        next ->
                                response.setProducerId(next.producerId())
                                        .setProducerEpoch((short) next.epoch()));
    }

    private CompletionStage<AddPartitionsToTxnResponseData> addPartitions(KafkaRequest request) {
        var data = request.data(AddPartitionsToTxnRequestData.class);
        TransactionalProducer producer =
                KafkaTransactions.producerOf(
                        request,
                        data.v3AndBelowTransactionalId(),
                        data.v3AndBelowProducerId(),
                        data.v3AndBelowProducerEpoch());
        requireContact(request);
        List<TopicPartition> wanted =
                AddPartitionsToTxnRequest.getPartitions(data.v3AndBelowTopics());
        // The client may have learned of a new topic or partition from another node.
        return wanted.stream().allMatch(partition -> find(partition).isPresent())
                ? addPartitions(request, producer, wanted)
                : services.metadata()
                        .catchUp()
                        .thenCompose(isCurrent -> addPartitions(request, producer, wanted));
    }

    /** As in Kafka, none is added if one is refused. */
    private CompletionStage<AddPartitionsToTxnResponseData> addPartitions(
            KafkaRequest request, TransactionalProducer producer, List<TopicPartition> wanted) {
        var errors = new LinkedHashMap<TopicPartition, Errors>();
        var participants = new LinkedHashSet<Participant>();
        for (TopicPartition partition : wanted) {
            if (request.rights().mayWrite(partition.topic())) {
                find(partition)
                        .ifPresentOrElse(
                                found -> participants.add(Participant.of(StoredTopic.of(found))),
                                () -> errors.put(partition, Errors.UNKNOWN_TOPIC_OR_PARTITION));
            } else {
                errors.put(partition, Errors.TOPIC_AUTHORIZATION_FAILED);
            }
        }
        boolean isValid = errors.isEmpty();
        wanted.forEach(
                partition ->
                        errors.putIfAbsent(
                                partition, isValid ? Errors.NONE : Errors.OPERATION_NOT_ATTEMPTED));
        var response =
                new AddPartitionsToTxnResponseData()
                        .setResultsByTopicV3AndBelow(
                                AddPartitionsToTxnResponse.resultForTransaction(
                                                producer.id(), errors)
                                        .topicResults());
        return isValid
                ? answer(
                        request,
                        transactions
                                .join(producer, List.copyOf(participants))
                                .thenApply(done -> response))
                : CompletableFuture.completedStage(response);
    }

    private Optional<TopicMetadata> find(TopicPartition partition) {
        return KafkaTopics.partition(
                services.metadata().view(), partition.topic(), partition.partition());
    }

    /**
     * Only the group's coordinator knows which tokens may use it, so TxnOffsetCommit checks that.
     */
    private CompletionStage<AddOffsetsToTxnResponseData> addOffsets(KafkaRequest request) {
        var data = request.data(AddOffsetsToTxnRequestData.class);
        TransactionalProducer producer =
                KafkaTransactions.producerOf(
                        request, data.transactionalId(), data.producerId(), data.producerEpoch());
        if (!request.rights().mayOnGroupId(Operation.READ, data.groupId())) {
            throw request.rights().refusalOnGroup(Operation.READ, data.groupId());
        }
        requireContact(request);
        return answer(
                request,
                GroupApis.offsetsPartitionOf(services, data.groupId())
                        .thenCompose(
                                partition ->
                                        transactions.join(
                                                producer, List.of(Participant.of(partition))))
                        .thenApply(done -> new AddOffsetsToTxnResponseData()));
    }

    private CompletionStage<EndTxnResponseData> end(KafkaRequest request) {
        var data = request.data(EndTxnRequestData.class);
        TransactionalProducer producer =
                KafkaTransactions.producerOf(
                        request, data.transactionalId(), data.producerId(), data.producerEpoch());
        requireContact(request);
        var response = new EndTxnResponseData();
        CompletionStage<EndTxnResponseData> ended =
                request.version() < END_VERSION_WITH_EPOCH
                        ? transactions
                                .endInSameEpoch(producer, data.committed())
                                .thenApply(done -> response)
                        : transactions
                                .end(producer, data.committed())
                                .thenApply(
                                        next ->
                                                response.setProducerId(next.producerId())
                                                        .setProducerEpoch((short) next.epoch()));
        return answer(
                request,
                ended.exceptionallyCompose(failure -> explainEnd(request, producer, failure)));
    }

    /**
     * Kafka's error depends on who holds the id now, which the coordinator's refusal does not say.
     */
    private CompletionStage<EndTxnResponseData> explainEnd(
            KafkaRequest request, TransactionalProducer sender, Throwable failure) {
        CompletionStage<Void> isExplainable =
                switch (Refusals.of(failure).code()) {
                    // Until its markers are stored, a transaction is described with its own epoch.
                    case ABORTED -> transactions.awaitMarkers(sender.id());
                    case FORGOTTEN -> CompletableFuture.completedStage(null);
                    default -> CompletableFuture.failedStage(failure);
                };
        return isExplainable
                .thenCompose(ready -> transactions.describe(sender.id()))
                .thenCompose(
                        reports ->
                                reports.isEmpty() || isIdCreatedAgain(sender, failure, reports)
                                        ? errorOfUnknownId(request, sender.id())
                                        : CompletableFuture.completedStage(
                                                errorOfEnd(request, sender, reports)))
                .thenApply(error -> new EndTxnResponseData().setErrorCode(error.code()));
    }

    /** The id's new producer shows nothing about the outcome of the sender's transaction. */
    private static boolean isIdCreatedAgain(
            TransactionalProducer sender, Throwable failure, List<TransactionReport> reports) {
        return Refusals.of(failure).code() == ErrorCode.FORGOTTEN
                && reports.stream()
                        .noneMatch(one -> one.producer().producerId() == sender.producerId());
    }

    /**
     * Kafka answers {@code INVALID_PRODUCER_ID_MAPPING}, but it keeps every id for seven days.
     * After that error, a restored Flink job never stops restarting. After {@code
     * UNKNOWN_PRODUCER_ID}, which claims no outcome either, it logs an error and continues. Kafka
     * Streams recovers only from the former, so commits still get that shortly after a loss, when
     * their producers may be running. An id with an open transaction is never forgotten otherwise.
     */
    private CompletionStage<Errors> errorOfUnknownId(KafkaRequest request, String id) {
        if (!request.data(EndTxnRequestData.class).committed()) {
            return CompletableFuture.completedStage(Errors.INVALID_PRODUCER_ID_MAPPING);
        }
        return transactions
                .coordinatorAgeMillis(id)
                .thenApply(
                        ageMillis ->
                                ageMillis < LOSS_NOTICED_MILLIS
                                        ? Errors.INVALID_PRODUCER_ID_MAPPING
                                        : Errors.UNKNOWN_PRODUCER_ID);
    }

    /**
     * A commit whose outcome is forgotten counts as fenced, as in Kafka. Flink repeats such a
     * commit when it restores a savepoint, and continues after that error.
     */
    private static Errors errorOfEnd(
            KafkaRequest request, TransactionalProducer sender, List<TransactionReport> reports) {
        if (reports.stream().anyMatch(report -> isCommitOf(sender, report))) {
            // The producer was forgotten after its decision, so a refusal would be wrong.
            return Errors.COORDINATOR_NOT_AVAILABLE;
        }
        TransactionalProducer holder = reports.get(reports.size() - 1).producer();
        return holder.producerId() == sender.producerId() && holder.epoch() == sender.epoch()
                ? Errors.INVALID_TXN_STATE
                : fenced(request);
    }

    private static boolean isCommitOf(TransactionalProducer sender, TransactionReport report) {
        return report.producer().equals(sender)
                && report.state() == TransactionReport.State.COMMITTING;
    }

    /** A request that waited for its coordinator would keep the producer on a cut-off node. */
    private void requireContact(KafkaRequest request) {
        if (services.isCutOff(request)) {
            throw Errors.COORDINATOR_NOT_AVAILABLE.exception();
        }
    }

    private <T> CompletionStage<T> answer(KafkaRequest request, CompletionStage<T> result) {
        return result.exceptionallyCompose(
                failure ->
                        CompletableFuture.failedStage(
                                errorOf(request, Refusals.of(failure)).exception()));
    }

    /**
     * Every client repeats a request after {@code COORDINATOR_NOT_AVAILABLE}, so an unknown outcome
     * gets that.
     */
    private Errors errorOf(KafkaRequest request, Reply.Err cause) {
        boolean isInit = request.body().apiKey() == ApiKeys.INIT_PRODUCER_ID;
        if (cause.code() == ErrorCode.UNSUPPORTED && isInit) {
            // The only code on which both the Java client and librdkafka stop at once.
            return Errors.CLUSTER_AUTHORIZATION_FAILED;
        }
        if (cause.code() == ErrorCode.AT_LIMIT) {
            warn(cause.message());
        }
        Errors error =
                KafkaTransactions.errorOf(cause.code()).orElse(Errors.COORDINATOR_NOT_AVAILABLE);
        return error == Errors.INVALID_PRODUCER_EPOCH ? fenced(request) : error;
    }

    private static Errors fenced(KafkaRequest request) {
        int firstVersion =
                request.body().apiKey() == ApiKeys.INIT_PRODUCER_ID
                        ? INIT_VERSION_WITH_FENCED
                        : VERSION_WITH_FENCED;
        return request.version() >= firstVersion
                ? Errors.PRODUCER_FENCED
                : Errors.INVALID_PRODUCER_EPOCH;
    }

    /** These replies have no message, so the operator has to find the cause in the log. */
    private void warn(String cause) {
        long now = services.scheduler().nanoTime();
        if (now - warnedNanos >= WARNING_NANOS) {
            warnedNanos = now;
            LOG.log(
                    System.Logger.Level.WARNING,
                    "a transactional Kafka producer has to wait: {0}",
                    cause);
        }
    }
}
