package io.walrus.node.task;

import java.lang.ref.SoftReference;

/**
 * Notices that the heap ran out even if the error was swallowed, for example by a future whose
 * result is ignored.
 *
 * <p>The JVM clears all soft references before it throws an {@link OutOfMemoryError} for the heap,
 * and otherwise keeps those that were used recently. So one thread must poll the probe about every
 * {@link #POLL_MILLIS}.
 */
public final class HeapProbe {

    public static final long POLL_MILLIS = 250;

    private static final double NEARLY_FULL = 0.9;

    private final OutOfMemoryError error = new OutOfMemoryError("Java heap space");
    private final boolean needsFullHeap;
    private SoftReference<Object> probe = new SoftReference<>(new Object());

    /**
     * @param needsFullHeap whether soft references may be cleared for other reasons here, so that
     *     the heap must also be nearly full
     */
    public HeapProbe(boolean needsFullHeap) {
        this.needsFullHeap = needsFullHeap;
    }

    /** Reports to {@link OutOfMemory} if the heap ran out since the last call. */
    public void poll() {
        if (probe.get() != null) {
            return;
        }
        Runtime jvm = Runtime.getRuntime();
        if (!needsFullHeap
                || jvm.totalMemory() - jvm.freeMemory() > NEARLY_FULL * jvm.maxMemory()) {
            OutOfMemory.check(error);
        }
        probe = new SoftReference<>(new Object());
    }
}
