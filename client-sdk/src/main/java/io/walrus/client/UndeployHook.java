package io.walrus.client;

import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.walrus.internal.RunningStreams;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs an action when the verticle of a context is undeployed, or, outside a verticle, when Vert.x
 * closes. Vert.x has no public API for this.
 */
final class UndeployHook implements Closeable {

    private final CloseFuture verticle;
    private final Supplier<Future<?>> action;

    /**
     * @param action must not block; undeploying waits for its future
     */
    UndeployHook(Context context, Supplier<Future<?>> action) {
        this.verticle = verticleOf(context);
        this.action = action;
    }

    /**
     * Registers the closing of a client. Vert.x runs hooks in no particular order, so this one
     * drains the client's streams first.
     *
     * @param client what identifies the client in its {@link StreamHook}s
     */
    static UndeployHook ofClient(Context context, Object client, Runnable close) {
        var hook = new UndeployHook(context, () -> closeAfterStreams(context, client, close));
        hook.register();
        return hook;
    }

    private static Future<?> closeAfterStreams(Context context, Object client, Runnable close) {
        Predicate<RunningStreams.Stream> isOwn =
                stream -> verticleOf(stream.context()).equals(verticleOf(context));
        Predicate<RunningStreams.Stream> isDue =
                stream ->
                        stream.client() == null
                                ? isOwn.test(stream)
                                : client.equals(stream.client());
        Future<?> closed = RunningStreams.drain(isDue).andThen(drained -> close.run());
        // Vert.x calls the verticles' stop methods only after the hooks outside of any verticle.
        // Those methods may ask to wait for handlers, and the verticles' own hooks do the waiting.
        return context.deploymentID() == null && RunningStreams.has(isDue.and(isOwn.negate()))
                ? RunningStreams.drain(isDue.and(isOwn))
                : closed;
    }

    private static CloseFuture verticleOf(Context context) {
        return ((ContextInternal) context).closeFuture();
    }

    /** Returns false if the verticle is already undeployed. */
    boolean register() {
        return verticle.add(this);
    }

    void cancel() {
        verticle.remove(this);
    }

    boolean isUndeployed() {
        return verticle.isClosed();
    }

    @Override
    public void close(Completable<Void> completion) {
        action.get().onComplete(done -> completion.succeed());
    }
}
