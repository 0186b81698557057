package io.walrus.client.connection;

import io.vertx.core.Future;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.NodeConnection;
import io.walrus.client.connection.ConnectionRouter.Role;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * A connection to each node that leads a segment which this client writes, beside the one for all
 * other requests. On the client's event loop only.
 *
 * <p>If {@link ClusterMembers} has no usable address for a node, its appends go through any node.
 */
final class LeaderConnections implements Leaders {

    /**
     * How long another node is asked first. It may be cut off and answer from a stale view, whereas
     * {@link NodeFailover} keeps the main connection at a node that serves.
     */
    private static final long DETOUR_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final NodeConnection any;
    private final Function<String, NodeConnection> connect;
    private final LongSupplier nanoClock;
    private final ClusterMembers members;
    private final Map<String, NodeConnection> connections = new HashMap<>();
    private final HedgedRequest.Later later;

    /** The connection that answered a lookup last. */
    private NodeConnection lastAnswered;

    private long detourEndNanos;

    /**
     * @param any the connection that the client was opened with
     * @param connect makes the connection to an address; may be {@code any}
     * @param later runs a task later, on the client's event loop
     */
    LeaderConnections(
            NodeConnection any,
            Function<String, NodeConnection> connect,
            ClusterMembers members,
            LongSupplier nanoClock,
            HedgedRequest.Later later) {
        this.members = members;
        this.any = any;
        this.lastAnswered = any;
        this.later = later;
        this.connect = connect;
        this.nanoClock = nanoClock;
        members.whenRemoved(this::disconnect);
    }

    @Override
    public NodeConnection any() {
        return any;
    }

    @Override
    public Future<NodeConnection> toLeaderOf(String partition, int node) {
        members.onLeaderFound(Partition.of(partition), node);
        return to(node);
    }

    /** The connection to a node; never fails. */
    Future<NodeConnection> to(int node) {
        if (members.knows(node)) {
            return Future.succeededFuture(connectionTo(node));
        }
        return ask(new Command.Metrics())
                .map(
                        reply -> {
                            members.learn(reply);
                            return connectionTo(node);
                        })
                .otherwise(any);
    }

    /** Asks the node that answered last, and each second one more until one answers. */
    @Override
    public Future<Reply> ask(Command question) {
        if (nanoClock.getAsLong() - detourEndNanos >= 0) {
            lastAnswered = any;
        }
        Iterator<NodeConnection> connections =
                Stream.concat(
                                Stream.of(lastAnswered, any),
                                members.nodes().stream().map(this::connectionTo))
                        .distinct()
                        .iterator();
        return new HedgedRequest(question, connections, this::onAnsweredBy, later).ask();
    }

    private void onAnsweredBy(NodeConnection connection) {
        if (connection != lastAnswered) {
            lastAnswered = connection;
            detourEndNanos = nanoClock.getAsLong() + DETOUR_NANOS;
        }
    }

    private void disconnect(String address) {
        NodeConnection former = connections.remove(address);
        if (former != null) {
            lastAnswered = lastAnswered == former ? any : lastAnswered;
            former.closeAsMoved();
        }
    }

    private NodeConnection connectionTo(int node) {
        String address = members.addressOf(node, Role.APPENDS);
        if (address == null) {
            return any;
        }
        NodeConnection connection = connections.computeIfAbsent(address, connect);
        // That connection may move to another node, so it is not remembered for this one.
        connections.remove(address, any);
        return connection;
    }

    @Override
    public void avoid(NodeConnection connection) {
        for (var open : connections.entrySet()) {
            if (open.getValue() == connection) {
                members.onUnreachable(open.getKey());
            }
        }
    }

    @Override
    public Future<Void> close() {
        return Future.join(connections.values().stream().map(NodeConnection::close).toList())
                .mapEmpty();
    }
}
