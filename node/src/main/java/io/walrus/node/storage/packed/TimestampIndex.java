package io.walrus.node.storage.packed;

import io.walrus.internal.KafkaBatch;
import io.walrus.internal.NegativeTimestamps;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;

/**
 * Searches a segment of either form by the timestamps of its records, and reads only the rows that
 * its index cannot rule out. A row's timestamp is an upper bound, which may be that of a marker.
 * The searches block.
 */
public final class TimestampIndex {

    /** As {@code SegmentLog.visit}, for one segment. */
    interface Entries {
        long visit(long offset, EntryVisitor visitor);
    }

    /** The first record with the latest timestamp in a range, which is -1 if it has none. */
    public record Peak(long offset, long timestampMillis) {}

    /** The results of {@link #offsetAt} and {@link #latest}. */
    public record Bounds(long offset, long latestMillis) {}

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

    /**
     * Returns the timestamp by which an entry is found: its own, or else its append time. It is -1
     * for a marker, and for a record that its producer has dated before 1970.
     */
    public static long timestampOf(ByteBuffer stored, long appendedMillis) {
        return EntryHeader.isMarker(stored) || isNegative(stored)
                ? -1
                : PackedBlock.timestampOf(stored, appendedMillis);
    }

    private static boolean isNegative(ByteBuffer stored) {
        if (!EntryHeader.isOn(stored) || !EntryHeader.isRecord(stored)) {
            return false;
        }
        int start = EntryHeader.bodyStart(0, stored);
        return start < stored.limit() && NegativeTimestamps.read(stored, start) < 0;
    }

    /** The first entry from an offset on whose timestamp is at least this, or else the count. */
    public long offsetAt(long from, long timestampMillis) {
        long found = count;
        for (int row = index.blockOf(from); row < rowCount && found == count; row++) {
            if (index.timestampMillisMax(row) >= timestampMillis) {
                found = search(row, from, count, timestampMillis, true).found;
            }
        }
        return found;
    }

    public Bounds bounds(long from, long timestampMillis) {
        return new Bounds(offsetAt(from, timestampMillis), latest(from));
    }

    /** No entry from an offset on has a later timestamp than this. It is -1 if there are none. */
    public long latest(long from) {
        long latest = -1;
        int first = index.blockOf(from);
        for (int row = rowCount - 1; row >= first; row--) {
            long bound = index.timestampMillisMax(row);
            if (bound > latest) {
                boolean isWhole =
                        (row > first || index.rows().get(row).firstOffset() >= from)
                                && !(isPrefix && row == rowCount - 1);
                latest =
                        isWhole && bound < Long.MAX_VALUE
                                ? bound
                                : Math.max(latest, peakOf(row, from, count).timestampMillis());
            }
        }
        return latest;
    }

    /** Searches {@code [from, end)}, first in the row that is likely to rule out all others. */
    public Peak peak(long from, long end) {
        int first = index.blockOf(from);
        int last = Math.min(rowCount, index.rowsBefore(end)) - 1;
        if (last < first) {
            return new Peak(count, -1);
        }
        int likely = first;
        for (int row = first + 1; row <= last; row++) {
            if (index.timestampMillisMax(row) > index.timestampMillisMax(likely)) {
                likely = row;
            }
        }
        Peak best = peakOf(likely, from, end);
        for (int row = last; row >= first; row--) {
            long bound = index.timestampMillisMax(row);
            if (row != likely
                    && bound >= Math.max(0, best.timestampMillis())
                    && beats(new Peak(index.rows().get(row).firstOffset(), bound), best)) {
                Peak found = peakOf(row, from, end);
                best = beats(found, best) ? found : best;
            }
        }
        return best;
    }

    private static boolean beats(Peak one, Peak other) {
        return one.timestampMillis() == other.timestampMillis()
                ? one.offset() < other.offset()
                : one.timestampMillis() > other.timestampMillis();
    }

    private Peak peakOf(int row, long from, long end) {
        long bound = index.timestampMillisMax(row);
        RowSearch search = search(row, from, end, bound, true);
        if (search.found == count && search.hasSkipped) {
            search = search(row, from, end, bound, false);
        }
        return new Peak(search.latestOffset, search.latestMillis);
    }

    private RowSearch search(int row, long from, long end, long wantedMillis, boolean maySkip) {
        long rowEnd = Math.min(count, index.endOf(row, count));
        var search = new RowSearch(Math.min(end, rowEnd), wantedMillis, maySkip);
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

    private final class RowSearch implements BatchVisitor {
        private final long end;
        private final long wantedMillis;
        private final boolean maySkip;
        private boolean hasSkipped;
        private long found = count;
        private long latestMillis = -1;
        private long latestOffset = count;

        RowSearch(long end, long wantedMillis, boolean maySkip) {
            this.maySkip = maySkip;
            this.end = end;
            this.wantedMillis = wantedMillis;
        }

        /** A Kafka batch that declares an earlier timestamp needs no decompression. */
        @Override
        public Choice visitBatch(long offset, long millis, long[] transactions, WholeBatch batch) {
            if (offset >= end) {
                return Choice.STOP;
            }
            boolean skips =
                    maySkip
                            && batch.form() == WholeBatch.Form.KAFKA
                            && KafkaBatch.timestampMaxOf(batch) < wantedMillis;
            hasSkipped |= skips;
            return skips ? Choice.TAKE : Choice.EXPAND;
        }

        @Override
        public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
            if (offset >= end) {
                return false;
            }
            long millis = timestampOf(stored, appendedMillis);
            if (millis > latestMillis) {
                latestMillis = millis;
                latestOffset = offset;
            }
            if (millis >= wantedMillis) {
                found = offset;
            }
            return found == count && offset + 1 < end;
        }
    }
}
