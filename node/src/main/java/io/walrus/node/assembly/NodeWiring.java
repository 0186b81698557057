package io.walrus.node.assembly;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.internal.ContextTimers;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.raft.OutdatedDirectoryException;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.metadata.raft.classpath.HostLibraries;
import io.walrus.metadata.raft.lifecycle.RaftGossip;
import io.walrus.metadata.raft.lifecycle.StatusReader;
import io.walrus.node.NodeOptions;
import io.walrus.node.adapter.membership.AddressPublisher;
import io.walrus.node.adapter.membership.RaftMembershipChanges;
import io.walrus.node.adapter.spi.KafkaFrontEnd;
import io.walrus.node.adapter.tcp.BatchChecks;
import io.walrus.node.adapter.tcp.LocalTransport;
import io.walrus.node.adapter.tcp.LocalVerticle;
import io.walrus.node.adapter.tcp.ProtocolOptions;
import io.walrus.node.adapter.tcp.ProtocolVerticle;
import io.walrus.node.assembly.data.DataPlaneWiring;
import io.walrus.node.observe.WalrusVersion;
import io.walrus.node.observe.health.DiskForecast;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.ObservedParts;
import io.walrus.node.observe.report.NodeReports;
import io.walrus.node.observe.status.ConnectionCounts;
import io.walrus.node.observe.status.OpenFiles;
import io.walrus.node.observe.status.ReplicaSentence;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.options.MachineSize;
import io.walrus.node.options.OptionRules;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.peer.PeerOptions;
import io.walrus.node.routing.RoutingOptions;
import io.walrus.node.routing.RoutingVerticle;
import io.walrus.node.security.ConfiguredListeners;
import io.walrus.node.security.PeerToken;
import io.walrus.node.security.PortTls;
import io.walrus.node.security.SecurityFiles;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.Quotas;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.replica.BalanceOptions;
import io.walrus.node.segment.scrub.ScrubOptions;
import io.walrus.node.storage.LogDirectory;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StorageVerticle;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.storage.remote.StoreThreads;
import io.walrus.node.storage.write.LeasedWrites;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.storage.write.WriteGate;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits;
import io.walrus.node.task.MemoryAudit;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.OutOfMemoryWatch;
import io.walrus.node.task.SystemScheduler;
import io.walrus.node.task.logging.LoggingBackend;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Verb;
import io.walrus.wal.Wal;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Creates the parts of one node, in the order in which they need each other: storage (which locks
 * the directory), metadata, routing, and the client port last; and takes them down in the opposite
 * order.
 */
public final class NodeWiring {

    /** The parts that exist even before the node starts. */
    public record Resources(
            Vertx vertx,
            NodeMemory memory,
            ConnectionCounts clientConnections,
            SecurityFiles security,
            AccessControl access,
            NodeListeners listeners,
            KafkaPort kafka) {}

    private static final System.Logger LOG = System.getLogger(NodeWiring.class.getName());
    private static final long LEASE_SYNC_MILLIS = 100;
    private static final long READY_MILLIS_MAX = 60_000;
    private static final long SHARE_ACKS_MILLIS_MAX = 1_000;
    private static final long SHARE_RETURN_MILLIS_MAX = 2_000;

    private static final long DISMISS_MILLIS_MAX = 1_500;
    private static final long STORE_STOP_MILLIS_MAX = 1_000;
    private static final long CATALOG_FLUSH_MILLIS_MAX = 3_000;
    private static final long AUDIT_FLUSH_MILLIS_MAX = 2_000;
    private static final int PEER_CONNECTIONS_PER_LOOP = 2;
    private static final int PEER_CONNECT_MILLIS = 1_000;

    private final Vertx vertx;
    private final NodeOptions options;
    private final boolean isAddressNew;
    private final SystemScheduler scheduler;
    private final SystemScheduler auditThread;
    private final LongSupplier clockNanos;
    private final WriteGate leasedWrites;
    private final NodeFolders folders;
    private final StoreThreads storeThreads;
    private final NodeMemory memory;
    private final OutOfMemoryWatch outOfMemory;
    private final NodeParts parts;
    private final Promise<ProtocolVerticle.Services> services = Promise.promise();
    private final Promise<Void> failure = Promise.promise();

    private final ConnectionCounts clientConnections = new ConnectionCounts();

