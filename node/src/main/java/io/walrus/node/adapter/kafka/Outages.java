package io.walrus.node.adapter.kafka;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Remembers whether a node has recently gone down or left, so that a client may still be waiting
 * for it. Any thread may call. The lock guards the latest observation.
 */
final class Outages {

    /** How long librdkafka caches an unused coordinator by default. */
    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(15);

    private final Supplier<Set<Integer>> members;
    private final Supplier<Set<Integer>> liveNodes;
    private final LongSupplier clockNanos;
    private Set<Integer> live = Set.of();
    private long recentUntilNanos;

    Outages(
            Supplier<Set<Integer>> members,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier clockNanos) {
        this.members = members;
        this.liveNodes = liveNodes;
        this.clockNanos = clockNanos;
        this.recentUntilNanos = clockNanos.getAsLong();
    }

    /** Looks for nodes that have disappeared. Call it regularly while there are connections. */
    synchronized void observe() {
        Set<Integer> now = Set.copyOf(liveNodes.get());
        if (!now.containsAll(live)) {
            recentUntilNanos = clockNanos.getAsLong() + MEMORY_NANOS;
        }
        live = now;
    }

    synchronized boolean isCurrentOrRecent() {
        return recentUntilNanos - clockNanos.getAsLong() > 0 || !live.containsAll(members.get());
    }
}
