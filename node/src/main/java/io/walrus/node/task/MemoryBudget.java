package io.walrus.node.task;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A number of bytes that callers reserve before they allocate memory, and release afterwards.
 * {@link NodeMemory} has the budgets of a node.
 *
 * <p>Thread-safe; nothing blocks. The lock guards the queue of waiters and is taken only while
 * there are waiters.
 */
public final class MemoryBudget {

    private static final System.Logger LOG = System.getLogger(MemoryBudget.class.getName());

    private record Waiter(long bytes, boolean mayOvertake, Runnable granted) {}

    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final Deque<Waiter> waiters = new ArrayDeque<>();

    /** Includes a waiter whose callback is running, so that no later caller overtakes it. */
    private volatile int waiting;

    private boolean isGranting;
    private boolean isNewestNext;

    public MemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Reserves the bytes if they fit and no caller is waiting; returns whether it did. */
    public boolean tryReserve(long bytes) {
        return waiting == 0 && reserveIfUsedAtMost(limitBytes - bytes, bytes);
    }

    /** Reserves the bytes even beyond the limit, for memory that is allocated already. */
    public void reserve(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /**
     * Reserves the bytes as soon as they fit. More bytes than the limit are granted once the budget
     * is nearly unused.
     *
     * @param mayOvertake whether it may be served before earlier waiters. Every second grant goes
     *     to the newest waiter if it allows that, so that a backlog of stalled clients does not
     *     lock out a healthy one
     * @param granted runs once the bytes are reserved, on this thread or on one that releases some
     */
    public void reserveLater(long bytes, boolean mayOvertake, Runnable granted) {
        synchronized (this) {
            waiters.add(new Waiter(bytes, mayOvertake, granted));
            waiting++;
        }
        grant();
    }

    /** Returns reserved bytes, and runs the waiters that fit now. */
    public void release(long bytes) {
        usedBytes.addAndGet(-bytes);
        if (waiting > 0) {
            grant();
        }
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /** The bytes that are not reserved; negative if the limit is exceeded. */
    public long freeBytes() {
        return limitBytes - usedBytes.get();
    }

    /** The number of callers that wait for memory. */
    public int waiting() {
        return waiting;
    }

    /** One thread at a time runs the callbacks, in a loop, because they may release memory. */
    private void grant() {
        Waiter next = firstToRun();
        while (next != null) {
            try {
                next.granted().run();
            } catch (RuntimeException | Error thrown) {
                OutOfMemory.check(thrown);
                LOG.log(System.Logger.Level.ERROR, "a task that waited for memory failed", thrown);
            }
            next = nextToRun();
        }
    }

    private synchronized @Nullable Waiter firstToRun() {
        return isGranting ? null : takeIfItFits();
    }

    private synchronized @Nullable Waiter nextToRun() {
        waiting--;
        return takeIfItFits();
    }

    private @Nullable Waiter takeIfItFits() {
        isGranting = false;
        if (waiters.isEmpty()) {
            return null;
        }
        boolean takesNewest = isNewestNext && waiters.getLast().mayOvertake();
        long bytes = (takesNewest ? waiters.getLast() : waiters.getFirst()).bytes();
        if (!reserveIfUsedAtMost(Math.max(limitBytes - bytes, limitBytes / 8), bytes)) {
            return null;
        }
        isGranting = true;
        isNewestNext = !takesNewest;
        return takesNewest ? waiters.removeLast() : waiters.removeFirst();
    }

    private boolean reserveIfUsedAtMost(long usedMax, long bytes) {
        long used;
        do {
            used = usedBytes.get();
            if (used > usedMax) {
                return false;
            }
        } while (!usedBytes.compareAndSet(used, used + bytes));
        return true;
    }
}
