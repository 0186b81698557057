package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import java.lang.System.Logger.Level;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Requests entries for a stream or worker, one request at a time, and retries failures according to
 * a {@link RetryPolicy}. It is confined to one context, on which it also calls its owner.
 */
final class PullLoop<T> {

    /** The stream or worker that the loop serves. */
    interface Owner<T> {

        /** Sends the next request, or returns null if the owner needs no entries at the moment. */
        @Nullable Future<List<T>> pull();

        /** Receives the result of a request, which may be empty. */
        void onEntries(List<T> entries);

        /** Receives a failure that is not retried. The loop has stopped. */
        void onFailure(Throwable failure);

        /** Receives a failure that is retried, but that is not going away. */
        void onStall(Throwable failure);
    }

    /** A rollover or a reconnect is over after fewer failures than this. */
    private static final int STALL_RETRIES = 15;

    private static final long NO_TIMER = -1;

    private final Context context;
    private final String name;
    private final RetryPolicy policy;
    private final Owner<T> owner;
    private final ClientMetrics metrics;

    private boolean isInFlight;
    private boolean isStopped;
    private long retryTimer = NO_TIMER;

    // Counted separately, so that waiting for a new segment does not use up a reader's retries.
    private int retries;
    private int unknownSegmentRetries;

    /** Identifies the stall that was last reported, so that each is reported once. */
    private @Nullable Object reportedStall;

    PullLoop(
            Context context,
            String name,
            RetryPolicy policy,
            ClientMetrics metrics,
            Owner<T> owner) {
        this.metrics = metrics;
        this.context = context;
        this.name = name;
        this.policy = policy;
        this.owner = owner;
    }

    /** Sends a request if the owner wants one, unless one is in flight or about to be retried. */
    void run() {
        if (isStopped || isInFlight || retryTimer != NO_TIMER) {
            return;
        }
        Future<List<T>> reply = pull();
        if (reply == null) {
            return;
        }
        isInFlight = true;
        if (reply.isComplete()) {
            // Handling it here would recurse for as long as a transport replies immediately.
            Contexts.post(context, () -> onReply(reply));
        } else {
            reply.onComplete(result -> Contexts.run(context, () -> onReply(result)));
        }
    }

    /** An exception that escaped from here would leave the owner waiting forever. */
    private @Nullable Future<List<T>> pull() {
        try {
            return owner.pull();
        } catch (RuntimeException invalid) {
            return Future.failedFuture(invalid);
        }
    }

    /** Sends no more requests. The owner still gets the outcome of the one in flight. */
    void stop() {
        isStopped = true;
        if (retryTimer != NO_TIMER) {
            context.owner().cancelTimer(retryTimer);
            retryTimer = NO_TIMER;
        }
    }

    boolean isInFlight() {
        return isInFlight;
    }

    private void onReply(AsyncResult<List<T>> reply) {
        isInFlight = false;
        if (reply.failed()) {
            retryOrFail(reply.cause());
            return;
        }
        retries = 0;
        unknownSegmentRetries = 0;
        reportedStall = null;
        owner.onEntries(reply.result());
        run();
    }

    private void retryOrFail(Throwable failure) {
        int earlier = RetryPolicy.isUnknownSegment(failure) ? unknownSegmentRetries++ : retries++;
        if (isStopped || !policy.allowsRetry(failure, earlier)) {
            isStopped = true;
            owner.onFailure(failure);
            return;
        }
        metrics.retried(ClientMetrics.Retry.READ);
        long pauseMillis = policy.pauseMillis(failure, earlier);
        ClientLog.LOGGER.log(
                Level.DEBUG,
                () -> "The %s will retry in %d ms: %s".formatted(name, pauseMillis, failure));
        retryTimer =
                ContextTimers.after(
                        context,
                        pauseMillis,
                        () -> {
                            retryTimer = NO_TIMER;
                            run();
                        });
        if (!policy.isTransient(failure)) {
            reportOnce(causeOf(failure), failure);
        } else if (earlier >= STALL_RETRIES || WalrusClientException.isUnreachable(failure)) {
            // A failure to connect has already taken all of the transport's attempts.
            reportOnce("transient", failure);
        }
    }

    private void reportOnce(Object stall, Throwable failure) {
        if (!stall.equals(reportedStall)) {
            reportedStall = stall;
            owner.onStall(failure);
        }
    }

    private static Object causeOf(Throwable failure) {
        return failure instanceof WalrusClientException known
                ? List.of(known.kind(), known.errorCode())
                : failure.getClass();
    }
}
