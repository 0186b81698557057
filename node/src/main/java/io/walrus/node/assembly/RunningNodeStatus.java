package io.walrus.node.assembly;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.metadata.raft.lifecycle.StatusReader;
import io.walrus.node.NodeOptions;
import io.walrus.node.observe.WalrusVersion;
import io.walrus.node.observe.health.DiskForecast;
import io.walrus.node.observe.health.DiskOutlook;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.NodeCondition;
import io.walrus.node.observe.health.ObservedParts;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.observe.report.NodeReports;
import io.walrus.node.observe.status.ConnectionCounts;
import io.walrus.node.observe.status.HealthCheck;
import io.walrus.node.observe.status.NodeFacts;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.RecentValue;
import io.walrus.node.observe.status.ReplicaCounts;
import io.walrus.node.observe.status.TopicCensus;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.security.SecurityState;
import io.walrus.node.segment.compaction.CleanerReport;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.SegmentCopy;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackReport;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.Stalls;
import io.walrus.report.GroupReport;
import io.walrus.report.MetricsReport;
import io.walrus.report.RebalanceReport;
import io.walrus.text.HostPort;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalStats;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The status of a running node, from its parts; empty values for parts that have not started. */
final class RunningNodeStatus implements NodeStatus, HealthCheck.Member {

    private final NodeOptions options;
    private final NodeWiring wiring;
    private final LongSupplier clockNanos;
    private final RecentValue<Usages> usages;
    private final RecentValue<ReplicaCounts> replicaCounts;
    private final TopicCensus census = new TopicCensus();
    private final DiskForecast diskForecast = new DiskForecast();
    private final ConnectionCounts httpConnections = new ConnectionCounts();
    private final long startedMillis = System.currentTimeMillis();
    private volatile Optional<HealthCheck> health = Optional.empty();

    RunningNodeStatus(NodeOptions options, NodeWiring wiring, LongSupplier clockNanos) {
        this.options = options;
        this.wiring = wiring;
        this.clockNanos = clockNanos;
        this.usages =
                new RecentValue<>(
                        () -> wiring.observed().orElseThrow().limits().measure(), clockNanos);
        this.replicaCounts = new RecentValue<>(() -> ReplicaCounts.of(this), clockNanos);
    }

    @Override
    public NodeFacts facts() {
        return new NodeFacts(
                options.nodeId(),
                WalrusVersion.current(),
                wiring.clientPort() > 0
                        ? HostPort.text(options.clientHost(), wiring.clientPort())
                        : "none",
                options.directory().toAbsolutePath().normalize().toString(),
                options.fsync(),
                startedMillis);
    }

    private Optional<RaftMetadata> metadata() {
        return Optional.ofNullable(wiring.metadata());
    }

    @Override
    public ClusterMetadata view() {
        return metadata().map(RaftMetadata::view).orElse(ClusterMetadata.EMPTY);
    }

    @Override
    public RaftStatus raft() {
        return metadata()
                .map(RaftMetadata::status)
                .orElseGet(
                        () ->
                                new RaftStatus(
                                        options.nodeId(),
                                        "Learner",
                                        0,
                                        0,
                                        0,
                                        0,
                                        new TreeSet<>(),
                                        new TreeSet<>(),
                                        new TreeMap<>()));
    }

    @Override
    public List<HealthReason> unsureVoters() {
        return metadata()
                .map(StatusReader::unsureVoters)
                .map(HealthReason::ofUnsureVoters)
                .orElse(List.of());
    }

    @Override
    public SortedSet<Integer> liveNodes() {
        return metadata().map(RaftMetadata::liveNodes).orElseGet(TreeSet::new);
    }

    @Override
    public ReplicaCounts replicaCounts() {
        return replicaCounts.get();
    }

    @Override
    public List<SegmentCopy> copying() {
        return wiring.observed().map(plane -> plane.replication().copying()).orElse(List.of());
    }

    @Override
    public List<Integer> lagging(TopicMetadata topic, SegmentMetadata segment) {
        return wiring.observed()
                .map(plane -> plane.replication().lagging(stored(topic).segment(segment.number())))
                .orElse(List.of());
    }

    @Override
    public List<StoredSegment> laggingSegments() {
        return wiring.observed()
                .map(plane -> plane.replication().laggingSegments())
                .orElse(List.of());
    }

    @Override
    public TopicCensus.Counts topicCounts() {
        return census.count(this);
    }

    void onChange(ViewChange change) {
        census.onChange(change);
        health.ifPresent(check -> check.onChange(change));
    }

    /** Starts to answer health checks; the node's parts must exist. */
    void serve(ObservedParts plane, Scheduler scheduler) {
        var parts =
                new HealthCheck.Parts(
                        plane, wiring.store(), wiring.peers().orElseThrow(), memory());
        // With few topics the check does not queue behind work that a disk may be blocking.
        Executor worker =
                task -> {
                    if (NodeReports.takeLong(view())) {
                        wiring.resources().vertx().executeBlocking(Executors.callable(task), false);
                    } else {
                        task.run();
                    }
                };
        health = Optional.of(new HealthCheck(this, parts, scheduler, worker));
    }

    @Override
    public CompletionStage<Verdict> verdict() {
        return health.filter(check -> isServing())
                .map(HealthCheck::verdict)
                .orElseGet(
                        () ->
                                CompletableFuture.completedStage(
                                        Verdict.notServing(id()).with(unsureVoters())));
    }

    @Override
    public CompletionStage<Optional<String>> catchUp() {
        return health.map(HealthCheck::catchUp)
                .orElseGet(() -> CompletableFuture.completedStage(Optional.of("it is starting")));
    }

