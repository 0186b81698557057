package io.walrus.it.simulation;

import com.alipay.sofa.jraft.rpc.Connection;
import io.vertx.core.Future;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.Peer;
import io.walrus.node.peer.PeerTransport;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Lane;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The connections from one node to the others: to each, one for each lane and two for replicas. */
final class PeerConnections implements PeerTransport {

    private record Line(Peer peer, String purpose) {}

    private final Cluster cluster;
    private final NodeProcess process;
    private final Map<Line, Socket> open = new HashMap<>();

    PeerConnections(Cluster cluster, NodeProcess process) {
        this.cluster = cluster;
        this.process = process;
    }

    @Override
    public Connection forRequests(NodeMetadata node, String topic, Lane lane) {
        return line(node, lane.name());
    }

    @Override
    public Connection forReplicas(NodeMetadata node, String topic, boolean isUrgent) {
        return line(node, isUrgent ? "entries" : "copies");
    }

    @Override
    public <T> Future<T> inOrder(
            NodeMetadata node, String topic, Lane lane, Function<Connection, Future<T>> calls) {
        return calls.apply(forRequests(node, topic, lane));
    }

    @Override
    public Future<Boolean> waitAt(NodeMetadata node, Command.Wait wait) {
        return line(node, "wait for " + wait.topic() + wait.segment())
                .send(wait)
                .map(Reply.Ok.class::isInstance);
    }

    private Connection line(NodeMetadata node, String purpose) {
        var line = new Line(Peer.of(node), purpose);
        Socket known = open.get(line);
        if (known != null && !known.isClosed()) {
            return known::send;
        }
        Optional<Node> server =
                cluster.machine(cluster.network.resolve(process.id, node.clientPort())).listening();
        if (server.isEmpty()) {
            return command -> Socket.refused(process::schedule);
        }
        var socket =
                new Socket(
                        cluster.network,
                        process.id,
                        process::schedule,
                        server.get(),
                        Node.RPC_MILLIS);
        socket.verify(line.peer());
        open.put(line, socket);
        return socket::send;
    }

    @Override
    public void reconnect() {
        open.clear();
    }

    @Override
    public void keepOnly(Set<Peer> peers) {
        open.keySet().removeIf(line -> !peers.contains(line.peer()));
    }

    @Override
    public Future<Void> close() {
        open.clear();
        return Future.succeededFuture();
    }
}
