package io.walrus.node.assembly;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.walrus.internal.RunningStreams;
import io.walrus.internal.VertxShutdown;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;

/**
 * The verticles of one node, which stop in the node's order no matter who undeploys them.
 *
 * <p>Vert.x undeploys child verticles all at once and before their parent, and {@code
 * vertx.close()} does the same with top-level verticles. A node needs all of its parts while it
 * hands over its topics. So when Vert.x undeploys a part, the part keeps running, asks the node to
 * stop, and makes Vert.x wait until its turn has come.
 *
 * <p>If Vert.x is closing, the node first lets the application's verticles stop. A parent would
 * wait for it in turn, so the parts never have one. A verticle that starts a node gets a {@link
 * Link} as its child instead.
 */
final class NodeParts {

    /** When a part stops. Parts of one stage stop in the reverse order of their deployment. */
    enum Stage {
        SERVICES,
        /** After the background work has ended. */
        CONSOLE,
        /** After the services, whose last replies still go out through the client port. */
        LISTENERS,
        /** After the listeners, whose last requests it routes. */
        ROUTING,
        STORAGE
    }

    private final Vertx vertx;
    private final Runnable onUndeploy;
    private final Deque<Part> parts = new ConcurrentLinkedDeque<>();
    private final Link link = new Link();
    private volatile boolean hasStarted;
    private volatile boolean isStopping;

    /**
     * @param onUndeploy must stop the node; called when Vert.x undeploys a part of a running node
     */
    NodeParts(Vertx vertx, Runnable onUndeploy) {
        this.vertx = vertx;
        this.onUndeploy = onUndeploy;
    }

    /**
     * Runs the start of the node outside the caller's verticle, if there is one. The result still
     * completes on that verticle's context.
     */
    Future<Void> start(Supplier<Future<Void>> start) {
        Context caller = vertx.getOrCreateContext();
        // From now on, it notices when Vert.x begins to close.
        VertxShutdown.of(caller);
        Future<Void> started = caller.deploymentID() == null ? start.get() : link.start(start);
        return started.andThen(ended -> hasStarted = ended.succeeded());
    }

    Future<String> deploy(Deployable verticle, ThreadingModel model, Stage stage) {
        var part = new Part(verticle, stage);
        parts.push(part);
        // Checked after the push: either a concurrent stop finds the part, or the part is not
        // deployed.
        Future<String> deployed =
                isStopping
                        ? Future.failedFuture("the node was stopped before it was ready")
                        : vertx.deployVerticle(
                                part, new DeploymentOptions().setThreadingModel(model));
        return deployed.andThen(part.deployed);
    }

    /** Stops all parts of a stage one after the other, even if one of them fails. */
    Future<Void> stop(Stage stage) {
        isStopping = true;
        Future<Void> stopped = Future.succeededFuture();
        for (Part part : List.copyOf(parts)) {
            if (part.stage == stage && parts.remove(part)) {
                stopped = stopped.eventually(part::stop);
            }
        }
        return stopped;
    }

    /** The last step of a stop, after all stages. */
    Future<Void> unlink() {
        return link.stop();
    }

    /** Vert.x may be undeploying the verticle already, or be about to. */
    private Future<Void> undeployOnce(Future<String> deployed, boolean isUndeployedByVertx) {
        return isUndeployedByVertx || isVertxClosing()
                ? Future.succeededFuture()
                : deployed.compose(vertx::undeploy);
    }

    private boolean isVertxClosing() {
        return RunningStreams.isClosing(vertx);
    }

    /** Stops the node before the verticle that started it, unless Vert.x is closing. */
    private final class Link implements Deployable {

        private final Promise<Void> stopped = Promise.promise();
        private volatile Future<String> deployed = Future.failedFuture("not deployed");
        private volatile boolean isUndeployedByVertx;

        Future<Void> start(Supplier<Future<Void>> start) {
            Future<String> onCaller = vertx.deployVerticle(this);
            // Without the caller's context, whose thread may be blocked while the node stops.
            deployed = Future.future(onCaller::onComplete);
            Future<Void> started = VertxShutdown.callOutsideVerticles(vertx, start);
            return onCaller.transform(linked -> started.compose(serving -> deployed)).mapEmpty();
        }

        @Override
        public Future<?> deploy(Context context) {
            return Future.succeededFuture();
        }

        @Override
        public Future<?> undeploy(Context context) {
            if (isVertxClosing() || stopped.future().isComplete()) {
                return Future.succeededFuture();
            }
            isUndeployedByVertx = true;
            onUndeploy.run();
            return stopped.future();
        }

        Future<Void> stop() {
            stopped.tryComplete();
            return undeployOnce(deployed, isUndeployedByVertx).otherwiseEmpty();
        }
    }

    private final class Part implements VertxShutdown.NodePart {

        private final Deployable verticle;
        private final Stage stage;
        private final Promise<String> deployed = Promise.promise();
        private final Promise<Void> stopped = Promise.promise();
        private volatile boolean isUndeployedByVertx;

        /** Gives the verticle's context once it has started. */
        private volatile Future<Context> started = Future.failedFuture("not started");

        Part(Deployable verticle, Stage stage) {
            this.verticle = verticle;
            this.stage = stage;
        }

        @Override
        public Future<?> deploy(Context context) throws Exception {
            started = verticle.deploy(context).map(context);
            return started;
        }

        @Override
        public Future<?> undeploy(Context context) {
            if (!stopped.future().isComplete()) {
                isUndeployedByVertx = true;
                Future<Void> noLongerNeeded =
                        hasStarted && isVertxClosing()
                                ? VertxShutdown.of(context).clientsClosed()
                                : Future.succeededFuture();
                noLongerNeeded.onComplete(done -> onUndeploy.run());
            }
            return stopped.future().otherwiseEmpty();
        }

        /** Waits for a start that is in progress. */
        Future<Void> stop() {
            deployed.future()
                    .onComplete(
                            ended -> started.onComplete(this::stopOn, never -> stopped.complete()));
            return stopped.future()
                    .eventually(() -> undeployOnce(deployed.future(), isUndeployedByVertx));
        }

        private void stopOn(Context context) {
            context.runOnContext(
                    there -> {
                        try {
                            verticle.undeploy(context).<Void>mapEmpty().onComplete(stopped);
                        } catch (Throwable failure) {
                            stopped.fail(failure);
                        }
                    });
        }
    }
}
