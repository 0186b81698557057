package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.TopicMetadata;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Keeps rebalancing away from new partitions, since their creator may have chosen their nodes. The
 * metadata does not record that, so every new partition is protected for five to ten minutes. The
 * protection ends early if the partition rolls over. It also ends if a node comes up, may lead
 * again or changes its traits, because any placement may then be outdated. Thread-safe.
 */
final class InitialPlacements {
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(5);

    private Set<Integer> live = Set.of();
    private Set<Integer> withRoom = Set.of();
    private Map<Integer, NodeTraits> traits = Map.of();
    private long version = -1;
    private long settledVersion = Long.MAX_VALUE;
    private long periodVersion;
    private long periodNanos;

    /** Call it for every change of the metadata, and regularly in between. */
    synchronized void observe(
            ClusterMetadata view, Set<Integer> liveNow, Set<Integer> withRoomNow, long nowNanos) {
        if (view.version() < version) {
            return;
        }
        boolean hasNewLeader = !live.containsAll(liveNow) || !withRoom.containsAll(withRoomNow);
        if (version < 0 || hasNewLeader || !traits.equals(view.traits())) {
            // What this change has created was placed with the new node already.
            settledVersion = version < 0 ? view.version() : version;
            periodVersion = settledVersion;
            periodNanos = nowNanos;
        } else if (nowNanos - periodNanos >= PERIOD_NANOS) {
            settledVersion = periodVersion;
            periodVersion = version;
            periodNanos = nowNanos;
        }
        live = liveNow;
        withRoom = withRoomNow;
        traits = view.traits();
        version = view.version();
    }

    /** Changes whenever the protection of a partition may have expired. */
    synchronized long settledVersion() {
        return settledVersion;
    }

    /** A partition's id is the version that created it. */
    synchronized boolean protects(TopicMetadata partition) {
        return partition.id() > settledVersion && partition.lastSegment().number() == 1;
    }
}