    private volatile Future<RaftMetadata> starting = Future.succeededFuture();
    private volatile RaftMetadata metadata;
    private final Promise<Void> left = Promise.promise();
    private volatile RoutingVerticle routing;
    private volatile DataPlaneWiring plane;
    private volatile RaftMembershipChanges membership;
    private volatile SegmentStore store;
    private volatile LocalVerticle local;
    private volatile boolean isStopping;
    private volatile boolean hasCaughtUp;
    private volatile long diskTimer = -1;
    private final NodeConsole console;
    private final SecurityFiles security;
    private final AccessControl access;
    private final Quotas quotas;
    private final PortTls tls;
    private final KafkaPort kafka;
    private final NodeListeners listeners;
    private final BlockedStart blockedStart;

    /**
     * @param onUndeploy must stop the node; called when Vert.x undeploys it or closes
     */
    public NodeWiring(Vertx vertx, NodeOptions options, boolean isAddressNew, Runnable onUndeploy) {
        this.vertx = vertx;
        this.options = options;
        this.isAddressNew = isAddressNew;
        this.scheduler = new SystemScheduler("walrus-timer-" + options.nodeId());
        this.auditThread = new SystemScheduler("walrus-audit-" + options.nodeId());
        this.clockNanos = scheduler::nanoTime;
        this.leasedWrites =
                new LeasedWrites(
                        () -> metadata.holder(),
                        () -> metadata.view(),
                        () -> metadata.leaseDeadlineNanos(),
                        scheduler);
        this.memory =
                new NodeMemory(PartOptions.memory(options), options.frameBytesMax(), clockNanos);
        MemoryAudit.register(options.nodeId(), memory);
        this.outOfMemory = new OutOfMemoryWatch(vertx);
        // From the timer thread, because the context of a part ends while the node stops.
        this.parts = new NodeParts(vertx, () -> scheduler.schedule(0, onUndeploy));
        this.quotas =
                new Quotas(
                        () -> Quotas.policyIn(metadata.view()),
                        scheduler,
                        clientConnections::throttled);
        this.folders = new NodeFolders(vertx, options);
        this.storeThreads = new StoreThreads(options.nodeId());
        this.security = new SecurityFiles(options, this::secure, this::peerToken);
        this.access =
                new AccessControl(
                        security::rules,
                        () -> metadata == null ? AccessPolicy.NONE : metadata.view().access(),
                        new AccessControl.Freshness(
                                () -> hasCaughtUp, this::leaselessNanos, this::obstacle),
                        () -> PeerChecks.current(options, metadata),
                        security::loginChecks);
        this.tls = security.tls();
        this.listeners = new NodeListeners(vertx, options, security);
        this.blockedStart =
                new BlockedStart(vertx, listeners, options.nodeId(), this::reasonsForBlockedStart);
        this.kafka = new KafkaPort(vertx, options, listeners);
        this.console = new NodeConsole(options, this, clockNanos);
    }

    /**
     * @param onOutOfMemory must stop the node
     */
    public Future<Void> start(Consumer<OutOfMemoryError> onOutOfMemory) {
        return parts.start(() -> startParts(onOutOfMemory));
    }

    private Future<Void> startParts(Consumer<OutOfMemoryError> onOutOfMemory) {
        outOfMemory.start();
        access.audit()
                .start(
                        options.nodeId(),
                        LoggingBackend.auditSinkOf(options.directory()),
                        auditThread);
        security.auditTo(access.audit());
        return security.start(vertx)
                .compose(read -> folders.prepareLibraries())
                .compose(prepared -> kafka.load())
                .compose(loaded -> checkLibraries())
                .compose(usable -> folders.check())
                .compose(matching -> openStorage())
                .compose(opened -> folders.adopt())
                .compose(adopted -> security.startLogins(vertx, scheduler))
                .compose(adopted -> listeners.reserve())
                .compose(held -> watchDisk())
                .compose(watched -> console.open(this::deployConsole, tls.forServer()))
                .compose(
                        opened ->
                                blockedStart.explainDuring(
                                        startMetadata().recover(this::rejoinIfOutdated)))
                .andThen(this::trustPolicy)
                .compose(started -> folders.stamp(metadata))
                .compose(stamped -> PeerChecks.check(options, metadata))
                .compose(checked -> sortOutLog())
                .compose(sorted -> startRouting())
                .compose(routed -> openForThisProcess())
                .compose(opened -> openClientPort())
                .compose(opened -> openKafkaPort())
                .compose(opened -> publishAddresses())
                .onSuccess(
                        serving -> {
                            if (!isStopping) {
                                outOfMemory.whenCaught(onOutOfMemory);
                            }
                        });
    }

