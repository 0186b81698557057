package io.walrus.node.adapter.membership;

import io.walrus.node.task.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/** Decides when a stopping node gives up on its handover. Its checks run one after another. */
final class HandoverWait {
    /**
     * Leaves time for the rest of the stop within the ten seconds that Docker allows by default.
     */
    private static final long TOTAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    /** This is short because the last nodes of a cluster that stops can make no progress. */
    private static final long STALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    /** The last part of either limit is for a handover that does not wait for this node's disk. */
    private static final long HURRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long CHECK_MILLIS = 250;

    private final Scheduler scheduler;
    private final IntSupplier ledCount;
    private final Runnable hurry;
    private final CompletableFuture<Void> expired = new CompletableFuture<>();
    private final long startNanos;
    private long progressNanos;
    private int lastCount;
    private boolean isHurried;

    private HandoverWait(Scheduler scheduler, IntSupplier ledCount, Runnable hurry) {
        this.scheduler = scheduler;
        this.ledCount = ledCount;
        this.hurry = hurry;
        this.startNanos = scheduler.nanoTime();
        this.progressNanos = startNanos;
    }

    /**
     * Completes when the number of partitions led here has stopped falling, or the time is up.
     *
     * @param hurry runs once, shortly before that
     */
    static CompletionStage<Void> expiry(Scheduler scheduler, IntSupplier ledCount, Runnable hurry) {
        var wait = new HandoverWait(scheduler, ledCount, hurry);
        wait.check();
        return wait.expired;
    }

    private void check() {
        long now = scheduler.nanoTime();
        int count = ledCount.getAsInt();
        if (count < lastCount) {
            progressNanos = now;
        }
        lastCount = count;
        long leftNanos =
                Math.min(progressNanos + STALL_NANOS_MAX - now, startNanos + TOTAL_NANOS_MAX - now);
        if (leftNanos <= 0) {
            expired.complete(null);
            return;
        }
        scheduler.schedule(CHECK_MILLIS, this::check);
        if (leftNanos <= HURRY_NANOS && !isHurried) {
            isHurried = true;
            hurry.run();
        }
    }
}
