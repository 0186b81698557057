package io.walrus.node.task;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Limits work to a total rate, however many callers share it. Thread-safe; the lock guards the rate
 * and the time.
 */
public final class Throttle {
    private final Scheduler scheduler;
    private final long burstNanos;
    private long bytesPerSecond;

    /** When all bytes so far will have been paid for. */
    private long paidNanos;

    public Throttle(Scheduler scheduler, long bytesPerSecond) {
        this(scheduler, bytesPerSecond, 0);
    }

    /** Creates a throttle that saves up to this much unused time, and starts with all of it. */
    public Throttle(Scheduler scheduler, long bytesPerSecond, long burstNanos) {
        this.bytesPerSecond = bytesPerSecond;
        this.scheduler = scheduler;
        this.burstNanos = burstNanos;
        this.paidNanos = scheduler.nanoTime() - burstNanos;
    }

    /** Returns the rate. */
    public synchronized long bytesPerSecond() {
        return bytesPerSecond;
    }

    /** A higher rate shortens the current pause, but a lower one does not lengthen it. */
    public synchronized void setBytesPerSecond(long changed) {
        if (changed > bytesPerSecond) {
            long owedNanos = Math.max(0, owedNanos());
            paidNanos -= owedNanos - (long) (owedNanos * ((double) bytesPerSecond / changed));
        }
        bytesPerSecond = changed;
    }

    /** Completes when the reader of these bytes may continue. A few bytes cause no pause. */
    public CompletionStage<Void> after(long bytes) {
        return scheduler.delay(TimeUnit.NANOSECONDS.toMillis(Math.max(0, charge(bytes))));
    }

    /** Returns the time until all bytes are paid for, which is negative if time has been saved. */
    public long owedNanos() {
        return charge(0);
    }

    /** Counts bytes, or refunds them if the number is negative. Returns {@link #owedNanos}. */
    public synchronized long charge(long bytes) {
        long now = scheduler.nanoTime();
        long owedNanos =
                Math.max(-burstNanos, paidNanos - now) + (long) (bytes * (1e9 / bytesPerSecond));
        paidNanos = now + owedNanos;
        return owedNanos;
    }
}
