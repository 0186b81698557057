package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.BrokerState;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTransactions;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.SharedCalls;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/**
 * Answers FindCoordinator, and creates the internal topic for the first group or transactional id.
 */
final class CoordinatorFinder {

    private static final long HANDOVER_MILLIS_MAX = 500;

    private final KafkaServices services;
    private final FailureLog failedCreations =
            new FailureLog(() -> "creating " + OffsetsTopic.NAME);
    private final FailureLog failedPreparations =
            new FailureLog(() -> "creating " + TopicKind.TRANSACTIONS_TOPIC);

    private final SharedCalls<String, Reply> creations = new SharedCalls<>();

    CoordinatorFinder(KafkaServices services) {
        this.services = services;
    }

    CompletionStage<FindCoordinatorResponseData> find(KafkaRequest request) {
        var data = request.data(FindCoordinatorRequestData.class);
        if (services.isCutOff(request)) {
            return CompletableFuture.completedStage(answer(request, key -> referral(request)));
        }
        if (data.keyType() == CoordinatorType.TRANSACTION.id()) {
            return findForTransactions(request);
        }
        if (data.keyType() != CoordinatorType.GROUP.id()) {
            return CompletableFuture.completedStage(answer(request, key -> refuse(data.keyType())));
        }
        List<String> groups =
                keysOf(request).stream().filter(group -> mayFind(request, group)).toList();
        if (groups.isEmpty()) {
            return refuseAll(request);
        }
        return createTopic()
                .thenCompose(
                        created -> awaitCoordinators(request, groups).thenApply(waited -> created))
                .thenApply(
                        created -> {
                            if (created instanceof Reply.Err err) {
                                return answer(request, key -> unavailable(err.message()));
                            }
                            ClusterMetadata view = services.metadata().view();
                            List<Node> brokers = services.brokers(request).all(view);
                            return answer(
                                    request,
                                    key ->
                                            coordinator(
                                                    view, brokers, CoordinatorTopic.indexOf(key)));
                        });
    }

    /** A cut-off node knows no coordinator, but any other broker can serve a transactional id. */
    private Coordinator referral(KafkaRequest request) {
        if (!asksFor(request, CoordinatorType.TRANSACTION)) {
            return unavailable(BrokerState.REFUSAL);
        }
        ClusterMetadata view = services.metadata().view();
        return at(services.brokers(request).listing(view, false).leaders().get(0));
    }

    /**
     * A group has no coordinator while its leader hands over, or is drained and about to, and until
     * the next heartbeat after a drain has ended. A healthy cluster should show no error for that.
     */
    private CompletionStage<Void> awaitCoordinators(KafkaRequest request, List<String> groups) {
        List<String> awaited = withoutCoordinator(request, groups);
        return awaited.isEmpty()
                ? CompletableFuture.completedStage(null)
                : services.plane()
                        .waiters()
                        .until(
                                Waiters.Event.LEADER,
                                awaited,
                                () -> withoutCoordinator(request, groups).isEmpty(),
                                HANDOVER_MILLIS_MAX);
    }

    /** Returns the groups' partitions of the offsets topic that have no coordinator now. */
    private List<String> withoutCoordinator(KafkaRequest request, List<String> groups) {
        ClusterMetadata view = services.metadata().view();
        List<Node> brokers = services.brokers(request).all(view);
        return groups.stream()
                .map(CoordinatorTopic::indexOf)
                .distinct()
                .filter(
                        index ->
                                coordinator(view, brokers, index).errorCode() != Errors.NONE.code())
                .flatMap(index -> CoordinatorTopic.KAFKA_OFFSETS.partition(view, index).stream())
                .map(TopicMetadata::name)
                .toList();
    }

    private CompletionStage<FindCoordinatorResponseData> findForTransactions(KafkaRequest request) {
        if (keysOf(request).stream().noneMatch(id -> mayFind(request, id))) {
            return refuseAll(request);
        }
        return services.transactions()
                .prepare()
                .thenApply(done -> Reply.ok())
                .exceptionally(Refusals::of)
                .thenApply(prepared -> logged(failedPreparations, prepared))
                .thenApply(
                        prepared ->
                                answer(
                                        request,
                                        id -> transactionCoordinator(request, id, prepared)));
    }

    /** Any broker can serve a producer, but the coordinator's own node saves a hop. */
    private Coordinator transactionCoordinator(KafkaRequest request, String id, Reply prepared) {
        try {
            KafkaTransactions.checkedId(request, Operation.DESCRIBE, id);
        } catch (ApiException refused) {
            return error(refused);
        }
        if (prepared instanceof Reply.Err err) {
            // With this code, the Java producer and librdkafka give up at once and show the
            // message.
            return err.code() == ErrorCode.UNSUPPORTED
                    ? error(Errors.CLUSTER_AUTHORIZATION_FAILED, err.message())
                    : unavailable(err.message());
        }
        ClusterMetadata view = services.metadata().view();
        return CoordinatorTopic.TRANSACTIONS
                .partition(view, CoordinatorTopic.indexOf(id))
                .flatMap(partition -> services.brokers(request).leader(view, partition))
                .map(CoordinatorFinder::at)
                .orElseGet(
                        () ->
                                unavailable(
                                        "the transactional id has no coordinator at the moment; try again"));
    }

