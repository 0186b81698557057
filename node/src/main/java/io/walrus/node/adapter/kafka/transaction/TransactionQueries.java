package io.walrus.node.adapter.kafka.transaction;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.transaction.Participant;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.segment.Refusals;
import io.walrus.protocol.Partition;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** ListTransactions and DescribeTransactions. A client sees only the ids that it may describe. */
final class TransactionQueries {

    private final KafkaServices services;

    TransactionQueries(KafkaServices services) {
        this.services = services;
    }

    /** Clients ask every broker and join the lists, so each coordinator is listed by only one. */
    CompletionStage<ListTransactionsResponseData> list(KafkaRequest request) {
        var data = request.data(ListTransactionsRequestData.class);
        Predicate<TransactionReport> isWanted =
                filterOf(data)
                        .and(
                                report ->
                                        request.rights()
                                                .mayOnTransactionalId(
                                                        Operation.DESCRIBE,
                                                        report.producer().id()));
        var response =
                new ListTransactionsResponseData()
                        .setUnknownStateFilters(
                                data.stateFilters().stream()
                                        .filter(
                                                state ->
                                                        TransactionState.parse(state)
                                                                == TransactionState.UNKNOWN)
                                        .toList());
        CompletionStage<?> all = Refusals.caughtUp(services.metadata());
        for (int i = 0; i < CoordinatorTopic.PARTITIONS; i++) {
            int coordinator = i;
            all =
                    all.thenCompose(before -> listIfServedHere(request, coordinator))
                            .thenApply(reports -> latestOfEachId(reports).stream().filter(isWanted))
                            .thenApply(wanted -> wanted.map(TransactionQueries::listed).toList())
                            .thenAccept(response.transactionStates()::addAll);
        }
        // The Java client repeats this request after no other error.
        return all.thenApply(done -> response)
                .exceptionally(
                        failure ->
                                new ListTransactionsResponseData()
                                        .setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code()));
    }

    private CompletionStage<List<TransactionReport>> listIfServedHere(
            KafkaRequest request, int coordinator) {
        ClusterMetadata view = services.metadata().view();
        return view.topic(CoordinatorTopic.TRANSACTIONS.nameOf(coordinator))
                .map(
                        partition ->
                                services.brokers(request)
                                        .leader(view, partition)
                                        .orElseThrow(
                                                Errors.COORDINATOR_LOAD_IN_PROGRESS::exception))
                .filter(broker -> broker.id() == services.nodeId())
                .map(self -> services.transactions().list(coordinator, true))
                .orElseGet(() -> CompletableFuture.completedStage(List.of()));
    }

    private static Predicate<TransactionReport> filterOf(ListTransactionsRequestData data) {
        Set<String> states = new HashSet<>(data.stateFilters());
        Set<Long> producers = new HashSet<>(data.producerIdFilters());

        return report ->
                (states.isEmpty() || states.contains(stateOf(report)))
                        && (producers.isEmpty()
                                || producers.contains(report.producer().producerId()))
                        && report.ageMillis() > data.durationFilter();
    }

    private static ListTransactionsResponseData.TransactionState listed(TransactionReport report) {
        return new ListTransactionsResponseData.TransactionState()
                .setTransactionalId(report.producer().id())
                .setProducerId(report.producer().producerId())
                .setTransactionState(stateOf(report));
    }

    /** Asks for one id after the other, and for none after a coordinator has failed to answer. */
    CompletionStage<DescribeTransactionsResponseData> describe(KafkaRequest request) {
        var response = new DescribeTransactionsResponseData();
        CompletionStage<?> all = CompletableFuture.completedStage(null);
        for (String id :
                new LinkedHashSet<>(
                        request.data(DescribeTransactionsRequestData.class).transactionalIds())) {
            var result =
                    new DescribeTransactionsResponseData.TransactionState().setTransactionalId(id);
            response.transactionStates().add(result);
            if (request.rights().mayOnTransactionalId(Operation.DESCRIBE, id)) {
                // The Java client gives up after COORDINATOR_NOT_AVAILABLE here.
                result.setErrorCode(Errors.NOT_COORDINATOR.code());
                all =
                        all.thenCompose(before -> services.transactions().describe(id))
                                .thenAccept(reports -> describe(request, reports, result));
            } else {
                result.setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code());
            }
        }
        return all.handle((done, failure) -> response);
    }

    private static void describe(
            KafkaRequest request,
            List<TransactionReport> reports,
            DescribeTransactionsResponseData.TransactionState result) {
        if (reports.isEmpty()) {
            result.setErrorCode(Errors.TRANSACTIONAL_ID_NOT_FOUND.code());
            return;
        }
        TransactionReport latest = reports.get(reports.size() - 1);
        result.setErrorCode(Errors.NONE.code())
                .setTransactionState(stateOf(latest))
                .setTransactionTimeoutMs(latest.timeoutMillis())
                .setTransactionStartTimeMs(latest.startMillis())
                .setProducerId(latest.producer().producerId())
                .setProducerEpoch((short) latest.producer().epoch());
        for (Participant participant : latest.participants()) {
            Partition partition = Partition.of(participant.topic().name());
            String topic = partition.topic();
            if (participant.cursor() == null
                    && KafkaTopics.isVisible(topic)
                    && request.rights().mayDescribe(topic)) {
                if (result.topics().find(topic) == null) {
                    result.topics().add(new TopicData().setTopic(topic));
                }
                result.topics().find(topic).partitions().add(partition.index());
            }
        }
    }

    private static List<TransactionReport> latestOfEachId(List<TransactionReport> oldestFirst) {
        var byId = new LinkedHashMap<String, TransactionReport>();
        oldestFirst.forEach(report -> byId.put(report.producer().id(), report));
        return List.copyOf(byId.values());
    }

    private static String stateOf(TransactionReport report) {
        TransactionState state =
                switch (report.state()) {
                    case EMPTY -> TransactionState.EMPTY;
                    case OPEN -> TransactionState.ONGOING;
                    case COMMITTING -> TransactionState.PREPARE_COMMIT;
                    case ABORTING -> TransactionState.PREPARE_ABORT;
                    case COMMITTED -> TransactionState.COMPLETE_COMMIT;
                    case ABORTED -> TransactionState.COMPLETE_ABORT;
                };
        return state.toString();
    }
}
