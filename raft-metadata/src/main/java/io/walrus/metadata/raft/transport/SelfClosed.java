package io.walrus.metadata.raft.transport;

import io.vertx.core.Vertx;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import java.util.function.Supplier;

/**
 * Opens servers and clients that a node closes itself, in its own order.
 *
 * <p>{@code vertx.close()} closes everything that was opened outside a verticle before it undeploys
 * the first verticle. A node would then have no connections left for handing over its topics.
 * Vert.x has no public API to opt out of that, so this class uses its internal one.
 */
public final class SelfClosed {

    private final Vertx vertx;

    /** Never closed. Vert.x garbage-collects a client unless its owner is reachable. */
    private final CloseFuture owner = new CloseFuture();

    /** Keep the instance for as long as the servers and clients that it opened. */
    public SelfClosed(Vertx vertx) {
        this.vertx = vertx;
    }

    /**
     * Runs the action on the calling thread. What it opens uses the caller's event loop, and stays
     * open until it is closed, the caller's verticle is undeployed, or the event loop ends.
     */
    public <T> T open(Supplier<T> action) {
        var current = (ContextInternal) vertx.getOrCreateContext();
        if (current.deploymentID() != null) {
            return action.get();
        }
        ContextInternal detached = current.toBuilder().withCloseFuture(owner).build();
        ContextInternal previous = detached.beginDispatch();
        try {
            return action.get();
        } finally {
            detached.endDispatch(previous);
        }
    }
}
