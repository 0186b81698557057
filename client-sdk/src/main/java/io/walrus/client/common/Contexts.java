package io.walrus.client.common;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.deployment.DeploymentContext;
import io.vertx.core.spi.tracing.VertxTracer;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Operations on contexts that Vert.x's own clients use, but that its public API lacks. */
public final class Contexts {

    /** Less than the three seconds after which a closing client gives up on a handler. */
    private static final int AWAITED_CALLER_MILLIS = 2_000;

    private static final Object AWAITED = new Object();

    private Contexts() {}

    /**
     * Returns the event loop of a context, for work that must continue while the context's own
     * thread is blocked. It belongs to the same verticle and has no context-local data.
     */
    public static Context eventLoopOf(Context context) {
        ContextInternal root = ((ContextInternal) context).unwrap();
        return root.isEventLoopContext()
                ? root
                : root.toBuilder().withThreadingModel(ThreadingModel.EVENT_LOOP).build();
    }

    /**
     * Returns a context on the same event loop whose resources Vert.x does not close automatically.
     */
    public static Context detached(Context context) {
        return ((ContextInternal) context).toBuilder().withCloseFuture(new CloseFuture()).build();
    }

    /** Returns a context that runs on the same thread, with empty context-local data of its own. */
    public static Context duplicate(Context context) {
        return ((ContextInternal) context).unwrap().duplicate();
    }

    /** Returns the tracer of the context's Vert.x instance, or null if it has none. */
    @SuppressWarnings("unchecked")
    public static @Nullable VertxTracer<Object, Object> tracerOf(Context context) {
        VertxTracer<Object, Object> tracer = ((ContextInternal) context).tracer();
        return VertxTracer.NOOP.equals(tracer) ? null : tracer;
    }

    /**
     * Whether the caller runs on the context's own thread. Comparing with {@link
     * Vertx#currentContext} is not enough, because that also matches inside {@code
     * executeBlocking}.
     */
    public static boolean isCurrent(Context context) {
        return ((ContextInternal) context).isRunningOnContext();
    }

    /** Runs a task on a context: immediately if the caller is on it, and otherwise later. */
    public static void run(Context context, Runnable task) {
        if (isCurrent(context)) {
            task.run();
        } else {
            post(context, task);
        }
    }

    /**
     * Queues a task on a context. If the context's threads are gone, as after undeploying a
     * verticle with its own worker pool, the task runs on the calling thread so that it can still
     * clean up.
     */
    public static void post(Context context, Runnable task) {
        try {
            context.runOnContext(turn -> task.run());
        } catch (RejectedExecutionException shutDown) {
            runWithoutContext(task);
        }
    }

    /** Runs a task on this thread with the given context as the current one. */
    public static void dispatch(Context context, Runnable task) {
        ((ContextInternal) context).dispatch(task);
    }

    /**
     * Makes a call on this thread as if from the given context, which then receives the replies to
     * its requests and owns the resources it creates.
     */
    public static <T> T callFrom(Context context, Supplier<T> call) {
        var internal = (ContextInternal) context;
        ContextInternal previous = internal.beginDispatch();
        try {
            return call.get();
        } finally {
            internal.endDispatch(previous);
        }
    }

    /**
     * Returns the context for a stream or worker that the caller creates. The caller may belong to
     * another Vert.x instance than the client, such as that of an embedded node.
     */
    public static Context ofCaller(Vertx vertx) {
        return Objects.requireNonNullElseGet(Vertx.currentContext(), vertx::getOrCreateContext);
    }

    /**
     * Like {@link #onCaller}, but only for a caller on an event loop. A worker verticle may block
     * on a close in its {@code stop} method, and a future on its own context would never complete.
     *
     * <p>If closing {@linkplain #markAwaited waits for the caller}, the caller may be waiting for
     * this future in turn. It therefore succeeds early if the caller does not finish on its own.
     */
    public static Future<Void> closingOnCaller(Future<Void> closing) {
        Context caller = Vertx.currentContext();
        if (caller == null) {
            return closing;
        }
        Future<Void> result = isAwaited(caller) ? orWhileAwaited(caller, closing) : closing;
        return caller.isEventLoopContext() ? on(caller, result) : result;
    }

