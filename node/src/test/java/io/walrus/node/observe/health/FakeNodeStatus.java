package io.walrus.node.observe.health;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.observe.status.ConnectionCounts;
import io.walrus.node.observe.status.NodeFacts;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.ReplicaCounts;
import io.walrus.node.storage.copy.SegmentCopy;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.Stalls;
import io.walrus.report.GroupReport;
import io.walrus.report.RebalanceReport;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalStats;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A node that serves, with knobs. */
public final class FakeNodeStatus implements NodeStatus {

    public List<Stalls.Stall> stalls = List.of();

    public boolean serving = true;
    public boolean logFailed;
    public int leader = 1;
    public long leaseNanosLeft = 1;
    public ClusterMetadata view = ClusterMetadata.EMPTY;
    public Set<Integer> away = Set.of();
    public List<Integer> lagging = List.of();
    public List<SegmentCopy> copying = List.of();
    List<GroupReport> groups = List.of();
    public Set<Integer> voters = Set.of();
    public RebalanceReport rebalancing = RebalanceReport.IDLE;

    Verdict verdict = new Verdict(1, List.of(), List.of(), UpgradeStatus.UNKNOWN, List.of());

    private final SickNodes sickNodes = new SickNodes();

    @Override
    public SickNodes sickNodes() {
        return sickNodes;
    }

    @Override
    public CompletionStage<Optional<String>> catchUp() {
        return CompletableFuture.completedStage(Optional.empty());
    }

    @Override
    public CompletionStage<Verdict> verdict() {
        return CompletableFuture.completedStage(verdict);
    }

    @Override
    public CompletionStage<NodeCondition> condition() {
        return CompletableFuture.completedStage(
                new NodeCondition(1, leader, true, 0, List.of(), true));
    }

    @Override
    public NodeFacts facts() {
        return new NodeFacts(1, "0", "127.0.0.1:1", "/data", "each", 0);
    }

    @Override
    public ClusterMetadata view() {
        return view;
    }

    @Override
    public RaftStatus raft() {
        return new RaftStatus(
                1,
                "Leader",
                1,
                leader,
                1,
                1,
                new TreeSet<>(voters),
                new TreeSet<>(),
                new TreeMap<>());
    }

    @Override
    public SortedSet<Integer> liveNodes() {
        var live = new TreeSet<>(view.nodes().keySet());
        live.removeAll(away);
        return live;
    }

    @Override
    public ReplicaCounts replicaCounts() {
        return ReplicaCounts.of(this);
    }

    @Override
    public List<SegmentCopy> copying() {
        return copying;
    }

    @Override
    public List<Integer> lagging(TopicMetadata topic, SegmentMetadata segment) {
        return lagging;
    }

    @Override
    public List<Stalls.Stall> stalls() {
        return stalls;
    }

    @Override
    public long leaseNanosLeft() {
        return leaseNanosLeft;
    }

    @Override
    public boolean isServing() {
        return serving;
    }

    @Override
    public WalStats log() {
        return new WalStats(0, 0, 0, 0, 0, 0, logFailed);
    }

    @Override
    public RecoveryReport recovery() {
        return new RecoveryReport(0, 0, 0, List.of(), List.of(), Duration.ZERO);
    }

    @Override
    public DiskSpace disk() {
        return new DiskSpace(1, 2);
    }

    @Override
    public NodeMemory memory() {
        return new NodeMemory(new MemoryPlan(1 << 30, 16 << 20), 1 << 20, System::nanoTime);
    }

    @Override
    public ConnectionCounts clientConnections() {
        return new ConnectionCounts();
    }

    @Override
    public ConnectionCounts httpConnections() {
        return new ConnectionCounts();
    }

    @Override
    public long forwardedEntries() {
        return 0;
    }

    @Override
    public long forwardedQuestions() {
        return 0;
    }

    @Override
    public OptionalLong readableCount(TopicMetadata topic, SegmentMetadata segment) {
        return OptionalLong.empty();
    }

    @Override
    public LongSummaryStatistics openCounts() {
        return new LongSummaryStatistics();
    }

    @Override
    public CompletionStage<CursorPosition> cursor(TopicMetadata topic) {
        return CompletableFuture.completedFuture(CursorPosition.START);
    }

    @Override
    public CompletionStage<List<GroupReport>> groups() {
        return CompletableFuture.completedStage(groups);
    }

    @Override
    public RebalanceReport rebalancing() {
        return rebalancing;
    }
}
