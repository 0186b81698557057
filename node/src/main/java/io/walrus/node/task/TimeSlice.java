package io.walrus.node.task;

import java.util.function.LongSupplier;

/**
 * Makes background work offer its processor to other threads at short intervals.
 *
 * <p>Linux lets a thread that has just started run for a millisecond or more, so a request that
 * wakes up on the same processor would wait for a whole step of that work. One thread at a time.
 */
public final class TimeSlice {

    static final long SLICE_NANOS = 25_000;

    /** Another thread that runs this long is not serving a single request. */
    static final long CONTENDED_NANOS = 500_000;

    private final LongSupplier clockNanos;
    private final Runnable giveWay;
    private long endNanos;

    public TimeSlice(Scheduler scheduler) {
        this(scheduler::nanoTime, Thread::yield);
    }

    TimeSlice(LongSupplier clockNanos, Runnable giveWay) {
        this.clockNanos = clockNanos;
        this.giveWay = giveWay;
        this.endNanos = clockNanos.getAsLong() + SLICE_NANOS;
    }

    /** On a saturated machine, the work then runs as long as it has waited, so it cannot starve. */
    public void yieldIfOver() {
        long before = clockNanos.getAsLong();
        if (before - endNanos >= 0) {
            giveWay.run();
            long now = clockNanos.getAsLong();
            endNanos = now + (now - before > CONTENDED_NANOS ? now - before : SLICE_NANOS);
        }
    }
}
