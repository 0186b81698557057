package io.walrus.node.observe.status;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.observe.health.DiskOutlook;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.NodeCondition;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.security.SecurityState;
import io.walrus.node.segment.compaction.CleanerReport;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.node.storage.copy.SegmentCopy;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackReport;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Limit;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.Stalls;
import io.walrus.report.GroupReport;
import io.walrus.report.MetricsReport;
import io.walrus.report.RebalanceReport;
import io.walrus.text.TimeSpan;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalStats;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The current state of a node, for reports and metrics.
 *
 * <p>Any thread may call. Only {@link #disk} touches the file system, and may block for that long.
 */
public interface NodeStatus {

    /** What does not change while the node runs. */
    NodeFacts facts();

    /** What the cluster agrees on, as this node knows it; empty until the node is a member. */
    ClusterMetadata view();

    RaftStatus raft();

    /**
     * The voters that keep the metadata from having a leader, because they may have lost entries.
     */
    default List<HealthReason> unsureVoters() {
        return List.of();
    }

    /** The nodes that the metadata leader counts as alive. */
    SortedSet<Integer> liveNodes();

    /** The nodes whose replicas count. */
    default Set<Integer> replicaNodes() {
        return sickNodes().withFollowers(liveNodes());
    }

    /** How many replicas are missing in the cluster; at most a second old. */
    ReplicaCounts replicaCounts();

    /** The segments that are being copied to this node. */
    List<SegmentCopy> copying();

    /** The followers that lag in an open segment; empty unless this node leads it. */
    List<Integer> lagging(TopicMetadata topic, SegmentMetadata segment);

    /** The open segments of this node in which a follower lags. */
    default List<StoredSegment> laggingSegments() {
        return view().topics().values().stream()
                .filter(topic -> !lagging(topic, topic.lastSegment()).isEmpty())
                .map(topic -> StoredSegment.of(topic, topic.lastSegment().number()))
                .toList();
    }

    /** The sums over all topics. */
    default TopicCensus.Counts topicCounts() {
        return new TopicCensus().count(this);
    }

    /** This node's seals, copies and rollovers that make no progress, longest first. */
    List<Stalls.Stall> stalls();

    /** Checks the whole cluster; see {@link HealthCheck#verdict}. */
    CompletionStage<Verdict> verdict();

    /** What the node still waits for since its start; see {@link HealthCheck#catchUp}. */
    CompletionStage<Optional<String>> catchUp();

    /** This node's part of such a check; the client port must be open. */
    CompletionStage<NodeCondition> condition();

    default SickNodes sickNodes() {
        return new SickNodes();
    }

    /** This node's progress in rebalancing. */
    default RebalanceReport rebalancing() {
        return RebalanceReport.IDLE;
    }

    /** This node's access to the object store; empty until its storage exists. */
    default Optional<RemoteStore> remote() {
        return Optional.empty();
    }

    default Scrubber.Totals scrubs() {
        return Scrubber.Totals.NONE;
    }

    /** What this node has compressed since it started. */
    default PackReport packing() {
        return new PackReport(0, 0, 0, 0, 0, 0, 0);
    }

    /** The disk space of this node's key indexes. */
    default long keyIndexBytes() {
        return 0;
    }

    /** What this node has compacted since it started. */
    default CleanerReport compaction() {
        return new CleanerReport(0, 0, 0, 0);
    }

    /** The unfinished transactions that this node coordinates. */
    default List<TransactionReport> transactions() {
        return List.of();
    }

    /** The disk usage of each member, as of its last report to this node. */
    default Map<Integer, DiskUsage> disks() {
        return Map.of();
    }

    /** How long this node may still write without a heartbeat; 0 or less: it may not. */
    long leaseNanosLeft();

    /** True once requests are served, until the node stops. */
    boolean isServing();

    /** The log engine's counters. */
    WalStats log();

    /** What opening the log found. */
    RecoveryReport recovery();

    /** The disk under the data directory. */
    DiskSpace disk();

    /** How the disk fills up; empty as long as too little is known. */
    default Optional<DiskOutlook> diskOutlook() {
        return Optional.empty();
    }

    /** When the disk will be full, in a sentence; empty if that is far away or not known. */
    default Optional<String> diskForecast() {
        return diskOutlook().flatMap(DiskOutlook::sentence);
    }

    /** The state of the certificate and the tokens. */
    default SecurityState security() {
        return SecurityState.NONE;
    }

    /** The share of a limit that is in use. */
    default double usedRatio(Limit limit) {
        return 0;
    }

    /** The memory budget. */
    NodeMemory memory();

    /**
     * The keys of METRICS that other nodes read: this node's clocks, and whether its disk is full.
     */
    default MetricsReport.Host conditions() {
        return MetricsReport.Host.UNKNOWN;
    }

    /** How far this node's clock is ahead of the other nodes' clocks; negative if it is behind. */
    default long clockSkewMillis() {
        return 0;
    }

    /** A sentence about this node's clock; empty if it agrees with the other nodes. */
    default Optional<String> clockWarning() {
        long skew = clockSkewMillis();
        if (Math.abs(skew) <= ClusterClock.TOLERANCE_MILLIS) {
            return Optional.empty();
        }
        return Optional.of(
                "its clock is %s %s the other nodes, so check its time synchronization"
                        .formatted(
                                TimeSpan.text(
                                        Duration.ofSeconds(Math.round(Math.abs(skew) / 1_000.0))),
                                skew > 0 ? "ahead of" : "behind"));
    }

    /** Connections of the client port. */
    ConnectionCounts clientConnections();

    /** Connections of the HTTP port. */
    ConnectionCounts httpConnections();

    /** Entries that were sent on to their leader. */
    long forwardedEntries();

    /** Requests other than appends that were sent on. */
    long forwardedQuestions();

    /** Entries of a segment that may be read here; empty if this node does not lead it. */
    OptionalLong readableCount(TopicMetadata topic, SegmentMetadata segment);

    /**
     * The entry counts of the open segments that this node leads. It does not scan all topics,
     * because METRICS is frequent.
     */
    LongSummaryStatistics openCounts();

    /** The shared cursor of a topic as this node's store keeps it. */
    CompletionStage<CursorPosition> cursor(TopicMetadata topic);

    /** Returns the named cursors of a partition, with the commits that coordinators hold. */
    default CompletionStage<Map<String, CursorPosition>> namedCursors(TopicMetadata topic) {
        return CompletableFuture.completedStage(topic.namedCursors());
    }

    /** The groups whose coordinator this node is; never fails. */
    CompletionStage<List<GroupReport>> groups();

    /**
     * Space on a disk, in bytes.
     *
     * @param free what this process may still take
     * @param total the whole file system
     */
    record DiskSpace(long free, long total) {}
}
