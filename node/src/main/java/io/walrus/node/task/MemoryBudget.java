package io.walrus.node.task;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A number of bytes that callers reserve before they allocate memory, through a {@link
 * Reservation}. {@link NodeMemory} has the budgets of a node.
 *
 * <p>Thread-safe; nothing blocks. The lock guards the queue of waiters and is taken only while
 * there are waiters.
 */
public final class MemoryBudget {

    private static final System.Logger LOG = System.getLogger(MemoryBudget.class.getName());

    /** The numbers are unique, and give the order of arrival. */
    record Waiter(long number, long bytes, boolean mayOvertake, Runnable granted) {}

    private final long limitBytes;
    private final MemoryOwner node;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong leakedBytes = new AtomicLong();
    private final NavigableSet<Waiter> waiters =
            new TreeSet<>(Comparator.comparingLong(Waiter::number));

    /** Includes a waiter whose callback is running, so that no later caller overtakes it. */
    private volatile int waiting;

    private long arrivals;
    private boolean isGranting;
    private boolean isNewestNext;

    public MemoryBudget(long limitBytes) {
        this(limitBytes, new RootOwner());
    }

    MemoryBudget(long limitBytes, MemoryOwner node) {
        this.limitBytes = limitBytes;
        this.node = node;
    }

    /** Returns an empty reservation for work that belongs to the node, and not to a connection. */
    public Reservation newReservation() {
        return node.newReservation(this);
    }

    boolean tryReserve(long bytes) {
        return waiting == 0 && reserveIfUsedAtMost(limitBytes - bytes, bytes);
    }

    void reserve(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /** Call {@link #grant} afterwards, without holding a lock. */
    synchronized Waiter enqueue(long bytes, boolean mayOvertake, Runnable granted) {
        var waiter = new Waiter(arrivals++, bytes, mayOvertake, granted);
        waiters.add(waiter);
        waiting++;
        return waiter;
    }

    /** Does nothing if the waiter is being served. Call {@link #release} afterwards. */
    synchronized void cancel(Waiter waiter) {
        if (waiters.remove(waiter)) {
            waiting--;
        }
    }

    /** Returns reserved bytes, and runs the waiters that fit now. */
    void release(long bytes) {
        usedBytes.addAndGet(-bytes);
        if (waiting > 0) {
            grant();
        }
    }

    /** Records bytes that were still reserved after their work had ended. Logs only once. */
    void reportLeak(long bytes) {
        if (bytes > 0 && leakedBytes.getAndAdd(bytes) == 0) {
            LOG.log(
                    System.Logger.Level.ERROR,
                    "{0} bytes of the memory budget were not released until their connection closed; please report this bug",
                    bytes);
        }
    }

    long leakedBytes() {
        return leakedBytes.get();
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
    void grant() {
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
        boolean takesNewest = isNewestNext && waiters.last().mayOvertake();
        Waiter next = takesNewest ? waiters.last() : waiters.first();
        long bytes = next.bytes();
        if (!reserveIfUsedAtMost(Math.max(limitBytes - bytes, limitBytes / 8), bytes)) {
            return null;
        }
        isGranting = true;
        isNewestNext = !takesNewest;
        waiters.remove(next);
        return next;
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
