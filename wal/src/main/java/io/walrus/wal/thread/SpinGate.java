package io.walrus.wal.thread;

import java.util.function.LongSupplier;

/**
 * Lets threads wait by yielding only while the machine has processors to spare.
 *
 * <p>On an idle machine, a yield returns at once, and saves the time that waking a thread takes. On
 * a busy one, it gives away a whole time slice, whereas a sleeping thread would run as soon as it
 * is woken. Under a CPU quota, it spends the quota, and the process is then suspended. Both show as
 * a <i>stall</i>, which is a yield that takes long. Rare stalls, such as garbage collections, are
 * ignored. Frequent ones close the gate for longer each time, until it opens only for a brief trial
 * every two seconds.
 *
 * <p>Any thread may call. The lock guards the length of the pause, and only a stall takes it.
 */
public final class SpinGate {

    /** A thread that keeps the processor for this long is not serving a single request. */
    private static final long STALL_NANOS = 500_000;

    /** The turn that each other waiting thread may take during a yield. */
    private static final long TURN_NANOS = 50_000;

    /** Stalls are frequent if the time between them is less than this multiple of their length. */
    private static final int FREQUENT_RATIO = 8;

    /**
     * This many waiters cause stalls with their own background work, and gain more from yielding.
     * They stop only if stalls take most of the time.
     */
    private static final int CROWD_MIN = 3;

    private static final int PAUSE_GROWTH = 4;
    private static final long PAUSE_NANOS_MAX = 2_000_000_000;

    private final LongSupplier clockNanos;
    private final Runnable giveWay;
    private volatile long opensAtNanos;
    private long pauseNanos;

    public SpinGate() {
        this(System::nanoTime, Thread::yield);
    }

    public SpinGate(LongSupplier clockNanos, Runnable giveWay) {
        this.clockNanos = clockNanos;
        this.giveWay = giveWay;
        this.opensAtNanos = clockNanos.getAsLong();
    }

    public long nanoTime() {
        return clockNanos.getAsLong();
    }

    /** Returns whether a thread may yield instead of sleeping. */
    public boolean isOpen(long nowNanos) {
        return nowNanos - opensAtNanos >= 0;
    }

    /**
     * Yields once, and returns the time afterwards.
     *
     * @param beganNanos the time at which the caller found the gate open
     * @param others the number of threads that wait in the same way, and so run during the yield
     */
    public long giveWay(long beganNanos, int others) {
        giveWay.run();
        long now = clockNanos.getAsLong();
        if (now - beganNanos > STALL_NANOS + others * TURN_NANOS) {
            stalled(beganNanos, now, others < CROWD_MIN ? FREQUENT_RATIO : 1);
        }
        return now;
    }

    private synchronized void stalled(long beganNanos, long endedNanos, int frequentRatio) {
        long openNanos = beganNanos - opensAtNanos;
        if (openNanos < 0) {
            // Another thread has reported the same stall.
            return;
        }
        long stallNanos = endedNanos - beganNanos;
        if (openNanos < frequentRatio * stallNanos) {
            pauseNanos = Math.min(PAUSE_NANOS_MAX, PAUSE_GROWTH * pauseNanos + stallNanos);
        } else {
            pauseNanos = openNanos < pauseNanos ? pauseNanos / PAUSE_GROWTH : 0;
        }
        opensAtNanos = endedNanos + pauseNanos;
    }
}