    /** Connections that are open go on with the certificates they were made with. */
    private void secure(ServerSSLOptions changed) {
        console.secure(changed)
                .onFailure(failure -> NodePort.keepsCertificate("HTTP port", failure));
        peers().ifPresent(PeerLinks::reconnect);
    }

    /** The metadata member checks Protobuf too, but only after the log has been created. */
    private Future<Void> checkLibraries() {
        return vertx.executeBlocking(
                () -> {
                    HostLibraries.requireProtobufEarly();
                    NodeEnvironment.checkStore(options.objectStore());
                    return null;
                },
                false);
    }

    private Future<Void> openStorage() {
        store =
                new SegmentStore(
                        new StorageOptions(
                                options.directory().resolve("log"),
                                OptionRules.parseFsync(options.fsync()),
                                options.segmentEntriesMax(),
                                options.segmentBytesMax(),
                                options.storageWorkers(),
                                OptionRules.parseStorage(options.storage()),
                                PackOptions.at(options.compressionRate())),
                        leasedWrites,
                        segment -> console.timed(plane.rollOver(segment)),
                        console.storageObserver(),
                        scheduler);

        store.remote()
                .connect(
                        new RemoteStore.Setup(
                                options.objectStore(),
                                NodeEnvironment::openStore,
                                storeThreads::of,
                                () -> metadata.view(),
                                new SecureRandom()));
        var verticle =
                new StorageVerticle(
                        store,
                        "walrus-storage-" + options.nodeId() + "-" + System.identityHashCode(this),
                        options.storageWorkers(),
                        FileBudget.of(options.connectionsMax()).logFiles());
        return parts.deploy(
                        outOfMemory.watched(verticle),
                        ThreadingModel.WORKER,
                        NodeParts.Stage.STORAGE)
                .mapEmpty();
    }

    /** Once a minute, samples the free space, closes idle files, and warns about limits. */
    private Future<Void> watchDisk() {
        if (!isStopping) {
            diskTimer = vertx.setPeriodic(0, DiskForecast.SAMPLE_MILLIS, tick -> checkDisk());
        }
        return Future.succeededFuture();
    }

    private void checkDisk() {
        vertx.executeBlocking(
                        () -> {
                            console.sampleDisk();
                            store.closeIdleFiles();
                            observed().ifPresent(open -> open.limits().warn(options.nodeId()));
                            return null;
                        },
                        false)
                .onFailure(
                        failure ->
                                LOG.log(
                                        System.Logger.Level.DEBUG,
                                        "the periodic check of the disk failed: {0}",
                                        failure.getMessage()));
    }

    private Future<Void> openForThisProcess() {
        local =
                new LocalVerticle(
                        PartOptions.protocol(options),
                        services.future(),
                        options.rpcTimeoutMillis());
        return parts.deploy(
                        outOfMemory.watched(local),
                        ThreadingModel.EVENT_LOOP,
                        NodeParts.Stage.SERVICES)
                .mapEmpty();
    }

    /** A transport that needs no connection; null as long as the node has not started. */
    public LocalTransport localTransport() {
        LocalVerticle open = local;
        return open == null ? null : open.open();
    }

    public Resources resources() {
        return new Resources(vertx, memory, clientConnections, security, access, listeners, kafka);
    }

    public NodeConsole console() {
        return console;
    }

    private Future<Void> listenForClients(ProtocolVerticle.Services open) {
        ProtocolOptions limits = PartOptions.protocol(options);
        var ofDefault = new CopyOnWriteArrayList<ProtocolVerticle>();
        Future<Void> listening =
                listeners.listen(
                        ListenerOptions::client,
                        (listener, port) -> {
                            var verticle =
                                    new ProtocolVerticle(
                                            limits,
                                            port,
                                            open,
                                            clientConnections,
                                            options.rpcTimeoutMillis(),
                                            clockNanos);
                            if (listener.isDefault()) {
                                ofDefault.add(verticle);
                            }
                            return listen(verticle);
                        });
        return listening.onSuccess(all -> replicateOn(ofDefault));
    }

    private void replicateOn(List<ProtocolVerticle> verticles) {
        peers().orElseThrow()
                .replicateOn(verticles.stream().map(ProtocolVerticle::eventLoop).toList());
    }

    private Future<String> listen(Deployable listener) {
        return parts.deploy(
                outOfMemory.watched(listener),
                ThreadingModel.EVENT_LOOP,
                NodeParts.Stage.LISTENERS);
    }

