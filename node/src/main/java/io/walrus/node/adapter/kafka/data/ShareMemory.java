package io.walrus.node.adapter.kafka.data;

import io.walrus.node.task.Limit;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Shares;

/**
 * Limits the heap of a node's share sessions. They cannot be dropped, so they take their part of
 * the read-ahead even if its caches have filled it. Thread-safe; the lock keeps the check and the
 * charge together.
 */
final class ShareMemory {
    private final Reservation reserved;
    private final long bytesMax;
    private final Shares shares = new Shares(Limit.SHARE_SESSION_MEMORY);

    ShareMemory(MemoryBudget readAhead) {
        this.reserved = new MemoryOwner().newReservation(readAhead);
        this.bytesMax = MemoryPlan.Fraction.SHARE_SESSIONS.of(readAhead);
    }

    synchronized boolean tryAdd(String user, long bytes) {
        long free = bytesMax - reserved.bytes() - bytes;
        if (free < 0 || shares.tryAdd(user, bytes, free).isPresent()) {
            return false;
        }
        reserved.add(bytes);
        return true;
    }

    /** Nothing waits for the read-ahead, so the caller may hold a lock. */
    void remove(String user, long bytes) {
        shares.remove(user, bytes);
        reserved.remove(bytes);
    }

    double usedRatio() {
        return (double) reserved.bytes() / bytesMax;
    }
}
