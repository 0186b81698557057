package io.walrus.node.task;

import java.lang.ref.SoftReference;
import java.lang.ref.WeakReference;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Notices that the heap ran out even if the error was swallowed, for example by a future whose
 * result is ignored.
 *
 * <p>The JVM clears all soft references before it throws an {@link OutOfMemoryError} for the heap,
 * and otherwise keeps those that were used recently. So one thread must poll the probe at the
 * intervals that {@link #pauseMillis} returns.
 *
 * <p>The JVM dates each use of a soft reference with the time of the last collection. After a long
 * time without one, the reference therefore looks unused, and two quick collections clear it. The
 * probe then needs a nearly full heap as confirmation.
 */
public final class HeapProbe {

    private static final long POLL_MILLIS = 250;
    private static final long QUIET_POLL_MILLIS = 1_000;

    private static final double NEARLY_FULL = 0.9;

    /** By default the JVM keeps a soft reference for a second per free megabyte. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final OutOfMemoryError error = new OutOfMemoryError("Java heap space");
    private final boolean needsFullHeap;
    private final LongSupplier nanoTime;
    private SoftReference<Object> probe = new SoftReference<>(new Object());

    /** Cleared by every collection. */
    private WeakReference<Object> canary = new WeakReference<>(new Object());

    private long collectedNanos;

    /**
     * @param needsFullHeap whether soft references may be cleared for other reasons here, so that
     *     the heap must also be nearly full
     */
    public HeapProbe(boolean needsFullHeap) {
        this(needsFullHeap, System::nanoTime);
    }

    HeapProbe(boolean needsFullHeap, LongSupplier nanoTime) {
        this.needsFullHeap = needsFullHeap;
        this.nanoTime = nanoTime;
        this.collectedNanos = nanoTime.getAsLong();
    }

    /** Returns the time until the next poll, which is longer while there are no collections. */
    public long pauseMillis() {
        return nanoTime.getAsLong() - collectedNanos > QUIET_NANOS / 5
                ? QUIET_POLL_MILLIS
                : POLL_MILLIS;
    }

    /** Reports to {@link OutOfMemory} if the heap ran out since the last call. */
    public void poll() {
        long nowNanos = nanoTime.getAsLong();
        if (probe.get() == null) {
            Runtime jvm = Runtime.getRuntime();
            boolean isProof = !needsFullHeap && nowNanos - collectedNanos <= QUIET_NANOS;
            if (isProof || jvm.totalMemory() - jvm.freeMemory() > NEARLY_FULL * jvm.maxMemory()) {
                OutOfMemory.check(error);
            }
            probe = new SoftReference<>(new Object());
        }
        if (canary.refersTo(null)) {
            canary = new WeakReference<>(new Object());
            collectedNanos = nowNanos;
        }
    }
}
