package io.walrus.node.operation.cursor;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.DelegationCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.SegmentId;
import io.walrus.node.operation.coordinator.StateLog;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One {@link Delegation} during one term of its coordinator. A reply is the cursor's place, or
 * {@code EMPTY} once the delegation has ended.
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
    private final Set<Promise<Reply>> writing = new LinkedHashSet<>();

    /** The highest stored offset. It is final once the release has begun. */
    private long offset;

    private int idleIntervals;
    private boolean isStalled;
    private @Nullable Future<Reply> release;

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
    Future<Reply> advance(long to) {
        Promise<Reply> reply = Promise.promise();
        boolean isHeld;
        synchronized (this) {
            isHeld = release == null;
            if (isHeld && to <= offset) {
                log.requireCoordinator();
                return Future.succeededFuture(placeAt(offset));
            }
            if (isHeld) {
                idleIntervals = 0;
                writing.add(reply);
            }
        }
        if (!isHeld) {
            return release();
        }
        Future.fromCompletionStage(log.add(CursorOffsets.encode(Map.of(delegation.number(), to))))
                .onComplete(stored -> acknowledge(reply, to), failure -> release());
        log.flush();
        return reply.future();
    }

    private void acknowledge(Promise<Reply> reply, long to) {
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
    Future<Reply> release() {
        Promise<Reply> ended = Promise.promise();
        synchronized (this) {
            if (release != null && !release.failed()) {
                return release;
            }
            release = ended.future();
            writing.forEach(reply -> ended.future().onComplete(reply));
            writing.clear();
        }
        checkpoint(true)
                .onSuccess(
                        outcome -> {
                            if (outcome.isApplied()) {
                                ended.complete(Reply.empty());
                            } else {
                                ended.fail(unconfirmed());
                            }
                        });
        return ended.future();
    }

    /**
     * Runs once per interval. It releases a cursor that is idle, or whose writes do not complete.
     */
    void maintain() {
        Optional<CursorPosition> known = delegation.cursor().checkpointIn(metadata.view());
        boolean ends;
        synchronized (this) {
            idleIntervals++;
            ends = release != null || isStalled || idleIntervals > IDLE_INTERVALS_MAX;
            isStalled = !writing.isEmpty();
        }
        if (ends || known.isEmpty()) {
            release();
        } else if (known.get().offset() < offset()) {
            checkpoint(false);
        }
    }

    private Future<Outcome> checkpoint(boolean ends) {
        return Future.fromCompletionStage(
                metadata.propose(
                        new DelegationCommand.CheckpointDelegation(
                                term, delegation.cursor(), delegation.number(), offset(), ends)));
    }

    private RefusedException unconfirmed() {
        return new RefusedException(
                ErrorCode.UNKNOWN,
                "the cluster did not confirm the position of cursor %s; it is safe to repeat the request"
                        .formatted(delegation.cursor().name()));
    }

    private Reply placeAt(long at) {
        return new Reply.Place(delegation.segment(), at);
    }
}
