package io.walrus.node.assembly.data;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.adapter.verb.BackupHandlers;
import io.walrus.node.adapter.verb.CommitHandlers;
import io.walrus.node.adapter.verb.GroupHandlers;
import io.walrus.node.adapter.verb.Losses;
import io.walrus.node.adapter.verb.NamedCursorHandlers;
import io.walrus.node.adapter.verb.NativeVerbs;
import io.walrus.node.adapter.verb.OffsetHandlers;
import io.walrus.node.adapter.verb.OwnershipHandlers;
import io.walrus.node.adapter.verb.Previews;
import io.walrus.node.adapter.verb.ReadHandlers;
import io.walrus.node.adapter.verb.ReplicaHandlers;
import io.walrus.node.adapter.verb.RequestHandlers;
import io.walrus.node.adapter.verb.RetentionHandlers;
import io.walrus.node.adapter.verb.ScrubHandlers;
import io.walrus.node.adapter.verb.SetAsideHandlers;
import io.walrus.node.adapter.verb.SharedCursorHandlers;
import io.walrus.node.adapter.verb.TopicHandlers;
import io.walrus.node.adapter.verb.TransactionHandlers;
import io.walrus.node.adapter.verb.VerbTable;
import io.walrus.node.adapter.verb.WaitHandlers;
import io.walrus.node.operation.append.AppendRouter;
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
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.ReaderPositions;
import io.walrus.node.operation.routed.EntryProbe;
import io.walrus.node.operation.routed.GroupNode;
import io.walrus.node.operation.routed.LongPolls;
import io.walrus.node.operation.routed.RoutedDataPlane;
import io.walrus.node.operation.routed.RoutedGroups;
import io.walrus.node.operation.routed.RoutedKafkaGroups;
import io.walrus.node.operation.routed.RoutedOffsets;
import io.walrus.node.operation.routed.RoutedReads;
import io.walrus.node.operation.routed.RoutedRemovals;
import io.walrus.node.operation.routed.TrimLimits;
import io.walrus.node.operation.topic.ChangeWarnings;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.operation.transaction.TransactionLinks;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.FailingRequests;
import io.walrus.node.routing.Router;
import io.walrus.node.routing.RoutingOptions;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.segment.AbandonedSegments;
import io.walrus.node.segment.Drain;
import io.walrus.node.segment.LeadershipTransfer;
import io.walrus.node.segment.RemovedSegments;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.SegmentOpener;
import io.walrus.node.segment.SegmentReconciler;
import io.walrus.node.segment.compaction.Cleaner;
import io.walrus.node.segment.compaction.CleanerNode;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.read.EntryCounter;
import io.walrus.node.segment.read.SegmentDumps;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.segment.replica.AppendLoad;
import io.walrus.node.segment.replica.BalanceOptions;
import io.walrus.node.segment.replica.DeletionQueue;
import io.walrus.node.segment.replica.Rebalancer;
import io.walrus.node.segment.replica.ReplicaMonitor;
import io.walrus.node.segment.replica.Replication;
import io.walrus.node.segment.replica.SegmentPacker;
import io.walrus.node.segment.replica.UnreplicatedSegments;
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
import io.walrus.node.storage.copy.SegmentCopy;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.storage.packed.PackReport;
import io.walrus.node.storage.write.WriteGate;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits;
import io.walrus.node.task.Maintenance;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stalls;
import io.walrus.report.RebalanceReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Creates and connects everything between a node's connections and its store. Requests enter
 * through {@link #dataPlane} and {@link #verbs}, and time and metadata changes through {@link
 * #maintenance}. The other methods serve operators. Any thread may call; nothing blocks.
 */
public final class DataPlaneWiring {

    private final MetadataService metadata;
    private final SegmentStore store;
    private final Stalls stalls;
    private final Limits limits = new Limits();

    private final Replication replication;
    private final Rollover rollover;
    private final LeadershipTransfer transfer;
    private final Drain drain;
    private final CoordinatorRuntime coordinators;
    private final Groups groups;
    private final Transactions transactions;
    private final PartitionTransactions partitionTransactions;
    private final CommittedOffsets committedOffsets;
    private final NodeSurvey survey;
    private final Rebalancer rebalancer;
    private final SegmentPacker packer;
    private final Cleaner cleaner;
    private final SegmentDumps dumps;
    private final Scrubber scrubber;
    private final RoutedDataPlane.Operations operations;
    private final WaitHandlers waits;
    private final RequestHandlers handlers;
    private final Router router;
    private final DataPlane dataPlane;
    private final NativeVerbs verbs;
    private final Losses losses;
    private final ChangeWarnings warnings;
    private final TopicReads topicReads;
    private final Waiters waiters;
    private final Watches watches;
    private final Maintenance maintenance;

    /**
     * @param self this node's identity in leases and seals
     * @param gate says whether this node holds the lease of a segment
     * @param liveNodes the nodes that may be given a segment
     * @param disk measures this node's disk; it may block
     */
    public DataPlaneWiring(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            WriteGate gate,
            RoutingOptions options,
            Supplier<Set<Integer>> liveNodes,
            Scheduler scheduler,
            NodeMemory memory,
            BalanceOptions balance,
            Supplier<DiskUsage> disk,
            CleanerOptions cleaning,
            ScrubOptions scrubbing) {
        this.metadata = metadata;
        this.store = store;
        this.stalls = new Stalls(scheduler);
        this.waiters = new Waiters(scheduler);
        LongSupplier clockNanos = scheduler::nanoTime;

        store.openRemoteReads(metadata, memory.budget(NodeMemory.Use.READ_AHEAD));
        var reads = new SegmentReader(self, metadata, store, peers);
        var participants = new Participants(metadata, this::transactions, scheduler);
        var appends =
                new AppendRouter(self, metadata, store, peers, waiters, participants, clockNanos);
        this.partitionTransactions = appends.transactions();
        this.warnings =
                new ChangeWarnings(
                        partition -> dataPlane().offsets(partition).thenApply(OffsetRange::end));
        var changes =
                new TopicChanges(metadata, liveNodes, options.topicsMax(), scheduler, warnings);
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
        this.topicReads = new TopicReads(reads);
        var counter = new EntryCounter(topicReads, scheduler);
        this.dataPlane = new RoutedDataPlane(router, metadata, changes, counter, this::operations);
        this.losses = new Losses(metadata);

        this.replication =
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
                new Rollover(self, metadata, store, cursors, replication, liveNodes, stalls);
        this.transfer =
                new LeadershipTransfer(self, metadata, rollover, this::isWritable, liveNodes);
        var groupNode = new GroupNode(dataPlane, metadata, rollover, reads, store.writers());
        this.coordinators = new CoordinatorRuntime(self, metadata, groupNode, scheduler);
        limits.watch(Limit.PRODUCER_MEMORY, store.producerMemory()::usedRatio);
        limits.watch(coordinators::measure);
        limits.watch(changes::measure);
        this.transactions =
                new Transactions(
                        new TransactionLinks(router, participants, partitionTransactions::status),
                        dataPlane,
                        metadata,
                        coordinators,
                        scheduler,
                        store.clock()::latestMillis);
        this.committedOffsets =
                new CommittedOffsets(
                        coordinators, self.nodeId(), metadata, liveNodes, participants);
        participants.register(TopicKind.KAFKA_OFFSETS, committedOffsets);
        this.groups =
                new Groups(
                        coordinators,
                        participants,
                        metadata,
                        groupNode,
                        memory.budget(NodeMemory.Use.READ_AHEAD),
                        memory.groups(),
                        scheduler,
                        store.clock()::latestMillis);

        var sizes = new TopicSizes(self, metadata, store, peers);
        var positions = new ReaderPositions(dataPlane, metadata);
        var skips = new RecentSkips(topicReads, scheduler);
        var readers =
                new Readers(
                        cursors::position,
                        positions::ofGroups,
                        positions::ofKafkaGroups,
                        skips::skipHoles);
        this.survey =
                new NodeSurvey(
                        self.nodeId(), metadata, store, peers, liveNodes, store.clock(), disk);
        this.drain = new Drain(metadata, store, transfer, survey::liveOthers, clockNanos);
        this.rebalancer =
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
        store.chargeTo(memory);
        var load = new AppendLoad(scheduler, store::appendedBytes);
        this.packer =
                new SegmentPacker(
                        self,
                        metadata,
                        store,
                        scheduler,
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
        this.scrubber =
                new Scrubber(self, metadata, store, scheduler, load, objectScrub, scrubbing);
        var deletions =
                new DeletionQueue(
                        store,
                        scheduler,
                        () -> metadata.view().traitsOf(self.nodeId()).isNearlyFull());
        var removal = new SegmentRemoval(metadata, appends::saveProducersBefore, scheduler);
        var retention =
                new RetentionMonitor(
                        self, metadata, sizes, readers, rollover, removal, deletions, survey,
                        scheduler);

        this.dumps = new SegmentDumps(metadata, reads);
        this.cleaner =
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
                                load,
                                memory.budget(NodeMemory.Use.BACKGROUND),
                                scheduler),
                        cleaning);

        this.watches =
                new Watches(
                        self.nodeId(),
                        metadata,
                        peers,
                        scheduler,
                        waiters,
                        (place, millis, ended) -> waits().serveWatch(place, millis, ended));

        var restores =
                new Restores(
                        self,
                        metadata,
                        store,
                        deletions,
                        peers,
                        changes::liveNodes,
                        changes.topicsMax());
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
        var offsets = new RoutedOffsets(metadata, reads, counter);
        var trims = new TrimLimits(metadata, dataPlane, transactions, partitionTransactions);
        this.operations =
                new RoutedDataPlane.Operations(
                        new RoutedReads(metadata, reads, transactions, dataPlane),
                        offsets,
                        longPolls,
                        cursors,
                        new NamedCursors(metadata, bounds, delegations),
                        sizes,
                        new RoutedRemovals(router, metadata, changes, retention, offsets, trims),
                        new RoutedGroups(metadata, changes, groups, bounds, router.lookup()),
                        new RoutedKafkaGroups(
                                metadata,
                                committedOffsets,
                                router,
                                dataPlane,
                                store.clock()::latestMillis));
        NamedCursors named = operations.named();
        this.waits = new WaitHandlers(metadata, longPolls, watches);
        var registration =
                new StoreRegistration(self.nodeId(), metadata, store.remote(), scheduler);
        var witnesses =
                new WitnessLinks(
                        self.nodeId(), metadata, store.remote(), peers::askNode, scheduler);
        var table = new VerbTable();
        this.handlers = new RequestHandlers(router, table);
        table.fill(
                waits,
                losses,
                new ReadHandlers(metadata, store.reads(), reads, dumps, operations.reads()),
                new OffsetHandlers(offsets),
                new SharedCursorHandlers(cursors, new CursorSkip(metadata, cursors, reads, bounds)),
                new NamedCursorHandlers(named, delegations),
                new GroupHandlers(
                                metadata,
                                groups,
                                operations.groups(),
                                waiters,
                                watches,
                                handlers,
                                clockNanos)
                        .watchedBy(limits),
                new CommitHandlers(operations.kafka()),
                new TransactionHandlers(
                        transactions,
                        participants,
                        partitionTransactions,
                        dataPlane,
                        named,
                        scheduler),
                new TopicHandlers(dataPlane, store, rollover, changes, operations.removals()),
                new RetentionHandlers(metadata, changes, retention, operations.removals(), sizes),
                new Previews(metadata, handlers, dataPlane, trims, cleaner::preview, scheduler),
                new ReplicaHandlers(replication.requests(), waiters, watches),
                new ScrubHandlers(metadata, peers, scrubber, scheduler),
                new OwnershipHandlers(registration, witnesses),
                new SetAsideHandlers(metadata, store.setAside()),
                new BackupHandlers(
                        new BackupReads(metadata, reads, cursors, named, partitionTransactions),
                        dumps,
                        new BackupPauses(
                                self, metadata, peers, cleaner::pause, transactions::pauseCommits),
                        restores));
        this.verbs = new NativeVerbs(router, metadata, handlers, waits);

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
        var tiering =
                new TieringWork(tieringNode, witnesses, cleaning.old(), cleaner::pausedMillis);
        this.maintenance = new Maintenance(metadata);
        maintenance.addMonitor(() -> peers.keepOnly(metadata.view().nodes().values()));
        maintenance.add(new AbandonedSegments(metadata));
        maintenance.add(retention);
        maintenance.add(cleaner);
        maintenance.add(groups);
        maintenance.add(coordinators);
        maintenance.add(participants);
        maintenance.add(reconciler);
        maintenance.add(cursors);
        maintenance.add(rollover);
        maintenance.add(removed);
        maintenance.add(transfer);
        maintenance.add(drain);
        maintenance.add(new UnreplicatedSegments(self, metadata, rollover));
        maintenance.add(replicaMonitor);
        maintenance.add(rebalancer);
        maintenance.add(packer);
        maintenance.add(scrubber);
        maintenance.add(tiering);
        maintenance.add(registration);
        maintenance.add(new CursorRepair(metadata, store.cursors(), dataPlane));
        maintenance.add(stalls);
        maintenance.add(appends);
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
    }

    public DataPlane dataPlane() {
        return dataPlane;
    }

    public Transactions transactions() {
        return transactions;
    }

    /** The transactions in the partitions that this node leads. */
    public PartitionTransactions partitionTransactions() {
        return partitionTransactions;
    }

    /** Returns the named cursors of a partition, with their latest commits. */
    public CompletionStage<Map<String, CursorPosition>> namedCursors(TopicMetadata partition) {
        return operations.named().positions(partition);
    }

    public SharedCursors cursors() {
        return operations.shared();
    }

    public ChangeWarnings warnings() {
        return warnings;
    }

    public NativeVerbs verbs() {
        return verbs;
    }

    /** Gives up missing segments. */
    public Losses losses() {
        return losses;
    }

    /** The partitions on which the requests of this node's clients keep failing. */
    public FailingRequests failingRequests() {
        return router.failing();
    }

    public Router router() {
        return router;
    }

    public TopicReads reads() {
        return topicReads;
    }

    public DescriptionCache descriptions() {
        return store.packed().descriptions().cache();
    }

    public Waiters waiters() {
        return waiters;
    }

    public Watches watches() {
        return watches;
    }

    public Maintenance maintenance() {
        return maintenance;
    }

    /** What this node knows about the clocks and disks of the cluster. */
    public NodeSurvey survey() {
        return survey;
    }

    /** This node's progress in rebalancing. */
    public RebalanceReport rebalancing() {
        return rebalancer.report();
    }

    /** What this node has compressed. */
    public PackReport packing() {
        return packer.report();
    }

    /** Compacts the partitions that fall to this node. */
    public Cleaner cleaner() {
        return cleaner;
    }

    public Scrubber scrubber() {
        return scrubber;
    }

    public CoordinatorRuntime coordinators() {
        return coordinators;
    }

    /** The groups whose coordinator this node is. */
    public Groups groups() {
        return groups;
    }

    public ClusterClock clock() {
        return store.clock();
    }

    /** The state of the Kafka groups that this node coordinates. */
    public CommittedOffsets committedOffsets() {
        return committedOffsets;
    }

    /** Seals a segment that this node leads and gives its topic the next one. */
    public CompletionStage<Void> rollOver(StoredSegment segment) {
        return rollover.start(segment);
    }

    /**
     * Moves the leadership of all topics to other nodes, including topics that this node becomes
     * leader of meanwhile; completes when it leads none, or when no other node can take over.
     * Writers see a pause, as at any rollover.
     */
    public CompletionStage<Void> transferLeadership() {
        return transfer.begin();
    }

    /** Keeps new segments away from this node; see {@link Drain#request}. */
    public CompletionStage<Void> drain() {
        return drain.request();
    }

    /** Ends {@link #drain} and {@link #transferLeadership}, unless this node cannot write. */
    public CompletionStage<Void> undrain() {
        return drain.undo();
    }

    /** Whether this node leads no open segment, by its current metadata. */
    public boolean leadsNothing() {
        return transfer.ledHere(metadata.view()).isEmpty();
    }

    /** Starts or resumes copying the segments that other nodes need before this one may leave. */
    public CompletionStage<Void> copyToOthers() {
        return replication.copyToOthers();
    }

    /** How many segments have to be copied before this node may leave. */
    public long segmentsToCopy() {
        return replication.toCopy();
    }

    /** The segments that are being copied to this node. */
    public List<SegmentCopy> copying() {
        return replication.copying();
    }

    /** The followers that lag in an open segment; empty unless this node leads it. */
    public List<Integer> lagging(StoredSegment segment) {
        return replication.lagging(segment);
    }

    /** The open segments of this node in which a follower lags. */
    public List<StoredSegment> laggingSegments() {
        return replication.laggingSegments();
    }

    /** This node's seals, copies and rollovers that make no progress, longest first. */
    public List<Stalls.Stall> stalls() {
        return stalls.stalled();
    }

    public Limits limits() {
        return limits;
    }

    /** Whether a segment that this node holds has no readable entries. */
    public boolean isEmpty(TopicMetadata topic, SegmentMetadata segment) {
        return store.reads().readableCount(StoredSegment.of(topic, segment.number())) == 0;
    }

    public RequestHandlers handlers() {
        return handlers;
    }

    /** The operations are created last, because they send their own requests through the router. */
    private RoutedDataPlane.Operations operations() {
        return operations;
    }

    private WaitHandlers waits() {
        return waits;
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
}
