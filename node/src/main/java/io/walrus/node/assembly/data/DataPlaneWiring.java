package io.walrus.node.assembly.data;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.MemberGossip;
import io.walrus.node.adapter.membership.RaftMembershipChanges;
import io.walrus.node.adapter.spi.AdapterParts;
import io.walrus.node.adapter.verb.BackupHandlers;
import io.walrus.node.adapter.verb.CommitHandlers;
import io.walrus.node.adapter.verb.FlushHandlers;
import io.walrus.node.adapter.verb.GroupHandlers;
import io.walrus.node.adapter.verb.Losses;
import io.walrus.node.adapter.verb.NamedCursorHandlers;
import io.walrus.node.adapter.verb.NativeVerbs;
import io.walrus.node.adapter.verb.OffsetHandlers;
import io.walrus.node.adapter.verb.OwnershipHandlers;
import io.walrus.node.adapter.verb.Previews;
import io.walrus.node.adapter.verb.ReadHandlers;
import io.walrus.node.adapter.verb.ReplicaHandlers;
import io.walrus.node.adapter.verb.RetentionHandlers;
import io.walrus.node.adapter.verb.ScrubHandlers;
import io.walrus.node.adapter.verb.SetAsideHandlers;
import io.walrus.node.adapter.verb.SharedCursorHandlers;
import io.walrus.node.adapter.verb.StopHandlers;
import io.walrus.node.adapter.verb.TopicHandlers;
import io.walrus.node.adapter.verb.TransactionHandlers;
import io.walrus.node.adapter.verb.VerbTable;
import io.walrus.node.adapter.verb.WaitHandlers;
import io.walrus.node.adapter.verb.WholeTopicTakes;
import io.walrus.node.observe.health.ObservedParts;
import io.walrus.node.operation.append.AppendRouter;
import io.walrus.node.operation.append.FlushLinks;
import io.walrus.node.operation.append.FormerLeader;
import io.walrus.node.operation.append.PartitionTransactions;
import io.walrus.node.operation.backup.BackupPauses;
import io.walrus.node.operation.backup.BackupReads;
import io.walrus.node.operation.backup.Restores;
import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.cursor.CursorBounds;
import io.walrus.node.operation.cursor.CursorRepair;
import io.walrus.node.operation.cursor.CursorSkip;
import io.walrus.node.operation.cursor.Delegations;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.kafkagroup.CommittedOffsets;
import io.walrus.node.operation.plane.ReaderPositions;
import io.walrus.node.operation.routed.EntryProbe;
import io.walrus.node.operation.routed.GroupNode;
import io.walrus.node.operation.routed.GrowthEnds;
import io.walrus.node.operation.routed.LongPolls;
import io.walrus.node.operation.routed.RoutedDataPlane;
import io.walrus.node.operation.routed.RoutedGroups;
import io.walrus.node.operation.routed.RoutedKafkaGroups;
import io.walrus.node.operation.routed.RoutedOffsets;
import io.walrus.node.operation.routed.RoutedQueues;
import io.walrus.node.operation.routed.RoutedReads;
import io.walrus.node.operation.routed.RoutedRemovals;
import io.walrus.node.operation.routed.TopicDeletions;
import io.walrus.node.operation.routed.TrimLimits;
import io.walrus.node.operation.topic.ChangeWarnings;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.operation.transaction.TransactionLinks;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.Router;
import io.walrus.node.routing.RoutingOptions;
import io.walrus.node.routing.RoutingVerticle;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.segment.AbandonedSegments;
import io.walrus.node.segment.LeadershipTransfer;
import io.walrus.node.segment.PlacementCandidates;
import io.walrus.node.segment.RemovedSegments;
import io.walrus.node.segment.ReplacedLeaders;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.SegmentOpener;
import io.walrus.node.segment.SegmentReconciler;
import io.walrus.node.segment.compaction.Cleaner;
import io.walrus.node.segment.compaction.CleanerNode;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.drain.Drain;
import io.walrus.node.segment.drain.NodeMonitor;
import io.walrus.node.segment.read.EntryCounter;
import io.walrus.node.segment.read.KeyReads;
import io.walrus.node.segment.read.SegmentDumps;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.segment.replica.BalanceOptions;
import io.walrus.node.segment.replica.DeletionQueue;
import io.walrus.node.segment.replica.Rebalancer;
import io.walrus.node.segment.replica.ReplicaMonitor;
import io.walrus.node.segment.replica.Replication;
import io.walrus.node.segment.replica.SegmentPacker;
import io.walrus.node.segment.replica.UnreplicatedSegments;
import io.walrus.node.segment.retention.DelayedSeals;
import io.walrus.node.segment.retention.NodeSurvey;
import io.walrus.node.segment.retention.Readers;
import io.walrus.node.segment.retention.RecentSkips;
import io.walrus.node.segment.retention.RetentionMonitor;
import io.walrus.node.segment.retention.SegmentRemoval;
import io.walrus.node.segment.retention.TopicSizes;
import io.walrus.node.segment.scrub.ScrubOptions;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.node.segment.tiering.ObjectScrub;
import io.walrus.node.segment.tiering.StoreRegistration;
import io.walrus.node.segment.tiering.TieringNode;
import io.walrus.node.segment.tiering.TieringWork;
import io.walrus.node.segment.tiering.WitnessLinks;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.write.WriteGate;
import io.walrus.node.task.AppendLoad;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits;
import io.walrus.node.task.Maintenance;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stalls;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Creates and connects everything between a node's connections and its store. Each user receives a
 * record of the parts that it needs. Any thread may call; nothing blocks.
 */
