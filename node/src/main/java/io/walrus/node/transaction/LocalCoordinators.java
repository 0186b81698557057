package io.walrus.node.transaction;

import io.vertx.core.Future;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.coordinator.CoordinatorRuntime;
import io.walrus.node.coordinator.StateLog;
import io.walrus.node.coordinator.StateMachine;
import io.walrus.node.coordinator.StateMemory;
import io.walrus.node.coordinator.Terms;
import io.walrus.node.task.Scheduler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The transaction coordinators that run on this node. Any thread may call; nothing blocks. */
final class LocalCoordinators {

    private static final Terms.Limits LIMITS = new Terms.Limits(8 << 20, 1_000, 5_000);

    private final Terms<TransactionCoordinator> terms;
    private final Markers markers;
    private final Scheduler scheduler;
    private final LongSupplier clockMillis;

    LocalCoordinators(
            CoordinatorRuntime runtime,
            Markers markers,
            Scheduler scheduler,
            LongSupplier clockMillis) {
        this.markers = markers;
        this.scheduler = scheduler;
        this.clockMillis = clockMillis;
        // TransactionRules limits each state.
        this.terms = runtime.newTerms(LIMITS, StateMemory.unlimited());
        for (int index = 0; index < Transactions.COORDINATORS; index++) {
            terms.keepLoaded(Transactions.topicOf(index), new Machine(index));
        }
    }

    Future<?> answer(TopicMetadata topic, CoordinatorRequest request) {
        return Future.fromCompletionStage(terms.coordinator(topic, new Machine(topic.partition())))
                .compose(coordinator -> coordinator.answer(request));
    }

    Optional<TransactionCoordinator> loaded(String topic) {
        return terms.loaded(topic);
    }

    Stream<TransactionCoordinator> loaded() {
        return terms.loaded();
    }

    private final class Machine implements StateMachine<TransactionState, TransactionCoordinator> {
        private final int index;

        Machine(int index) {
            this.index = index;
        }

        @Override
        public String owner() {
            return "the transactions in " + Transactions.topicOf(index);
        }

        @Override
        public String acceptLoss() {
            return "'walrus cluster accept-loss'";
        }

        @Override
        public String resetAdvice() {
            return "To abort all unfinished transactions and forget all transactional ids, run 'walrus topic delete %s --yes'"
                    .formatted(TopicKind.TRANSACTIONS_TOPIC);
        }

        @Override
        public Replay<TransactionState> newReplay() {
            return new TransactionState();
        }

        /**
         * An older state could let a producer commit a transaction with some participants missing.
         */
        @Override
        public CompletionStage<TransactionCoordinator> start(
                Loaded<TransactionState> loaded, StateLog log) {
            TransactionState state =
                    loaded.state()
                            .filter(found -> !loaded.hasPassedLoss())
                            .orElseGet(TransactionState::new);
            return CompletableFuture.completedStage(
                    new TransactionCoordinator(
                            index,
                            state,
                            log,
                            markers,
                            scheduler,
                            clockMillis,
                            () -> terms.wake(loaded.topic().name())));
        }
    }
}
