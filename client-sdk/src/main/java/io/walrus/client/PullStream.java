package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ClientLog;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collector;
import org.jspecify.annotations.Nullable;

/**
 * The {@code ReadStream} behaviour that readers, takers and group streams share: demand, handlers,
 * a buffer of one batch, and the end of the stream.
 *
 * <p>The setters, {@link #pause} and {@link #fetch} may be called from any thread and take effect
 * before the next entry. Everything else runs on the stream's context.
 *
 * <p>The pause between retries doubles from 5 ms up to 200 ms. Readers and takers also retry {@code
 * NO_SEGMENT} for about five seconds, because a node can learn of a rollover late.
 */
final class PullStream<T> implements PullLoop.Owner<T> {

    /** Where the entries come from. It is called on the stream's context. */
    interface Source<T> {

        /** Requests the next batch. The demand is at least 1. */
        Future<List<T>> pull(long demand);

        /**
         * Returns how many more entries may be unconfirmed. At 0, the stream requests nothing until
         * it is {@linkplain PullStream#wake woken}.
         */
        default long room() {
            return Long.MAX_VALUE;
        }

        /** Starts the span for handling an entry, or returns null if the entry is not traced. */
        default @Nullable Span startSpan(T entry) {
            return null;
        }

        /** Called when the handler has returned normally. */
        default void onHandled(T entry) {}

        /** Called when the handler has thrown. */
        default void onHandlerFailed(T entry, Throwable failure) {}

        /** Whether buffered entries that the stream drops can be read again later. */
        default boolean redelivers() {
            return true;
        }

        /** Called once, when no handler is running any more. Completes when cleanup is done. */
        default Future<?> close() {
            return Future.succeededFuture();
        }
    }

    private final Context context;
    private final String name;
    private final RetryPolicy policy;
    private final Source<T> source;
    private final PullLoop<T> loop;
    private final StreamHook hook;
    private final Promise<Void> closed = Promise.promise();

    private final AtomicLong demand = new AtomicLong(Long.MAX_VALUE);
    private volatile @Nullable Handler<T> handler;
    private volatile @Nullable Handler<Throwable> exceptionHandler;
    private volatile @Nullable Handler<Void> endHandler;

    /** The handler was set to null. The stream ends silently. */
    private volatile boolean isCancelled;

    /** The failure that ends the stream without delivering its buffer. */
    private volatile @Nullable Throwable abortCause;

    private final Deque<T> buffer = new ArrayDeque<>();
    private boolean isStarted;
    private boolean isDelivering;
    private boolean isDeliveryQueued;

    /** Nothing more is requested, and the stream ends once its buffer is empty. */
    private boolean isExhausted;

    private volatile boolean isClosing;
    private boolean hasWarnedOfLimit;
    private @Nullable Throwable failure;

    /** The stream has ended, but the handler for that outcome has not been set yet. */
    private boolean owesOutcome;

    /**
     * @param client what identifies the client, or null if closing it need not wait for this stream
     */
    PullStream(
            Context context,
            @Nullable Object client,
            String name,
            RetryPolicy policy,
            ClientMetrics metrics,
            Source<T> source) {
        this.context = context;
        this.name = name;
        this.policy = policy;
        this.source = source;
        this.loop = new PullLoop<>(context, name, policy, metrics, this);
        this.hook = StreamHook.of(context, client, name, this::drain);
    }

    void handler(@Nullable Handler<T> newHandler) {
        if (newHandler == null) {
            isCancelled = true;
        }
        handler = newHandler;
        wake();
    }

    void exceptionHandler(@Nullable Handler<Throwable> newHandler) {
        exceptionHandler = newHandler;
        wake();
    }

    void endHandler(@Nullable Handler<Void> newHandler) {
        endHandler = newHandler;
        wake();
    }

    void pause() {
        demand.set(0);
    }

    void fetch(long amount) {
        if (amount < 0) {
            throw new IllegalArgumentException("the amount must be at least 0, got " + amount);
        }
        demand.updateAndGet(old -> old + amount < 0 ? Long.MAX_VALUE : old + amount);
        wake();
    }

