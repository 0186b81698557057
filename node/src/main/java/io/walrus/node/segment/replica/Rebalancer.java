package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.replica.LeaderBalance.Handover;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Throttle;
import io.walrus.report.RebalanceReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Evens out the sealed segments and the leadership of a cluster in the background. There is no
 * coordinator: each node takes segments for itself ({@link SegmentBalance}) and hands over the
 * partitions that it leads too many ({@link LeaderBalance}). This class decides when it may.
 *
 * <p>Rebalancing needs {@link FeatureLevel#OPERATIONS}. Below it, a node only reports that there is
 * work. The leaders within a topic are balanced at any level.
 *
 * <p>A balanced cluster is recognized by its sums, without a look at the topics. A search that
 * finds nothing is not repeated until the sums or the disks change.
 *
 * <p>Thread-safe; nothing blocks. Segments and leadership each have one round at a time, so that a
 * long copy does not delay the leadership.
 */
public final class Rebalancer implements MaintainedPart {
    private static final System.Logger LOG = System.getLogger(Rebalancer.class.getName());

    /** The most partitions that a node hands over in one monitor interval. */
    private static final int HANDOVERS_MAX = 256;

    /**
     * How long moves wait for repairs, and for missing sizes. Either may be impossible to finish.
     */
    private static final long WAIT_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

    /**
     * An unsuccessful search is repeated after this time, even if nothing seems to have changed.
     */
    private static final long SEARCH_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final ReplicaRepair repair;
    private final Rollover rollover;
    private final Supplier<Set<Integer>> liveNodes;
    private final Supplier<Map<Integer, DiskUsage>> disks;
    private final Scheduler scheduler;
    private final BalanceOptions options;
    private final ClusterLoad load = new ClusterLoad();
    private final InitialPlacements initial = new InitialPlacements();
    private final TraitsPublisher traits;
    private final SegmentMoves moves;
    private final SerialTask checks = new SerialTask(this::check);
    private final SerialTask batches = new SerialTask(this::runBatch);
    private final LongAdder leaderTransfers = new LongAdder();

    /** The feature level at the last change; only {@link #onChange} uses it. */
    private int level;

    /** The next five fields belong to {@link #checks}. */
    private Set<Integer> lastLive = Set.of();

    private long repairedNanos;
    private int lastSurplus;
    private List<Object> fruitlessForLeaders = List.of();
    private List<Object> fruitlessForTopics = List.of();

    /**
     * The state in which a search found no segments. It and the next three fields belong to {@link
     * #batches}.
     */
    private List<Object> fruitlessForSegments = List.of();

    private List<Object> searchedWhileWaiting = List.of();

    private boolean isReceiving;
    private long measuredNanos;

    private volatile String obstacle = "the node to start";

    private volatile long pendingBytes;
    private volatile long pendingLeaders;
    private volatile long pendingWithinTopics;
    private volatile long misplaced;
    private volatile boolean isStopped;

    /**
     * @param disks the disks of the nodes that have reported theirs, including this one
     */
    public Rebalancer(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Replication replication,
            Rollover rollover,
            Supplier<Set<Integer>> liveNodes,
            Supplier<Map<Integer, DiskUsage>> disks,
            Scheduler scheduler,
            BalanceOptions options) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.repair = replication.repair();
        this.rollover = rollover;
        this.liveNodes = liveNodes;
        this.disks = disks;
        this.scheduler = scheduler;
        this.options = options;

        this.repairedNanos = scheduler.nanoTime();
        this.measuredNanos = repairedNanos;
        this.traits = new TraitsPublisher(self, metadata, options.zone(), disks);
        this.moves =
                new SegmentMoves(
                        self,
                        metadata,
                        store,
                        replication,
                        liveNodes,
                        () -> balance(load.count()),
                        new Throttle(scheduler, Math.max(1, options.bytesPerSecond())));
    }

    /** Notes what has changed. Calls must not overlap, and the first one publishes the zone. */
    @Override
    public void onChange(ViewChange change) {
        load.onChange(change);
        observePlacements(change.view());
        if (change.view().featureLevel() != level) {
            level = change.view().featureLevel();
            traits.update();
        }
    }

    /** Checks the balance, and starts the work that is due. Call it once per monitor interval. */
    @Override
    public void monitor() {
        traits.update();
        observePlacements(metadata.view());
        checks.request();
    }

    /** A failover may be too brief to show in the leases, but the wait that follows it is not. */
    private void observePlacements(ClusterMetadata view) {
        Set<Integer> live = liveNodes.get();
        initial.observe(view, live, store.sickNodes().withRoom(live), scheduler.nanoTime());
    }

    /** Starts no further work, and abandons the running copies. */
    @Override
    public void stop() {
        isStopped = true;
        moves.stop();
    }

    /** Returns this node's progress, as of its last check. */
    public RebalanceReport report() {
        boolean hasWork = pendingBytes > 0 || pendingLeaders > 0;
        String waitingFor =
                obstacle.isEmpty() && needsUpgrade() ? RebalanceReport.UPGRADE : obstacle;
        return new RebalanceReport(
                pendingBytes,
                Math.max(pendingLeaders, pendingWithinTopics),
                moves.movedBytes(),
                moves.movedSegments(),
                leaderTransfers.sum(),
                moves.droppedReplicas(),
                misplaced,
                hasWork || pendingWithinTopics > 0 ? waitingFor : "");
    }

    private boolean needsUpgrade() {
        return (pendingBytes > 0 || pendingLeaders > 0)
                && metadata.view().featureLevel() < FeatureLevel.OPERATIONS;
    }

    private CompletionStage<?> check() {
        return onWorker(
                () -> {
                    ClusterLoad.Sums sums = load.count();
                    misplaced = sums.misplaced();
                    if (options.bytesPerSecond() == 0) {
                        return CompletableFuture.completedStage(null);
                    }
                    Set<Integer> live = new TreeSet<>(liveNodes.get());

                    obstacle = findObstacle(sums, live);
                    List<Integer> surplus = LeaderBalance.successors(sums, self.nodeId(), live);
                    // Busy topics rotate anyway, so a surplus counts only if it lasts.
                    List<Integer> successors =
                            surplus.subList(0, Math.min(surplus.size(), lastSurplus));
                    lastSurplus = surplus.size();
                    List<Handover> withinTopics = withinTopics(sums, live);
                    List<Handover> inCluster = inCluster(sums, live, successors);
                    batches.request();
                    boolean isTopicsTurn = !withinTopics.isEmpty() && obstacle.isEmpty();
                    return handOver(isTopicsTurn && !isStopped ? withinTopics : inCluster);
                });
    }

    /** Returns what rebalancing has to wait for, or an empty string. */
    private String findObstacle(ClusterLoad.Sums sums, Set<Integer> live) {
        ClusterMetadata view = sums.view();
        boolean isSteady = live.equals(lastLive);
        lastLive = live;
        if (sums.lacking() == 0) {
            repairedNanos = scheduler.nanoTime();
        }
        for (int node : view.nodes().keySet()) {
            if (!live.contains(node) && !view.isDraining(node) && !repair.absent().contains(node)) {
                return "node " + node + " to return";
            }
        }
        if (!isSteady || !live.contains(self.nodeId())) {
            return "the set of live nodes to settle";
        }
        return sums.lacking() > 0 && scheduler.nanoTime() - repairedNanos < WAIT_NANOS_MAX
                ? "repairs to finish"
                : "";
    }

    private boolean mayWork() {
        return obstacle.isEmpty()
                && !isStopped
                && metadata.view().featureLevel() >= FeatureLevel.OPERATIONS;
    }

    private List<Handover> withinTopics(ClusterLoad.Sums sums, Set<Integer> live) {
        List<Object> state =
                List.of(
                        sums.leadersHash(),
                        live,
                        sums.view().traits(),
                        initial.settledVersion(),
                        rollover.pins().version());
        List<Handover> handovers =
                sums.leadersHash() == 0 || state.equals(fruitlessForTopics)
                        ? List.of()
                        : leaderBalance(sums, live).withinTopics();
        fruitlessForTopics = handovers.isEmpty() ? state : List.of();
        pendingWithinTopics = handovers.size();
        return handovers;
    }

    private List<Handover> inCluster(
            ClusterLoad.Sums sums, Set<Integer> live, List<Integer> successors) {
        if (!mayWork()) {
            pendingLeaders = successors.size();
            return List.of();
        }
        List<Object> state =
                List.of(
                        sums.misplaced(),
                        sums.led(),
                        live,
                        sums.view().traits(),
                        initial.settledVersion(),
                        rollover.pins().version());
        if (successors.isEmpty() && (sums.misplaced() == 0 || state.equals(fruitlessForLeaders))) {
            pendingLeaders = 0;
            return List.of();
        }
        LeaderBalance balance = leaderBalance(sums, live);
        List<Handover> moved = balance.acrossTopics(successors, store.clock().wallMillis());
        pendingLeaders = moved.size();
        // Any handover places the replicas again, so no segment needs two.
        Map<StoredSegment, Handover> handovers = new LinkedHashMap<>();
        Stream.concat(balance.acrossZones().stream(), moved.stream())
                .forEach(one -> handovers.put(one.segment(), one));
        fruitlessForLeaders = handovers.isEmpty() ? state : List.of();
        return List.copyOf(handovers.values());
    }

    private LeaderBalance leaderBalance(ClusterLoad.Sums sums, Set<Integer> live) {
        return new LeaderBalance(
                sums.view(),
                self,
                live,
                store.writers()::wasOpened,
                initial::protects,
                rollover.pins());
    }

    private CompletionStage<?> handOver(List<Handover> handovers) {
        return Stages.each(
                handovers.stream().filter(this::isAdmitted).limit(HANDOVERS_MAX).toList(),
                one -> handOver(one));
    }

    private boolean isAdmitted(Handover one) {
        return one.successor() == self.nodeId() || store.sickNodes().admit(one.successor());
    }

    /** Rollover logs and retries its own failures. */
    private CompletionStage<Void> handOver(Handover one) {
        CompletionStage<Void> ended =
                one.successor() == self.nodeId()
                        ? rollover.handOver(one.segment(), one.successor())
                        : rollover.pins()
                                .moveWhenIdle(
                                        one.segment().topic(), scheduler, () -> transfer(one));
        return ended.exceptionally(failure -> null);
    }

    /** The partition may have rolled over while its share consumers finished their records. */
    private CompletionStage<Void> transfer(Handover one) {
        StoredTopic partition = one.segment().topic();
        Optional<StoredSegment> open =
                metadata.view()
                        .topic(partition.name())
                        .filter(now -> now.id() == partition.id() && self.opened(now.lastSegment()))
                        .map(LeaderBalance::openOf);
        return open.isEmpty() || isStopped
                ? CompletableFuture.completedStage(null)
                : rollover.handOver(open.get(), one.successor())
                        .thenRun(leaderTransfers::increment);
    }

    private CompletionStage<?> runBatch() {
        return onWorker(
                () -> {
                    ClusterLoad.Sums sums = load.count();
                    if (sums.unmeasured() == 0 || !mayWork()) {
                        measuredNanos = scheduler.nanoTime();
                    }
                    CompletionStage<Boolean> changed =
                            mayWork() && !repair.isBusy() ? workOnSegments(sums) : prepare(sums);
                    return changed.thenAccept(
                            isChanged -> {
                                if (isChanged) {
                                    batches.request();
                                }
                            });
                });
    }

    /** Runs one batch, and completes with whether it changed anything. */
    private CompletionStage<Boolean> workOnSegments(ClusterLoad.Sums sums) {

        searchedWhileWaiting = List.of();
        ClusterMetadata view = sums.view();
        SegmentBalance balance = balance(sums);
        boolean mayReceive =
                (sums.unmeasured() == 0 || scheduler.nanoTime() - measuredNanos > WAIT_NANOS_MAX)
                        && balance.mayReceive();
        List<Object> state = List.of(stateOf(sums), mayReceive);
        if (state.equals(fruitlessForSegments)
                || (!mayReceive && sums.unmeasured() == 0 && sums.extra() == 0)) {
            setPending(0);
            return CompletableFuture.completedStage(false);
        }
        long chosenBefore = moves.chosen();
        CompletionStage<Boolean> changed = CompletableFuture.completedStage(false);
        changed = orElse(changed, sums.unmeasured() > 0, () -> moves.measure(view));
        changed = orElse(changed, sums.extra() > 0, () -> moves.dropExtras(view, balance(sums)));
        changed =
                orElse(
                        changed,
                        mayReceive,
                        () -> {
                            long deficitBytes = balance.deficitBytes();
                            CompletionStage<Boolean> moved = moves.move(view, balance);
                            setPending(
                                    moves.batchBytes() == 0
                                            ? 0
                                            : Math.max(deficitBytes, moves.batchBytes()));
                            return moved;
                        });
        return changed.whenComplete(
                (isChanged, failure) -> {
                    if (moves.chosen() == chosenBefore) {
                        fruitlessForSegments = state;
                        setPending(0);
                    }
                });
    }

    /** Runs the next kind of work if it is due and the earlier kinds have changed nothing. */
    private CompletionStage<Boolean> orElse(
            CompletionStage<Boolean> earlier,
            boolean isDue,
            Supplier<CompletionStage<Boolean>> work) {
        return earlier.thenCompose(
                isChanged ->
                        isChanged || !isDue
                                ? CompletableFuture.completedStage(isChanged)
                                : store.onWorker(work).thenCompose(started -> started));
    }

    /** While rebalancing has to wait, finds out whether there is work. */
    private CompletionStage<Boolean> prepare(ClusterLoad.Sums sums) {
        List<Object> state = stateOf(sums);
        if (!state.equals(searchedWhileWaiting)) {
            searchedWhileWaiting = state;
            SegmentBalance balance = balance(sums);
            pendingBytes =
                    balance.mayReceive() && moves.hasAny(sums.view(), balance)
                            ? Math.max(1, balance.deficitBytes())
                            : 0;
        }
        return CompletableFuture.completedStage(false);
    }

    private void setPending(long bytes) {
        if ((bytes > 0) != isReceiving) {
            isReceiving = bytes > 0;
            LOG.log(
                    System.Logger.Level.INFO,
                    isReceiving
                            ? "rebalancing is moving about {0} MiB of sealed segments to this node"
                            : "rebalancing has no more segments to move to this node",
                    Long.toString((bytes >> 20) + 1));
        }
        pendingBytes = bytes;
    }

    /**
     * Everything on which the choice of segments depends, with the free space rounded to about 10%.
     */
    private List<Object> stateOf(ClusterLoad.Sums sums) {
        var room = new TreeMap<Integer, Long>();
        disks.get()
                .forEach(
                        (node, disk) ->
                                room.put(
                                        node,
                                        Math.round(10 * Math.log1p((double) disk.freeBytes()))));
        return List.of(
                sums.bytes(),
                sums.unmeasured(),
                sums.lacking(),
                sums.extra(),
                sums.misplaced(),
                sums.view().traits(),
                Set.copyOf(liveNodes.get()),
                room,
                Math.floorDiv(scheduler.nanoTime(), SEARCH_NANOS_MAX));
    }

    private SegmentBalance balance(ClusterLoad.Sums sums) {
        return new SegmentBalance(
                sums, self.nodeId(), liveNodes.get(), disks.get(), options.slackBytes());
    }

    private CompletionStage<?> onWorker(Supplier<CompletionStage<?>> work) {
        if (isStopped) {
            return CompletableFuture.completedStage(null);
        }
        return store.onWorker(work)
                .thenCompose(started -> started)
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null && !isStopped) {
                                LOG.log(
                                        System.Logger.Level.ERROR,
                                        "a round of rebalancing failed",
                                        failure);
                            }
                        });
    }

    static String causeOf(Outcome outcome) {
        return outcome instanceof Outcome.Refused refused
                ? refused.message()
                : "the cluster did not answer in time";
    }
}