    private Future<Void> startMetadata() {
        if (isStopping) {
            return Future.failedFuture(stoppedEarly());
        }
        RaftMetadataOptions raft =
                MemberOptions.of(options, folders, clientPort(), tls)
                        .addressNew(isAddressNew)
                        .refusedCallers(access.audit()::refusedNode)
                        .nanoClock(clockNanos);
        starting =
                Future.fromCompletionStage(
                        RaftMetadata.start(vertx, raft), vertx.getOrCreateContext());
        return starting.compose(
                        started -> {
                            metadata = started;
                            if (isStopping) {
                                return Future.failedFuture(stoppedEarly());
                            }
                            return Future.fromCompletionStage(
                                    started.ready(), vertx.getOrCreateContext());
                        })
                .compose(member -> awaitFirstHeartbeat())
                .onSuccess(
                        live ->
                                metadata.failure()
                                        .whenComplete((none, cause) -> tellFailure(cause)));
    }

    /** A node that has joined has applied its own registration, and so every earlier change. */
    private void trustPolicy(AsyncResult<Void> joined) {
        hasCaughtUp = joined.succeeded();
    }

    /** Returns what keeps the metadata from having a leader, if this node knows. */
    private Optional<String> obstacle() {
        return console.status().unsureVoters().stream().findFirst().map(HealthReason::clause);
    }

    private List<HealthReason> reasonsForBlockedStart() {
        List<HealthReason> reasons = console.status().unsureVoters();
        return reasons.isEmpty() || StatusReader.isClusterWaiting(metadata) ? reasons : List.of();
    }

    private long leaselessNanos() {
        return clockNanos.getAsLong() - metadata.leaseDeadlineNanos();
    }

    /** A member that was recognised as an old copy joins as a new store when it starts again. */
    private Future<Void> rejoinIfOutdated(Throwable failed) {
        return StartFailure.causeOf(failed, OutdatedDirectoryException.class) == null
                ? Future.failedFuture(failed)
                : stopMetadata().compose(stopped -> startMetadata());
    }

    private IllegalStateException stoppedEarly() {
        return new IllegalStateException(
                "node " + options.nodeId() + " was stopped before it was ready");
    }

    public void tellFailure(Throwable cause) {
        if (cause != null) {
            OutOfMemory.check(cause);
            failure.tryFail(cause);
        }
    }

    /** Fails when a part of this node has stopped by itself; the node should be stopped then. */
    public Future<Void> failure() {
        return failure.future();
    }

    /** Before its first heartbeat is answered, a node has no lease and does not count as live. */
    private Future<Void> awaitFirstHeartbeat() {
        CompletableFuture<Void> stopped = metadata.failure().toCompletableFuture();
        return Polling.until(
                vertx, READY_MILLIS_MAX, answered -> lookForHeartbeat(stopped, answered));
    }

    private void lookForHeartbeat(CompletableFuture<Void> stopped, Promise<Void> answered) {
        if (stopped.isDone()) {
            stopped.whenComplete((none, cause) -> answered.tryFail(cause));
            return;
        }
        if (isStopping) {
            answered.tryFail(stoppedEarly());
            return;
        }
        RaftStatus status = metadata.status();
        if (metadata.liveNodes().contains(options.nodeId())
                && status.replicatedIndex().containsKey(options.nodeId())) {
            answered.tryComplete();
        }
    }

    /** The view is current, because it has this run's registration. */
    private Future<Void> sortOutLog() {
        return Future.fromCompletionStage(
                        store.onWorker(
                                () -> {
                                    store.setAside().sortOut(metadata::view);
                                    return null;
                                }),
                        vertx.getOrCreateContext())
                .mapEmpty();
    }

    private Future<Void> startRouting() {
        var routingOptions =
                new RoutingOptions(
                        options.rpcTimeoutMillis(),
                        LEASE_SYNC_MILLIS,
                        options.monitorMillis(),
                        options.topicsMax(),
                        OptionRules.readRule(options.reads()));
        var peerOptions =
                new PeerOptions(
                        peerToken(),
                        PEER_CONNECTIONS_PER_LOOP,
                        MachineSize.ofThisJvm().replicaConnections(),
                        (int) options.rpcTimeoutMillis(),
                        PEER_CONNECT_MILLIS,
                        options.frameBytesMax(),
                        tls::forPeers);
        var balance =
                new BalanceOptions(
                        options.zone(),
                        options.rebalanceRate(),
                        options.rebalanceRate() != NodeOptions.DEFAULTS.rebalanceRate());
        if (balance.needsOperations()) {
            Upgrades.requireForPlacement(metadata, scheduler);
        }
        routing =
                new RoutingVerticle(
                        metadata,
                        routingOptions,
                        peerOptions,
                        scheduler,
                        peers -> openPlane(peers, routingOptions, balance));
        return parts.deploy(
                        outOfMemory.watched(routing),
                        ThreadingModel.EVENT_LOOP,
                        NodeParts.Stage.ROUTING)
                .mapEmpty();
    }

