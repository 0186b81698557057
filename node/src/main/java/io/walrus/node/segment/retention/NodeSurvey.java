package io.walrus.node.segment.retention;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.Sickness;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import io.walrus.report.MetricsReport.Host;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Collects what retention, rebalancing and the cleaner need to know about every node: its clock and
 * its disk. Other nodes report both in their reply to METRICS. Any thread; nothing blocks.
 *
 * <p>The sizes can be 20 seconds old, or a minute more in an idle cluster with over 1,000 topics.
 */
public final class NodeSurvey implements ClusterClock.Check {

    /** Measuring the log visits every file, so an idle node with more topics does it rarely. */
    private static final int FEW_TOPICS_MAX = 1_000;

    private static final long IDLE_MEASURE_MILLIS = 60_000;

    private static final int REPORTED_DAMAGE_MAX = 256;

    private static final long CLOCK_CHECK_MILLIS = 20;

    private final int self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final Supplier<Set<Integer>> liveNodes;
    private final ClusterClock clock;
    private final Set<Integer> asking = ConcurrentHashMap.newKeySet();
    private final Set<Integer> answered = ConcurrentHashMap.newKeySet();

    /** The other nodes that have answered the last request, each with its answer. */
    private final Map<Integer, Host> others = new ConcurrentHashMap<>();

    private final Map<Integer, DiskUsage> disks = new ConcurrentHashMap<>();
    private final Map<Integer, List<String>> damage = new ConcurrentHashMap<>();
    private final Supplier<DiskUsage> ownDisk;
    private final Ticker ticker = new Ticker(this::askAgain);
    private final AtomicBoolean isMeasuring = new AtomicBoolean();
    private final AtomicBoolean isCheckingClock = new AtomicBoolean();
    private final CompletableFuture<Void> clockCheck = new CompletableFuture<>();
    private volatile Set<Integer> drainingAtLastTick = Set.of();

    /** Whether another node has ever answered, or this one was the only member. */
    private volatile boolean hasCheckedClock;

    /** The version of the metadata, and the time, at the last measurement. Guarded by this. */
    private long measuredVersion = -1;

    private long measuredMillis;

    /**
     * @param ownDisk measures the disk of this node; it may block
     */
    public NodeSurvey(
            int self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            Supplier<Set<Integer>> liveNodes,
            ClusterClock clock,
            Supplier<DiskUsage> ownDisk) {
        this.ownDisk = ownDisk;
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.liveNodes = liveNodes;
        this.clock = clock;
        clock.confirmBy(this);
        store.disk().onChange(ticker::request);
    }

    public SickNodes sickNodes() {
        return store.sickNodes();
    }

    public ClusterClock clock() {
        return clock;
    }

    /** Returns this node's part of METRICS. */
    public Host report() {
        Optional<DiskUsage> disk = Optional.ofNullable(disks.get(self));
        return new Host(
                Optional.of(clock.wallMillis()),
                disk.map(DiskUsage::freeBytes),
                Optional.of(fullDisks().contains(self)),
                disk.map(DiskUsage::totalBytes),
                disk.map(DiskUsage::logicalBytes),
                Optional.of(clock.steadyMillis()),
                disk.map(DiskUsage::storedBytes),
                store.writeFault().map(WriteFault::label),
                damageHere(),
                store.syncTimes().typicalMillis(),
                store.sickNodes().own().map(Sickness::label));
    }

    /** The oldest segments come first, because a trim reaches them first. */
    private List<String> damageHere() {
        return store.replicas().damaged().stream()
                .filter(segment -> segment.generation() > 0)
                .sorted(Comparator.comparingInt(StoredSegment::number))
                .limit(REPORTED_DAMAGE_MAX)
                .map(NodeSurvey::labelOf)
                .toList();
    }

    private static String labelOf(StoredSegment segment) {
        return segment.topic().id() + "." + segment.number() + "." + segment.generation();
    }

    /** Returns the merged and compacted segments of which every replica has reported damage. */
    public List<StoredSegment> damagedOnAllReplicas() {
        ClusterMetadata view = metadata.view();
        damage.put(self, damageHere());
        if (damage.values().stream().allMatch(List::isEmpty)) {
            return List.of();
        }
        var found = new ArrayList<StoredSegment>();
        for (TopicMetadata topic : view.topics().values()) {
            for (SegmentMetadata known : topic.segments()) {
                if (known.generation() > 0) {
                    StoredSegment segment = StoredSegment.of(topic, known.number());
                    if (isDamagedOnAll(known.holders(view), labelOf(segment))) {
                        found.add(segment);
                    }
                }
            }
        }
        return Collections.unmodifiableList(found);
    }

    private boolean isDamagedOnAll(List<Integer> nodes, String label) {
        return !nodes.isEmpty()
                && nodes.stream()
                        .allMatch(node -> damage.getOrDefault(node, List.of()).contains(label));
    }

    /** Returns the last known disk usage of each member. Earlier releases report none. */
    public Map<Integer, DiskUsage> disks() {
        return Map.copyOf(disks);
    }

    /**
     * Completes once a wrong clock on this node would be noticed. A node waits for that only once,
     * and no longer than a useful answer can take. If no other node has answered by then, this
     * fails until one does.
     */
    @Override
    public CompletionStage<Void> awaitClockCheck(Scheduler scheduler) {
        if (knowsTheTime()) {
            hasCheckedClock = true;
            return CompletableFuture.completedStage(null);
        }
        if (isCheckingClock.compareAndSet(false, true)) {
            checkClock(scheduler, ClusterClock.TOLERANCE_MILLIS);
        }
        return clockCheck.thenRun(this::requireCheckedClock);
    }

