package io.walrus.node.group;

import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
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
 */
public final class GroupMemory {

    /** Read-ahead that no worker has asked for in this time is released. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The number of groups that may do the same kind of background work at a time. */
    static final int JOBS_MAX = 4;

    /** A state of this size may always grow, so that one large group does not stop the others. */
    private static final long SMALL_STATE_BYTES = 256 << 10;

    /** Entries that are charged to the budget, and when a worker last asked for them. */
    private record Cached(List<PlacedEntry> entries, Reservation memory, AtomicLong usedNanos) {}

    private final MemoryBudget readAhead;
    private final long stateBytesMax;
    private final LongSupplier clockNanos;
    private final Map<ReadAhead, Cached> cache = new ConcurrentHashMap<>();
    private final FailureLog fullStates = new FailureLog(() -> "tracking more entries in groups");
    private final AtomicLong stateBytes = new AtomicLong();
    private final Ticker ticker = new Ticker(this::releaseIdle);

    // Separate limits, so that a dead-letter topic that is down does not delay a failover.
    private final ConcurrencyLimit stateReads = new ConcurrencyLimit(JOBS_MAX);
    private final ConcurrencyLimit redriveReads = new ConcurrencyLimit(JOBS_MAX);
    private final ConcurrencyLimit letterBatches = new ConcurrencyLimit(JOBS_MAX);

    /**
     * @param readAhead pays for entries that are read before a worker asks for them
     * @param stateBytesMax limits the memory that tracks unfinished entries
     */
    public GroupMemory(MemoryBudget readAhead, long stateBytesMax, LongSupplier clockNanos) {
        this.readAhead = readAhead;
        this.stateBytesMax = stateBytesMax;
        this.clockNanos = clockNanos;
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

    /** Runs while any read-ahead is kept. */
    Ticker ticker() {
        return ticker;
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

    /** Records that the state of a group has grown or shrunk by this many bytes. */
    void addStateBytes(long bytes) {
        if (stateBytes.addAndGet(bytes) < stateBytesMax) {
            fullStates.succeeded();
        } else {
            fullStates.failed(
                    ("unfinished entries have reached their limit of %d MiB, so large groups deliver no new"
                                    + " entries; let the workers acknowledge some, or give the node a larger heap")
                            .formatted(stateBytesMax >> 20));
        }
    }

    /** Whether a group whose state has this size may track further entries. */
    boolean mayGrow(long bytes) {
        return bytes < SMALL_STATE_BYTES || Math.max(bytes, stateBytes.get()) < stateBytesMax;
    }

    ConcurrencyLimit stateReads() {
        return stateReads;
    }

    ConcurrencyLimit redriveReads() {
        return redriveReads;
    }

    ConcurrencyLimit letterBatches() {
        return letterBatches;
    }
}
