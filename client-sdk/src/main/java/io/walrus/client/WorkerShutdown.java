package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import io.walrus.internal.RunningStreams;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a {@link GroupWorker} stops, how long it then waits for its handlers and its last
 * requests, and what becomes of the entries that are unfinished after that. Thread-safe.
 */
final class WorkerShutdown {

    /** What stopping needs of the worker. Its methods are called on the event loop. */
    interface Worker {

        /** Sends what is finished, gives back what is waiting, and calls {@link #onProgress}. */
        void advance();

        /** Repeats a request that gives back these entries, until it is answered. */
        void giveBack(List<TakenEntry> entries, Supplier<Future<?>> request);

        void report(WalrusClientException unfinished);
    }

    /** How long running handlers may delay the closing of a client, a node or Vert.x. */
    private static final int HANDLERS_MILLIS = 3_000;

    /** The same if the application waits for them. This fits into Kubernetes' default of 30 s. */
    private static final int AWAITED_HANDLERS_MILLIS = 20_000;

    /** How long {@link #close} waits for the last requests, which outlasts a sick node. */
    private static final int LAST_REQUESTS_MILLIS = 15_000;

    private static final String ABANDONED = "its worker stopped before the handler had finished";

    private final Context context;
    private final Context eventLoop;
    private final TopicGroup group;
    private final int holdMillis;
    private final HeldEntries held;
    private final RunningHandlers handlers;
    private final Worker worker;
    private final StreamHook hook;

    /** Completes when the application calls {@link #close}. */
    private final Promise<Void> awaited = Promise.promise();

    /** Completes with the time at which its verticle, its client or its node began to stop it. */
    private final Promise<Long> stoppedNanos = Promise.promise();

    /** Completes when it is closing, and no handler is running or awaited any more. */
    private final Promise<Void> handlersEnded = Promise.promise();

    /** Completes when it is closing, and has the replies about all entries that it is done with. */
    private final Promise<Void> answered = Promise.promise();

    private final Promise<Void> closed = Promise.promise();

    WorkerShutdown(
            Context context,
            TopicGroup group,
            int holdMillis,
            HeldEntries held,
            RunningHandlers handlers,
            Worker worker) {
        this.context = context;
        this.eventLoop = Contexts.eventLoopOf(context);
        this.group = group;
        this.holdMillis = holdMillis;
        this.held = held;
        this.handlers = handlers;
        this.worker = worker;
        this.hook = new StreamHook(context, group.client(), this::drain, this::onUndeploy);
    }

    /**
     * Whether the verticle or the Vert.x instance of a context has begun to close. A stream's hook
     * runs later, so its handlers may already have lost their timers and connections.
     */
    static boolean isHostClosing(Context context) {
        return RunningStreams.isClosing(context.owner()) || Contexts.isUndeploying(context);
    }

    void register() {
        hook.register();
    }

    boolean hasBegun() {
        return handlers.isStopped();
    }

    /** Whether its verticle, its client, its node or Vert.x is closing. */
    boolean isForced() {
        return stoppedNanos.future().isComplete() || isHostClosing(context);
    }

    Future<Void> closed() {
        return closed.future();
    }

    void begin() {
        handlers.stop();
        if (!closed.future().isComplete()) {
            Contexts.post(eventLoop, worker::advance);
        }
    }

    Future<Void> close() {
        awaited.tryComplete();
        begin();
        return Contexts.closingOnCaller(closed.future());
    }

    Future<Void> close(Duration grace) {
        Future<Void> closing = close();
        awaitHandlers(TimeUnit.MILLISECONDS.convert(grace))
                .onSuccess(
                        ended ->
                                abandon(entries -> group.giveBack(entries, 0, GiveBack.UNHANDLED)));
        return closing;
    }

    /** Called on the event loop whenever the state of the stopping worker has changed. */
    void onProgress(boolean hasUnanswered, boolean isTaking) {
        if (!hasUnanswered) {
            answered.tryComplete();
        }
        if (!hasUnanswered && !isTaking && held.size() == 0) {
            end(null);
        }
        if (!handlers.hasRunning() && handlersEnded.tryComplete()) {
            endAfter(LAST_REQUESTS_MILLIS);
        }
    }

