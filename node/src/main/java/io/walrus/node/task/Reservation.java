package io.walrus.node.task;

import org.jspecify.annotations.Nullable;

/**
 * Bytes of one {@link MemoryBudget} that belong to an owner. It may grow and shrink, and whatever
 * is left is released when it or its owner is closed. A request's reservation also owns those that
 * the request makes later.
 *
 * <p>Thread-safe; nothing blocks.
 */
public final class Reservation extends MemoryOwner {

    private MemoryBudget budget;
    private long bytes;
    private MemoryBudget.@Nullable Waiter waiter;

    Reservation(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Adds bytes if they fit and no reservation waits; returns whether it did. */
    public synchronized boolean tryAdd(long added) {
        if (isClosed() || !budget.tryReserve(added)) {
            return false;
        }
        bytes += added;
        return true;
    }

    /** Adds bytes even beyond the limit, for memory that is allocated already. */
    public synchronized void add(long added) {
        if (!isClosed()) {
            budget.reserve(added);
            bytes += added;
        }
    }

    /**
     * Adds bytes as soon as they fit. More bytes than the limit are granted once the budget is
     * nearly unused. A reservation waits for one grant at a time, and stops waiting when it is
     * closed.
     *
     * @param mayOvertake whether it may be served before earlier waiters. Every second grant goes
     *     to the newest waiter if it allows that, so that a backlog of stalled clients does not
     *     lock out a healthy one
     * @param granted runs once the bytes are added, on this thread or on one that releases some
     */
    public void addLater(long added, boolean mayOvertake, Runnable granted) {
        MemoryBudget asked;
        synchronized (this) {
            if (isClosed()) {
                return;
            }
            if (waiter != null) {
                throw new IllegalStateException("the reservation is already waiting for memory");
            }
            asked = budget;
            waiter = asked.enqueue(added, mayOvertake, () -> onGranted(asked, added, granted));
        }
        asked.grant();
    }

    private void onGranted(MemoryBudget asked, long added, Runnable granted) {
        boolean isKept;
        synchronized (this) {
            waiter = null;
            isKept = !isClosed();
            bytes += isKept ? added : 0;
        }
        if (isKept) {
            granted.run();
        } else {
            asked.release(added);
        }
    }

    /** Releases some of the bytes early, but never more than it holds. */
    public void remove(long removed) {
        MemoryBudget charged;
        long released;
        synchronized (this) {
            charged = budget;
            released = Math.min(removed, bytes);
            bytes -= released;
        }
        if (released > 0) {
            charged.release(released);
        }
    }

    /** Grows, even beyond the limit, or shrinks to this size. One thread at a time may call. */
    public void resize(long wanted) {
        long more = wanted - bytes();
        if (more > 0) {
            add(more);
        } else if (more < 0) {
            remove(-more);
        }
    }

    /** Charges another budget from now on, including the bytes that it holds already. */
    public void chargeTo(MemoryBudget other) {
        MemoryBudget before;
        long moved;
        synchronized (this) {
            if (waiter != null) {
                throw new IllegalStateException("the reservation is waiting for memory");
            }
            before = budget;
            moved = bytes;
            budget = other;
            other.reserve(moved);
        }
        before.release(moved);
    }

    public synchronized long bytes() {
        return bytes;
    }

    public synchronized MemoryBudget budget() {
        return budget;
    }

    /** Whether {@link #addLater} has yet to be granted. */
    public synchronized boolean isWaiting() {
        return waiter != null;
    }

    @Override
    void releaseOwn() {
        MemoryBudget charged;
        long released;
        synchronized (this) {
            charged = budget;
            released = bytes;
            bytes = 0;
            if (waiter != null) {
                charged.cancel(waiter);
                waiter = null;
            }
        }
        charged.release(released);
    }
}
