package io.walrus.node.storage.engine;

import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Throttle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Notices when appends use up the disk, so that background work can give way. That is so while they
 * write much, and there is nearly always a sync running that takes longer than an idle network
 * volume needs. Thread-safe; the lock guards the period.
 */
public final class Saturation {

    /** What repairs, moves and restores share meanwhile, so that they still end. */
    private static final long COPIED_BYTES_PER_SECOND = 8 << 20;

    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long SYNC_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(3);
    private static final double SYNCING_SHARE_MIN = 0.75;

    private final Scheduler scheduler;
    private final Throttle copies;
    private final LongAdder appendedBytes = new LongAdder();

    private long periodStartNanos;
    private long syncNanos;
    private int syncs;
    private boolean wasSaturated;

    public Saturation(Scheduler scheduler) {
        this.scheduler = scheduler;
        this.copies = new Throttle(scheduler, COPIED_BYTES_PER_SECOND);
        this.periodStartNanos = scheduler.nanoTime();
    }

    /** Whether the disk was saturated in the last period. */
    public synchronized boolean isSaturated() {
        return wasSaturated && scheduler.nanoTime() - periodStartNanos < 2 * PERIOD_NANOS;
    }

    /**
     * Completes when a copy may continue after these bytes. They do not count as appends, so a copy
     * never gives way to itself.
     */
    public CompletionStage<Void> afterCopying(long bytes) {
        appendedBytes.add(-bytes);
        return isSaturated() ? copies.after(bytes) : CompletableFuture.completedStage(null);
    }

    void written(long bytes) {
        appendedBytes.add(bytes);
    }

    synchronized void synced(long nanos) {
        syncNanos += nanos;
        syncs++;
        long periodNanos = scheduler.nanoTime() - periodStartNanos;
        if (periodNanos >= PERIOD_NANOS) {
            long bytesPerMilli =
                    appendedBytes.sumThenReset() / TimeUnit.NANOSECONDS.toMillis(periodNanos);
            wasSaturated =
                    bytesPerMilli >= SyncTimes.BUSY_BYTES_PER_MILLI
                            && syncNanos / syncs >= SYNC_NANOS_MIN
                            && syncNanos >= SYNCING_SHARE_MIN * periodNanos;
            periodStartNanos += periodNanos;
            syncNanos = 0;
            syncs = 0;
        }
    }
}
