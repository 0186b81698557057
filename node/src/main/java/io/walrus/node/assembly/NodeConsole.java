package io.walrus.node.assembly;

import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.internal.CommittedOffset;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.NodeOptions;
import io.walrus.node.adapter.console.ConsoleVerticle;
import io.walrus.node.adapter.spi.AdapterParts;
import io.walrus.node.assembly.data.DataPlaneWiring;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.health.DiskForecast;
import io.walrus.node.observe.health.ObservedParts;
import io.walrus.node.observe.metrics.MetricsFanOut;
import io.walrus.node.observe.metrics.NodeMetrics;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.HttpReports;
import io.walrus.node.observe.page.NodeLoad;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.security.ConfiguredListeners;
import io.walrus.node.security.access.RequestLogins;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Scheduler;
import io.walrus.text.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/** Connects a node's status and metrics to its HTTP port. */
public final class NodeConsole {

    /** Deploys a verticle so that the node takes it down when it stops. */
    @FunctionalInterface
    interface Deployer {
        Future<String> deploy(Deployable verticle, ThreadingModel model);
    }

    private final NodeOptions options;
    private final NodeWiring wiring;
    private final LongSupplier clockNanos;
    private final RunningNodeStatus status;
    private final EventLog events = new EventLog(System::currentTimeMillis);
    private final NodeMetrics metrics;
    private final ClusterQuery.Source source = new WiredSource();
    private final MetricsFanOut fanOut = new MetricsFanOut();
    private volatile ConsoleVerticle server;
    private volatile int port = NodeOptions.NO_PORT;

    NodeConsole(NodeOptions options, NodeWiring wiring, LongSupplier clockNanos) {
        this.options = options;
        this.wiring = wiring;
        this.clockNanos = clockNanos;
        this.status = new RunningNodeStatus(options, wiring, clockNanos);
        this.metrics = isWanted() ? createMetrics() : null;
        if (isWanted()) {
            fanOut.add(metrics);
        }
    }

    private boolean isWanted() {
        return options.httpPort() != NodeOptions.NO_PORT;
    }

    StorageObserver storageObserver() {
        return fanOut;
    }

    public MetricsFanOut fanOut() {
        return fanOut;
    }

    public NodeStatus status() {
        return status;
    }

    /** For the verbs that report on the whole cluster, which work without a console too. */
    ClusterQuery.Factory queries() {
        return new ClusterQuery.Factory(source, status, ClusterQuery.WAIT_MILLIS);
    }

    public ReaderLags lags() {
        return new ReaderLags(
                status,
                this::committedOffsets,
                this::kafkaGroups,
                partition -> source.plane().thenCompose(plane -> plane.offsets(partition)),
                (partition, entries, offset) ->
                        source.plane().thenCompose(plane -> plane.lag(partition, entries, offset)));
    }

    /**
     * For the disk forecast of METRICS, which works without a console too. Call it every {@link
     * DiskForecast#SAMPLE_MILLIS}. It may block.
     */
    void sampleDisk() {
        status.sampleDisk();
    }

    /** Takes the time of a rollover, successful or not. */
    <T> void timed(CompletionStage<T> rollover) {
        long startedNanos = clockNanos.getAsLong();
        rollover.thenRun(() -> fanOut.rolledOver(clockNanos.getAsLong() - startedNanos));
    }

    /**
     * Opens the HTTP port, if one is wanted; the log must be open.
     *
     * @param tls the client port's; null: none
     */
    Future<Void> open(Deployer deployer, ServerSSLOptions tls) {
        if (!isWanted()) {
            return Future.succeededFuture();
        }
        events.add("recovery", "opened the log: " + status.recovery().summary());
        var verticle =
                new ConsoleVerticle(
                        PartOptions.console(options),
                        options.httpTls() ? tls : null,
                        new HttpReports(status, metrics, events, lags(), System::currentTimeMillis),
                        source,
                        () -> Optional.ofNullable(wiring.localTransport()),
                        new RequestLogins(
                                wiring.resources().access(),
                                ConfiguredListeners.of(options).get(0).logins()),
                        status.httpConnections(),
                        new MemoryBudget(wiring.resources().memory().plan().httpBytes()));
        return deployer.deploy(verticle, ThreadingModel.EVENT_LOOP)
                .onSuccess(deployed -> opened(verticle))
                .<Void>mapEmpty()
                .recover(this::cannotListen);
    }

    /** An application's own dependencies can replace Micrometer or the Prometheus libraries. */
    private NodeMetrics createMetrics() {
        try {
            return new NodeMetrics(status, events);
        } catch (LinkageError cause) {
            throw new IllegalStateException(
                    "The metrics of a Walrus node require"
                            + " io.micrometer:micrometer-registry-prometheus 1.13 or later, with the"
                            + " io.prometheus libraries in the version that it depends on. Upgrade it,"
                            + " or set httpPort to -1 to run without the HTTP port.",
                    cause);
        }
    }

    private void opened(ConsoleVerticle verticle) {
        server = verticle;
        port = verticle.actualPort();
    }

    /** Takes other certificates for connections from now on, if the port speaks TLS. */
    Future<Void> secure(ServerSSLOptions changed) {
        ConsoleVerticle open = server;
        return open == null || !options.httpTls() ? Future.succeededFuture() : open.secure(changed);
    }

    /** The node is a member and serves: what changes from now on are events. */
    void serving(ObservedParts plane, Scheduler scheduler) {
        status.serve(plane, scheduler);
        wiring.metadata().onChange(status::onChange);
        if (isWanted()) {
            wiring.metadata().onChange(events::onChange);
            events.onView(status::view);
        }
    }

    private Future<Void> cannotListen(Throwable cause) {
        return Future.failedFuture(
                new IllegalStateException(
                        "cannot listen for HTTP on %s: %s; %s"
                                .formatted(
                                        HostPort.text(options.httpHost(), options.httpPort()),
                                        cause.getMessage(),
                                        StartFailure.portAdvice("http", cause))));
    }

    private final class WiredSource implements ClusterQuery.Source {
        @Override
        public CompletionStage<DataPlane> plane() {
            return serving(requests()).thenApply(AdapterParts::dataPlane);
        }

        @Override
        public CompletionStage<Transactions> transactions() {
            return serving(requests()).thenApply(AdapterParts::transactions);
        }

        @Override
        public CompletionStage<NodeLoad> loadOf(NodeMetadata node) {
            return serving(wiring.peers())
                    .thenCompose(peers -> peers.metrics(node))
                    .thenApply(NodeLoad::in);
        }

        private static <T> CompletionStage<T> serving(Optional<T> part) {
            return part.map(CompletableFuture::completedStage)
                    .orElseGet(
                            () ->
                                    CompletableFuture.failedStage(
                                            Reason.NOT_SERVING.refusal(
                                                    "the node is starting or stopping and is not serving requests")));
        }
    }

    private Optional<AdapterParts> requests() {
        return wiring.dataPlane().map(DataPlaneWiring::requests);
    }

    private List<CommittedOffset> committedOffsets() {
        return requests()
                .map(plane -> plane.committedOffsets().coordinatedHere())
                .orElse(List.of());
    }

    private CompletionStage<List<KafkaGroup>> kafkaGroups() {
        return requests()
                .map(plane -> plane.committedOffsets().groupsHere())
                .orElseGet(() -> CompletableFuture.completedStage(List.of()));
    }

    /** The port that is listened on; -1 if none. */
    public int port() {
        return port;
    }
}
