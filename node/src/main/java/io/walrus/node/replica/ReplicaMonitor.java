package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.StoredSegment;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Gives topics that this node leads a new segment when its replicas are too few: within a segment
 * they never change.
 *
 * <p>Called periodically, by one thread at a time.
 */
public final class ReplicaMonitor {

    private static final System.Logger LOG = System.getLogger(ReplicaMonitor.class.getName());

    /** A leader that gets no acks for so long lets others find the count. */
    private static final long STALL_NANOS = 1_500_000_000L;

    /** The same for followers that are live; longer, because they may only be busy. */
    private static final long LIVE_STALL_NANOS = 5_000_000_000L;

    /** A node that restarts comes back to its segments. */
    private static final long ABSENT_NANOS = 5_000_000_000L;

    private static final int ROLLOVERS_MAX = 16;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final Replication replication;
    private final Rollover rollover;
    private final Supplier<Set<Integer>> liveNodes;
    private final LongSupplier clockNanos;

    private final Queue<StoredSegment> due = new ConcurrentLinkedQueue<>();
    private final AtomicInteger rolling = new AtomicInteger();

    /** Since when these segments could have more live replicas. */
    private final Map<StoredSegment, Long> tooFewSince = new HashMap<>();

    private final Set<StoredSegment> givingUp = ConcurrentHashMap.newKeySet();
    private long lastTickNanos;

    /** When the last pause of this node ended: it could not read replies before. */
    private long resumedNanos;

    public ReplicaMonitor(
            LeaseHolder self,
            MetadataService metadata,
            Replication replication,
            Rollover rollover,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier clockNanos) {
        this.self = self;
        this.metadata = metadata;
        this.replication = replication;
        this.rollover = rollover;
        this.liveNodes = liveNodes;
        this.clockNanos = clockNanos;
        this.lastTickNanos = clockNanos.getAsLong();
        this.resumedNanos = lastTickNanos;
    }

    /** Each lease period: ends segments that no append can be acknowledged in. */
    public void tick() {
        ClusterMetadata view = metadata.view();
        Set<Integer> live = liveNodes.get();
        boolean wasPaused = wasPaused();
        for (Map.Entry<StoredSegment, ReplicaSet> open : replication.open()) {
            if (open.getKey().topic().isDeletedIn(view)) {
                replication.close(open.getKey());
                continue;
            }
            SegmentMetadata known = open.getValue().known();
            long stalledNanos = open.getValue().stalledNanos();
            boolean isStalled =
                    stalledNanos > STALL_NANOS
                            && liveHolders(view, known, live) < known.ackQuorum()
                            && live.size() > 1;
            if (hasNoQuorum(view, known)) {
                giveUp(open.getKey(), Set.of(), "too few of its replicas are still members");
            } else if (isStalled) {
                giveUp(open.getKey(), Set.of(), "too few of its replicas are live");
            } else if (!wasPaused
                    && stalledNanos > LIVE_STALL_NANOS
                    && !known.replicas().containsAll(live)) {
                Set<Integer> silent = open.getValue().silentFor(LIVE_STALL_NANOS);
                giveUp(
                        open.getKey(),
                        silent,
                        "nodes " + silent + " are not confirming its entries");
            }
        }
        replication.retry();
        startNext();
    }

    /** Whether a recent tick came late, so that this node itself may have caused a stall. */
    private boolean wasPaused() {
        long now = clockNanos.getAsLong();
        if (now - lastTickNanos > STALL_NANOS) {
            resumedNanos = now;
        }
        lastTickNanos = now;
        return now - resumedNanos < LIVE_STALL_NANOS;
    }

    private void giveUp(StoredSegment segment, Set<Integer> avoided, String why) {
        if (!givingUp.add(segment)) {
            return;
        }
        rollover.giveUp(segment, avoided)
                .whenComplete(
                        (done, failure) -> {
                            givingUp.remove(segment);
                            if (failure == null) {
                                replication.close(segment);
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "this node gave up the leadership of {0}, because {1}",
                                        segment,
                                        why);
                            }
                        });
    }

    /**
     * This node's copy of a segment is damaged. Other replicas serve and repair only sealed
     * segments, so damage ends an open one. Any thread.
     */
    public void onDamage(StoredSegment segment) {
        boolean isLedHere = openReplica(segment).filter(self::opened).isPresent();
        if (isLedHere) {
            rollover.start(segment).thenRun(() -> replication.replaceDamaged(segment));
        } else {
            replication.replaceDamaged(segment);
        }
    }

    private Optional<SegmentMetadata> openReplica(StoredSegment segment) {
        return segment.knownIn(metadata.view())
                .filter(known -> known.state() == SegmentState.OPEN && known.isReplicated())
                .filter(known -> known.isAt(self.nodeId(), self.storeId()));
    }

    /** Too many of its replicas have left the cluster: none of them will ever answer. */
    private static boolean hasNoQuorum(ClusterMetadata view, SegmentMetadata segment) {
        return segment.holders(view).size() < segment.ackQuorum();
    }

    /** A few at a time, so that each topic pauses for one rollover only. */
    private void startNext() {
        StoredSegment next;
        while (rolling.get() < ROLLOVERS_MAX && (next = due.poll()) != null) {
            rolling.incrementAndGet();
            rollover.start(next).whenComplete((done, failure) -> rolling.decrementAndGet());
        }
    }

    private static long liveHolders(
            ClusterMetadata view, SegmentMetadata segment, Set<Integer> live) {
        return segment.holders(view).stream().filter(live::contains).count();
    }

    /** Rarely, since it looks at all topics: ends segments that could have more live replicas. */
    public void monitor() {
        ClusterMetadata view = metadata.view();
        Set<Integer> live = liveNodes.get();
        long now = clockNanos.getAsLong();
        var still = new HashMap<StoredSegment, Long>();
        for (TopicMetadata topic : view.topics().values()) {
            topic.openSegment()
                    .filter(self::opened)
                    .filter(
                            open ->
                                    liveHolders(view, open, live)
                                            < Math.min(view.replicasOf(topic), live.size()))
                    .map(open -> StoredSegment.of(topic, open.number()))
                    .ifPresent(
                            segment -> still.put(segment, tooFewSince.getOrDefault(segment, now)));
        }
        tooFewSince.clear();
        tooFewSince.putAll(still);
        due.clear();
        still.forEach(
                (segment, since) -> {
                    if (now - since >= ABSENT_NANOS) {
                        due.add(segment);
                    }
                });
        for (StoredSegment segment : replication.damaged()) {
            openReplica(segment)
                    .filter(known -> known.leaderNode() != self.nodeId())
                    .ifPresent(known -> replication.askToRoll(segment, known.leaderNode()));
        }
        replication.monitor();
    }
}
