package io.walrus.node.protocol;

import io.walrus.node.task.MemoryBudget;

/**
 * The memory that the unsent replies of one connection hold. Replies are added on the threads that
 * produce them, so the lock guards all fields.
 */
final class ReplyAccount {

    private MemoryBudget budget;
    private long bytes;
    private boolean isClosed;

    ReplyAccount(MemoryBudget budget) {
        this.budget = budget;
    }

    synchronized void add(long added) {
        if (!isClosed) {
            bytes += added;
            budget.reserve(added);
        }
    }

    /** Releases outside the lock, because that runs the requests that waited for the memory. */
    void remove(long removed) {
        MemoryBudget charged;
        synchronized (this) {
            if (isClosed || removed == 0) {
                return;
            }
            bytes -= removed;
            charged = budget;
        }
        charged.release(removed);
    }

    synchronized long bytes() {
        return bytes;
    }

    /** Charges another budget from now on, including what is held already. */
    void moveTo(MemoryBudget other) {
        MemoryBudget before;
        long moved;
        synchronized (this) {
            before = budget;
            moved = bytes;
            budget = other;
            other.reserve(moved);
        }
        before.release(moved);
    }

    /** Releases everything, and ignores later replies. */
    void close() {
        MemoryBudget charged;
        long held;
        synchronized (this) {
            charged = budget;
            held = bytes;
            bytes = 0;
            isClosed = true;
        }
        charged.release(held);
    }
}
