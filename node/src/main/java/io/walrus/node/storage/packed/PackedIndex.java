package io.walrus.node.storage.packed;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.format.VarBytes;
import java.util.ArrayList;
import java.util.List;

/**
 * The last entry of a packed segment's stream. It describes each block of entries, in their order.
 * An index is filled by one thread, and is immutable and thread-safe from then on.
 *
 * <p>Its {@link StoredBlock} has one section of {@link VarBytes}: the segment's uncompressed size,
 * and the append times of its first and last entry. Three differences from the previous block
 * follow for each block: of its first offset, its earliest append time and its latest timestamp.
 */
final class PackedIndex implements BlockCache.Cached {

    /** What the log engine adds to each entry of a batch. */
    private static final int LENGTH_BYTES = 4;

    private static final int ROW_BYTES = 48;

    /** One block of entries. */
    record Row(long firstOffset, long appendedMillisMin, long timestampMillisMax) {}

    private final List<Row> rows = new ArrayList<>();
    private long logicalBytes;
    private long oldestMillis;
    private long newestMillis;

    void add(PackedBlock block) {
        long appendedMin = Long.MAX_VALUE;
        long timestampMax = Long.MIN_VALUE;
        for (int i = 0; i < block.count(); i++) {
            appendedMin = Math.min(appendedMin, block.appendedMillis(i));
            timestampMax = Math.max(timestampMax, block.timestampMillis(i));
        }
        if (rows.isEmpty()) {
            oldestMillis = block.appendedMillis(0);
        }
        newestMillis = block.appendedMillis(block.count() - 1);
        logicalBytes += block.entryBytes() + (long) LENGTH_BYTES * block.count();
        rows.add(new Row(block.offset(0), appendedMin, timestampMax));
    }

    /** Adds a block that may have any times, so that no search passes over it. */
    void addUnreadable(long firstOffsetMin) {
        rows.add(new Row(firstOffsetMin, Long.MIN_VALUE, Long.MAX_VALUE));
    }

    /** Replaces the estimate by the size that the segment had as it was written. */
    void setLogicalBytes(long bytes) {
        logicalBytes = bytes;
    }

    List<Row> rows() {
        return rows;
    }

    SegmentSize size(long count) {
        return new SegmentSize(count, logicalBytes, oldestMillis, newestMillis);
    }

    /** The last block that starts at or before an offset, or else the first. */
    int blockOf(long offset) {
        int low = 0;
        int high = rows.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (rows.get(middle).firstOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    @Override
    public long memoryBytes() {
        return (rows.size() + 2L) * ROW_BYTES;
    }

    StoredBlock encode(BlockCodec codec) {
        Buffer out = Buffer.buffer();
        VarBytes.append(out, logicalBytes);
        VarBytes.append(out, oldestMillis);
        VarBytes.append(out, newestMillis);
        var last = new Row(0, 0, 0);
        for (Row row : rows) {
            VarBytes.appendDifference(out, row.firstOffset() - last.firstOffset());
            VarBytes.appendDifference(out, row.appendedMillisMin() - last.appendedMillisMin());
            VarBytes.appendDifference(out, row.timestampMillisMax() - last.timestampMillisMax());
            last = row;
        }
        return StoredBlock.of(StoredBlock.INDEX, codec, List.of(out.getBytes()));
    }

    static PackedIndex decode(StoredBlock stored) {
        VarBytes.Reader in = stored.require(StoredBlock.INDEX).numbers(0);
        var index = new PackedIndex();
        try {
            index.logicalBytes = in.number();
            index.oldestMillis = in.number();
            index.newestMillis = in.number();
            var last = new Row(0, 0, 0);
            while (!in.isAtEnd()) {
                last =
                        new Row(
                                last.firstOffset() + in.difference(),
                                last.appendedMillisMin() + in.difference(),
                                last.timestampMillisMax() + in.difference());
                index.rows.add(last);
            }
        } catch (IndexOutOfBoundsException malformed) {
            throw StoredBlock.damaged("the index ends within a number");
        }
        return index;
    }
}
