package io.walrus.node.storage.packed;

import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.packed.PackedIndex.Row;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;

/**
 * Searches a sealed segment of either form by the timestamps of its records, and reads only the
 * rows that its index cannot rule out. An entry without a timestamp counts with its append time.
 * The methods block.
 */
public final class TimestampIndex {

    /** As {@code SegmentLog.visit}, for one segment. */
    interface Entries {
        long visit(long offset, EntryVisitor visitor);
    }

    private final PackedIndex index;
    private final long count;
    private final Entries entries;
    private final int rowCount;
    private final boolean isPrefix;

    TimestampIndex(PackedIndex index, long count, Entries entries) {
        this(index, count, entries, false);
    }

    /**
     * @param isPrefix whether the index continues after the count, with entries to be ignored
     */
    TimestampIndex(PackedIndex index, long count, Entries entries, boolean isPrefix) {
        this.isPrefix = isPrefix;
        this.rowCount = isPrefix ? index.rowsBefore(count) : index.rows().size();
        this.index = index;
        this.count = count;
        this.entries = entries;
    }

    /** The first entry from an offset on whose timestamp is at least this, or else the count. */
    public long offsetAt(long from, long timestampMillis) {
        long found = count;
        for (int row = index.blockOf(from); row < rowCount && found == count; row++) {
            if (index.rows().get(row).timestampMillisMax() >= timestampMillis) {
                found = search(row, from, timestampMillis).found;
            }
        }
        return found;
    }

    /** The latest timestamp of the entries from an offset on, or -1 if there are none. */
    public long latest(long from) {
        long latest = -1;
        for (int number = index.blockOf(from); number < rowCount; number++) {
            Row row = index.rows().get(number);
            boolean isWhole = row.firstOffset() >= from && !(isPrefix && number == rowCount - 1);
            long ofRow =
                    isWhole && row.timestampMillisMax() < Long.MAX_VALUE
                            ? row.timestampMillisMax()
                            : search(number, from, Long.MAX_VALUE).latestMillis;
            latest = Math.max(latest, ofRow);
        }
        return latest;
    }

    private RowSearch search(int row, long from, long wantedMillis) {
        var search = new RowSearch(Math.min(count, index.endOf(row, count)), wantedMillis);
        long next = Math.max(from, index.rows().get(row).firstOffset());
        while (next < search.end && search.found == count) {
            long reached = entries.visit(next, search);
            if (reached == next) {
                throw new SegmentStateException(
                        "expected %d entries in the segment, found %d on this node"
                                .formatted(count, next));
            }
            next = reached;
        }
        return search;
    }

    private final class RowSearch implements EntryVisitor {
        private final long end;
        private final long wantedMillis;
        private long found = count;
        private long latestMillis = -1;

        RowSearch(long end, long wantedMillis) {
            this.end = end;
            this.wantedMillis = wantedMillis;
        }

        @Override
        public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
            if (offset >= count) {
                return false;
            }
            long millis = PackedBlock.timestampOf(stored, appendedMillis);
            latestMillis = Math.max(latestMillis, millis);
            if (millis >= wantedMillis) {
                found = offset;
            }
            return found == count && offset + 1 < end;
        }
    }
}