public final class DataPlaneWiring {

    private final MetadataService metadata;
    private final SegmentStore store;

    private final Rollover rollover;
    private final TieringWork tiering;
    private final RoutedQueues queues;
    private final RoutedRemovals removals;
    private final WaitHandlers waits;
    private final Router router;
    private final NativeVerbs verbs;
    private final AdapterParts requests;
    private final ObservedParts observed;
    private final RaftMembershipChanges.Parts membership;
    private final RoutingVerticle.Parts routing;

    /**
     * @param self this node's identity in leases and seals
     * @param gate says whether this node holds the lease of a segment
     * @param liveNodes the nodes that may be given a segment
     * @param leaselessNanos the time since this node's lease expired; negative while it has one
     * @param disk measures this node's disk; it may block
     */
    public DataPlaneWiring(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            MemberGossip gossip,
            WriteGate gate,
            RoutingOptions options,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier leaselessNanos,
            Scheduler scheduler,
            NodeMemory memory,
            BalanceOptions balance,
            Supplier<DiskUsage> disk,
            CleanerOptions cleaning,
            ScrubOptions scrubbing) {
        this.metadata = metadata;
        this.store = store;
        var limits = new Limits();
        var stalls = new Stalls(scheduler);
        var waiters = new Waiters(scheduler);
        LongSupplier clockNanos = scheduler::nanoTime;

        store.openRemoteReads(metadata, memory.budget(NodeMemory.Use.READ_AHEAD));
        peers.preferLive(liveNodes);
        peers.followLevel(() -> metadata.view().featureLevel());
        var reads = new SegmentReader(self, metadata, store, peers);
        var participants =
                new Participants(
                        metadata,
                        () -> requests().transactions(),
                        store::syncAcknowledged,
                        scheduler);
        var appends =
                new AppendRouter(self, metadata, store, peers, waiters, participants, clockNanos);
        PartitionTransactions partitionTransactions = appends.transactions();
        var warnings = new ChangeWarnings(this::endOf);
        var candidates = new PlacementCandidates(metadata, liveNodes, store.sickNodes());
        var changes =
                new TopicChanges(
                        metadata,
                        candidates,
                        store.sickNodes(),
                        options.topicsMax(),
                        scheduler,
                        warnings);
        this.router =
                new Router(
                        self.nodeId(),
                        metadata,
                        peers,
                        appends::submit,
                        waiters,
                        memory,
                        this::hurry,
                        options,
                        scheduler);
        var topicReads = new TopicReads(reads);
        var counter = new EntryCounter(topicReads, scheduler);
        var dataPlane =
                new RoutedDataPlane(
                        router, metadata, changes, counter, this::queues, this::removals);
        var losses = new Losses(metadata);

        var replication =
                new Replication(
                        self,
                        metadata,
                        store,
                        peers,
                        liveNodes,
                        scheduler,
                        stalls,
                        memory.budget(NodeMemory.Use.REPLICATION));
        var cursors = new SharedCursors(metadata, replication, gate, topicReads, options.reads());
        this.rollover =
                new Rollover(self, metadata, store, cursors, replication, candidates, stalls);
        var transfer =
                new LeadershipTransfer(self, metadata, rollover, this::isWritable, candidates);
        var groupNode = new GroupNode(dataPlane, metadata, rollover, reads, store);
        var coordinators = new CoordinatorRuntime(self, metadata, groupNode, scheduler);
        limits.watch(Limit.PRODUCER_MEMORY, store.producerMemory()::usedRatio);
        limits.watch(coordinators::measure);
        limits.watch(changes::measure);
        var transactions =
                new Transactions(
                        new TransactionLinks(router),
                        dataPlane,
                        metadata,
                        coordinators,
                        scheduler,
                        store.clock()::latestMillis);
        var committedOffsets =
                new CommittedOffsets(
                        coordinators, self.nodeId(), metadata, liveNodes, participants);
        participants.register(TopicKind.KAFKA_OFFSETS, committedOffsets);
        var survey =
                new NodeSurvey(
                        self.nodeId(), metadata, store, peers, liveNodes, store.clock(), disk);
        var groups =
                new Groups(
                        coordinators,
                        participants,
                        metadata,
                        groupNode,
                        memory.budget(NodeMemory.Use.READ_AHEAD),
                        memory.groups(),
                        scheduler,
                        store.clock()::agreedMillis);

        var sizes = new TopicSizes(self, metadata, store, peers);
        var positions = new ReaderPositions(dataPlane, metadata);
        var skips = new RecentSkips(topicReads, scheduler);
        var readers =
                new Readers(
                        cursors::position,
                        positions::ofGroups,
                        positions::ofKafkaGroups,
                        skips::skipHoles);

        var monitor =
                new NodeMonitor(
                        self,
                        metadata,
                        gossip,
                        peers,
                        store,
                        liveNodes,
                        leaselessNanos,
                        appends::appendCount,
                        scheduler);
        replication.timeWritesBy(monitor::confirmed);
        var drain = new Drain(self.nodeId(), metadata, store, transfer, monitor);
        var rebalancer =
                new Rebalancer(
                        self,
                        metadata,
                        store,
                        replication,
                        rollover,
                        liveNodes,
                        survey::disks,
                        scheduler,
                        balance);
        store.packed().featureLevel(() -> metadata.view().featureLevel());
        store.packed()
                .smallBlocksIf(
                        topic ->
                                topic.knownIn(metadata.view())
                                        .filter(known -> known.keys().isIndexed())
                                        .isPresent());
        store.chargeTo(memory);
        var load = new AppendLoad(scheduler, store::appendedBytes, store.saturation()::isSaturated);
        var packer =
                new SegmentPacker(
                        self,
                        metadata,
                        store,
                        replication.packingPeers(),
                        memory.budget(NodeMemory.Use.BACKGROUND),
                        load);

        var tieringNode =
                new TieringNode(
                        self,
                        metadata,
                        store,
                        liveNodes,
                        appends::checkpointProducers,
                        load,
                        memory.budget(NodeMemory.Use.BACKGROUND),
                        scheduler);
        var objectScrub = new ObjectScrub(tieringNode, scrubbing.bytesPerSecond());
        var scrubber =
                new Scrubber(
                        self,
                        metadata,
                        store,
                        load,
                        replication.comparison(),
                        objectScrub,
                        scrubbing);
        var deletions =
                new DeletionQueue(
                        store,
                        scheduler,
                        () -> metadata.view().traitsOf(self.nodeId()).isNearlyFull());
        var removal = new SegmentRemoval(metadata, appends::saveProducersBefore, scheduler);
        var retention =
                new RetentionMonitor(
                        self,
                        metadata,
                        sizes,
                        readers,
                        rollover,
                        removal,
                        deletions,
                        survey,
                        store.failingWork(),
                        scheduler);

        var dumps = new SegmentDumps(metadata, reads);
        var witnesses =
                new WitnessLinks(
                        self.nodeId(), metadata, store.remote(), peers::askNode, scheduler);
        this.tiering = new TieringWork(tieringNode, witnesses, cleaning.old(), this::pausedMillis);
        var cleaner =
                new Cleaner(
                        new CleanerNode(
                                self,
                                metadata,
                                store,
                                reads,
                                dumps,
                                replication,
                                survey,
                                liveNodes,
                                sizes,
                                new Readers(
                                        positions::ofSharedCursor,
                                        positions::ofGroups,
                                        positions::ofKafkaGroups,
                                        skips::skipHoles),
                                positions::placesInUse,
                                appends::checkpointProducers,
                                tiering.uploadedSegments(),
                                load,
                                memory.budget(NodeMemory.Use.BACKGROUND),
                                scheduler),
                        cleaning);

        var watches =
                new Watches(
                        self.nodeId(),
                        metadata,
                        peers,
                        scheduler,
                        waiters,
                        (place, millis, ended) -> waits().serveWatch(place, millis, ended));

        var restores =
                new Restores(
                        self, metadata, store, deletions, peers, candidates, changes.topicsMax());
        var longPolls =
                new LongPolls(
                        new EntryProbe(self, metadata, store, peers, cursors, watches, topicReads),
                        rollover,
                        groups,
                        router.failing(),
                        waiters,
                        scheduler);
        limits.watch(Limit.WAITING_READS, longPolls::usedRatio);
        var delegations =
                new Delegations(
                        metadata,
                        router,
                        dataPlane,
                        coordinators,
                        scheduler,
                        store.syncsEachAppend());
        var bounds = new CursorBounds(reads::endOf);
        var offsets = new RoutedOffsets(metadata, reads, counter, store.writers());
        var trims = new TrimLimits(metadata, dataPlane, transactions, partitionTransactions);
        var topicDeletions = new TopicDeletions(metadata, changes, router, scheduler);
        var routedGroups =
                new RoutedGroups(
                        metadata, changes, topicDeletions, groups, bounds, router.lookup());
        this.queues = new RoutedQueues(router, metadata, routedGroups, waiters, watches, scheduler);
        limits.watch(Limit.WAITING_TAKES, queues::usedRatio);
        this.removals =
                new RoutedRemovals(router, metadata, topicDeletions, retention, offsets, trims);
        var routedReads = new RoutedReads(metadata, reads, transactions, dataPlane);
        var named = new NamedCursors(metadata, bounds, delegations);
        var kafkaGroups =
                new RoutedKafkaGroups(
                        metadata, committedOffsets, router, dataPlane, store.clock()::latestMillis);
        this.waits = new WaitHandlers(metadata, longPolls, watches);
        var registration =
                new StoreRegistration(self.nodeId(), metadata, store.remote(), scheduler);

        var groupHandlers = new GroupHandlers(groups, routedGroups, queues, router, clockNanos);
        var stops = new StopHandlers(self, metadata, peers, cursors, liveNodes);
        var former = new FormerLeader(self.nodeId(), metadata, rollover.pins(), peers, scheduler);
        var flushes =
                new FlushLinks(
                        self.nodeId(),
                        metadata,
                        rollover.pins(),
                        former,
                        peers,
                        liveNodes,
                        store.sickNodes(),
                        scheduler);
        var keyReads = new KeyReads(self.nodeId(), metadata, store, reads, peers);
        var table = new VerbTable(router.routes());
        table.fill(
                waits,
                losses,
                new ReadHandlers(metadata, store.reads(), keyReads, reads, dumps, routedReads),
                new OffsetHandlers(offsets),
                new SharedCursorHandlers(cursors, new CursorSkip(metadata, cursors, reads, bounds)),
                stops,
                new FlushHandlers(flushes),
                new NamedCursorHandlers(named, delegations),
                groupHandlers,
                new CommitHandlers(kafkaGroups),
                new TransactionHandlers(
                        transactions,
                        participants,
                        partitionTransactions,
                        dataPlane,
                        named,
                        scheduler),
                new TopicHandlers(dataPlane, store, rollover, changes, removals),
                new RetentionHandlers(metadata, changes, retention, removals, sizes),
                new Previews(metadata, router, dataPlane, trims, cleaner::preview, scheduler),
                new ReplicaHandlers(replication.requests(), packer, waiters, watches),
                new ScrubHandlers(metadata, peers, scrubber, scheduler),
                new OwnershipHandlers(registration, witnesses),
                new SetAsideHandlers(metadata, store.setAside()),
                new BackupHandlers(
                        new BackupReads(metadata, reads, cursors, named, partitionTransactions),
                        dumps,
                        new BackupPauses(
                                self, metadata, peers, cleaner::pause, transactions::pauseCommits),
                        restores));
        this.verbs =
                new NativeVerbs(
                        router,
                        metadata,
                        table,
                        waits,
                        new WholeTopicTakes(dataPlane, queues, metadata, clockNanos));

        var replicaMonitor =
                new ReplicaMonitor(self, metadata, replication, rollover, liveNodes, clockNanos);
        var removed = new RemovedSegments(store, replication, deletions, clockNanos);
        var reconciler = new SegmentReconciler(self, store, rollover, replication, removed);
        store.writers()
                .onDemand(
                        new SegmentOpener(
                                self,
                                metadata,
                                store,
                                rollover,
                                replication,
                                reconciler,
                                topic -> waiters.isAwaited(Waiters.Event.RECOVERY, topic)));
        var maintenance = new Maintenance(metadata);
        maintenance.addMonitor(() -> peers.keepOnly(metadata.view().nodes().values()));
        maintenance.add(new AbandonedSegments(metadata));
        maintenance.add(retention);
        maintenance.add(new DelayedSeals(self, metadata, store.failingWork(), store.clock()));
        maintenance.add(cleaner);
        maintenance.add(groups);
        maintenance.add(coordinators);
        maintenance.add(participants);
        maintenance.add(reconciler);
        maintenance.add(cursors);
        maintenance.add(rollover);
        maintenance.add(former);
        maintenance.add(removed);
        maintenance.add(store.keys());
        maintenance.add(keyReads.indexer());
        maintenance.add(transfer);
        maintenance.add(monitor);
        maintenance.add(
                new ReplacedLeaders(
                        leader -> {
                            peers.giveUpOn(leader.node());
                            monitor.onTakeover(leader);
                        }));
        maintenance.add(drain);
        maintenance.add(new UnreplicatedSegments(self, metadata, rollover));
        maintenance.add(replicaMonitor);
        maintenance.add(replication.unsureReplicas());
        maintenance.add(rebalancer);
        maintenance.add(packer);
        maintenance.add(scrubber);
        maintenance.add(tiering);
        maintenance.add(registration);
        maintenance.add(new CursorRepair(metadata, store.cursors(), dataPlane));
        maintenance.add(stalls);
        maintenance.add(appends);
        maintenance.add(new GrowthEnds(self.nodeId(), metadata, offsets));
        // Waiting requests retry once the parts above have seen a change.
        maintenance.add(waiters);
        maintenance.add(restores);
        // Its stop fails whatever waits for a replica, so the parts that would retry stop first.
        maintenance.add(replication);

        store.whenDamaged(replicaMonitor::onDamage);
        store.reads().agreedCount(this::countOf);
        store.replicas()
                .savings()
                .whenAllowed(() -> metadata.view().featureLevel() >= FeatureLevel.SAFEGUARDS);
        store.replicas()
                .savings()
                .recordedSizes(
                        segment -> segment.knownIn(metadata.view()).flatMap(SegmentMetadata::size));
        store.reads().checkpoints(this::checkpointOf);
        store.writers()
                .whenAcked(
                        topic -> {
                            waiters.signal(Waiters.Event.ENTRIES, topic.name());
                            retention.onAppended(topic.name());
                        });

        this.requests =
                new AdapterParts(
                        dataPlane,
                        transactions,
                        partitionTransactions,
                        committedOffsets,
                        warnings,
                        topicReads,
                        store.packed().descriptions().cache(),
                        waiters,
                        watches,
                        router.failing(),
                        store.clock(),
                        survey,
                        limits,
                        rollover.pins(),
                        flushes);
        this.observed =
                new ObservedParts(
                        stalls,
                        limits,
                        router.failing(),
                        survey,
                        replication,
                        rebalancer,
                        packer,
                        cleaner,
                        scrubber,
                        coordinators,
                        groups,
                        transactions,
                        named,
                        store.keys());
        this.membership =
                new RaftMembershipChanges.Parts(drain, transfer, replication, losses, store);
        this.routing = new RoutingVerticle.Parts(maintenance, waiters, stops::quiesce);
    }