    /**
     * Replaces the default of {@code ReadStream}, which sets its exception handler last and could
     * therefore mistake an early failure for the end of the stream.
     */
    <R, A> Future<R> collect(Collector<T, A, R> collector) {
        Promise<A> collected = Promise.promise();
        A container = collector.supplier().get();
        exceptionHandler(collected::tryFail);
        endHandler(end -> collected.tryComplete(container));
        handler(entry -> collector.accumulator().accept(container, entry));
        return Contexts.onCaller(collected.future().map(collector.finisher()));
    }

    /** Ends the stream with a failure and drops its buffer. Any thread may call this. */
    void abort(Throwable cause) {
        if (abortCause == null) {
            abortCause = cause;
        }
        wake();
    }

    /** Tells the stream that the batch being pulled is its last. */
    void exhaust() {
        isExhausted = true;
    }

    boolean hasBuffered() {
        return !buffer.isEmpty();
    }

    /** Completes when the stream has ended and cleaned up. */
    Future<Void> closed() {
        return closed.future();
    }

    /** Whether the stream was cancelled or aborted, or has used up its retries. */
    boolean isCutShort() {
        return isCancelled
                || abortCause != null
                || (failure != null && policy.isTransient(failure));
    }

    /** Any thread may call this. */
    boolean isStopped() {
        return isClosing || isCancelled || abortCause != null;
    }

    @Override
    public @Nullable Future<List<T>> pull() {
        long wanted = demand.get();
        boolean isReady = wanted > 0 && buffer.isEmpty() && !isDelivering;
        if (!isReady || isExhausted || isStopped()) {
            return null;
        }
        long room = source.room();
        if (room <= 0 && !hasWarnedOfLimit) {
            hasWarnedOfLimit = true;
            ClientLog.LOGGER.log(
                    Level.WARNING,
                    "The {0} has reached its limit of unconfirmed entries, and waits for its"
                            + " subscriber. Call confirm() or reject() on every delivery.",
                    name);
        }
        return room > 0 ? source.pull(Math.min(wanted, room)) : null;
    }

    @Override
    public void onEntries(List<T> entries) {
        if (!isClosing) {
            buffer.addAll(entries);
            advance();
        }
    }

    @Override
    public void onFailure(Throwable cause) {
        if (!isStopped()) {
            failAfterBuffer(cause);
        }
        advance();
    }

    @Override
    public void onStall(Throwable cause) {
        // The other streams give up eventually, and then report the failure.
        if (policy.scope() == RetryPolicy.Scope.GROUP) {
            ClientLog.LOGGER.log(
                    Level.WARNING,
                    () ->
                            "The %s cannot take entries and keeps retrying: %s"
                                    .formatted(name, cause.getMessage()));
        }
    }

    private Future<?> drain() {
        String message = "the " + name + " was closed because " + hook.reason();
        abort(WalrusClientException.notSent(Kind.CLOSED, message, null));
        return closed.future();
    }

    /** Whether it ends because its verticle, client or node does, so that no entry is at fault. */
    boolean isDrained() {
        return !isCancelled && WalrusClientException.isClosed(abortCause);
    }

    /** Makes the stream check whether it can continue. Any thread may call this. */
    void wake() {
        Contexts.run(context, this::advance);
    }

    /** Delivers what is demanded, and then requests more or ends the stream. */
    private void advance() {
        if (isDelivering) {
            return;
        }
        if (isClosing) {
            signalLateHandler();
            return;
        }
        if (!isStarted && handler != null && !isStopped()) {
            isStarted = true;
            hook.register();
            advance();
            return;
        }
        deliver();
        if (isStopped() || (isExhausted && buffer.isEmpty() && !loop.isInFlight())) {
            close();
        } else if (isStarted) {
            loop.run();
        }
    }

