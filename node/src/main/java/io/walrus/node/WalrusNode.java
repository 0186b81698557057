package io.walrus.node;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.metadata.raft.classpath.HostLibraries;
import io.walrus.node.task.NodeMemory;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalStats;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A node inside a Vert.x application.
 *
 * <pre>{@code
 * WalrusNode node = WalrusNode.create(vertx, NodeOptions.DEFAULTS);
 * node.start().onSuccess(started -> connectTo(started.clientPort()));
 * }</pre>
 *
 * <p>Any thread may call; nothing blocks. Two nodes in one JVM share nothing. After {@link #stop}
 * no thread, port, lock or file handle of the node is left, and another node may be created on the
 * same directory.
 */
public final class WalrusNode {

    private static final System.Logger LOG = System.getLogger(WalrusNode.class.getName());
    private static final long TRANSFER_MILLIS_MAX = 3_000;

    private enum Life {
        NEW,
        STARTED,
        STOPPED
    }

    private final NodeWiring wiring;
    private final NodeOptions options;
    private final AtomicReference<Life> life = new AtomicReference<>(Life.NEW);

    private final Promise<Void> stopped = Promise.promise();

    /**
     * @param isAddressNew whether no member can ever have had this node's address
     * @param onUndeploy how the node stops when Vert.x undeploys it or closes
     */
    WalrusNode(
            Vertx vertx,
            NodeOptions options,
            boolean isAddressNew,
            Function<WalrusNode, Future<Void>> onUndeploy) {
        HostLibraries.requireVertx();
        this.wiring =
                new NodeWiring(
                        vertx,
                        options,
                        isAddressNew,
                        () -> onUndeploy.apply(this).onFailure(this::logStopFailure));
        this.options = options;
    }

    private void logStopFailure(Throwable failure) {
        LOG.log(
                System.Logger.Level.ERROR,
                "node " + options.nodeId() + " did not stop cleanly",
                failure);
    }

    /** A node that does nothing yet. */
    public static WalrusNode create(Vertx vertx, NodeOptions options) {
        return new WalrusNode(vertx, options, false, WalrusNode::stop);
    }

    /**
     * Opens the directory, listens, joins or founds the cluster; completes when requests are
     * served. Once per instance. A failure leaves nothing behind.
     */
    public Future<WalrusNode> start() {
        if (!life.compareAndSet(Life.NEW, Life.STARTED)) {
            return Future.failedFuture(
                    new IllegalStateException(
                            "a node starts once; create another one on the same directory"));
        }
        return wiring.start(this::stopAfter)
                .map(this)
                .recover(
                        failure ->
                                // A stop during the start may have missed what was opened after it.
                                stopAtOnce()
                                        .eventually(wiring::stop)
                                        .transform(
                                                cleaned ->
                                                        Future.failedFuture(
                                                                StartFailure.withPortOption(
                                                                        failure, options))));
    }

    /**
     * Hands the node's topics over to other live nodes, which takes three seconds at most. The node
     * then refuses new requests, finishes those in progress and closes everything. Every call
     * completes when the node has stopped.
     *
     * <p>The node stops in the same way when the verticle that started it is undeployed, or when
     * Vert.x is closed.
     */
    public Future<Void> stop() {
        // Without a context: a caller that closes Vert.x next would wait for a thread that has
        // ended.
        return stopOnce(
                () ->
                        Future.<Void>succeededFuture()
                                .compose(begun -> wiring.transferLeadership(TRANSFER_MILLIS_MAX))
                                .eventually(wiring::stop));
    }

    /** Like {@link #stop}, and leaves it to the others to notice: for when they stop too. */
    Future<Void> stopAtOnce() {
        return stopOnce(wiring::stop);
    }

    /** Only the first caller hears of a failure. */
    private Future<Void> stopOnce(Supplier<Future<Void>> stopping) {
        Life before = life.getAndSet(Life.STOPPED);
        if (before == Life.NEW) {
            stopped.complete();
        } else if (before == Life.STARTED) {
            try {
                return stopping.get().andThen(ended -> stopped.complete());
            } catch (RuntimeException | Error failure) {
                stopped.tryComplete();
                throw failure;
            }
        }
        return stopped.future();
    }

    /** Any work may have been left half done, so the node does not even hand over its topics. */
    private void stopAfter(OutOfMemoryError error) {
        try {
            stopAtOnce().onFailure(this::logStopFailure);
        } finally {
            wiring.tellFailure(error);
        }
    }

    /**
     * Completes when the node has left its cluster because a client asked it to ({@code LEAVE}):
     * stop it then.
     */
    public Future<Void> left() {
        return wiring.left();
    }

    /**
     * Fails, with the cause, when a part of the node has stopped by itself: a damaged disk under
     * the metadata, a state that differs from the other nodes', or the node was removed from its
     * cluster while it was cut off. Nothing is acknowledged any more then; stop the node. Also
     * fails, with the {@link OutOfMemoryError}, when the node has run out of memory; it then stops
     * automatically, and {@link #stop} waits for that. Never completes otherwise.
     */
    public Future<Void> failure() {
        return wiring.failure();
    }

    /**
     * A client of this node in its own process: the interface that TCP clients have, without a
     * connection. What holds for one connection holds for it: order, limits, and answers on the
     * caller's context. Closing it closes nothing else; it ends with the verticle that asks for it,
     * or with the node. Its appends are sent once and not numbered.
     *
     * @throws IllegalStateException before {@link #start} has completed
     */
    public WalrusClient client() {
        WalrusClient client = life.get() == Life.STARTED ? wiring.client() : null;
        if (client == null) {
            throw new IllegalStateException(
                    "node %d: expected a started node, this one has not started or is stopped"
                            .formatted(options.nodeId()));
        }
        return client;
    }

    /**
     * The node that {@link NodeVerticle} runs on this Vert.x under an id; empty if there is none.
     */
    public static Optional<WalrusNode> deployed(Vertx vertx, int nodeId) {
        return NodeVerticle.find(vertx, nodeId);
    }

    /** The options that it was created with. */
    public NodeOptions options() {
        return options;
    }

    /**
     * The port that clients connect to; known when {@link #start} has completed. 0 if there is
     * none.
     */
    public int clientPort() {
        return wiring.clientPort();
    }

    /** The HTTP port; known when {@link #start} has completed, -1 if none was wanted. */
    public int httpPort() {
        return wiring.httpPort();
    }

    /** Client connections that are open at this moment. */
    public int connections() {
        return wiring.clientConnections().open();
    }

    /** The metadata port; known when {@link #start} has completed. */
    public int raftPort() {
        return wiring.metadata().actualPort();
    }

    /** How the metadata cluster stands, as this node knows it. */
    public RaftStatus raftStatus() {
        return wiring.metadata().status();
    }

    NodeMemory memory() {
        return wiring.memory();
    }

    /** What the cluster agrees on, as this node sees it. */
    ClusterMetadata view() {
        return wiring.metadata().view();
    }

    /** The counters of the log engine; known when {@link #start} has completed. */
    public WalStats logStats() {
        return wiring.store().stats();
    }

    /** What opening the log found and cut. */
    public RecoveryReport recovery() {
        return wiring.store().recovery();
    }
}