    public NativeVerbs verbs() {
        return verbs;
    }

    public Router router() {
        return router;
    }

    public AdapterParts requests() {
        return requests;
    }

    public ObservedParts observed() {
        return observed;
    }

    public RaftMembershipChanges.Parts membership() {
        return membership;
    }

    public RoutingVerticle.Parts routing() {
        return routing;
    }

    /** See {@link TieringWork#flushCatalogs}. */
    public CompletionStage<Void> flushCatalogs() {
        return tiering.flushCatalogs();
    }

    /** Seals a segment that this node leads and gives its topic the next one. */
    public CompletionStage<Void> rollOver(StoredSegment segment) {
        return rollover.start(segment);
    }

    /** These are created after the data plane, because they use it for other partitions. */
    private RoutedQueues queues() {
        return queues;
    }

    private RoutedRemovals removals() {
        return removals;
    }

    private WaitHandlers waits() {
        return waits;
    }

    private CompletionStage<Long> endOf(StoredTopic partition) {
        return requests.dataPlane().offsets(partition).thenApply(OffsetRange::end);
    }

    private void hurry(String partition) {
        rollover.hurry(partition);
    }

    /** The count of a given-up segment says nothing about the copy of a store that has returned. */
    private OptionalLong countOf(StoredSegment segment) {
        return segment.knownIn(metadata.view())
                .filter(known -> !known.isGivenUp())
                .map(SegmentMetadata::count)
                .orElse(OptionalLong.empty());
    }

    private boolean isWritable(SegmentId segment) {
        return StoredSegment.find(metadata.view(), segment)
                .filter(store.writers()::isWritable)
                .isPresent();
    }

    private Optional<TransactionCheckpoint> checkpointOf(StoredSegment segment) {
        ClusterMetadata view = metadata.view();
        return segment.knownIn(view)
                .flatMap(known -> segment.topic().knownIn(view))
                .flatMap(TopicMetadata::transactions);
    }

    /** The cleaner is created after tiering, which writes its manifests. */
    private long pausedMillis(StoredTopic partition) {
        return observed.cleaner().pausedMillis(partition);
    }
}
