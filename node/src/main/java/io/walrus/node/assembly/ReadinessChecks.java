package io.walrus.node.assembly;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.internal.VertxShutdown;
import io.walrus.node.observe.status.NodeHealth;
import io.walrus.node.observe.status.NodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Answers an embedding application as {@code /health/caught-up} would, at any point of the node's
 * life. Any thread may call, and results complete on the caller's context.
 */
public final class ReadinessChecks {

    /** Until the node has caught up, each check asks every other node. */
    private static final long PAUSE_MILLIS = 200;

    private final Vertx vertx;
    private final int nodeId;
    private final NodeStatus status;

    /** The results that a stop must complete, since it ends the threads that would. */
    private final Set<Consumer<NodeHealth>> checks = ConcurrentHashMap.newKeySet();

    private final Set<Wait> waits = ConcurrentHashMap.newKeySet();
    private volatile boolean hasStarted;
    private volatile boolean isStopped;

    public ReadinessChecks(Vertx vertx, int nodeId, NodeStatus status) {
        this.nodeId = nodeId;
        this.vertx = vertx;
        this.status = status;
    }

    public void onStarted() {
        hasStarted = true;
    }

    /** From now on the node is not ready, although it may still be handing over its topics. */
    public void onStop() {
        isStopped = true;
        checks.forEach(check -> check.accept(stopped()));
        waits.forEach(Wait::abort);
    }

    /** Never fails. */
    public Future<NodeHealth> check() {
        // Vert.x may have closed as well, and would not run the listeners.
        return isStopped
                ? Future.succeededFuture(stopped())
                : Future.fromCompletionStage(ask(), vertx.getOrCreateContext());
    }

    /** Fails with a {@link TimeoutException}, or as soon as the node stops. */
    public Future<Void> await(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("the timeout must be positive, got " + timeout);
        }
        if (isStopped) {
            return Future.failedFuture(new IllegalStateException(stopped().sentence()));
        }
        var wait = new Wait(Math.max(1, TimeUnit.MILLISECONDS.convert(timeout)));
        return Future.fromCompletionStage(
                VertxShutdown.callOutsideVerticles(vertx, wait::start), vertx.getOrCreateContext());
    }

    private CompletionStage<NodeHealth> ask() {
        var check = new CompletableFuture<NodeHealth>();
        Consumer<NodeHealth> answer = check::complete;
        checks.add(answer);
        if (isStopped) {
            check.complete(stopped());
        } else if (hasStarted) {
            CompletableFuture.completedStage(status)
                    .thenCompose(NodeHealth::onceCaughtUp)
                    .exceptionally(failure -> notReady("its check failed with " + failure))
                    .thenAccept(check::complete);
        } else {
            check.complete(notReady("it has not finished starting"));
        }
        return check.whenComplete((health, never) -> checks.remove(answer));
    }

    private NodeHealth stopped() {
        return notReady("it is stopping or has stopped");
    }

    private NodeHealth notReady(String problem) {
        return NodeHealth.notReady(nodeId, List.of(problem));
    }

    /** Its timers belong to no verticle, so that an undeployment cannot leave it unfinished. */
    private final class Wait {

        private final long timeoutMillis;
        private final CompletableFuture<Void> ready = new CompletableFuture<>();
        private volatile NodeHealth latest = notReady("its first check has not finished");

        Wait(long timeoutMillis) {
            this.timeoutMillis = timeoutMillis;
        }

        CompletionStage<Void> start() {
            waits.add(this);
            long deadline = vertx.setTimer(timeoutMillis, late -> timeOut());
            var _ = ready.whenComplete((done, failure) -> end(deadline));
            poll();
            return ready;
        }

        private void poll() {
            if (isStopped) {
                abort();
            } else if (!ready.isDone()) {
                check().onSuccess(this::onChecked);
            }
        }

        private void onChecked(NodeHealth health) {
            latest = health;
            if (health.ready()) {
                ready.complete(null);
            } else if (!ready.isDone()) {
                vertx.setTimer(PAUSE_MILLIS, due -> poll());
            }
        }

        private void timeOut() {
            ready.completeExceptionally(
                    new TimeoutException(
                            "Waited %s ms. %s".formatted(timeoutMillis, latest.sentence())));
        }

        void abort() {
            ready.completeExceptionally(new IllegalStateException(stopped().sentence()));
        }

        private void end(long deadline) {
            waits.remove(this);
            vertx.cancelTimer(deadline);
        }
    }
}