    private RoutingVerticle.Parts openPlane(
            PeerLinks peers, RoutingOptions routingOptions, BalanceOptions balance) {
        plane =
                new DataPlaneWiring(
                        metadata.holder(),
                        Upgrades.guard(metadata),
                        store,
                        peers,
                        new RaftGossip(metadata),
                        leasedWrites,
                        routingOptions,
                        metadata::liveNodes,
                        this::leaselessNanos,
                        scheduler,
                        memory,
                        balance,
                        () -> DiskUsage.of(options.directory(), store.stats().bytesOnDisk()),
                        CleanerOptions.DEFAULTS,
                        new ScrubOptions(options.scrubIntervalMillis(), options.scrubRate()));
        // Before the routing's first check, so that a stop during that check hands over too.
        membership =
                new RaftMembershipChanges(
                        vertx, options.nodeId(), metadata, plane.membership(), scheduler);
        membership.left().thenAccept(left::tryComplete);
        return plane.routing();
    }

    /** Can be computed only with the cluster's id and secret. */
    private String peerToken() {
        return PeerToken.of(metadata.view().clusterId(), options.clusterSecret());
    }

    private NodeReports.Server server() {
        return new NodeReports.Server(
                WalrusVersion.current(),
                metadata.holder().storeId(),
                options.frameBytesMax(),
                FrameParser.MARGIN_BYTES,
                ConfiguredListeners.serveKafka(options) ? memory.recordBytesMax() : 0,
                Arrays.stream(Verb.values()).map(Verb::name).toList());
    }

    private Future<Void> openClientPort() {
        Limits limits = plane.observed().limits();
        double connectionsMax = PartOptions.protocol(options).connectionsMax();
        limits.watch(Limit.CONNECTIONS, () -> clientConnections.open() / connectionsMax);
        limits.watch(Limit.OPEN_FILES, OpenFiles::usedRatio);
        limits.watch(Limit.MEMORY_MAPS, Wal::mappingsUsedRatio);
        console.serving(plane.observed(), scheduler);
        ReplicaSentence.adviceFor(metadata.view())
                .ifPresent(advice -> LOG.log(System.Logger.Level.WARNING, advice));
        var open =
                new ProtocolVerticle.Services(
                        plane.requests().dataPlane(),
                        plane.verbs(),
                        new NodeReports(server(), console.status()),
                        console.queries(),
                        membership,
                        access,
                        quotas,
                        peerToken()::equals,
                        memory,
                        new BatchChecks(metadata::view, options.frameBytesMax(), memory),
                        store::offload,
                        Upgrades.guard(metadata));
        return services.tryComplete(open)
                ? listenForClients(open)
                : Future.failedFuture(stoppedEarly());
    }

    private Future<Void> openKafkaPort() {
        var node =
                new KafkaFrontEnd.Node(
                        metadata.holder(),
                        plane.requests(),
                        Upgrades.guard(metadata),
                        metadata::liveNodes,
                        store.sickNodes(),
                        this::leaselessNanos,
                        scheduler,
                        memory,
                        leasedWrites,
                        access,
                        quotas,
                        clientConnections,
                        metadata::status,
                        new LogDirectory(
                                options.directory().toAbsolutePath().toString(),
                                metadata.holder(),
                                store));
        return kafka.open(node, this::listen);
    }

    private Future<Void> publishAddresses() {
        var publisher = new AddressPublisher(Upgrades.guard(metadata), scheduler, () -> isStopping);
        return Future.fromCompletionStage(
                publisher.publish(metadata.holder(), listeners.advertised()),
                vertx.getOrCreateContext());
    }

    /** Completes when the node has left its cluster because it was asked to. */
    public Future<Void> left() {
        return left.future();
    }

    /** See {@link LocalVerticle#drainStreams}. */
    public Future<Void> drainStreams() {
        LocalVerticle open = local;
        return open == null ? Future.succeededFuture() : open.drainStreams();
    }

