package io.walrus.node.segment.replica;

import io.walrus.node.task.Scheduler;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Limits background work to a total rate, however many segments share it. Thread-safe; the lock
 * guards the time.
 */
public final class Throttle {

    private final Scheduler scheduler;
    private final long bytesPerSecond;

    /** When all bytes so far will have been paid for. */
    private long paidNanos;

    public Throttle(Scheduler scheduler, long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
        this.scheduler = scheduler;
        this.paidNanos = scheduler.nanoTime();
    }

    /** Returns the rate. */
    public long bytesPerSecond() {
        return bytesPerSecond;
    }

    /** Completes when the reader of these bytes may continue. A few bytes cause no pause. */
    public CompletionStage<Void> after(long bytes) {
        return scheduler.delay(TimeUnit.NANOSECONDS.toMillis(charge(bytes)));
    }

    private synchronized long charge(long bytes) {
        long now = scheduler.nanoTime();
        long owedNanos = Math.max(0, paidNanos - now) + (long) (bytes * (1e9 / bytesPerSecond));
        paidNanos = now + owedNanos;
        return owedNanos;
    }
}