    private static Coordinator at(Node broker) {
        return new Coordinator()
                .setNodeId(broker.id())
                .setHost(broker.host())
                .setPort(broker.port())
                .setErrorMessage(null);
    }

    private static Coordinator refuse(byte keyType) {
        return error(
                Errors.INVALID_REQUEST,
                keyType == CoordinatorType.SHARE.id()
                        ? "Walrus has no share coordinator, because each work queue stores its own state; use key type 0 for a share group"
                        : "expected key type 0 for a consumer group or 1 for a transactional id, got "
                                + keyType);
    }

    private CompletionStage<Reply> createTopic() {
        ClusterMetadata view = services.metadata().view();
        if (CoordinatorTopic.KAFKA_OFFSETS.existsIn(view)) {
            return CompletableFuture.completedStage(Reply.ok());
        }

        return creations.run(
                OffsetsTopic.NAME,
                () -> createTopic(services).thenApply(reply -> logged(failedCreations, reply)));
    }

    /** Creates the offsets topic unless it exists. Never fails. */
    static CompletionStage<Reply> createTopic(KafkaServices services) {
        return services.dataPlane()
                .create(CoordinatorTopic.KAFKA_OFFSETS.newTopic(services.metadata().view()))
                .thenApply(isNew -> Reply.ok())
                .exceptionally(Refusals::of);
    }

    /** Clients retry without showing the message, so the operator has to find it in the log. */
    private static Reply logged(FailureLog log, Reply creation) {
        if (creation instanceof Reply.Err err) {
            log.failed(err.message());
        } else {
            log.succeeded();
        }
        return creation;
    }

    private Coordinator coordinator(ClusterMetadata view, List<Node> brokers, int index) {
        Optional<SegmentMetadata> open =
                CoordinatorTopic.KAFKA_OFFSETS
                        .partition(view, index)
                        .flatMap(TopicMetadata::openSegment);
        if (open.isEmpty()) {
            return unavailable("the group has no coordinator at the moment; try again");
        }
        int leader = open.get().leaderNode();
        if (leader == services.nodeId() && !services.plane().committedOffsets().hasLease(index)) {
            return unavailable(Refusals.unreachable().message());
        }
        return brokers.stream()
                .filter(broker -> broker.id() == leader)
                .map(CoordinatorFinder::at)
                .findFirst()
                .orElseGet(
                        () ->
                                unavailable(
                                        "node %d is down or has no Kafka port on this listener, so the group must move to another node; try again"
                                                .formatted(leader)));
    }

    private static List<String> keysOf(KafkaRequest request) {
        var data = request.data(FindCoordinatorRequestData.class);
        return request.version() >= FindCoordinatorRequest.MIN_BATCHED_VERSION
                ? data.coordinatorKeys()
                : List.of(data.key());
    }

    private static boolean asksFor(KafkaRequest request, CoordinatorType type) {
        return request.data(FindCoordinatorRequestData.class).keyType() == type.id();
    }

    private static boolean mayFind(KafkaRequest request, String key) {
        if (asksFor(request, CoordinatorType.TRANSACTION)) {
            return request.rights().mayOnTransactionalId(Operation.DESCRIBE, key);
        }
        return !asksFor(request, CoordinatorType.GROUP)
                || request.rights().mayOnGroupId(Operation.DESCRIBE, key);
    }

    /** A client without any right must not make the node create an internal topic. */
    private static CompletionStage<FindCoordinatorResponseData> refuseAll(KafkaRequest request) {
        return CompletableFuture.completedStage(answer(request, key -> forbidden(request, key)));
    }

    private static Coordinator forbidden(KafkaRequest request, String key) {
        return error(
                asksFor(request, CoordinatorType.GROUP)
                        ? request.rights().refusalOnGroup(Operation.DESCRIBE, key)
                        : request.rights().refusalOnTransactionalId(Operation.DESCRIBE));
    }

    private static Coordinator unavailable(String message) {
        return error(Errors.COORDINATOR_NOT_AVAILABLE, message);
    }

    private static Coordinator error(ApiException refusal) {
        return error(Errors.forException(refusal), String.valueOf(refusal.getMessage()));
    }

    private static Coordinator error(Errors error, String message) {
        return new Coordinator()
                .setNodeId(-1)
                .setPort(-1)
                .setErrorCode(error.code())
                .setErrorMessage(message);
    }

    private static FindCoordinatorResponseData answer(
            KafkaRequest request, Function<String, Coordinator> find) {
        Function<String, Coordinator> checked =
                key -> mayFind(request, key) ? find.apply(key) : forbidden(request, key);
        var data = request.data(FindCoordinatorRequestData.class);
        if (request.version() >= FindCoordinatorRequest.MIN_BATCHED_VERSION) {
            return new FindCoordinatorResponseData()
                    .setCoordinators(
                            Batches.distinct(data.coordinatorKeys(), key -> key).stream()
                                    .map(key -> checked.apply(key).setKey(key))
                                    .toList());
        }
        Coordinator found = checked.apply(data.key());
        return new FindCoordinatorResponseData()
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }
}
