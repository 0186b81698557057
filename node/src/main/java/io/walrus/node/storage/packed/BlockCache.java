package io.walrus.node.storage.packed;

import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the blocks and indexes that readers have just decompressed. It takes at most half of a
 * memory budget, and drops what no reader has used for a second or two, so an idle node holds
 * nothing.
 *
 * <p>Thread-safe. The lock guards the slots and the reservation, and is not held during a load.
 */
final class BlockCache {

    private static final long TICK_MILLIS = 1_000;

    /** The budget until the node has set its own. */
    private static final long BUDGET_BYTES = 16 << 20;

    /** A decompressed part of a packed segment. */
    interface Cached {
        long memoryBytes();
    }

    /** The segment is compared by identity, so a new copy shares nothing with a deleted one. */
    private record Key(PackedSegment segment, long number) {}

    private static final class Slot {
        final Cached value;
        boolean isUsed = true;

        Slot(Cached value) {
            this.value = value;
        }
    }

    /** The least recently used comes first. */
    private final Map<Key, Slot> slots = new LinkedHashMap<>(16, 0.75f, true);

    /** A reader waits for the thread that is already reading ahead, instead of repeating it. */
    private final Map<Key, Object> loading = new ConcurrentHashMap<>();

    private final Ticker ticker;
    private MemoryBudget budget = new MemoryBudget(BUDGET_BYTES);
    private @Nullable Reservation memory;

    BlockCache(Scheduler scheduler) {
        this.ticker = Ticker.started(scheduler, TICK_MILLIS, this::dropUnused);
    }

    synchronized void chargeTo(MemoryBudget other) {
        budget = other;
        if (memory != null) {
            memory.chargeTo(other);
        }
    }

    /** Whether this many bytes may be read ahead. They must not evict what others will read. */
    synchronized boolean hasRoomFor(long bytes) {
        return heldBytes() + bytes <= budget.limitBytes() / 4 && bytes <= budget.freeBytes();
    }

    /** Never blocks. */
    synchronized @Nullable Cached find(PackedSegment segment, long number) {
        Slot slot = slots.get(new Key(segment, number));
        if (slot == null) {
            return null;
        }
        slot.isUsed = true;
        return slot.value;
    }

    Cached get(PackedSegment segment, long number, Supplier<Cached> load) {
        Cached known = find(segment, number);
        if (known != null) {
            return known;
        }
        var key = new Key(segment, number);
        Object turn = loading.computeIfAbsent(key, first -> new Object());
        try {
            synchronized (turn) {
                known = find(segment, number);
                return known != null ? known : keep(key, load.get());
            }
        } finally {
            loading.remove(key, turn);
        }
    }

    /**
     * Drops a block that a reader has passed. Otherwise one scan would fill the cache, and Kafka
     * fetches, which share the budget, would stop reading ahead.
     */
    synchronized void discard(PackedSegment segment, long number) {
        Slot slot = slots.remove(new Key(segment, number));
        if (slot != null && memory != null) {
            memory.remove(slot.value.memoryBytes());
        }
    }

    private synchronized Cached keep(Key key, Cached value) {
        long bytes = value.memoryBytes();
        long limitBytes = budget.limitBytes() / 2;
        if (bytes > limitBytes || slots.containsKey(key)) {
            return value;
        }
        if (memory == null) {
            memory = budget.newReservation();
        }
        ticker.request();
        Iterator<Slot> oldest = slots.values().iterator();
        while (memory.bytes() + bytes > limitBytes || !memory.tryAdd(bytes)) {
            if (!oldest.hasNext()) {
                return value;
            }
            memory.remove(oldest.next().value.memoryBytes());
            oldest.remove();
        }
        slots.put(key, new Slot(value));
        return value;
    }

    private synchronized boolean dropUnused() {
        if (memory == null) {
            return false;
        }
        for (Iterator<Slot> all = slots.values().iterator(); all.hasNext(); ) {
            Slot slot = all.next();
            if (!slot.isUsed) {
                memory.remove(slot.value.memoryBytes());
                all.remove();
            }
            slot.isUsed = false;
        }
        if (slots.isEmpty()) {
            clear();
        }
        return !slots.isEmpty();
    }

    synchronized void clear() {
        slots.clear();
        if (memory != null) {
            memory.close();
            memory = null;
        }
    }

    private long heldBytes() {
        return memory == null ? 0 : memory.bytes();
    }
}