    private static Future<Void> orWhileAwaited(Context caller, Future<Void> closing) {
        Promise<Void> first = Promise.promise();
        closing.onComplete(first::tryComplete, first::tryFail);
        ContextTimers.within(eventLoopOf(caller), AWAITED_CALLER_MILLIS, closing)
                .onSuccess(
                        isClosed -> {
                            if (!isClosed && isAwaited(caller)) {
                                first.tryComplete();
                            }
                        });
        return first.future();
    }

    /** Notes on the duplicated context of a handler whether closing is waiting for that handler. */
    public static void markAwaited(Context handler, boolean isAwaited) {
        ContextInternal.LOCAL_MAP.get(handler, ConcurrentHashMap::new).put(AWAITED, isAwaited);
    }

    private static boolean isAwaited(Context context) {
        Map<Object, Object> locals = ContextInternal.LOCAL_MAP.get(context);
        return locals != null && Boolean.TRUE.equals(locals.get(AWAITED));
    }

    /**
     * Whether the undeployment of the context's verticle has begun or ended. Close hooks run only
     * after its children and its {@code stop} method have finished, which may already close what it
     * uses.
     */
    public static boolean isUndeploying(Context context) {
        DeploymentContext deployment = ((ContextInternal) context).deployment();
        if (deployment == null) {
            // Vert.x forgets a deployment once it has ended.
            return context.deploymentID() != null;
        }
        // Vert.x shows this state only by refusing a new child. Undeploying reads the children
        // under the same lock, so it never sees the probe.
        synchronized (deployment) {
            boolean isRefused = !deployment.addChild(deployment);
            deployment.removeChild(deployment);
            return isRefused;
        }
    }

    /** Returns a context of the same Vert.x instance that belongs to no verticle. */
    public static Context outsideVerticles(Context context) {
        return ((ContextInternal) context).owner().createEventLoopContext();
    }

    /** Returns the caller's context, or the given one if the caller has none. */
    public static Context currentOr(Context fallback) {
        return Objects.requireNonNullElse(Vertx.currentContext(), fallback);
    }

    /** Returns a future with the same result that completes on the caller's context, if any. */
    public static <T> Future<T> onCaller(Future<T> future) {
        return on(Vertx.currentContext(), future);
    }

    /** Returns a future with the same result that completes on the context, if there is one. */
    public static <T> Future<T> on(@Nullable Context context, Future<T> future) {
        if (context == null) {
            return future;
        }
        Promise<T> promise = promise(context);
        // Queued, so that listeners never run inside an embedded node that shares the event loop.
        future.onComplete(result -> run(context, () -> promise.handle(result)));
        return promise.future();
    }

    /** Like {@link #on}, but the result always arrives in a later turn of the context. */
    public static <T> Future<T> queued(Context context, Future<T> future) {
        Promise<T> promise = promise(context);
        future.onComplete(result -> post(context, () -> promise.handle(result)));
        return promise.future();
    }

    /**
     * Returns a promise whose listeners run on the context. An exception that a listener throws
     * goes to the context's exception handler, whereas {@link Promise#promise()} discards it.
     */
    public static <T> Promise<T> promise(Context context) {
        return ((ContextInternal) context).promise();
    }

    /** Passes a failure to the exception handler of the context or of Vert.x, or else logs it. */
    public static void report(Context context, Throwable failure) {
        ((ContextInternal) context).reportException(failure);
    }

    /** Listeners on a context without threads cannot run, which must not affect other callers. */
    private static void runWithoutContext(Runnable task) {
        try {
            task.run();
        } catch (RejectedExecutionException shutDown) {
            ClientLog.LOGGER.log(Level.DEBUG, "Dropped a reply because its context is shut down");
        }
    }
}
