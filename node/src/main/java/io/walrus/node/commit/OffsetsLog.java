package io.walrus.node.commit;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.group.GroupLog;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * One partition of the offsets topic, for as long as one of its segments is open on this node.
 *
 * <p>It starts the segment with a snapshot and writes to no other segment. After a write has failed
 * or its outcome is unknown, it accepts nothing more, and the next coordinator finds out what was
 * stored. Any thread may call; the lock keeps the entries of a change together.
 */
public final class OffsetsLog {

    /** The segment is rolled over at this size, or at three times the size of its snapshot. */
    private static final long SEGMENT_BYTES_MIN = 32 << 20;

    private static final int TIMES_SNAPSHOT = 3;

    private final int index;
    private final OffsetsState state;
    private final GroupLog log;
    private final BooleanSupplier hasLease;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private CompletionStage<Void> applied;

    OffsetsLog(int index, OffsetsState state, GroupLog log, BooleanSupplier hasLease) {
        this.index = index;
        this.state = state;
        this.log = log;
        this.hasLease = hasLease;
        StateFormat.encode(state.records()).forEach(log::add);
        log.endSnapshot();
        this.applied = CompletableFuture.completedStage(null);
        log.flush();
    }

    /** Returns the number of this partition. */
    public int index() {
        return index;
    }

    /** Returns the state without the changes that are still being written. */
    public OffsetsState state() {
        return state;
    }

    /**
     * Writes a change after all earlier ones. Completes when it is replicated and {@link #state}
     * includes it. After a failure, the change may or may not be stored.
     */
    public CompletionStage<Void> write(List<StateRecord> change) {
        if (ended.isDone()) {
            return CompletableFuture.failedStage(moved());
        }
        List<Buffer> entries = StateFormat.encode(change);
        CompletionStage<Void> done;
        synchronized (this) {
            entries.forEach(log::add);
            CompletionStage<Void> stored = log.stored();
            // Two writes may report on different threads, but must be applied in order.
            applied = applied.thenCompose(before -> stored).thenRun(() -> state.apply(change));
            done = applied;
        }
        log.flush();
        return done;
    }

    /**
     * Completes when every earlier change is stored and this node still coordinates. An answer that
     * writes nothing waits for this, since another coordinator may have changed the state.
     */
    public synchronized CompletionStage<Void> confirmed() {
        return applied.thenRun(
                () -> {
                    if (!isCoordinator()) {
                        throw moved();
                    }
                });
    }

    /** Returns whether this node may answer for the partition at this moment. */
    public boolean isCoordinator() {
        return !ended.isDone() && hasLease.getAsBoolean();
    }

    /** Completes when this log has stopped permanently. */
    public CompletionStage<Void> ended() {
        return ended;
    }

    /** Stops this log. If its segment is still open, the node rolls it over. */
    public void end() {
        ended.complete(null);
    }

    /** Returns whether the partition needs a new segment before it can be written again. */
    public boolean isBroken() {
        return ended.isDone() || log.isBroken();
    }

    boolean isDiskFull() {
        return log.isBroken() && log.failure().reply().code() == ErrorCode.STORAGE_FULL;
    }

    boolean isLong() {
        return log.bytes() > Math.max(SEGMENT_BYTES_MIN, TIMES_SNAPSHOT * log.snapshotBytes());
    }

    static RefusedException moved() {
        return new RefusedException(
                ErrorCode.NO_LEADER,
                "this node does not coordinate these Kafka groups at the moment; try again");
    }
}
