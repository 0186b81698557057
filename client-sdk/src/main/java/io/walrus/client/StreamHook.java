package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import io.walrus.internal.RunningStreams;
import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stops a stream or worker when its verticle is undeployed, and before its client, its embedded
 * node or Vert.x closes. Thread-safe.
 */
final class StreamHook implements RunningStreams.Stream {

    /** The longest time for which closing waits for the last requests of a stream or worker. */
    static final int GRACE_MILLIS = 2_000;

    private final Context context;
    private final @Nullable Object client;
    private final Supplier<Future<?>> stop;
    private final UndeployHook undeployHook;
    private final AtomicBoolean isDraining = new AtomicBoolean();
    private final Promise<Void> drained = Promise.promise();

    /**
     * @param drain stops it without blocking, and completes within a limited time
     * @param undeploy does the same while its client stays open, so that it need not have finished
     */
    StreamHook(
            Context context,
            @Nullable Object client,
            Supplier<Future<?>> drain,
            Supplier<Future<?>> undeploy) {
        this.context = context;
        this.client = client;
        this.stop = drain;
        // Such a stream only reads, as for a table that the verticles share.
        boolean isShared = client == null && context.deploymentID() == null;
        this.undeployHook =
                new UndeployHook(
                        context,
                        isShared,
                        () -> RunningStreams.isClosing(context.owner()) ? drain() : undeploy.get());
    }

    /**
     * Returns a hook that waits for up to {@link #GRACE_MILLIS}.
     *
     * @param stop stops it without blocking; completes when its last requests are answered
     */
    static StreamHook of(
            Context context, @Nullable Object client, String name, Supplier<Future<?>> stop) {
        Supplier<Future<?>> briefly = () -> withinGrace(context, name, stop.get());
        return new StreamHook(context, client, briefly, briefly);
    }

    /** Makes closing wait for requests that the client may have yet to send. */
    static void awaitAtClose(Context context, Object client, String name, Future<?> answered) {
        if (!answered.isComplete()) {
            var hook = of(context, client, name, () -> answered);
            RunningStreams.add(hook);
            answered.onComplete(done -> RunningStreams.remove(hook));
        }
    }

    /** Activates the hook, or runs it now if the verticle is already undeployed. */
    void register() {
        RunningStreams.add(this);
        if (!undeployHook.register()) {
            drain();
        }
    }

    void cancel() {
        undeployHook.cancel();
        RunningStreams.remove(this);
    }

    /** Says why the stream has to stop. */
    String reason() {
        return undeployHook.isUndeployed()
                ? "its verticle was undeployed"
                : "its client was closed";
    }

    @Override
    public Context context() {
        return context;
    }

    @Override
    public @Nullable Object client() {
        return client;
    }

    @Override
    public Future<?> drain() {
        if (isDraining.compareAndSet(false, true)) {
            stop.get()
                    .onComplete(
                            done -> {
                                cancel();
                                drained.complete();
                            });
        }
        return drained.future();
    }

    /** Completes with a future, or else logs a warning after {@link #GRACE_MILLIS}. */
    static Future<?> withinGrace(Context context, String name, Future<?> stopped) {
        return ContextTimers.within(Contexts.eventLoopOf(context), GRACE_MILLIS, stopped)
                .onSuccess(
                        isInTime -> {
                            if (!isInTime) {
                                ClientLog.LOGGER.log(
                                        Level.WARNING,
                                        "Closing waited {0} seconds for the last requests of the {1}, which may not have taken effect. Check that the cluster is reachable, and that no handler blocks.",
                                        GRACE_MILLIS / 1_000,
                                        name);
                            }
                        });
    }
}
