package io.walrus.node.task;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the heap of one kind of state, which its owners cannot drop or wait for. Each kind has its
 * own maximum, and all kinds on a node share {@link MemoryPlan#stateBytes}. Thread-safe.
 */
public final class StateMemory {

    /** A state of this size may always grow, so that a large one does not stop the others. */
    private static final long SMALL_STATE_BYTES = 256 << 10;

    private final long bytesMax;
    private final int headroomPercent;
    private final AtomicLong sharedFreeBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    private final AtomicBoolean wasFull = new AtomicBoolean();
    private volatile Runnable whenBelowLimit = () -> {};

    /** Creates a limit that shares nothing. */
    public StateMemory(long bytesMax) {
        this(bytesMax, 0, new AtomicLong(bytesMax));
    }

    StateMemory(long bytesMax, int headroomPercent, AtomicLong sharedFreeBytes) {
        this.bytesMax = bytesMax;
        this.headroomPercent = headroomPercent;
        this.sharedFreeBytes = sharedFreeBytes;
        sharedFreeBytes.addAndGet(-claimFor(0));
    }

    /** For owners that enforce a limit of their own. */
    public static StateMemory unlimited() {
        return new StateMemory(Long.MAX_VALUE);
    }

    /** Sets what runs each time that this kind shrinks below the limit. It must not block. */
    public void whenBelowLimit(Runnable listener) {
        whenBelowLimit = listener;
    }

    long bytesMax() {
        return bytesMax;
    }

    /** The maximum, or less while the other kinds leave no room for it. */
    public long limitBytes() {
        long room = claimFor(usedBytes.get()) + sharedFreeBytes.get();
        return Math.min(bytesMax, Math.max(room, claimFor(0)));
    }

    /** Returns whether a state of this size may grow. */
    public boolean mayGrow(long bytes) {
        if (usedRatio() >= 1) {
            wasFull.set(true);
        }
        return bytes < SMALL_STATE_BYTES || Math.max(bytes, usedBytes.get()) < limitBytes();
    }

    public double usedRatio() {
        return (double) usedBytes.get() / limitBytes();
    }

    /** Records that a state has grown or shrunk by this many bytes. */
    public void add(long bytes) {
        long used = usedBytes.addAndGet(bytes);
        sharedFreeBytes.addAndGet(claimFor(used - bytes) - claimFor(used));
        checkLimit();
    }

    /** Call it periodically, because the limit also rises when another kind shrinks. */
    public void checkLimit() {
        if (usedRatio() >= 1) {
            wasFull.set(true);
        } else if (wasFull.getAndSet(false)) {
            whenBelowLimit.run();
        }
    }

    /** The memory that the other kinds must leave to this one while it uses this many bytes. */
    private long claimFor(long bytes) {
        long withHeadroom = Math.min(bytesMax, bytes + bytes * headroomPercent / 100);
        return Math.max(bytes, Math.max(withHeadroom, MemoryPlan.guaranteedBytes(bytesMax)));
    }
}
