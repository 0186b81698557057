package io.walrus.node.operation.cursor;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.DelegationCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.SegmentId;
import io.walrus.node.operation.coordinator.StateLog;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One {@link Delegation} during one term of its coordinator. A reply is the cursor's place, or
 * empty once the delegation has ended.
 *
 * <p>Any thread may call. The lock guards the mutable fields, and is not held while a reply is
 * sent.
 */
final class DelegatedCursor {

    static final long CHECKPOINT_MILLIS = 1_000;

    /** After this many checkpoint intervals without a commit, the delegation ends. */
    private static final int IDLE_INTERVALS_MAX = 10;

    final Delegation delegation;

    private final MetadataService metadata;
    private final SegmentId term;
    private final StateLog log;

    /** The commits that are being stored. Each is a request that its connection has counted. */
    @SuppressWarnings("UndefinedEquals") // Each future is equal only to itself.
    private final Set<CompletableFuture<Optional<CursorPosition>>> writing = new LinkedHashSet<>();

    /** The requests that wait for the release, in the order in which they must be repeated. */
    private final List<CompletableFuture<Optional<CursorPosition>>> releasing = new ArrayList<>();

    /** The highest stored offset. It is final once the release has begun. */
    private long offset;

    private int idleIntervals;
    private boolean isStalled;
    private boolean isHeld = true;
    private boolean isReleased;

    DelegatedCursor(
            Delegation delegation,
            long offset,
            MetadataService metadata,
            SegmentId term,
            StateLog log) {
        this.delegation = delegation;
        this.offset = offset;
        this.metadata = metadata;
        this.term = term;
        this.log = log;
    }

    synchronized long offset() {
        return offset;
    }

    /**
     * Moves the cursor unless it is further ahead. If that cannot be stored, the delegation ends.
     */
    CompletionStage<Optional<CursorPosition>> advance(long to) {
        var reply = new CompletableFuture<Optional<CursorPosition>>();
        boolean stores;
        synchronized (this) {
            stores = isHeld;
            if (isHeld && to <= offset) {
                log.requireCoordinator();
                return CompletableFuture.completedStage(placeAt(offset));
            }
            if (isHeld) {
                idleIntervals = 0;
                writing.add(reply);
            }
        }
        if (!stores) {
            return release();
        }
        Stages.onComplete(
                log.add(CursorOffsets.encode(Map.of(delegation.number(), to))),
                stored -> acknowledge(reply, to),
                failure -> release());
        log.flush();
        return reply;
    }

    @SuppressWarnings("CollectionUndefinedEquality") // Replies are compared by identity.
    private void acknowledge(CompletableFuture<Optional<CursorPosition>> reply, long to) {
        synchronized (this) {
            if (!writing.remove(reply)) {
                return;
            }
            offset = Math.max(offset, to);
            isStalled = false;
        }
        reply.complete(placeAt(to));
    }

    /**
     * Returns the cursor to the metadata. This writes nothing to the log, so it works on a full
     * disk. The commits that are being stored get the same reply, and are then repeated through
     * Raft.
     */
    CompletionStage<Optional<CursorPosition>> release() {
        var ended = new CompletableFuture<Optional<CursorPosition>>();
        synchronized (this) {
            if (isReleased) {
                return CompletableFuture.completedStage(Optional.empty());
            }
            boolean isInFlight = !releasing.isEmpty();
            isHeld = false;
            releasing.addAll(writing);
            releasing.add(ended);
            writing.clear();
            if (isInFlight) {
                return ended;
            }
        }
        Stages.onSuccess(checkpoint(true), this::endRelease);
        return ended;
    }

    private void endRelease(Outcome outcome) {
        List<CompletableFuture<Optional<CursorPosition>>> replies;
        synchronized (this) {
            isReleased = outcome.isApplied();
            replies = List.copyOf(releasing);
            releasing.clear();
        }
        for (var reply : replies) {
            if (outcome.isApplied()) {
                reply.complete(Optional.empty());
            } else {
                reply.completeExceptionally(unconfirmed());
            }
        }
    }

    /**
     * Runs once per interval. It releases a cursor that is idle, or whose writes do not complete.
     */
    void maintain() {
        Optional<CursorPosition> known = delegation.cursor().checkpointIn(metadata.view());
        boolean ends;
        synchronized (this) {
            idleIntervals++;
            ends = !isHeld || isStalled || idleIntervals > IDLE_INTERVALS_MAX;
            isStalled = !writing.isEmpty();
        }
        if (ends || known.isEmpty()) {
            release();
        } else if (known.get().offset() < offset()) {
            checkpoint(false);
        }
    }

    private CompletionStage<Outcome> checkpoint(boolean ends) {
        return metadata.propose(
                new DelegationCommand.CheckpointDelegation(
                        term, delegation.cursor(), delegation.number(), offset(), ends));
    }

    private RefusedException unconfirmed() {
        return new RefusedException(
                ErrorCode.UNKNOWN,
                "the cluster did not confirm the position of cursor %s; it is safe to repeat the request"
                        .formatted(delegation.cursor().name()));
    }

    private Optional<CursorPosition> placeAt(long at) {
        return Optional.of(new CursorPosition(delegation.segment(), at));
    }
}
