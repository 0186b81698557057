package io.walrus.node.task;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Measures the rate of a node's appends, which sets the {@link Pace} of its background work.
 *
 * <p>Thread-safe. The appends are sampled only when someone asks, so an idle node has no timer. Any
 * of those since the previous sample may be recent, so they count until the next one.
 */
public final class AppendLoad {

    private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Scheduler scheduler;
    private final LongSupplier appendedBytes;
    private final BooleanSupplier isDiskSaturated;
    private long windowStartNanos;
    private long windowStartBytes;
    private double previousRate;

    /**
     * @param appendedBytes the total so far
     */
    public AppendLoad(
            Scheduler scheduler, LongSupplier appendedBytes, BooleanSupplier isDiskSaturated) {
        this.isDiskSaturated = isDiskSaturated;
        this.scheduler = scheduler;
        this.appendedBytes = appendedBytes;
        this.windowStartNanos = scheduler.nanoTime();
        this.windowStartBytes = appendedBytes.getAsLong();
    }

    /** Returns whether nothing was appended for about half a second. */
    public boolean isIdle() {
        return bytesPerSecond() == 0;
    }

    boolean saturatesDisk() {
        return isDiskSaturated.getAsBoolean();
    }

    Scheduler scheduler() {
        return scheduler;
    }

    synchronized double bytesPerSecond() {
        long nanos = scheduler.nanoTime() - windowStartNanos;
        long bytes = appendedBytes.getAsLong() - windowStartBytes;
        if (nanos < WINDOW_NANOS) {
            return Math.max(previousRate, bytes * 1e9 / WINDOW_NANOS);
        }
        previousRate = bytes * 1e9 / nanos;
        windowStartNanos += nanos;
        windowStartBytes += bytes;
        return previousRate;
    }
}
