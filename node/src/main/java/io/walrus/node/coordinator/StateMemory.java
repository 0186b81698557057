package io.walrus.node.coordinator;

import io.walrus.node.task.FailureLog;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the heap that the states of all coordinators on a node use together. Thread-safe. */
public final class StateMemory {

    /** A state of this size may always grow, so that a large one does not stop the others. */
    private static final long SMALL_STATE_BYTES = 256 << 10;

    private final long bytesMax;
    private final AtomicLong usedBytes = new AtomicLong();
    private final FailureLog full = new FailureLog(() -> "tracking more entries in groups");

    StateMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns whether a state of this size may grow. */
    public boolean mayGrow(long bytes) {
        return bytes < SMALL_STATE_BYTES || Math.max(bytes, usedBytes.get()) < bytesMax;
    }

    /** Records that a state has grown or shrunk by this many bytes. */
    void add(long bytes) {
        if (usedBytes.addAndGet(bytes) < bytesMax) {
            full.succeeded();
        } else {
            full.failed(
                    ("the state of groups has reached its limit of %d MiB, so large groups deliver no new"
                                    + " entries; let the workers acknowledge some, or give the node a larger heap")
                            .formatted(bytesMax >> 20));
        }
    }
}