    @Override
    public CompletionStage<NodeCondition> condition() {
        return health.orElseThrow().condition();
    }

    @Override
    public int id() {
        return options.nodeId();
    }

    @Override
    public int metadataLeader() {
        return raft().leader();
    }

    @Override
    public Map<Integer, Integer> featureLevels() {
        return raft().featureLevels();
    }

    @Override
    public boolean hasLease() {
        return leaseNanosLeft() > 0;
    }

    @Override
    public List<Stalls.Stall> stalls() {
        return wiring.observed().map(plane -> plane.stalls().stalled()).orElse(List.of());
    }

    @Override
    public double usedRatio(Limit limit) {
        return wiring.observed().map(plane -> usages.get().ratioOf(limit)).orElse(0.0);
    }

    @Override
    public MetricsReport.Host conditions() {
        return wiring.observed()
                .map(plane -> plane.survey().report())
                .orElse(MetricsReport.Host.UNKNOWN);
    }

    @Override
    public SickNodes sickNodes() {
        return wiring.observed().map(plane -> plane.survey().sickNodes()).orElseGet(SickNodes::new);
    }

    @Override
    public RebalanceReport rebalancing() {
        return wiring.observed()
                .map(plane -> plane.rebalancer().report())
                .orElse(RebalanceReport.IDLE);
    }

    @Override
    public Optional<RemoteStore> remote() {
        return Optional.ofNullable(wiring.store()).map(SegmentStore::remote);
    }

    @Override
    public Scrubber.Totals scrubs() {
        return wiring.observed()
                .map(plane -> plane.scrubber().totals())
                .orElse(Scrubber.Totals.NONE);
    }

    @Override
    public long keyIndexBytes() {
        return wiring.observed().map(plane -> plane.keys().diskBytes()).orElse(0L);
    }

    @Override
    public PackReport packing() {
        return wiring.observed()
                .map(plane -> plane.packer().report())
                .orElseGet(NodeStatus.super::packing);
    }

    @Override
    public CleanerReport compaction() {
        return wiring.observed()
                .map(plane -> plane.cleaner().report())
                .orElseGet(NodeStatus.super::compaction);
    }

    @Override
    public List<TransactionReport> transactions() {
        return wiring.observed()
                .map(plane -> plane.transactions().coordinatedHere())
                .orElse(List.of());
    }

    @Override
    public Map<Integer, DiskUsage> disks() {
        return wiring.observed().map(plane -> plane.survey().disks()).orElse(Map.of());
    }

    @Override
    public long clockSkewMillis() {
        return wiring.observed().map(plane -> plane.survey().clock().skewMillis()).orElse(0L);
    }

    @Override
    public long leaseNanosLeft() {
        return metadata().map(m -> m.leaseDeadlineNanos() - clockNanos.getAsLong()).orElse(0L);
    }

    @Override
    public boolean isServing() {
        return wiring.observed().isPresent();
    }

    @Override
    public WalStats log() {
        return wiring.store().stats();
    }

    @Override
    public RecoveryReport recovery() {
        return wiring.store().recovery();
    }

    @Override
    public DiskSpace disk() {
        // Unlike a FileStore, this needs no file descriptor.
        DiskUsage disk = DiskUsage.of(options.directory(), 0);
        return new DiskSpace(disk.freeBytes(), disk.totalBytes());
    }

    /** Looks at the disk, which may block. */
    void sampleDisk() {
        diskForecast.add(
                TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong()),
                disk().free(),
                log().bytesOnDisk());
    }

    @Override
    public Optional<DiskOutlook> diskOutlook() {
        return diskForecast.outlook();
    }

    @Override
    public SecurityState security() {
        return wiring.resources().security().state();
    }

    @Override
    public NodeMemory memory() {
        return wiring.resources().memory();
    }

    @Override
    public ConnectionCounts clientConnections() {
        return wiring.resources().clientConnections();
    }

    @Override
    public ConnectionCounts httpConnections() {
        return httpConnections;
    }

    @Override
    public long forwardedEntries() {
        return wiring.peers().map(PeerLinks::forwardedEntries).orElse(0L);
    }

    @Override
    public long forwardedQuestions() {
        return wiring.peers().map(PeerLinks::forwardedQuestions).orElse(0L);
    }

    @Override
    public OptionalLong readableCount(TopicMetadata topic, SegmentMetadata segment) {
        return segment.leaderNode() == options.nodeId()
                ? OptionalLong.of(
                        wiring.store()
                                .reads()
                                .readableCount(stored(topic).segment(segment.number())))
                : OptionalLong.empty();
    }

    @Override
    public LongSummaryStatistics openCounts() {
        return wiring.store().writers().openCounts();
    }

    @Override
    public CompletionStage<CursorPosition> cursor(TopicMetadata topic) {
        return wiring.store().cursors().position(stored(topic));
    }

    @Override
    public CompletionStage<Map<String, CursorPosition>> namedCursors(TopicMetadata topic) {
        return wiring.observed()
                .map(plane -> plane.namedCursors().positions(topic))
                .orElseGet(() -> NodeStatus.super.namedCursors(topic));
    }

    @Override
    public CompletionStage<List<GroupReport>> groups() {
        return wiring.observed()
                .map(plane -> plane.groups().reports())
                .orElseGet(() -> CompletableFuture.completedStage(List.of()));
    }

    private static StoredTopic stored(TopicMetadata topic) {
        return new StoredTopic(topic.name(), topic.id());
    }
}
