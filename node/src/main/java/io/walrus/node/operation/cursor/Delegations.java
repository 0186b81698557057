package io.walrus.node.operation.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.coordinator.StateLog;
import io.walrus.node.operation.coordinator.StateMachine;
import io.walrus.node.operation.coordinator.Terms;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.node.task.StateMemory;
import io.walrus.protocol.ErrorCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Delegates busy cursors, and reaches their coordinators on any node. A delegation costs two Raft
 * writes, so a cursor that rarely moves stays in the metadata.
 *
 * <p>Any thread may call; nothing blocks. The lock guards {@link #streaks}.
 */
public final class Delegations {

    private static final Terms.Limits LIMITS = new Terms.Limits(1 << 20, 1_000, 5_000);

    private static final int STREAK_COMMITS = 8;

    /** Leaves a SEEK time to follow the release that it has asked for. */
    private static final long STREAK_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long STREAK_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final int STREAKS_MAX = 10_000;

    /** The recent commits of a cursor that this node has written through Raft. */
    private record Streak(long startNanos, int commits) {}

    private final MetadataService metadata;
    private final Router router;
    private final DataPlane plane;
    private final CoordinatorRuntime runtime;
    private final Scheduler clock;
    private final boolean syncsEachAppend;
    private final Terms<CursorCoordinator> terms;
    private final Machine machine = new Machine();
    private final Map<Delegation.Cursor, Streak> streaks = new HashMap<>();

    public Delegations(
            MetadataService metadata,
            Router router,
            DataPlane plane,
            CoordinatorRuntime runtime,
            Scheduler clock,
            boolean syncsEachAppend) {
        this.metadata = metadata;
        this.router = router;
        this.plane = plane;
        this.runtime = runtime;
        this.clock = clock;
        this.syncsEachAppend = syncsEachAppend;
        // The metadata limits the number of delegations.
        this.terms = runtime.newTerms(LIMITS, StateMemory.unlimited());
        Delegation.COORDINATORS.forEach(topic -> terms.keepLoaded(topic, machine));
    }

    /** Moves, reads or releases a cursor on its coordinator. The number 0 starts a delegation. */
    public CompletionStage<Optional<CursorPosition>> answer(
            TopicMetadata topic,
            Delegation.Cursor cursor,
            long number,
            long offset,
            boolean releases) {
        Optional<RefusedException> mismatch = CoordinatorTopic.CURSORS.mismatch(topic);
        if (mismatch.isPresent()) {
            return CompletableFuture.failedStage(mismatch.get());
        }
        CompletionStage<Void> current =
                metadata.view().mayAppearLater(number)
                        ? Refusals.caughtUp(metadata)
                        : CompletableFuture.completedStage(null);
        return current.thenCompose(ready -> terms.coordinator(topic, machine))
                .thenCompose(coordinator -> coordinator.answer(cursor, number, offset, releases));
    }

    /**
     * Counts a commit that went through Raft. If a delegation fails, the next streak tries again.
     */
    void onCommitted(Delegation.Cursor cursor) {
        ClusterMetadata view = metadata.view();
        if (!syncsEachAppend
                || view.featureLevel() < FeatureLevel.RECOVERY
                || !completesStreak(cursor)) {
            return;
        }
        CompletionStage<Boolean> exists =
                CoordinatorTopic.CURSORS.existsIn(view)
                        ? CompletableFuture.completedStage(false)
                        : plane.create(CoordinatorTopic.CURSORS.newTopic(view));
        Stages.onSuccess(exists, isNew -> call(coordinatorFor(cursor), cursor, 0, 0, false));
    }

    private synchronized boolean completesStreak(Delegation.Cursor cursor) {
        long now = clock.nanoTime();
        Streak last = streaks.remove(cursor);
        Streak next =
                last == null || now - last.startNanos() > STREAK_NANOS_MAX
                        ? new Streak(now, 1)
                        : new Streak(last.startNanos(), last.commits() + 1);
        if (next.commits() >= STREAK_COMMITS && now - next.startNanos() >= STREAK_NANOS_MIN) {
            return true;
        }
        if (streaks.size() >= STREAKS_MAX) {
            streaks.clear();
        }
        streaks.put(cursor, next);
        return false;
    }

    /** Prefers this node, so that its client's commits need not be forwarded. */
    private String coordinatorFor(Delegation.Cursor cursor) {
        List<String> local =
                metadata.view().partitionsOf(TopicKind.CURSORS_TOPIC).stream()
                        .filter(runtime::isLedHere)
                        .map(TopicMetadata::name)
                        .toList();
        List<String> choices = local.isEmpty() ? Delegation.COORDINATORS : local;
        return choices.get(
                Math.floorMod(cursor.topicId() + cursor.name().hashCode(), choices.size()));
    }

    /**
     * Moves a cursor within its segment unless it is further ahead, so the offset 0 only reads it.
     *
     * @return its position afterwards, or empty if the delegation has ended, which the view then
     *     shows
     */
    CompletionStage<Optional<CursorPosition>> advance(Delegation held, long offset) {
        return call(held.coordinator(), held.cursor(), held.number(), offset, false);
    }

    /** Ends a delegation, and completes when the view shows that. */
    CompletionStage<?> release(Delegation held) {
        return call(held.coordinator(), held.cursor(), held.number(), 0, true);
    }

    private CompletionStage<Optional<CursorPosition>> call(
            String coordinator,
            Delegation.Cursor cursor,
            long number,
            long offset,
            boolean releases) {
        return router.call(
                        new StoredTopic(coordinator, 0),
                        PeerCalls.delegatedCursor(coordinator, cursor, number, offset, releases))
                .exceptionallyCompose(
                        failure ->
                                Refusals.from(failure).code() == ErrorCode.NO_TOPIC
                                        ? CompletableFuture.completedStage(Optional.empty())
                                        : CompletableFuture.failedStage(failure))
                .thenCompose(this::catchUpIfEnded);
    }

    private CompletionStage<Optional<CursorPosition>> catchUpIfEnded(Optional<CursorPosition> at) {
        return at.isPresent()
                ? CompletableFuture.completedStage(at)
                : Refusals.caughtUp(metadata).thenApply(current -> at);
    }

    private final class Machine implements StateMachine<Map<Long, Long>, CursorCoordinator> {

        @Override
        public String owner() {
            return "the named cursors in " + TopicKind.CURSORS_TOPIC;
        }

        @Override
        public String acceptLoss() {
            return "'walrus cluster accept-loss'";
        }

        @Override
        public String resetAdvice() {
            return "To resume all named cursors from their last checkpoints, run 'walrus topic delete %s --yes'"
                    .formatted(TopicKind.CURSORS_TOPIC);
        }

        @Override
        public Replay<Map<Long, Long>> newReplay() {
            return new CursorOffsets();
        }

        @Override
        public CompletionStage<CursorCoordinator> start(
                Loaded<Map<Long, Long>> loaded, StateLog log) {
            return CompletableFuture.completedStage(
                    new CursorCoordinator(metadata, loaded, log, clock, syncsEachAppend));
        }
    }
}
