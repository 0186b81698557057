package io.walrus.node.storage.packed;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The node's one cache for what it knows about sealed segments: their indexes, sizes, producers and
 * transactions. An item is identified by its segment, its class and a number, which is usually the
 * count that it describes. A packed segment may stand for itself, so that a new copy shares nothing
 * with a deleted one.
 *
 * <p>An item counts as at most a quarter of the limit. One that is larger than the whole cache is
 * therefore kept like any other, instead of being loaded for each read.
 *
 * <p>The cache lends up to a quarter of its limit to the {@link GrowingIndexes}, and another
 * quarter to the parts of key indexes that are not stored yet.
 *
 * <p>Thread-safe; nothing blocks. The lock guards all fields.
 */
public final class DescriptionCache {

    private static final long TICK_MILLIS = 10_000;
    private static final long LIMIT_BYTES_DEFAULT = 16 << 20;
    private static final int LARGE_ITEMS_MAX = 4;

    /** The key, the slot and their places in the maps. */
    private static final int OVERHEAD_BYTES = 256;

    /** Something that does not change while it is cached. */
    public interface Item {
        /** Its size, if that is more than a few fields. */
        default long memoryBytes() {
            return 0;
        }
    }

    /** What it takes to get an item again. Each kind is sure of half of the cache. */
    public enum Reload {
        /** One read. The item is dropped after 10 to 20 idle seconds. */
        CHEAP,

        /** A scan, or a request to another node. The item stays until its room is needed. */
        COSTLY
    }

    private record Key(Object segment, Class<?> type, long number) {}

    private static final class Slot {
        final Item item;
        final long bytes;
        boolean isUsed = true;

        Slot(Item item, long bytes) {
            this.item = item;
            this.bytes = bytes;
        }
    }

    /** The least recently used slot comes first. */
    private static final class Slots {
        final Map<Key, Slot> byKey = new LinkedHashMap<>(16, 0.75f, true);
        long bytes;

        void add(Key key, Slot slot) {
            byKey.put(key, slot);
            bytes += slot.bytes;
        }

        @Nullable Slot remove(Key key) {
            Slot slot = byKey.remove(key);
            bytes -= slot == null ? 0 : slot.bytes;
            return slot;
        }
    }

    private final Slots cheap = new Slots();
    private final Slots costly = new Slots();
    private final Map<Object, List<Key>> keysBySegment = new HashMap<>();
    private final Ticker ticker;
    private long limitBytes = LIMIT_BYTES_DEFAULT;
    private long lentBytes;
    private long pinnedBytes;

    public DescriptionCache(Scheduler scheduler) {
        this.ticker = Ticker.started(scheduler, TICK_MILLIS, this::dropUnused);
    }

    public synchronized <T extends Item> @Nullable T find(
            Object segment, Class<T> type, long number) {
        var key = new Key(segment, type, number);
        Slot slot = cheap.byKey.getOrDefault(key, costly.byKey.get(key));
        if (slot == null) {
            return null;
        }
        slot.isUsed = true;
        return type.cast(slot.item);
    }

    /** Adds or replaces an item, and returns it. */
    public <T extends Item> T keep(Object segment, long number, T item, Reload reload) {
        long bytes = OVERHEAD_BYTES + item.memoryBytes();
        var key = new Key(segment, item.getClass(), number);
        synchronized (this) {
            remove(key);
            Slots slots = reload == Reload.CHEAP ? cheap : costly;
            slots.add(key, new Slot(item, Math.min(bytes, limitBytes / LARGE_ITEMS_MAX)));
            keysBySegment.computeIfAbsent(segment, first -> new ArrayList<>(2)).add(key);
            evict();
        }
        ticker.request();
        return item;
    }

    private void evict() {
        long elsewhere =
                Math.min(lentBytes, lentBytesMax()) + Math.min(pinnedBytes, pinnedBytesMax());
        while (usedBytes() > limitBytes - elsewhere) {
            Slots larger = cheap.bytes >= costly.bytes ? cheap : costly;
            remove(larger.byKey.keySet().iterator().next());
        }
    }

    /** Makes room for memory that is held elsewhere. A negative number returns it. */
    synchronized void lend(long bytes) {
        lentBytes += bytes;
        evict();
    }

    /** Like {@link #lend}, for postings of a key index. */
    public synchronized void pin(long bytes) {
        pinnedBytes += bytes;
        evict();
    }

    public synchronized long pinnedBytesMax() {
        return limitBytes / 4;
    }

    synchronized long lentBytes() {
        return lentBytes;
    }

    synchronized long lentBytesMax() {
        return limitBytes / 4;
    }

    /** Lets a segment's items expire, because its description is now on the disk. */
    void markStored(StoredSegment segment) {
        synchronized (this) {
            for (Key key : keysOf(segment)) {
                Slot slot = costly.remove(key);
                if (slot != null) {
                    cheap.add(key, slot);
                }
            }
        }
        ticker.request();
    }

    /** Drops all items that were kept under this segment, or under what stands for it. */
    public synchronized void forgetItemsOf(Object segment) {
        keysOf(segment).forEach(this::remove);
    }

    public synchronized void forget(Set<StoredTopic> topics) {
        for (Object known : List.copyOf(keysBySegment.keySet())) {
            if (known instanceof StoredSegment segment && topics.contains(segment.topic())) {
                forgetItemsOf(segment);
            }
        }
    }

    synchronized void limitTo(long bytes) {
        limitBytes = bytes;
    }

    synchronized long usedBytes() {
        return cheap.bytes + costly.bytes;
    }

    void close() {
        ticker.stop();
    }

    private synchronized boolean dropUnused() {
        var unused = new ArrayList<Key>();
        cheap.byKey.forEach(
                (key, slot) -> {
                    if (!slot.isUsed) {
                        unused.add(key);
                    }
                    slot.isUsed = false;
                });
        unused.forEach(this::remove);
        return !cheap.byKey.isEmpty();
    }

    private List<Key> keysOf(Object segment) {
        return List.copyOf(keysBySegment.getOrDefault(segment, List.of()));
    }

    private void remove(Key key) {
        cheap.remove(key);
        costly.remove(key);
        List<Key> keys = keysBySegment.get(key.segment());
        if (keys != null && keys.remove(key) && keys.isEmpty()) {
            keysBySegment.remove(key.segment());
        }
    }
}
