package io.walrus.node;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.RunningStreams;
import io.walrus.internal.VertxShutdown;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.ListenerAddresses;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.metadata.raft.classpath.HostLibraries;
import io.walrus.node.adapter.tcp.LocalTransport;
import io.walrus.node.assembly.NodeConsole;
import io.walrus.node.assembly.NodeWiring;
import io.walrus.node.assembly.ReadinessChecks;
import io.walrus.node.assembly.StartFailure;
import io.walrus.node.assembly.StartProblems;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.task.NodeMemory;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A Walrus node that is embedded in a Vert.x application.
 *
 * <pre>{@code
 * WalrusNode node = WalrusNode.create(vertx, NodeOptions.DEFAULTS);
 * node.start().onSuccess(started -> connectTo(started.clientPort()));
 * }</pre>
 *
 * <p>All methods may be called from any thread, and none of them blocks. Nodes in the same JVM are
 * independent of each other. When {@link #stop} completes, the node has released all its threads,
 * ports, locks and file handles, and a new node can be created on the same directory.
 *
 * <p>When the last node in a JVM has stopped, the threads of Walrus and of its Raft library, JRaft,
 * have ended too. A thread that a late callback starts ends one second later. Vert.x keeps one idle
 * {@code Cleaner} thread of its own.
 *
 * <p>Your application can use JRaft itself, and its Raft nodes keep their own transport. Walrus
 * does not depend on Bolt or RocksDB, so you must declare those dependencies yourself. Walrus
 * affects your use of JRaft in three ways:
 *
 * <ul>
 *   <li>After a Walrus node has stopped, idle threads in JRaft's shared pools expire after one
 *       second.
 *   <li>If Walrus loads JRaft first, JRaft does not write its diagnostic files on SIGUSR2.
 *   <li>Walrus registers a {@code RaftTimerFactory} with priority 1, which gives your Raft nodes
 *       JRaft's default timers. A factory of your own needs a higher priority.
 * </ul>
 */
public final class WalrusNode {

    private static final System.Logger LOG = System.getLogger(WalrusNode.class.getName());

    private enum Life {
        NEW,
        STARTED,
        STOPPED
    }

    /** Something that reports on a running node, and ends when the node stops. */
    interface Attachment {
        CompletionStage<Void> close();
    }

    private final NodeWiring wiring;
    private final NodeOptions options;
    private final ReadinessChecks readiness;
    private final AtomicReference<Life> life = new AtomicReference<>(Life.NEW);

    private final Promise<Void> stopped = Promise.promise();

    /** Guarded by its own lock, under which nothing is added once the node is stopping. */
    private final List<Attachment> attachments = new ArrayList<>();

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
        this.readiness = new ReadinessChecks(vertx, options.nodeId(), wiring.console().status());
    }

    private void logStopFailure(Throwable failure) {
        LOG.log(
                System.Logger.Level.ERROR,
                "node " + options.nodeId() + " did not stop cleanly",
                failure);
    }

    /** Creates a node without starting it. Call {@link #start} next. */
    public static WalrusNode create(Vertx vertx, NodeOptions options) {
        return new WalrusNode(vertx, options, false, WalrusNode::stop);
    }

    /**
     * Opens the data directory, binds the ports, and joins or creates the cluster. The future
     * completes when the node is serving requests.
     *
     * <p>A node can be started only once. If the start fails, the node releases everything that it
     * has opened.
     */
    public Future<WalrusNode> start() {
        if (!life.compareAndSet(Life.NEW, Life.STARTED)) {
            return Future.failedFuture(
                    new IllegalStateException(
                            "a node can be started only once; create a new WalrusNode on the same"
                                    + " directory"));
        }
        // Without a context, for the same reason as in stop().
        return Future.<Void>succeededFuture()
                .compose(begun -> wiring.start(this::stopAfter))
                .andThen(this::onStarted)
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

    private void onStarted(AsyncResult<Void> start) {
        if (start.succeeded()) {
            readiness.onStarted();
        }
    }

    /**
     * Checks whether the node is ready and has caught up, for a readiness probe. The answer is that
     * of the HTTP port's {@code /health/caught-up}, but the node needs no such port.
     *
     * <p>A node is ready while it serves requests, holds a lease, has a working log and is not
     * drained for a broken link. It has caught up once the replicas that were missed while it was
     * down have been copied. It then counts as caught up until it stops, so that the restart of
     * another node does not fail its probe.
     *
     * <p>This method may be called before {@link #start} and after {@link #stop}. The future never
     * fails, and completes on the caller's context. Until the node has caught up, a check asks the
     * other nodes, and waits up to three seconds for them.
     */
    public Future<NodeReadiness> readiness() {
        return readiness.check().map(NodeReadiness::new);
    }

    /**
     * Waits until the node is {@linkplain #readiness ready and has caught up}. A rollout should do
     * this before it stops the next node. The wait may begin before {@link #start} has completed.
     *
     * @return a future that completes on the caller's context. If the time is up, it fails with a
     *     {@link java.util.concurrent.TimeoutException} that has the latest reason. If the node
     *     stops or fails to start, it fails with an {@link IllegalStateException}.
     * @throws IllegalArgumentException if the timeout is not positive
     */
    public Future<Void> awaitReady(Duration timeout) {
        return readiness.await(timeout);
    }

    /**
     * Stops the node. The workers and streams of its {@linkplain #client clients} stop first, as
     * they do when a client is closed, and share consumers get a second to acknowledge their
     * records. It then hands its topics over to other live nodes, for at most five seconds, or
     * until no topic has moved for three seconds. Finally, it rejects new requests, finishes those
     * in progress and releases its resources. This method may be called more than once; each future
     * completes when the node has stopped.
     *
     * <p>The node stops in the same way when the verticle that started it is undeployed, before
     * that verticle's {@code stop} method runs. When Vert.x is closed, the node keeps serving until
     * every verticle's {@code stop} method has finished, for at most 20 seconds, and then stops.
     */
    public Future<Void> stop() {
        // Without a context: a caller that closes Vert.x next would wait for a thread that has
        // ended.
        return stopOnce(
                () ->
                        drainStreams()
                                .compose(drained -> wiring.transferLeadership())
                                .eventually(wiring::stop));
    }

    /** Like {@link #stop}, and leaves it to the others to notice: for when they stop too. */
    Future<Void> stopAtOnce() {
        return stopOnce(() -> drainStreams().eventually(wiring::stop));
    }

    Future<Void> drainStreams() {
        return wiring.drainStreams();
    }

    boolean isVertxClosing() {
        return RunningStreams.isClosing(wiring.resources().vertx());
    }

    Future<Void> stopped() {
        return stopped.future();
    }

    /**
     * While Vert.x closes, the caller is probably a verticle's stop method. A worker verticle may
     * block on the result, so the steps must not need its context.
     */
    private Future<Void> stopOnce(Supplier<Future<Void>> stopping) {
        Context caller = Vertx.currentContext();
        if (caller == null || caller.deploymentID() == null || !isVertxClosing()) {
            return beginStop(stopping);
        }
        Future<Void> ended =
                VertxShutdown.callOutsideVerticles(
                        wiring.resources().vertx(), () -> beginStop(stopping));
        return caller.isEventLoopContext() && !ended.isComplete()
                ? Future.fromCompletionStage(ended.toCompletionStage(), caller)
                : ended;
    }

    /** Only the first caller hears of a failure. */
    private Future<Void> beginStop(Supplier<Future<Void>> stopping) {
        Life before = life.getAndSet(Life.STOPPED);
        readiness.onStop();
        if (before == Life.NEW) {
            stopped.complete();
        } else if (before == Life.STARTED) {
            try {
                Future<?> detached = closeAttachments();
                return stopping.get()
                        .eventually(() -> detached)
                        .andThen(ended -> stopped.complete());
            } catch (RuntimeException | Error failure) {
                stopped.tryComplete();
                throw failure;
            }
        }
        return stopped.future();
    }

    /**
     * Returns the reasons why a node could not start with the options, such as a missing
     * certificate or two equal ports. The list is empty if none is found. This method blocks while
     * it reads files and resolves hosts. It opens no port, and does not examine stored data.
     *
     * @param warnings takes problems that do not prevent a start, such as a certificate's expiry
     */
    public static List<String> startProblems(NodeOptions options, Consumer<String> warnings) {
        return StartProblems.of(options, warnings);
    }

    /** Creates an attachment, which is closed when the node stops. */
    void attach(Function<NodeConsole, Attachment> create) {
        synchronized (attachments) {
            if (life.get() != Life.STARTED || wiring.dataPlane().isEmpty()) {
                throw notRunning("bindTo()");
            }
            attachments.add(create.apply(wiring.console()));
        }
    }

    private Future<?> closeAttachments() {
        synchronized (attachments) {
            List<Future<Void>> closed =
                    attachments.stream()
                            .map(one -> Future.fromCompletionStage(one.close()))
                            .toList();
            attachments.clear();
            return Future.join(closed);
        }
    }

    /** Any work may have been left half done, so the node does not even hand over its topics. */
    private void stopAfter(OutOfMemoryError error) {
        try {
            stopOnce(wiring::stop).onFailure(this::logStopFailure);
        } finally {
            wiring.tellFailure(error);
        }
    }

    /**
     * Returns a future that completes when the node has left its cluster at a client's request
     * ({@code walrus node leave}, or {@code LEAVE} in the protocol). The application should then
     * call {@link #stop}.
     */
    public Future<Void> left() {
        return wiring.left();
    }

    /**
     * Returns a future that fails if the node hits a fatal error. It never succeeds.
     *
     * <p>The future fails with the cause if the disk that holds the metadata fails, if the node's
     * state diverges from that of the other nodes, or if the node was removed from its cluster
     * while it was unreachable. The node no longer acknowledges anything, and the application
     * should call {@link #stop}.
     *
     * <p>If the node runs out of memory, the future fails with the {@link OutOfMemoryError}. In
     * that case the node stops automatically, and {@link #stop} waits for it to finish.
     */
    public Future<Void> failure() {
        return wiring.failure();
    }

    /**
     * Returns an in-process client of this node. It has the same interface as a TCP client and
     * behaves like a single connection: the same ordering and limits apply, and results are
     * delivered on the caller's context. It resends appends until they time out, and each is stored
     * only once.
     *
     * <p>Closing the client does not affect the node or other clients. The client is closed
     * automatically when the verticle that requested it is undeployed, or when the node stops. When
     * Vert.x is closed, it stays usable for as long as the node does.
     *
     * @throws IllegalStateException if {@link #start} has not completed, or the node has stopped
     */
    public WalrusClient client() {
        return client(new WalrusClientOptions());
    }

    /**
     * Returns an in-process client like {@link #client()}, with the tracing policy and the metrics
     * of the given options. Its appends follow {@code storedOnce}, {@code requestTimeoutMillis} and
     * the reconnect pauses. The other options apply only to TCP, and are ignored.
     */
    public WalrusClient client(WalrusClientOptions clientOptions) {
        var own = new WalrusClientOptions(clientOptions).setFrameBytesMax(options.frameBytesMax());
        LocalTransport local = life.get() == Life.STARTED ? wiring.localTransport() : null;
        if (local == null) {
            throw notRunning("client()");
        }
        return WalrusClient.over(wiring.resources().vertx(), local, own);
    }

    private IllegalStateException notRunning(String method) {
        return new IllegalStateException(
                "node %d is not running; call %s after start() has completed and before stop()"
                        .formatted(options.nodeId(), method));
    }

    /**
     * Returns the node with the given id that a {@link NodeVerticle} is running on this Vert.x
     * instance, or an empty optional if there is none.
     */
    public static Optional<WalrusNode> deployed(Vertx vertx, int nodeId) {
        return NodeVerticle.find(vertx, nodeId);
    }

    /** Returns the options that the node was created with. */
    public NodeOptions options() {
        return options;
    }

    /**
     * Returns the port that clients connect to, or 0 if the node has no client port. The value is
     * available once {@link #start} has completed.
     */
    public int clientPort() {
        return wiring.clientPort();
    }

    /**
     * Returns the HTTP port, or -1 if it is disabled. The value is available once {@link #start}
     * has completed.
     */
    public int httpPort() {
        return wiring.console().port();
    }

    /**
     * Returns the port for Kafka clients, or -1 if it is disabled. The value is available once
     * {@link #start} has completed.
     */
    public int kafkaPort() {
        return kafkaPortOf("");
    }

    /**
     * Returns the port on which a listener accepts native clients, or -1 if it has none. The value
     * is available once {@link #start} has completed.
     *
     * @param listener the listener's name, which is empty for the default one
     * @throws IllegalArgumentException if the node has no such listener
     */
    public int clientPortOf(String listener) {
        return wiring.resources().listeners().clientPortOf(listener);
    }

    /** Like {@link #clientPortOf}, for Kafka clients. */
    public int kafkaPortOf(String listener) {
        return wiring.resources().listeners().kafkaPortOf(listener);
    }

    /** Like {@link #clientPortOf}, for the addresses that the listener advertises. */
    public ListenerAddresses addressesOf(String listener) {
        return wiring.resources().listeners().addressesOf(listener);
    }

    /**
     * Returns the {@code host:port} that this node advertises to Kafka clients, which is also a
     * value for their {@code bootstrap.servers}.
     *
     * @throws IllegalStateException if the node has no Kafka port, or {@link #start} has not
     *     completed
     */
    public String kafkaBootstrapServers() {
        return wiring.resources().kafka().advertised();
    }

    /** Returns the number of open connections on all listeners. */
    public int connections() {
        return wiring.resources().clientConnections().open();
    }

    /** Returns the Raft port. The value is available once {@link #start} has completed. */
    public int raftPort() {
        return wiring.metadata().actualPort();
    }

    /** Returns this node's view of the Raft group that replicates the metadata. */
    public RaftStatus raftStatus() {
        return wiring.metadata().status();
    }

    NodeMemory memory() {
        return wiring.resources().memory();
    }

    Set<Integer> liveNodes() {
        return wiring.metadata().liveNodes();
    }

    MetadataService metadata() {
        return wiring.metadata();
    }

    /** What the cluster agrees on, as this node sees it. */
    public ClusterMetadata view() {
        return wiring.metadata().view();
    }

    /** Returns the log's statistics. They are available once {@link #start} has completed. */
    public WalStats logStats() {
        return wiring.store().stats();
    }

    /** Returns a report of what the node found and truncated when it opened its log. */
    public RecoveryReport recovery() {
        return wiring.store().recovery();
    }

    SegmentStore store() {
        return wiring.store();
    }
}