    /**
     * The client stays open, so running handlers can finish after their verticle has gone. They get
     * one more hold time, because the future of an undeployed handler may never complete.
     */
    private Future<?> onUndeploy() {
        stoppedNanos.tryComplete(System.nanoTime());
        begin();
        awaitHandlers(holdMillis - HANDLERS_MILLIS).onSuccess(ended -> hook.drain());
        awaited.future().onSuccess(called -> hook.drain());
        // Its client may belong to another Vert.x instance, and outlive this one.
        var last =
                new StreamHook(
                        Contexts.outsideVerticles(context),
                        group.client(),
                        hook::drain,
                        hook::drain);
        last.register();
        closed.future().onComplete(done -> last.cancel());
        return StreamHook.withinGrace(eventLoop, "worker of " + group, answered.future());
    }

    private Future<?> drain() {
        stoppedNanos.tryComplete(System.nanoTime());
        begin();
        awaitHandlers(HANDLERS_MILLIS)
                .compose(ended -> awaitHandlers(extraMillis()))
                .onSuccess(
                        ended -> {
                            abandon(entries -> group.excuse(entries, keptMillis(), ABANDONED));
                            endAfter(StreamHook.GRACE_MILLIS);
                        });
        return closed.future();
    }

    private int extraMillis() {
        return awaited.future().isComplete() ? AWAITED_HANDLERS_MILLIS - HANDLERS_MILLIS : 0;
    }

    /**
     * The process outlives an undeployment, so an abandoned handler may still be working. No other
     * worker gets its entry until a hold time has passed.
     */
    private int keptMillis() {
        if (RunningStreams.isClosing(context.owner()) || !Contexts.isUndeploying(context)) {
            return 0;
        }
        long elapsedNanos = System.nanoTime() - stoppedNanos.future().result();
        return (int) Math.max(0, holdMillis - TimeUnit.NANOSECONDS.toMillis(elapsedNanos));
    }

    private Future<Boolean> awaitHandlers(long millis) {
        return Contexts.on(
                eventLoop, ContextTimers.within(eventLoop, millis, handlersEnded.future()));
    }

    /** An acknowledgement still counts if such a handler succeeds later. */
    private void abandon(Function<List<TakenEntry>, Future<?>> giveBack) {
        List<TakenEntry> unfinished = handlers.removeRunning();
        if (!unfinished.isEmpty()) {
            reportUnfinished(
                    "gave back %s entries whose handlers were still running. To wait for them, close the worker first",
                    unfinished.size());
            worker.giveBack(unfinished, () -> giveBack.apply(unfinished));
        }
        worker.advance();
    }

    private void endAfter(int millis) {
        ContextTimers.within(eventLoop, millis, closed.future()).onSuccess(isInTime -> giveUp());
    }

    /**
     * Only a worker that the application has closed itself fails, because others would not hear.
     */
    private void giveUp() {
        if (closed.future().isComplete()) {
            return;
        }
        int count = held.size();
        if (count == 0) {
            end(null);
            return;
        }
        WalrusClientException failure =
                reportUnfinished(
                        "got no reply about %s entries, which are redelivered when their holds expire. Check that the cluster is reachable",
                        count);
        end(stoppedNanos.future().isComplete() ? null : failure);
    }

    private WalrusClientException reportUnfinished(String format, int count) {
        String message = "as it stopped, the worker of " + group + " " + format.formatted(count);
        WalrusClientException failure =
                WalrusClientException.notSent(Kind.TIMED_OUT, message, null);
        worker.report(failure);
        return failure;
    }

    private void end(@Nullable Throwable failure) {
        held.close();
        hook.cancel();
        answered.tryComplete();
        if (failure == null) {
            closed.tryComplete();
        } else {
            closed.tryFail(failure);
        }
    }
}
