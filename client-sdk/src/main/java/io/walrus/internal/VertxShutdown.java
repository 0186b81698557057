package io.walrus.internal;

import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.deployment.Deployment;
import io.vertx.core.internal.deployment.DeploymentContext;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Defers the closing of clients and embedded nodes until every verticle's {@code stop} method has
 * finished. Each Vert.x instance has one. Thread-safe.
 *
 * <p>{@link Vertx#close} first runs the close hooks outside any verticle, and waits for them. It
 * then undeploys all top-level verticles concurrently, each after its children, and runs a
 * verticle's own hooks after its {@code stop} method. So nothing that a {@code stop} method could
 * come after may wait for one. Such a hook returns at once instead, and leaves its work to the hook
 * of the verticle that stops last. Vert.x has no public API for any of this.
 */
public final class VertxShutdown implements Shareable {

    /**
     * A verticle of a node. It may wait for {@link #clientsClosed} when it is undeployed, so it
     * must have no parent.
     */
    public interface NodePart extends Deployable {}

    private static final String NAME = "walrus.shutdown";

    /** Leaves time for a node's handover within the 30 seconds that Kubernetes allows. */
    private static final long WAIT_MILLIS_MAX = 20_000;

    private final VertxInternal vertx;
    private final Promise<Void> clientsClosed = Promise.promise();
    private volatile long waitMillisMax = WAIT_MILLIS_MAX;

    /** Guarded by this object's lock, as is {@link #isWaitOver}. */
    private final Set<Closeable> deferred = new HashSet<>();

    private boolean isWaitOver;

    private VertxShutdown(VertxInternal vertx) {
        this.vertx = vertx;
    }

    /** Returns the one that belongs to the context's Vert.x instance. */
    public static VertxShutdown of(Context context) {
        VertxInternal vertx = ((ContextInternal) context).owner();
        LocalMap<Integer, VertxShutdown> shared = vertx.sharedData().getLocalMap(NAME);
        // Several class loaders may have a copy of this class.
        int key = System.identityHashCode(VertxShutdown.class);
        VertxShutdown known = shared.get(key);
        if (known != null) {
            return known;
        }
        var created = new VertxShutdown(vertx);
        known = shared.putIfAbsent(key, created);
        if (known != null) {
            return known;
        }
        if (!vertx.closeFuture().add(created::begin)) {
            created.begin((result, failure) -> {});
        }
        return created;
    }

    /** Replaces the time limit, so that a test need not wait for it. */
    public void setWaitMillisMax(long millis) {
        waitMillisMax = millis;
    }

    /**
     * Takes over a close hook if Vert.x is closing and verticles may still be stopping.
     *
     * @return false if the caller has to run the hook itself
     */
    public synchronized boolean defer(Closeable hook) {
        if (isWaitOver || !RunningStreams.isClosing(vertx)) {
            return false;
        }
        deferred.add(hook);
        return true;
    }

    public synchronized void cancel(Closeable hook) {
        deferred.remove(hook);
    }

    /**
     * Succeeds when the application's verticles have stopped or the time is up, and the deferred
     * hooks have finished.
     */
    public Future<Void> clientsClosed() {
        return clientsClosed.future();
    }

    /**
     * Makes a call on this thread as if from outside any verticle, so that no undeployment affects
     * what it deploys, opens or schedules.
     */
    public static <T> T callOutsideVerticles(Vertx vertx, Supplier<T> call) {
        var caller = (ContextInternal) vertx.getOrCreateContext();
        ContextInternal outside =
                caller.owner()
                        .contextBuilder()
                        .withEventLoop(caller.nettyEventLoop())
                        .withClassLoader(Thread.currentThread().getContextClassLoader())
                        .build();
        ContextInternal previous = outside.beginDispatch();
        try {
            return call.get();
        } finally {
            outside.endDispatch(previous);
        }
    }

    private void begin(Completable<Void> completion) {
        if (deployments().stream().anyMatch(VertxShutdown::isNodePart)) {
            // Workers must take no more entries, since Vert.x closes what their handlers use.
            RunningStreams.startDraining(
                    stream -> stream.client() != null && stream.context().owner().equals(vertx));
        }
        List<Deployment> running = runningVerticles();
        if (!running.isEmpty()) {
            callOutsideVerticles(vertx, this::limitWait);
        }
        awaitStop(running, completion);
    }

    /**
     * Vert.x never stops the parent of a verticle whose {@code stop} method has failed. Unless a
     * node delays it, it then closes the event bus and its threads without waiting for the limit.
     */
    private Future<?> limitWait() {
        long timer = vertx.setTimer(waitMillisMax, late -> giveUp());
        var sentinel = vertx.eventBus().localConsumer(NAME, ignored -> {});
        sentinel.endHandler(busClosed -> endWait());
        return clientsClosed().andThen(closed -> vertx.cancelTimer(timer));
    }

    private void awaitStop(List<Deployment> running, Completable<Void> completion) {
        for (Deployment verticle : running) {
            for (Context instance : verticle.contexts()) {
                if (((ContextInternal) instance).closeFuture().add(this::onStopped)) {
                    completion.succeed();
                    return;
                }
            }
        }
        endWait().onComplete(completion);
    }

    private void onStopped(Completable<Void> completion) {
        awaitStop(runningVerticles(), completion);
    }

    private void giveUp() {
        List<String> names = runningVerticles().stream().map(Deployment::identifier).toList();
        if (!names.isEmpty()) {
            ClientLog.LOGGER.log(
                    Level.WARNING,
                    "Walrus no longer waits for the verticles {0}, which have not stopped {1} seconds after Vert.x began to close. Make their stop() methods finish sooner, and check that those of their children do not fail.",
                    names,
                    waitMillisMax / 1_000);
        }
        endWait();
    }

    private Future<Void> endWait() {
        List<Closeable> hooks;
        synchronized (this) {
            if (isWaitOver) {
                return clientsClosed();
            }
            isWaitOver = true;
            hooks = List.copyOf(deferred);
            deferred.clear();
        }
        var finished = new ArrayList<Future<Void>>();
        hooks.forEach(hook -> finished.add(Future.future(hook::close)));
        Future.join(finished).onComplete(all -> clientsClosed.complete());
        return clientsClosed();
    }

    /** Returns the application's verticles that have started, and have not finished stopping. */
    private List<Deployment> runningVerticles() {
        return deployments().stream()
                .filter(verticle -> !isNodePart(verticle))
                .filter(verticle -> !verticle.contexts().stream().allMatch(VertxShutdown::hasEnded))
                .toList();
    }

    private List<Deployment> deployments() {
        return vertx.deploymentManager().deployments().stream()
                .map(DeploymentContext::deployment)
                .toList();
    }

    private static boolean isNodePart(Deployment verticle) {
        return verticle.instances().stream().anyMatch(NodePart.class::isInstance);
    }

    /** Whether the context's verticle has stopped or, outside a verticle, Vert.x is closing. */
    public static boolean hasEnded(Context context) {
        return ((ContextInternal) context).closeFuture().isClosed();
    }
}
