package io.walrus.node.operation.coordinator;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the heap that the states of one kind of coordinator use together on a node. Thread-safe.
 */
public final class StateMemory {

    /** A state of this size may always grow, so that a large one does not stop the others. */
    private static final long SMALL_STATE_BYTES = 256 << 10;

    private final long bytesMax;
    private final AtomicLong usedBytes = new AtomicLong();

    private volatile Runnable whenBelowLimit = () -> {};

    public StateMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** For coordinators that enforce a limit of their own. */
    public static StateMemory unlimited() {
        return new StateMemory(Long.MAX_VALUE);
    }

    /** Sets what runs each time that the use falls below the limit. It must not block. */
    public void whenBelowLimit(Runnable listener) {
        whenBelowLimit = listener;
    }

    /** Returns whether a state of this size may grow. */
    public boolean mayGrow(long bytes) {
        return bytes < SMALL_STATE_BYTES || Math.max(bytes, usedBytes.get()) < bytesMax;
    }

    double usedRatio() {
        return (double) usedBytes.get() / bytesMax;
    }

    /** Records that a state has grown or shrunk by this many bytes. */
    void add(long bytes) {
        long used = usedBytes.addAndGet(bytes);
        if (used < bytesMax && used - bytes >= bytesMax) {
            whenBelowLimit.run();
        }
    }
}