    private void deliver() {
        while (!isDeliveryQueued && !buffer.isEmpty()) {
            Handler<T> current = handler;
            if (current == null || isStopped() || !consumeDemand()) {
                return;
            }
            deliver(current, buffer.remove());
            if (!context.isEventLoopContext() && !buffer.isEmpty()) {
                // A handler that blocks must not delay commits and undeployment for a whole batch.
                isDeliveryQueued = true;
                Contexts.post(
                        context,
                        () -> {
                            isDeliveryQueued = false;
                            advance();
                        });
            }
        }
    }

    private boolean consumeDemand() {
        return demand.get() == Long.MAX_VALUE
                || demand.getAndUpdate(old -> old == 0 || old == Long.MAX_VALUE ? old : old - 1)
                        > 0;
    }

    private void deliver(Handler<T> current, T entry) {
        isDelivering = true;
        try {
            handle(current, entry);
            source.onHandled(entry);
        } catch (Throwable thrown) {
            source.onHandlerFailed(entry, thrown);
            failAfterBuffer(thrown);
            if (source.redelivers()) {
                buffer.clear();
            }
        } finally {
            isDelivering = false;
        }
    }

    private void handle(Handler<T> current, T entry) {
        Span span = source.startSpan(entry);
        if (span == null) {
            current.handle(entry);
            return;
        }
        try {
            Contexts.callFrom(
                    span.context(),
                    () -> {
                        current.handle(entry);
                        return entry;
                    });
        } catch (Throwable thrown) {
            span.end(thrown);
            throw thrown;
        }
        span.end(null);
    }

    /** Requests nothing more, and ends the stream with a failure once its buffer is empty. */
    @SuppressWarnings("ReferenceEquality") // A throwable cannot suppress itself.
    void failAfterBuffer(Throwable cause) {
        isExhausted = true;
        if (failure == null) {
            failure = cause;
        } else if (failure != cause) {
            failure.addSuppressed(cause);
        }
    }

    /** The outcome is signalled after cleanup, so that its handler can open a new stream. */
    private void close() {
        isClosing = true;
        buffer.clear();
        loop.stop();
        source.close()
                .onFailure(this::warnOfCleanup)
                .onComplete(done -> Contexts.run(context, this::signalEnd));
    }

    /** A stream that has failed reports its own cause, which explains this one too. */
    private void warnOfCleanup(Throwable cause) {
        if (isCancelled || isDrained()) {
            ClientLog.LOGGER.log(
                    Level.WARNING,
                    "The {0} could not store its progress as it stopped, so entries may be redelivered: {1}",
                    name,
                    cause.getMessage());
        }
    }

    private void signalEnd() {
        hook.cancel();
        Throwable cause = failure != null ? failure : isCancelled ? null : abortCause;
        failure = cause;
        // An end handler that is set after a failure must not mistake it for a normal end.
        Handler<Void> onEnd = isCancelled ? null : endHandler;
        try {
            if (cause != null) {
                signalFailure(cause);
            }
            if (onEnd != null && onEnd.equals(endHandler)) {
                Contexts.dispatch(context, () -> onEnd.handle(null));
            } else if (cause == null) {
                owesOutcome = true;
            }
        } finally {
            closed.complete();
        }
    }

    private void signalFailure(Throwable cause) {
        Handler<Throwable> onFailure = exceptionHandler;
        if (onFailure != null) {
            Contexts.dispatch(context, () -> onFailure.handle(cause));
            return;
        }
        owesOutcome = true;
        if (!WalrusClientException.isClosed(cause)) {
            Contexts.report(context, cause);
        }
    }

    /** A caller on another thread may set its handlers after a short stream has ended. */
    private void signalLateHandler() {
        if (!owesOutcome || isCancelled) {
            return;
        }
        Throwable cause = failure;
        Handler<Throwable> onFailure = exceptionHandler;
        Handler<Void> onEnd = endHandler;
        if (cause != null && onFailure != null) {
            owesOutcome = false;
            onFailure.handle(cause);
        } else if (cause == null && onEnd != null) {
            owesOutcome = false;
            onEnd.handle(null);
        }
    }
}
