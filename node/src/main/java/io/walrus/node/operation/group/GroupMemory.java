package io.walrus.node.operation.group;

import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.StateMemory;
import io.walrus.node.task.Ticker;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the memory that all groups of a node use together. The reply to a TAKE is not counted
 * here, because its request has reserved memory for it. Any thread; nothing blocks.
 *
 * <p>The coordinator needs up to 72 bytes for each unfinished entry, or 112 bytes for one that is
 * delayed or blocked in a group that is ordered by key. A new coordinator reads about 8 MB per
 * million entries when it takes over.
 */
final class GroupMemory {

    /** Read-ahead that no worker has asked for in this time is released. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long TICK_MILLIS = 100;

    /** The number of groups that may do the same kind of background work at a time. */
    static final int JOBS_MAX = 4;

    /** Entries that are charged to the budget, and when a worker last asked for them. */
    private record Cached(List<PlacedEntry> entries, Reservation memory, AtomicLong usedNanos) {}

    private final MemoryBudget readAhead;
    private final StateMemory states;
    private final LongSupplier clockNanos;
    private final Map<ReadAhead, Cached> cache = new ConcurrentHashMap<>();

    /** Runs while any read-ahead is kept. */
    private final Ticker ticker;

    // Separate limits, so that a dead-letter topic that is down does not delay a redrive.
    private final ConcurrencyLimit redriveReads = new ConcurrencyLimit(JOBS_MAX);
    private final ConcurrencyLimit letterBatches = new ConcurrencyLimit(JOBS_MAX);

    /**
     * @param readAhead pays for entries that are read before a worker asks for them
     * @param states limits the memory that tracks unfinished entries
     */
    GroupMemory(MemoryBudget readAhead, StateMemory states, Scheduler scheduler) {
        this.readAhead = readAhead;
        this.states = states;
        this.clockNanos = scheduler::nanoTime;
        this.ticker = Ticker.started(scheduler, TICK_MILLIS, this::releaseIdle);
    }

    MemoryBudget readAhead() {
        return readAhead;
    }

    /** Keeps entries, and charges the budget for them, until they are released or idle. */
    void keep(ReadAhead owner, List<PlacedEntry> entries, long bytes) {
        Reservation reserved = readAhead.newReservation();
        reserved.add(bytes);
        var usedNanos = new AtomicLong(clockNanos.getAsLong());
        Cached replaced = cache.put(owner, new Cached(entries, reserved, usedNanos));
        if (replaced != null) {
            replaced.memory().close();
        }
        ticker.request();
    }

    /** The entries that are kept for the owner; none if they were released. */
    List<PlacedEntry> kept(ReadAhead owner) {
        Cached cached = cache.get(owner);
        if (cached == null) {
            return List.of();
        }
        cached.usedNanos().set(clockNanos.getAsLong());
        return cached.entries();
    }

    void release(ReadAhead owner) {
        Cached cached = cache.remove(owner);
        if (cached != null) {
            cached.memory().close();
        }
    }

    /** Releases the read-ahead of idle groups, which includes those that have ended. */
    private boolean releaseIdle() {
        long now = clockNanos.getAsLong();
        cache.forEach(
                (owner, cached) -> {
                    if (now - cached.usedNanos().get() >= IDLE_NANOS) {
                        release(owner);
                    }
                });
        return !cache.isEmpty();
    }

    /** Whether a group whose state has this size may track further entries. */
    boolean mayGrow(long bytes) {
        return states.mayGrow(bytes);
    }

    ConcurrencyLimit redriveReads() {
        return redriveReads;
    }

    ConcurrencyLimit letterBatches() {
        return letterBatches;
    }
}
