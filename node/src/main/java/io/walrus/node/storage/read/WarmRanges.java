package io.walrus.node.storage.read;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads ahead for consumers that take a few old entries at a time. A storage worker visits the
 * entries that follow such a read, which brings them into the page cache, and an event loop may
 * then read them for a second. No entries are kept on the heap.
 *
 * <p>Thread-safe. Segments share a fixed number of slots, and a lost range only costs a thread
 * switch.
 */
public final class WarmRanges {

    /** For a larger read, the thread switch is a small part of the time. */
    static final int READ_ENTRIES_MAX = 32;

    private static final int AHEAD_BYTES_MAX = 64 << 10;

    /** Counted for each entry, so that empty entries cannot make a range endless. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    private static final int SLOTS = 256;
    private static final long WARM_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The entries {@code [from, end)} were in memory at that time. */
    private record Range(StoredSegment segment, long from, long end, long nanos) {}

    private final AtomicReferenceArray<@Nullable Range> ranges = new AtomicReferenceArray<>(SLOTS);
    private final LongSupplier clockNanos;

    public WarmRanges(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    /** Whether all of these entries have just been read ahead. */
    boolean isWarm(StoredSegment segment, long offset, long count) {
        Range range = ranges.get(slotOf(segment));
        return range != null
                && range.from() <= offset
                && count <= range.end() - offset
                && range.segment().equals(segment)
                && clockNanos.getAsLong() - range.nanos() < WARM_NANOS;
    }

    /**
     * Reports that a worker has read entries, and reads ahead if they continue the previous read.
     *
     * @param end the end of the readable entries
     * @param following shows a visitor the entries after those that were read; may block
     */
    void afterRead(
            StoredSegment segment,
            long offset,
            long count,
            long end,
            Consumer<EntryVisitor> following) {
        long next = offset + count;
        if (count > READ_ENTRIES_MAX || next >= end) {
            return;
        }
        var ahead = new Ahead(next, end);
        if (isWarm(segment, offset, 0)) {
            following.accept(ahead);
        }
        ranges.set(slotOf(segment), new Range(segment, next, ahead.next, clockNanos.getAsLong()));
    }

    private static int slotOf(StoredSegment segment) {
        return Math.floorMod(segment.hashCode(), SLOTS);
    }

    private static final class Ahead implements EntryVisitor {
        private final long end;
        private long next;
        private long bytes;

        Ahead(long next, long end) {
            this.next = next;
            this.end = end;
        }

        @Override
        public boolean visit(long offset, long timestampMillis, ByteBuffer stored) {
            bytes += ENTRY_OVERHEAD_BYTES + stored.remaining();
            if (bytes > AHEAD_BYTES_MAX) {
                return false;
            }
            next = offset + 1;
            return next < end;
        }
    }
}
