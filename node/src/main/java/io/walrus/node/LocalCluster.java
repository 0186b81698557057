package io.walrus.node;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.node.assembly.StartFailure;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.security.ConfiguredListeners;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A cluster whose nodes all run in this process, for development and tests. Each node has its own
 * ports and directory.
 *
 * <p>All methods may be called from any thread, and only {@link #create} blocks. The nodes stop
 * together and do not hand over their topics, because no node remains to take them.
 */
public final class LocalCluster {

    /** The maximum number of nodes in a local cluster. */
    public static final int NODES_MAX = 9;

    private final List<WalrusNode> nodes = new ArrayList<>();

    private LocalCluster() {}

    /**
     * Creates a cluster without starting it. If the directory contains the data of an earlier local
     * cluster, the new cluster reuses it.
     *
     * @param vertx the Vert.x instance that the nodes run on
     * @param dir the directory in which each node gets a subdirectory; it must be empty or belong
     *     to an earlier local cluster
     * @param size the number of nodes, from 1 to {@link #NODES_MAX}
     * @param firstClientPort the client port of node 1, with the other nodes on the following
     *     ports, or 0 to pick free ports
     * @param change sets further options on every node; the cluster overrides the node id, the data
     *     directory, the client and Raft ports and {@code join}. A fixed {@code kafkaPort} is that
     *     of node 1, with the other nodes on the following ports
     * @throws IOException if the directory contains other files or cannot be written
     */
    public static LocalCluster create(
            Vertx vertx,
            Path dir,
            int size,
            int firstClientPort,
            Consumer<NodeOptions.Draft> change)
            throws IOException {
        if (size < 1 || size > NODES_MAX) {
            throw new IllegalArgumentException(
                    "a local cluster must have 1 to " + NODES_MAX + " nodes, got " + size);
        }
        LocalPorts ports = LocalPorts.of(dir, size, firstClientPort);
        var cluster = new LocalCluster();
        for (int id = 1; id <= size; id++) {
            NodeOptions options = options(dir, ports, id, change);
            if (size > 1) {
                requireFreePorts(options);
            }
            cluster.nodes.add(
                    new WalrusNode(vertx, options, ports.isNew(), WalrusNode::stopAtOnce));
        }
        return cluster;
    }

    /** Vert.x would share a fixed port among the nodes, instead of refusing it. */
    private static void requireFreePorts(NodeOptions options) {
        for (ListenerOptions.Port port : ConfiguredListeners.portsOf(options)) {
            if (!port.listener().isEmpty() && port.number() > 0) {
                throw new IllegalArgumentException(
                        "%s must be 0 in a local cluster, because each node needs its own port; got %d"
                                .formatted(port.numberSetting(), port.number()));
            }
        }
    }

    private static NodeOptions options(
            Path dir, LocalPorts ports, int nodeId, Consumer<NodeOptions.Draft> change) {
        return NodeOptions.DEFAULTS.with(
                draft -> {
                    change.accept(draft);
                    draft.nodeId = nodeId;
                    draft.dataDir = dir.resolve("node" + nodeId).toString();
                    draft.clientPort = ports.client(nodeId);
                    if (draft.kafkaPort > 0) {
                        draft.kafkaPort += nodeId - 1;
                    }
                    draft.raftPort = ports.raft(nodeId);
                    draft.join = nodeId == 1 ? List.of() : List.of(ports.founder());
                });
    }

    /**
     * Starts all nodes concurrently, because a restarted cluster needs a majority of its nodes
     * before it can serve requests. The future completes when every node is ready.
     */
    public Future<LocalCluster> start() {
        return Future.join(nodes.stream().map(LocalCluster::start).toList()).map(this);
    }

    private static Future<WalrusNode> start(WalrusNode node) {
        return node.start().recover(failure -> Future.failedFuture(explained(failure, node)));
    }

    private static IllegalStateException explained(Throwable failure, WalrusNode node) {
        String reason = StartFailure.explain(failure, node.options());
        return new IllegalStateException(
                "node %d: %s".formatted(node.options().nodeId(), reason), failure);
    }

    /** Returns the nodes, ordered by id. */
    public List<WalrusNode> nodes() {
        return List.copyOf(nodes);
    }

    /** Returns the nodes' client addresses, separated by commas as for {@code --addr}. */
    public String addresses() {
        return String.join(
                ",", nodes.stream().map(node -> "127.0.0.1:" + node.clientPort()).toList());
    }

    /**
     * Returns the nodes' Kafka addresses, as a value for a client's {@code bootstrap.servers}.
     *
     * @throws IllegalStateException if the nodes have no Kafka port, or have not started
     */
    public String kafkaBootstrapServers() {
        return String.join(",", nodes.stream().map(WalrusNode::kafkaBootstrapServers).toList());
    }

    /**
     * Stops all nodes concurrently. The future completes when they have released their resources.
     * Their files are kept.
     */
    public Future<Void> stop() {
        // A node needs the others to serve its last streams.
        return onEach(WalrusNode::drainStreams).compose(drained -> onEach(WalrusNode::stopAtOnce));
    }

    private Future<Void> onEach(Function<WalrusNode, Future<Void>> step) {
        return Future.join(nodes.stream().map(step).toList()).mapEmpty();
    }
}
