package io.walrus.node.segment.replica;

import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Throttle;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Adapts the pace of background work to a node's appends. That work competes with them for the
 * processors and the disk, so it runs no faster than it needs to in order to stay well ahead.
 *
 * <p>Thread-safe. The appends are sampled only when someone asks, so an idle node has no timer.
 */
public final class AppendLoad {

    /** The work may be this many times as fast as the appends. */
    private static final int LEAD = 8;

    /** A backlog must also shrink while the appends only trickle in. */
    private static final int SLOWDOWN_MAX = 8;

    private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** An average over a longer time says nothing about the present. */
    private static final long STALE_NANOS = 4 * WINDOW_NANOS;

    private final Scheduler scheduler;
    private final LongSupplier appendedBytes;
    private long windowStartNanos;
    private long windowStartBytes;
    private double previousRate;
    private long previousBytes;

    /**
     * @param appendedBytes the total so far
     */
    public AppendLoad(Scheduler scheduler, LongSupplier appendedBytes) {
        this.scheduler = scheduler;
        this.appendedBytes = appendedBytes;
        this.windowStartNanos = scheduler.nanoTime();
        this.windowStartBytes = appendedBytes.getAsLong();
    }

    /** Returns whether nothing was appended for about half a second. */
    public boolean isIdle() {
        return bytesPerSecond() == 0;
    }

    /** Unlike {@link #isIdle}, this waits for a sample of its own after a time without any. */
    synchronized boolean isSurelyIdle() {
        return isIdle() && previousBytes == 0;
    }

    /** Returns what to charge a {@link Throttle} with the given rate for some bytes of work. */
    public long costOf(long bytes, long throttleBytesPerSecond) {
        double slowdown = throttleBytesPerSecond / Math.max(1, LEAD * bytesPerSecond());
        return (long) (bytes * Math.max(1, Math.min(SLOWDOWN_MAX, slowdown)));
    }

    /** Like {@link #costOf}, for work whose rate is a minimum that rises with the appends. */
    public long costToStayAhead(long bytes, long throttleBytesPerSecond) {
        return (long) (bytes / Math.max(1, LEAD * bytesPerSecond() / throttleBytesPerSecond));
    }

    private synchronized double bytesPerSecond() {
        long nanos = scheduler.nanoTime() - windowStartNanos;
        long bytes = appendedBytes.getAsLong() - windowStartBytes;
        if (nanos < WINDOW_NANOS) {
            return Math.max(previousRate, bytes * 1e9 / WINDOW_NANOS);
        }
        previousRate = nanos < STALE_NANOS ? bytes * 1e9 / nanos : 0;
        previousBytes = bytes;
        windowStartNanos += nanos;
        windowStartBytes += bytes;
        return previousRate;
    }
}
