package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides which failed requests of a stream or worker are retried, and when.
 *
 * <p>A failure is transient if it allows a retry, or if a node has not yet learned of a new
 * segment. The pause doubles after each consecutive failure.
 *
 * @param scope which failures are retried
 * @param retriesMax the maximum number of consecutive retries, for {@link Scope#CURSOR}
 * @param pauseMillisMax the longest pause after a transient failure
 */
record RetryPolicy(Scope scope, int retriesMax, int pauseMillisMax) {

    /** The kinds of consumer, which differ in what a repeated request can harm. */
    enum Scope {
        /** Retries transient failures up to a limit, unless a cursor may have moved. */
        CURSOR,
        /** Also retries an unknown outcome, because a group redelivers. There is no limit. */
        GROUP,
        /** Retries everything until the client is closed. */
        WORKER
    }

    private static final int PAUSE_MILLIS_MIN = 5;
    private static final int PAUSE_MILLIS_MAX = 200;

    /** The longest pause after a failure that an operator has to fix, such as a missing group. */
    private static final int PERMANENT_PAUSE_MILLIS_MAX = 1_000;

    /** About five seconds of pauses. A segment that is still unknown by then does not exist. */
    private static final int UNKNOWN_SEGMENT_RETRIES_MAX = 30;

    static final RetryPolicy TAKER = new RetryPolicy(Scope.CURSOR, 100, PAUSE_MILLIS_MAX);
    static final RetryPolicy GROUP = new RetryPolicy(Scope.GROUP, 0, PAUSE_MILLIS_MAX);
    static final RetryPolicy WORKER = new RetryPolicy(Scope.WORKER, 0, PAUSE_MILLIS_MAX);

    static RetryPolicy of(TopicReaderOptions options) {
        return new RetryPolicy(Scope.CURSOR, options.getRetriesMax(), options.getPollMillisMax());
    }

    /** Whether the cause of a failure is expected to be temporary. */
    boolean isTransient(Throwable failure) {
        return WalrusClientException.mayRetry(failure)
                || isUnknownSegment(failure)
                || (scope != Scope.CURSOR && WalrusClientException.mayHaveHappened(failure));
    }

    /** Whether to try again, given the number of retries that have already failed in this way. */
    boolean allowsRetry(Throwable failure, int retries) {
        return switch (scope) {
            case CURSOR ->
                    isUnknownSegment(failure)
                            ? retries < UNKNOWN_SEGMENT_RETRIES_MAX
                            : isTransient(failure) && retries < retriesMax;
            case GROUP -> isTransient(failure);
            case WORKER -> !WalrusClientException.isClosed(failure);
        };
    }

    long pauseMillis(Throwable failure, int retries) {
        if (isUnknownSegment(failure)) {
            return doubled(retries, PAUSE_MILLIS_MAX);
        }
        return doubled(retries, isTransient(failure) ? pauseMillisMax : PERMANENT_PAUSE_MILLIS_MAX);
    }

    /** The pause before polling again, after this many polls have found nothing. */
    long pollMillis(int emptyPolls) {
        return doubled(emptyPolls, pauseMillisMax);
    }

    /** Sends a single request until it succeeds, may not be retried, or is no longer wanted. */
    Future<Void> retry(
            Context context,
            ClientMetrics metrics,
            BooleanSupplier isWanted,
            Supplier<Future<?>> request) {
        Promise<Void> outcome = Promise.promise();
        attempt(context, metrics, isWanted, request, 0, outcome);
        return outcome.future();
    }

    private void attempt(
            Context context,
            ClientMetrics metrics,
            BooleanSupplier isWanted,
            Supplier<Future<?>> request,
            int retries,
            Promise<Void> outcome) {
        request.get()
                .onComplete(
                        done -> outcome.complete(),
                        failure -> {
                            if (allowsRetry(failure, retries) && isWanted.getAsBoolean()) {
                                metrics.retried(ClientMetrics.Retry.ACKNOWLEDGEMENT);
                                Contexts.after(
                                        context,
                                        pauseMillis(failure, retries),
                                        () ->
                                                attempt(
                                                        context,
                                                        metrics,
                                                        isWanted,
                                                        request,
                                                        retries + 1,
                                                        outcome));
                            } else {
                                outcome.fail(failure);
                            }
                        });
    }

    static boolean isUnknownSegment(Throwable failure) {
        return failure instanceof WalrusClientException known && AppendFailures.isBehind(known);
    }

    private static long doubled(int times, int millisMax) {
        return Math.min(millisMax, (long) PAUSE_MILLIS_MIN << Math.min(times, 20));
    }
}
