package io.walrus.node.observe.status;

import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Counts at most once a second, since that looks at every segment that this node replicates, and
 * METRICS is asked often. Any thread; two that come at once may both count.
 */
public final class RecentReplicaCounts implements Supplier<ReplicaCounts> {

    private static final long AGE_NANOS_MAX = 1_000_000_000L;

    private record Counted(ReplicaCounts counts, long atNanos) {}

    private final Supplier<ReplicaCounts> count;
    private final LongSupplier clockNanos;
    private volatile Counted last;

    /**
     * @param clockNanos a monotonic clock
     */
    public RecentReplicaCounts(Supplier<ReplicaCounts> count, LongSupplier clockNanos) {
        this.count = count;
        this.clockNanos = clockNanos;
    }

    @Override
    public ReplicaCounts get() {
        long now = clockNanos.getAsLong();
        Counted recent = last;
        if (recent == null || now - recent.atNanos() >= AGE_NANOS_MAX) {
            recent = new Counted(count.get(), now);
            last = recent;
        }
        return recent.counts();
    }
}