    /**
     * Gives what this node leads to others, so that its end is a pause for writers and not a
     * failover. The future succeeds even if the handover fails or stalls.
     */
    public Future<Void> transferLeadership() {
        if (membership == null) {
            return Future.succeededFuture();
        }

        // Share consumers drop their acknowledgements once they see another leader.
        CompletionStage<Void> transferred =
                plane.requests()
                        .leaderPins()
                        .pauseAll(scheduler, SHARE_ACKS_MILLIS_MAX)
                        .thenCompose(paused -> membership.transferBeforeStop());
        return Future.fromCompletionStage(transferred, vertx.getOrCreateContext())
                .transform(ended -> awaitAtMost(DISMISS_MILLIS_MAX, kafka.dismissProducers()));
    }

    private Future<String> deployConsole(Deployable verticle, ThreadingModel model) {
        return parts.deploy(outOfMemory.watched(verticle), model, NodeParts.Stage.CONSOLE);
    }

    /** Stops all that was started, and then fails with the first failure, if any. */
    public Future<Void> stop() {
        MemoryAudit.beforeStop(memory);
        isStopping = true;
        services.tryFail("the node is stopping");
        if (routing != null) {
            routing.stopWaiting();
        }
        security.stop();
        outOfMemory.stop();
        vertx.cancelTimer(diskTimer);
        Future<Void> returned = awaitAtMost(SHARE_RETURN_MILLIS_MAX, kafka.closeShareSessions());
        return parts.stop(NodeParts.Stage.SERVICES)
                .eventually(() -> returned)
                .eventually(this::quiesceCursors)
                .eventually(this::stopMaintenance)
                .eventually(() -> parts.stop(NodeParts.Stage.CONSOLE))
                .eventually(() -> parts.stop(NodeParts.Stage.LISTENERS))
                .eventually(blockedStart::close)
                .eventually(listeners::release)
                .eventually(kafka::close)
                .eventually(() -> parts.stop(NodeParts.Stage.ROUTING))
                .eventually(this::flushCatalogs)
                .eventually(this::stopRemoteStore)
                .eventually(this::stopAudit)
                .eventually(this::stopMetadata)
                .eventually(() -> parts.stop(NodeParts.Stage.STORAGE))
                .eventually(parts::unlink)
                .andThen(stopped -> scheduler.close());
    }

    private Future<Void> flushCatalogs() {
        return plane == null
                ? Future.succeededFuture()
                : awaitAtMost(CATALOG_FLUSH_MILLIS_MAX, plane.flushCatalogs());
    }

    private Future<Void> stopRemoteStore() {
        if (store != null) {
            store.remote().close();
        }
        return awaitAtMost(STORE_STOP_MILLIS_MAX, storeThreads.stop());
    }

    private Future<Void> stopAudit() {
        return awaitAtMost(AUDIT_FLUSH_MILLIS_MAX, access.audit().flush())
                .andThen(flushed -> auditThread.close());
    }

    /** A store or a disk that hangs must not keep the node from stopping. */
    private Future<Void> awaitAtMost(long millis, CompletionStage<?> stopped) {
        Context context = vertx.getOrCreateContext();
        return ContextTimers.within(context, millis, Future.fromCompletionStage(stopped, context))
                .mapEmpty();
    }

    private Future<Void> quiesceCursors() {
        return routing == null ? Future.succeededFuture() : routing.quiesceCursors();
    }

    private Future<Void> stopMaintenance() {
        return routing == null ? Future.succeededFuture() : routing.stopMaintenance();
    }

    /** A start in progress must be cancelled, or it would go on without end. */
    private Future<Void> stopMetadata() {
        return starting.otherwiseEmpty()
                .compose(
                        started ->
                                started == null
                                        ? Future.succeededFuture()
                                        : Future.fromCompletionStage(
                                                started.close(), vertx.getOrCreateContext()));
    }

    /** Known as soon as the node routes; before, and after its end, nobody is asked. */
    public Optional<DataPlaneWiring> dataPlane() {
        return services.future().succeeded() && !isStopping ? Optional.of(plane) : Optional.empty();
    }

    Optional<ObservedParts> observed() {
        return dataPlane().map(DataPlaneWiring::observed);
    }

    Optional<PeerLinks> peers() {
        return routing == null ? Optional.empty() : routing.peers();
    }

    /** Returns the default listener's client port, or 0 while it has none. */
    public int clientPort() {
        return Math.max(0, listeners.clientPortOf(""));
    }

    public RaftMetadata metadata() {
        return metadata;
    }

    public SegmentStore store() {
        return store;
    }
}
