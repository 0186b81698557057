package io.walrus.node.operation.cursor;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.DelegationCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.node.operation.coordinator.Coordinator;
import io.walrus.node.operation.coordinator.StateLog;
import io.walrus.node.operation.coordinator.StateMachine;
import io.walrus.node.operation.topic.StateReplicas;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Holds the cursors that are delegated to one partition of the internal topic, for one term. It
 * keeps them only while its log is as durable as the metadata.
 *
 * <p>Any thread may call. The lock guards the fields. The view is read under it, so that a
 * delegation that has ended cannot be held again.
 */
final class CursorCoordinator implements Coordinator {

    private static final int CURSOR_BYTES = 512;

    private final MetadataService metadata;
    private final StoredSegment term;
    private final StateLog log;
    private final Scheduler clock;
    private final boolean syncsEachAppend;

    /** By the number of the delegation. */
    private final Map<Long, DelegatedCursor> cursors = new TreeMap<>();

    private long maintainedNanos;

    CursorCoordinator(
            MetadataService metadata,
            StateMachine.Loaded<Map<Long, Long>> loaded,
            StateLog log,
            Scheduler clock,
            boolean syncsEachAppend) {
        this.metadata = metadata;
        this.term = StoredSegment.of(loaded.topic(), loaded.topic().lastSegment().number());
        this.log = log;
        this.clock = clock;
        this.syncsEachAppend = syncsEachAppend;
        this.maintainedNanos = clock.nanoTime();
        Map<Long, Long> stored = loaded.state().orElse(Map.of());
        for (Delegation one : Delegation.allTo(loaded.topic())) {
            hold(metadata.view(), one, stored.getOrDefault(one.number(), 0L));
        }
    }

    /** Returns the cursor's place, or empty if the view has no such delegation. */
    CompletionStage<Optional<CursorPosition>> answer(
            Delegation.Cursor cursor, long number, long offset, boolean releases) {
        if (number == 0) {
            return takeOver(cursor).thenApply(tried -> Optional.empty());
        }
        return find(cursor, number)
                .map(held -> releases || !isDurable() ? held.release() : held.advance(offset))
                .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()));
    }

    private CompletionStage<?> takeOver(Delegation.Cursor cursor) {
        var delegate = new DelegationCommand.DelegateCursor(term.id(), cursor);
        if (!isDurable() || metadata.view().refusalOf(delegate).isPresent()) {
            return CompletableFuture.completedStage(null);
        }
        return log.confirmed()
                .thenCompose(works -> metadata.propose(delegate))
                .handle((outcome, failure) -> true);
    }

    private boolean isDurable() {
        ClusterMetadata view = metadata.view();
        int replicas = term.knownIn(view).map(open -> open.holders(view).size()).orElse(0);
        return syncsEachAppend
                && !log.isBroken()
                && replicas >= view.replicasOf(StateReplicas.CURSORS_MIN);
    }

    private synchronized Optional<DelegatedCursor> find(Delegation.Cursor cursor, long number) {
        ClusterMetadata view = metadata.view();
        return Delegation.of(view, cursor)
                .filter(found -> found.number() == number)
                .map(found -> hold(view, found, 0));
    }

    private DelegatedCursor hold(ClusterMetadata view, Delegation delegation, long stored) {
        return cursors.computeIfAbsent(
                delegation.number(),
                number -> {
                    long checkpoint =
                            delegation
                                    .cursor()
                                    .checkpointIn(view)
                                    .map(CursorPosition::offset)
                                    .orElse(0L);
                    return new DelegatedCursor(
                            delegation, Math.max(checkpoint, stored), metadata, term.id(), log);
                });
    }

    @Override
    public synchronized List<Buffer> snapshot() {
        var offsets = new TreeMap<Long, Long>();
        cursors.forEach((number, cursor) -> offsets.put(number, cursor.offset()));
        return List.of(CursorOffsets.encode(offsets));
    }

    @Override
    public long tick() {
        List<DelegatedCursor> held;
        synchronized (this) {
            long millis = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - maintainedNanos);
            if (millis < DelegatedCursor.CHECKPOINT_MILLIS) {
                return DelegatedCursor.CHECKPOINT_MILLIS - millis;
            }
            maintainedNanos = clock.nanoTime();
            ClusterMetadata view = metadata.view();
            held =
                    term.topic().knownIn(view).map(Delegation::allTo).orElse(List.of()).stream()
                            .map(one -> hold(view, one, 0))
                            .toList();
            cursors.clear();
            held.forEach(one -> cursors.put(one.delegation.number(), one));
        }
        held.forEach(isDurable() ? DelegatedCursor::maintain : DelegatedCursor::release);
        return held.isEmpty() ? IDLE : DelegatedCursor.CHECKPOINT_MILLIS;
    }

    @Override
    public boolean wantsRollover() {
        return false;
    }

    @Override
    public synchronized long stateBytes() {
        return (long) CURSOR_BYTES * cursors.size();
    }
}
