package io.walrus.node.adapter.membership;

import io.walrus.node.task.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/** Decides when a stopping node gives up on its handover. Its checks run one after another. */
final class HandoverWait {
    /** Leaves time for the rest of the stop within the 30 seconds that the manifests allow. */
    private static final long TOTAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(18);

    /** This is short because the last nodes of a cluster that stops can make no progress. */
    private static final long STALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private static final long CHECK_MILLIS = 250;

    private final Scheduler scheduler;
    private final IntSupplier ledCount;
    private final CompletableFuture<Void> expired = new CompletableFuture<>();
    private final long startNanos;
    private long progressNanos;
    private int lastCount;

    private HandoverWait(Scheduler scheduler, IntSupplier ledCount) {
        this.scheduler = scheduler;
        this.ledCount = ledCount;
        this.startNanos = scheduler.nanoTime();
        this.progressNanos = startNanos;
    }

    /** Completes when the number of partitions led here has stopped falling, or the time is up. */
    static CompletionStage<Void> expiry(Scheduler scheduler, IntSupplier ledCount) {
        var wait = new HandoverWait(scheduler, ledCount);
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
        if (now - progressNanos >= STALL_NANOS_MAX || now - startNanos >= TOTAL_NANOS_MAX) {
            expired.complete(null);
        } else {
            scheduler.schedule(CHECK_MILLIS, this::check);
        }
    }
}
