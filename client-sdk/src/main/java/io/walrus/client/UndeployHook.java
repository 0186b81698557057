package io.walrus.client;

import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.walrus.internal.RunningStreams;
import io.walrus.internal.VertxShutdown;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs an action when the verticle of a context is undeployed, or, outside a verticle, when Vert.x
 * closes. Vert.x has no public API for this.
 */
final class UndeployHook implements Closeable {

    private final CloseFuture verticle;
    private final Supplier<Future<?>> action;

    /** Null if the action is never deferred. */
    private final @Nullable VertxShutdown shutdown;

    private volatile Runnable whenDeferred = () -> {};

    /**
     * @param isShared whether other verticles may use what the action closes. If Vert.x is closing,
     *     the action then runs only when they have stopped.
     * @param action must not block; undeploying waits for its future
     */
    UndeployHook(Context context, boolean isShared, Supplier<Future<?>> action) {
        this.verticle = ((ContextInternal) context).closeFuture();
        this.shutdown = isShared ? VertxShutdown.of(context) : null;
        this.action = action;
    }

    /**
     * Registers the closing of a client. Vert.x runs hooks in no particular order, so this one
     * drains the client's streams first.
     *
     * @param client what identifies the client in its {@link StreamHook}s
     */
    static UndeployHook ofClient(Context context, Object client, Runnable close) {
        var hook = new UndeployHook(context, true, () -> closeAfterStreams(context, client, close));
        if (context.deploymentID() == null) {
            // Vert.x is closing what the handlers of its workers use, such as HTTP clients.
            hook.whenDeferred =
                    () -> RunningStreams.startDraining(stream -> client.equals(stream.client()));
        }
        hook.register();
        return hook;
    }

    private static Future<?> closeAfterStreams(Context context, Object client, Runnable close) {
        return RunningStreams.drain(
                        stream ->
                                stream.client() == null
                                        ? hasEnded(stream.context(), context)
                                        : client.equals(stream.client()))
                .andThen(drained -> close.run());
    }

    private static boolean hasEnded(Context ofStream, Context ofClient) {
        return ofStream.owner().equals(ofClient.owner()) && VertxShutdown.hasEnded(ofStream);
    }

    /** Returns false if it is too late, because the verticle is already undeployed. */
    boolean register() {
        return verticle.add(this) || defer();
    }

    void cancel() {
        verticle.remove(this);
        if (shutdown != null) {
            shutdown.cancel(this);
        }
    }

    boolean isUndeployed() {
        return verticle.isClosed();
    }

    @Override
    public void close(Completable<Void> completion) {
        if (defer()) {
            whenDeferred.run();
            completion.succeed();
        } else {
            action.get().onComplete(done -> completion.succeed());
        }
    }

    private boolean defer() {
        return shutdown != null && shutdown.defer(this);
    }
}
