package io.walrus.client;

import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Runs an action when the verticle of a context is undeployed, or, outside a verticle, when Vert.x
 * closes. Vert.x has no public API for this.
 *
 * <p>Vert.x runs a verticle's hooks in no particular order. Here the streams and workers stop
 * first, so that they can still commit and give back entries over a client of the same verticle.
 */
final class UndeployHook implements Closeable {

    /** The longest time that undeploying waits for the last requests of a stream or worker. */
    private static final int GRACE_MILLIS = 2_000;

    /** The hooks of all running streams and workers. */
    private static final Set<UndeployHook> STREAMS = ConcurrentHashMap.newKeySet();

    private final CloseFuture verticle;
    private final Supplier<Future<?>> action;
    private final AtomicBoolean hasRun = new AtomicBoolean();
    private final Promise<Void> done = Promise.promise();

    private UndeployHook(Context context, Supplier<Future<?>> action) {
        this.verticle = ((ContextInternal) context).closeFuture();
        this.action = action;
    }

    /** Registers an action that must not block. It runs after the verticle's streams stop. */
    static UndeployHook of(Context context, Runnable action) {
        CloseFuture verticle = ((ContextInternal) context).closeFuture();
        var hook =
                new UndeployHook(
                        context, () -> stopStreams(verticle).onComplete(stopped -> action.run()));
        verticle.add(hook);
        return hook;
    }

    /**
     * Creates the hook of a stream or worker, which {@link #register} activates.
     *
     * @param stop stops it without blocking; completes when its last requests are answered
     */
    static UndeployHook ofStream(Context context, Supplier<Future<?>> stop) {
        return new UndeployHook(context, () -> withinGrace(context, stop.get()));
    }

    /** Activates a stream's hook, or runs it now if the verticle is already undeployed. */
    void register() {
        STREAMS.add(this);
        if (!verticle.add(this)) {
            run();
        }
    }

    void cancel() {
        verticle.remove(this);
        STREAMS.remove(this);
    }

    @Override
    public void close(Completable<Void> completion) {
        run().onComplete(completion);
    }

    private Future<Void> run() {
        if (hasRun.compareAndSet(false, true)) {
            action.get()
                    .onComplete(
                            result -> {
                                STREAMS.remove(this);
                                done.complete();
                            });
        }
        return done.future();
    }

    private static Future<?> stopStreams(CloseFuture verticle) {
        List<Future<Void>> stopping =
                STREAMS.stream()
                        .filter(hook -> hook.verticle == verticle)
                        .map(UndeployHook::run)
                        .toList();
        return Future.join(stopping);
    }

    private static Future<?> withinGrace(Context context, Future<?> stopped) {
        if (stopped.isComplete()) {
            return stopped;
        }
        Promise<Void> first = Promise.promise();
        long timer =
                Contexts.after(Contexts.eventLoopOf(context), GRACE_MILLIS, first::tryComplete);
        stopped.onComplete(
                result -> {
                    context.owner().cancelTimer(timer);
                    first.tryComplete();
                });
        return first.future();
    }
}