    private void requireCheckedClock() {
        if (!hasCheckedClock && !knowsTheTime()) {
            throw Reason.RECOVERING.refusal(
                    "node %d has not yet compared its clock with that of another node; try again"
                            .formatted(self));
        }
    }

    private void checkClock(Scheduler scheduler, long remainingMillis) {
        if (knowsTheTime() || remainingMillis <= 0) {
            clockCheck.complete(null);
            return;
        }
        askOthers(node -> !answered.contains(node));
        scheduler.schedule(
                CLOCK_CHECK_MILLIS,
                () -> checkClock(scheduler, remainingMillis - CLOCK_CHECK_MILLIS));
    }

    /** Whether a majority has answered, so that a wrong clock on this node would be noticed. */
    @Override
    public boolean knowsTheTime() {
        Set<Integer> members = metadata.view().nodes().keySet();
        return members.stream().filter(node -> node == self || answered.contains(node)).count()
                > members.size() / 2;
    }

    /**
     * Returns why members cannot write: this node as of now, and the others as of their last
     * answer. Earlier releases report only a full disk.
     */
    public SortedMap<Integer, WriteFault> writeFaults() {
        var faults = new TreeMap<Integer, WriteFault>();
        others.forEach((node, host) -> faultOf(host).ifPresent(found -> faults.put(node, found)));
        store.writeFault().ifPresent(fault -> faults.put(self, fault));
        return faults;
    }

    Set<Integer> fullDisks() {
        SortedMap<Integer, WriteFault> faults = writeFaults();
        faults.values().removeIf(fault -> fault != WriteFault.DISK_FULL);
        return faults.keySet();
    }

    /**
     * Asks every live or draining node again. Completes when this node's own disk has been checked.
     */
    public CompletionStage<Void> refresh() {
        Set<Integer> members = metadata.view().nodes().keySet();
        clock.keepOnly(members);
        answered.retainAll(members);
        others.keySet().retainAll(members);
        disks.keySet().retainAll(members);
        damage.keySet().retainAll(members);
        askOthers(node -> true);
        measureDisk();
        return store.disk().check();
    }

    /** Runs while a member has never answered or cannot write. */
    public Ticker ticker() {
        return ticker;
    }

    private boolean askAgain() {
        ClusterMetadata view = metadata.view();
        Set<Integer> faulty = writeFaults().keySet();
        // A node that has begun to drain may have done so because it cannot write.
        Predicate<Integer> isNewlyDraining =
                node -> view.isDraining(node) && !drainingAtLastTick.contains(node);
        Predicate<Integer> isDue =
                node -> (node != self && !answered.contains(node)) || faulty.contains(node);
        askOthers(isDue.or(isNewlyDraining));
        drainingAtLastTick = view.draining();
        if (fullDisks().contains(self) || !disks.containsKey(self)) {
            measureDisk();
        }
        return view.nodes().keySet().stream().anyMatch(isDue);
    }

    /** One measurement at a time, since a disk that hangs would block a worker for each. */
    private void measureDisk() {
        if (isMeasurementDue() && isMeasuring.compareAndSet(false, true)) {
            var _ =
                    store.onWorker(() -> ownDisk.get().withSaved(store.savedBytes(metadata.view())))
                            .thenAccept(disk -> disks.put(self, disk))
                            .whenComplete((before, failure) -> isMeasuring.set(false));
        }
    }

    private synchronized boolean isMeasurementDue() {
        ClusterMetadata view = metadata.view();
        long now = clock.monotonicMillis();
        if (view.topics().size() > FEW_TOPICS_MAX
                && view.version() == measuredVersion
                && now - measuredMillis < IDLE_MEASURE_MILLIS) {
            return false;
        }
        measuredVersion = view.version();
        measuredMillis = now;
        return true;
    }

    private void askOthers(Predicate<Integer> isDue) {
        for (NodeMetadata node : metadata.view().nodes().values()) {
            int id = node.id();
            if (id == self || !isDue.test(id)) {
                continue;
            }
            if (!liveNodes.get().contains(id) && !metadata.view().isDraining(id)) {
                others.remove(id);
            } else if (asking.add(id)) {
                long sentMillis = clock.monotonicMillis();
                Stages.onSuccess(
                        peers.metricsJson(node),
                        reply -> {
                            asking.remove(id);
                            record(id, sentMillis, reply);
                        });
            }
        }
    }

    /** A slow reply does not show when the clock was read. An earlier release reports no clock. */
    private void record(int node, long sentMillis, Optional<String> json) {
        long roundTripMillis = clock.monotonicMillis() - sentMillis;
        if (json.isEmpty() || roundTripMillis > ClusterClock.TOLERANCE_MILLIS) {
            others.remove(node);
            return;
        }
        Host host = ReportJson.read(JsonText.parseObject(json.get()), Host.class);
        if (host.clockMillis().isPresent()) {
            clock.record(
                    node,
                    host.clockMillis().orElseThrow(),
                    host.steadyClockMillis().orElseThrow(),
                    sentMillis + roundTripMillis / 2);
        }
        if (host.storedBytes().isPresent()) {
            disks.put(
                    node,
                    new DiskUsage(
                            host.storedBytes().orElseThrow(),
                            host.diskFreeBytes().orElseThrow(),
                            host.diskTotalBytes().orElseThrow(),
                            host.logicalBytes().or(host::storedBytes).orElseThrow()));
        }
        others.put(node, host);

        damage.put(node, host.damagedGenerations());
        if (faultOf(host).isPresent()) {
            ticker.request();
        }
        hasCheckedClock = true;
        answered.add(node);
    }

    private static Optional<WriteFault> faultOf(Host host) {
        return host.diskFull().orElse(false)
                ? Optional.of(WriteFault.DISK_FULL)
                : host.writeFault().flatMap(WriteFault::labelled);
    }
}
