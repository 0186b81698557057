package io.walrus.node.operation.routed;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.ShareRejection;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.GroupSettings;
import io.walrus.node.operation.group.TakeOptions;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.Route;
import io.walrus.node.routing.Router;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Receipt;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Implements {@link WorkQueues} with the {@link Router}, and keeps the lines of waiting workers.
 */
public final class RoutedQueues implements WorkQueues {
    private final Router router;
    private final MetadataService metadata;
    private final RoutedGroups routed;

    private final Waiters waiters;
    private final Watches watches;
    private final LongTakes waiting;
    private final Scheduler scheduler;

    public RoutedQueues(
            Router router,
            MetadataService metadata,
            RoutedGroups routed,
            Waiters waiters,
            Watches watches,
            Scheduler scheduler) {
        this.router = router;
        this.metadata = metadata;
        this.routed = routed;
        this.waiters = waiters;
        this.watches = watches;
        this.scheduler = scheduler;
        this.waiting = new LongTakes(this::watchCoordinator, waiters, scheduler::nanoTime);
    }

    /** The share of the limit on waiting workers that is in use. */
    public double usedRatio() {
        return waiting.usedRatio();
    }

    @Override
    public CompletionStage<Void> configure(
            StoredTopic partition,
            String group,
            GroupSettings settings,
            CursorPosition start,
            String user) {
        return router.call(
                PeerCalls.configureGroup(partition.name(), group, settings, start)
                        .pinned(partition, 0),
                Requester.chargedTo(user));
    }

    @Override
    public CompletionStage<Void> markAsKafka(StoredTopic partition, String group, String user) {
        return call(
                PeerCalls.markGroup(partition.name(), group).pinned(partition, 0),
                Requester.chargedTo(user),
                (topic, call) -> routed.markAsKafka(topic, group, call));
    }

    @Override
    public void wakeAllWorkers(StoredTopic partition, String group) {
        watches.signalGroupEverywhere(new GroupTopic(partition.id(), group).name());
    }

    @Override
    public CompletionStage<Void> move(StoredTopic partition, String group, CursorPosition to) {
        return router.call(partition, PeerCalls.moveGroup(partition.name(), group, to));
    }

    @Override
    public CompletionStage<Void> delete(StoredTopic partition, String group) {
        return router.call(partition, PeerCalls.deleteGroup(partition.name(), group));
    }

    @Override
    public CompletionStage<List<Buffer>> take(
            WorkQueue queue, TakeOptions wanted, Requester requester) {
        boolean hasBatches =
                wanted.codecs() != 0 && metadata.view().featureLevel() >= FeatureLevel.OWNERSHIP;
        TakeOptions asked = hasBatches ? wanted : wanted.withoutBatches();
        return router.callAtOnce(PeerCalls.take(queue, asked, 0), requester);
    }

    @Override
    public Wait newWait(Requester requester) {
        return new QueuesWait(this, scheduler, requester);
    }

    /** Whether a take in this many queues would leave half of the places in the lines to others. */
    public boolean hasRoomToWaitIn(int queues) {
        return waiting.hasPlentyOfRoomFor(queues);
    }

    /**
     * Waits in one line. The call is never forwarded, so its limits mean nothing. Health reports it
     * as a TAKER.
     */
    CompletionStage<List<Buffer>> await(
            WorkQueue queue,
            int millisMax,
            Requester requester,
            Supplier<CompletionStage<List<Buffer>>> attempt,
            boolean isKnownEmpty,
            CompletionStage<?> ended) {
        return call(
                PeerCalls.take(queue, new TakeOptions(1, 1, 1, true), millisMax),
                requester,
                (topic, call) -> {
                    LongTakes.Worker worker = newWorker(topic, queue.group(), call, attempt);
                    worker.start(isKnownEmpty);
                    Stages.onSuccess(ended, now -> worker.end());
                });
    }

    /** Whether a queue was empty when it was last asked, and will signal when that changes. */
    public boolean isWatched(WorkQueue queue) {
        String state = stateOf(queue);
        return metadata.view()
                .topic(state)
                .filter(own -> watches.isWatchingGroup(own.lastSegment().leaderNode(), state))
                .isPresent();
    }

    /** Completes when one of the queues may have entries, or at the timeout. It takes none. */
    CompletionStage<Void> awaitWork(List<WorkQueue> queues, int millisMax, BooleanSupplier isOver) {
        List<String> states = queues.stream().map(RoutedQueues::stateOf).toList();
        states.forEach(this::watchCoordinator);
        return waiters.until(
                Waiters.Event.WORK,
                states,
                () -> isOver.getAsBoolean() || !queues.stream().allMatch(this::isWatched),
                millisMax);
    }

    private static String stateOf(WorkQueue queue) {
        return new GroupTopic(queue.partition().id(), queue.group()).name();
    }

    /** Waits in one line, for a call that has been routed and has a time to wait. */
    public void waitInLine(
            TopicMetadata topic,
            String group,
            Call<List<Buffer>> call,
            Supplier<CompletionStage<List<Buffer>>> attempt) {
        newWorker(topic, group, call, attempt).start(false);
    }

    private LongTakes.Worker newWorker(
            TopicMetadata topic,
            String group,
            Call<List<Buffer>> call,
            Supplier<CompletionStage<List<Buffer>>> attempt) {
        String state = new GroupTopic(topic.id(), group).name();
        LongTakes.Worker worker =
                waiting.newWorker(
                        topic.name(),
                        state,
                        call.request().waitMillis(),
                        call.requester(),
                        attempt);
        call.finishWith(worker.result());
        return worker;
    }

    @Override
    public CompletionStage<Void> acknowledge(WorkQueue queue, List<Receipt> receipts) {
        return router.call(PeerCalls.acknowledge(queue, receipts), () -> true);
    }

    @Override
    public CompletionStage<List<Receipt>> giveBack(
            WorkQueue queue, List<Receipt> receipts, int delayMillis) {
        return router.call(PeerCalls.giveBack(queue, receipts, delayMillis), () -> true);
    }

    @Override
    public CompletionStage<List<Receipt>> reject(WorkQueue queue, List<Receipt> receipts) {
        return giveBack(queue, receipts, ShareRejection.REASON, 0);
    }

    @Override
    public CompletionStage<List<Receipt>> extend(
            WorkQueue queue, List<Receipt> receipts, int holdMillis) {
        return router.call(PeerCalls.extend(queue, receipts, holdMillis), () -> true);
    }

    /** Wakes this node's waiting workers after a change that may have unblocked entries. */
    public void wakeWorkers(long partitionId, String group) {
        waiters.signal(Waiters.Event.WORK, new GroupTopic(partitionId, group).name());
    }

    /** For an operation that has no verb. */
    private <T> CompletionStage<T> call(
            PeerCall<T> remote, Requester requester, Route.Operation<T> operation) {
        return router.call(remote, Route.small(remote.codec(), operation), requester);
    }

    private boolean watchCoordinator(String state) {
        Optional<TopicMetadata> known = metadata.view().topic(state);
        known.ifPresent(topic -> watches.watchGroup(topic.lastSegment().leaderNode(), state));
        return known.isPresent();
    }
}
