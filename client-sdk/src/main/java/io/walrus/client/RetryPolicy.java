package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Decides which failed requests are retried, and when. Streams and workers have their own policies.
 * For other requests that are safe to repeat, use {@link #REPEATABLE}.
 *
 * <p>A failure is transient if it allows a retry, if the client has lost its login within the last
 * minute, or if a node has not yet learned of a new segment. The pause doubles after each
 * consecutive failure. This class is immutable.
 */
public final class RetryPolicy {

    /** The kinds of caller, which differ in what a repeated request can harm. */
    enum Scope {
        /** Retries transient failures up to a limit, unless a cursor may have moved. */
        CURSOR,
        /** Also retries an unknown outcome, because a group redelivers. There is no limit. */
        GROUP,
        /** Retries everything until the client is closed. */
        WORKER,
        /** Also retries a lost reply, but not a fault of the server. The limit is a time. */
        REPEATABLE
    }

    /** The clock and the pauses of a retried request. A test or a simulation can replace them. */
    public interface Timer {

        /** Returns a monotonic time in nanoseconds. */
        long nanoTime();

        /** Returns a future that succeeds after this many milliseconds. */
        Future<?> pause(long millis);
    }

    private record VertxTimer(Vertx vertx) implements Timer {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public Future<?> pause(long millis) {
            return vertx.timer(millis, TimeUnit.MILLISECONDS);
        }
    }

    private static final int PAUSE_MILLIS_MIN = 5;
    private static final int PAUSE_MILLIS_MAX = 200;

    /** The longest pause after a failure that an operator has to fix, such as a missing group. */
    private static final int PERMANENT_PAUSE_MILLIS_MAX = 1_000;

    /** About five seconds of pauses. A segment that is still unknown by then does not exist. */
    private static final int UNKNOWN_SEGMENT_RETRIES_MAX = 30;

    static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * Retries for one minute, which outlasts a failover or the restart of a node. It also retries a
     * request that may have taken effect, so use it only for those that are safe to repeat.
     */
    public static final RetryPolicy REPEATABLE = new RetryPolicy(Scope.REPEATABLE, 0, 300);

    static final RetryPolicy TAKER = new RetryPolicy(Scope.CURSOR, 100, PAUSE_MILLIS_MAX);
    static final RetryPolicy GROUP = new RetryPolicy(Scope.GROUP, 0, PAUSE_MILLIS_MAX);
    static final RetryPolicy WORKER = new RetryPolicy(Scope.WORKER, 0, PAUSE_MILLIS_MAX);

    private final Scope scope;
    private final int retriesMax;
    private final int pauseMillisMax;

    /**
     * @param retriesMax the maximum number of consecutive retries, for {@link Scope#CURSOR}
     * @param pauseMillisMax the longest pause after a transient failure
     */
    private RetryPolicy(Scope scope, int retriesMax, int pauseMillisMax) {
        this.scope = scope;
        this.retriesMax = retriesMax;
        this.pauseMillisMax = pauseMillisMax;
    }

    static RetryPolicy of(TopicReaderOptions options) {
        return new RetryPolicy(Scope.CURSOR, options.getRetriesMax(), options.getPollMillisMax());
    }

    /**
     * Makes a request until it succeeds, or until this policy gives up. A result that is a {@link
     * Reply.Err}, as from {@link WalrusClient#send}, is retried like a failure with its code.
     *
     * @param request calls a method of the client, such as {@code () -> client.end("orders")}
     * @return a future with the outcome of the last attempt
     */
    public <T> Future<T> retry(Vertx vertx, Supplier<Future<T>> request) {
        return retry(new VertxTimer(vertx), request);
    }

    /** Like {@link #retry(Vertx, Supplier)}, with another clock. */
    public <T> Future<T> retry(Timer timer, Supplier<Future<T>> request) {
        long startNanos = timer.nanoTime();
        var unknownSegments = new AtomicInteger();
        BiPredicate<Throwable, Integer> isAllowed =
                (failure, retries) -> {
                    int alike =
                            isUnknownSegment(failure) ? unknownSegments.getAndIncrement() : retries;
                    return timer.nanoTime() - startNanos <= REPEAT_NANOS
                            && allowsRetry(failure, alike);
                };
        return new Attempts<>(request, timer::pause, isAllowed).start();
    }

    /** Sends a worker's request until it succeeds, may not be retried, or is no longer wanted. */
    Future<Void> retry(
            Context context,
            ClientMetrics metrics,
            BooleanSupplier isWanted,
            Supplier<Future<?>> request) {
        LongFunction<Future<?>> pause =
                millis -> {
                    metrics.retried(ClientMetrics.Retry.ACKNOWLEDGEMENT);
                    return ContextTimers.delay(context, millis);
                };
        return new Attempts<Void>(
                        () -> request.get().mapEmpty(),
                        pause,
                        (failure, retries) ->
                                allowsRetry(failure, retries) && isWanted.getAsBoolean())
                .start();
    }

    /** The attempts of one request, which follow one another. */
    private final class Attempts<T> {
        private final Supplier<Future<T>> request;
        private final LongFunction<Future<?>> pause;
        private final BiPredicate<Throwable, Integer> isAllowed;
        private final Promise<T> outcome = Promise.promise();
        private int retries;

        Attempts(
                Supplier<Future<T>> request,
                LongFunction<Future<?>> pause,
                BiPredicate<Throwable, Integer> isAllowed) {
            this.request = request;
            this.pause = pause;
            this.isAllowed = isAllowed;
        }

        Future<T> start() {
            request.get().onComplete(this::onAnswer);
            return outcome.future();
        }

        private void onAnswer(AsyncResult<T> answer) {
            Throwable failure =
                    answer.result() instanceof Reply.Err err
                            ? WalrusClientException.refused(Verb.Effect.REPEATABLE, err)
                            : answer.cause();
            if (failure == null || !isAllowed.test(failure, retries)) {
                outcome.handle(answer);
                return;
            }
            pause.apply(pauseMillis(failure, retries++))
                    .onComplete(elapsed -> repeat(), cancelled -> outcome.handle(answer));
        }

        /** Nobody would see an exception that is thrown in a timer. */
        private void repeat() {
            try {
                request.get().onComplete(this::onAnswer);
            } catch (RuntimeException thrown) {
                outcome.tryFail(thrown);
            }
        }
    }

    Scope scope() {
        return scope;
    }

    /** Whether the cause of a failure is expected to be temporary. */
    boolean isTransient(Throwable failure) {
        if (scope == Scope.REPEATABLE
                && (isServerFault(failure)
                        || WalrusClientException.hasCode(failure, ErrorCode.FORGOTTEN))) {
            return false;
        }
        return WalrusClientException.mayRetry(failure)
                || WalrusClientException.isInterruptedLogin(failure)
                || isUnknownSegment(failure)
                || (scope != Scope.CURSOR && WalrusClientException.mayHaveHappened(failure));
    }

    private static boolean isServerFault(Throwable failure) {
        return WalrusClientException.hasCode(failure, ErrorCode.INTERNAL)
                || WalrusClientException.hasCode(failure, ErrorCode.UNRECOGNISED);
    }

    /** Whether to try again, given the number of retries that have already failed in this way. */
    boolean allowsRetry(Throwable failure, int retries) {
        return switch (scope) {
            case CURSOR, REPEATABLE ->
                    isUnknownSegment(failure)
                            ? retries < UNKNOWN_SEGMENT_RETRIES_MAX
                            : isTransient(failure)
                                    && (scope == Scope.REPEATABLE || retries < retriesMax);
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

    static boolean isUnknownSegment(Throwable failure) {
        return failure instanceof WalrusClientException known && AppendFailures.isBehind(known);
    }

    private static long doubled(int times, int millisMax) {
        return Math.min(millisMax, (long) PAUSE_MILLIS_MIN << Math.min(times, 20));
    }
}
