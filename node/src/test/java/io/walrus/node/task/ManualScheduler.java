package io.walrus.node.task;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A scheduler whose time passes only when a test advances it. Timers run on the test's thread. */
public final class ManualScheduler implements Scheduler {

    private record Timer(long dueNanos, long number, Runnable work) {}

    private final PriorityQueue<Timer> timers =
            new PriorityQueue<>(
                    Comparator.comparingLong(Timer::dueNanos).thenComparingLong(Timer::number));
    private volatile long nowNanos;
    private long scheduled;

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long currentTimeMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }

    @Override
    public synchronized void schedule(long delayMillis, Runnable work) {
        timers.add(
                new Timer(
                        nowNanos + TimeUnit.MILLISECONDS.toNanos(delayMillis), scheduled++, work));
    }

    /** Moves the clock, and runs the timers that become due, in order. */
    public void advance(long millis) {
        long end = nowNanos + TimeUnit.MILLISECONDS.toNanos(millis);
        for (Timer next = due(end); next != null; next = due(end)) {
            nowNanos = next.dueNanos();
            next.work().run();
        }
        nowNanos = end;
    }

    /** Whether no timer is pending. */
    public synchronized boolean isIdle() {
        return timers.isEmpty();
    }

    private synchronized @Nullable Timer due(long endNanos) {
        Timer next = timers.peek();
        return next != null && next.dueNanos() <= endNanos ? timers.poll() : null;
    }
}
