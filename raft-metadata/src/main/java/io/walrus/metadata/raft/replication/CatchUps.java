package io.walrus.metadata.raft.replication;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Brings this member's view up to date. Callers share one question to the leader, provided that it
 * is asked after their calls.
 *
 * <p>Thread-safe. The lock guards {@link #unasked}; the rest belongs to the owning thread.
 */
public final class CatchUps {
    private static final long ATTEMPT_MILLIS = 2_000;
    private static final long RETRY_MILLIS = 50;
    private static final int QUESTIONS_IN_FLIGHT_MAX = 4;

    private final RaftNode raftNode;
    private final PendingRequests pending;
    private final SingleThreadExecutor executor;
    private final long timeoutMillis;

    /** The answer for the callers whose question has not been asked yet. */
    private @Nullable CompletableFuture<Boolean> unasked;

    private @Nullable CompletableFuture<Boolean> postponed;
    private int inFlight;

    public CatchUps(
            RaftNode raftNode,
            PendingRequests pending,
            SingleThreadExecutor executor,
            long timeoutMillis) {
        this.raftNode = raftNode;
        this.pending = pending;
        this.executor = executor;
        this.timeoutMillis = timeoutMillis;
    }

    /** Returns a shared future, which the caller must not complete. */
    public synchronized CompletableFuture<Boolean> catchUp() {
        if (unasked == null || unasked.isDone()) {
            CompletableFuture<Boolean> result =
                    pending.ask(this::begin, unanswered -> unanswered.complete(false));
            executor.later(timeoutMillis, () -> result.complete(false));
            unasked = result;
        }
        return unasked;
    }

    @SuppressWarnings("ReferenceEquality") // A future has only its identity.
    private void begin(CompletableFuture<Boolean> result) {
        if (result.isDone()) {
            return;
        }
        if (inFlight >= QUESTIONS_IN_FLIGHT_MAX) {
            postponed = result;
            return;
        }
        synchronized (this) {
            if (result == unasked) {
                unasked = null;
            }
        }
        ask(result);
    }

    /** There may be no leader at the moment, so a failed question is repeated until the timeout. */
    private void ask(CompletableFuture<Boolean> result) {
        if (result.isDone()) {
            return;
        }
        inFlight++;
        var attempt = new CompletableFuture<Boolean>();
        raftNode.awaitNewest(attempt::complete);
        executor.later(ATTEMPT_MILLIS, () -> attempt.complete(false));
        var _ =
                attempt.thenAccept(
                        isReached -> {
                            if (isReached) {
                                result.complete(true);
                            } else {
                                executor.later(RETRY_MILLIS, () -> ask(result));
                            }
                            executor.execute(this::attemptEnded);
                        });
    }

    private void attemptEnded() {
        inFlight--;
        CompletableFuture<Boolean> next = postponed;
        postponed = null;
        if (next != null) {
            begin(next);
        }
    }
}
