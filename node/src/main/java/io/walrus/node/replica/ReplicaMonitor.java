package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.StoredSegment;
import java.util.HashMap;
import java.util.Map;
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
            if (isStalled || hasNoQuorum(view, known)) {
                giveUp(open.getKey(), Set.of());
            } else if (!wasPaused
                    && stalledNanos > LIVE_STALL_NANOS
                    && !known.replicas().containsAll(live)) {
                giveUp(open.getKey(), open.getValue().silentFor(LIVE_STALL_NANOS));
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

    private void giveUp(StoredSegment segment, Set<Integer> avoided) {
        if (givingUp.add(segment)) {
            rollover.giveUp(segment.id(), avoided)
                    .whenComplete((done, failure) -> givingUp.remove(segment));
        }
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
            rollover.start(next.id()).whenComplete((done, failure) -> rolling.decrementAndGet());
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
        replication.monitor();
    }
}
