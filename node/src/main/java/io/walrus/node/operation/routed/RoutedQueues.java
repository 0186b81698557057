package io.walrus.node.operation.routed;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.GroupCoordinator;
import io.walrus.node.operation.group.GroupSettings;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.group.Rejections;
import io.walrus.node.operation.group.TakeOptions;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.ReplySize;
import io.walrus.node.routing.Route;
import io.walrus.node.routing.Router;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Receipt;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Implements {@link WorkQueues} with the {@link Router}, and keeps the lines of waiting workers.
 */
public final class RoutedQueues implements WorkQueues {
    private final Router router;
    private final MetadataService metadata;
    private final RoutedGroups routed;
    private final Groups groups;
    private final Waiters waiters;
    private final Watches watches;
    private final LongTakes waiting;

    public RoutedQueues(
            Router router,
            MetadataService metadata,
            RoutedGroups routed,
            Groups groups,
            Waiters waiters,
            Watches watches,
            LongSupplier clockNanos) {
        this.router = router;
        this.metadata = metadata;
        this.routed = routed;
        this.groups = groups;
        this.waiters = waiters;
        this.watches = watches;
        this.waiting = new LongTakes(this::watchCoordinator, waiters, clockNanos);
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
        Function<GroupCoordinator, CompletionStage<Void>> set =
                one -> one.set(settings, start.segment(), start.offset(), false);
        return call(
                PeerCalls.configureGroup(partition.name(), group, settings, start)
                        .pinned(partition, 0),
                Requester.chargedTo(user),
                (topic, call) -> routed.configure(topic, group, call, stepOf(topic, set)));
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
        Function<GroupCoordinator, CompletionStage<Void>> move =
                one -> one.move(to.segment(), to.offset());
        return router.call(
                partition,
                PeerCalls.moveGroup(partition.name(), group, to),
                (topic, call) -> routed.move(topic, group, to, call, stepOf(topic, move)));
    }

    @Override
    public CompletionStage<Void> delete(StoredTopic partition, String group) {
        return router.call(
                partition,
                PeerCalls.deleteGroup(partition.name(), group),
                (topic, call) -> routed.delete(topic, group, call));
    }

    @Override
    public CompletionStage<List<Buffer>> take(
            WorkQueue queue, TakeOptions wanted, Requester requester) {
        boolean hasBatches =
                wanted.codecs() != 0 && metadata.view().featureLevel() >= FeatureLevel.OWNERSHIP;
        TakeOptions asked = hasBatches ? wanted : wanted.withoutBatches();
        Route.Operation<List<Buffer>> take =
                (topic, call) -> {
                    TakeOptions options = asked.limitedTo(asked.maxEntries(), call.bytesMax());
                    routed.onCoordinator(
                            topic,
                            queue.group(),
                            call,
                            stepOf(topic, one -> one.take(options, requester::isConnected)));
                };
        return router.callAtOnce(
                PeerCalls.take(queue, asked, 0),
                new Route<>(PeerCalls.TAKEN, PeerCalls.TAKEN_RECORDS_SIZE, take),
                requester);
    }

    /** The call is never forwarded, so its limits mean nothing. Health reports it as a TAKER. */
    @Override
    public CompletionStage<List<Buffer>> await(
            WorkQueue queue,
            int millisMax,
            Requester requester,
            Supplier<CompletionStage<List<Buffer>>> attempt,
            CompletionStage<?> ended) {
        return call(
                PeerCalls.take(queue, new TakeOptions(1, 1, 1, true), millisMax),
                requester,
                (topic, call) -> {
                    LongTakes.Worker worker = join(topic, queue.group(), call, attempt);
                    Stages.onSuccess(ended, now -> worker.end());
                });
    }

    /** Like {@link #await}, for a call that has been routed and has a time to wait. */
    public void waitInLine(
            TopicMetadata topic,
            String group,
            Call<List<Buffer>> call,
            Supplier<CompletionStage<List<Buffer>>> attempt) {
        join(topic, group, call, attempt);
    }

    private LongTakes.Worker join(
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
        worker.start();
        return worker;
    }

    @Override
    public CompletionStage<Void> acknowledge(WorkQueue queue, List<Receipt> receipts) {
        return settle(
                queue, PeerCalls.acknowledge(queue, receipts), one -> one.acknowledge(receipts));
    }

    @Override
    public CompletionStage<List<Receipt>> giveBack(
            WorkQueue queue, List<Receipt> receipts, int delayMillis) {
        return settle(
                queue,
                PeerCalls.giveBack(queue, receipts, delayMillis),
                one -> one.giveBack(receipts, delayMillis));
    }

    @Override
    public CompletionStage<List<Receipt>> reject(WorkQueue queue, List<Receipt> receipts) {
        return giveBack(
                queue,
                receipts.stream().map(receipt -> receipt.because(Rejections.REASON)).toList(),
                0);
    }

    @Override
    public CompletionStage<List<Receipt>> extend(
            WorkQueue queue, List<Receipt> receipts, int holdMillis) {
        return onCoordinator(
                queue,
                PeerCalls.extend(queue, receipts, holdMillis),
                one -> one.extend(receipts, holdMillis));
    }

    private <T> CompletionStage<T> settle(
            WorkQueue queue,
            PeerCall<T> remote,
            Function<GroupCoordinator, CompletionStage<T>> step) {
        return onCoordinator(queue, remote, step)
                .whenComplete(
                        (result, failure) -> wakeWorkers(queue.partition().id(), queue.group()));
    }

    /** Wakes this node's waiting workers after a change that may have unblocked entries. */
    public void wakeWorkers(long partitionId, String group) {
        waiters.signal(Waiters.Event.WORK, new GroupTopic(partitionId, group).name());
    }

    private <T> CompletionStage<T> onCoordinator(
            WorkQueue queue,
            PeerCall<T> remote,
            Function<GroupCoordinator, CompletionStage<T>> step) {
        return call(
                remote,
                () -> true,
                (topic, call) ->
                        routed.onCoordinator(topic, queue.group(), call, stepOf(topic, step)));
    }

    private <T> CompletionStage<T> call(
            PeerCall<T> remote, Requester requester, Route.Operation<T> operation) {
        return router.call(
                remote, new Route<>(remote.codec(), ReplySize.SMALL, operation), requester);
    }

    private <T> RoutedGroups.Step<T> stepOf(
            TopicMetadata topic, Function<GroupCoordinator, CompletionStage<T>> step) {
        return own -> groups.onCoordinator(own, topic, step);
    }

    private boolean watchCoordinator(String state) {
        Optional<TopicMetadata> known = metadata.view().topic(state);
        known.ifPresent(topic -> watches.watchGroup(topic.lastSegment().leaderNode(), state));
        return known.isPresent();
    }
}
