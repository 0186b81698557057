package io.walrus.node.adapter.tcp;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.walrus.internal.RunningStreams;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Serves clients in the node's own process; deploy one instance, on an event loop. Undeploying it
 * answers what is under way and refuses the rest.
 */
public final class LocalVerticle extends VerticleBase {

    private final ProtocolOptions options;
    private final Future<ProtocolVerticle.Services> services;
    private final long rpcMillis;

    private final Set<LocalTransport> connections = ConcurrentHashMap.newKeySet();

    /**
     * @param services completes when the node is ready to serve
     * @param rpcMillis how long closing waits for the requests in flight
     */
    public LocalVerticle(
            ProtocolOptions options, Future<ProtocolVerticle.Services> services, long rpcMillis) {
        this.rpcMillis = rpcMillis;
        this.options = options;
        this.services = services;
    }

    /** Any thread, once the deployment has succeeded. */
    public LocalTransport open() {
        var session = new LocalSession(context, services, options, rpcMillis);
        var connection = new LocalTransport(session, options, connections::remove);
        connections.add(connection);
        return connection;
    }

    @Override
    public Future<?> start() {
        return Future.succeededFuture();
    }

    /** Stops the workers and streams that need this node, while it still serves them. */
    public Future<Void> drainStreams() {
        return RunningStreams.drainBeforeNode(vertx, connections);
    }

    @Override
    public Future<?> stop() {
        return drainStreams()
                .compose(
                        drained ->
                                Future.join(
                                        connections.stream().map(LocalTransport::stop).toList()));
    }
}
