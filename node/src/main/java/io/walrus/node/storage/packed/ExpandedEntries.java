package io.walrus.node.storage.packed;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Consecutive entries of a batch in one array, for readers that take a few at a time. Immutable.
 */
final class ExpandedEntries implements BlockCache.Cached {

    /** This object, and its place in the cache. */
    private static final int OVERHEAD_BYTES = 256;

    private final long base;
    private final long appendedMillis;
    private final ByteBuffer bytes;

    /** The position of each entry, and then the end of the last. */
    private final int[] starts;

    private ExpandedEntries(long base, long appendedMillis, List<ByteBuffer> entries) {
        this.base = base;
        this.appendedMillis = appendedMillis;
        this.starts = new int[entries.size() + 1];
        this.bytes = ByteBuffer.allocate(entries.stream().mapToInt(ByteBuffer::remaining).sum());
        for (int i = 0; i < entries.size(); i++) {
            starts[i + 1] = bytes.put(entries.get(i).duplicate()).position();
        }
    }

    /** Divides a batch into parts of a limited size, and copies the one that includes an offset. */
    static ExpandedEntries around(
            long offset, long base, long appendedMillis, List<ByteBuffer> batch, long bytesMax) {
        int from = 0;
        int to = 0;
        for (long partBytes = 0; to < batch.size(); to++) {
            int entryBytes = Integer.BYTES + batch.get(to).remaining();
            if (partBytes + entryBytes > bytesMax) {
                if (base + to > offset) {
                    break;
                }
                from = to;
                partBytes = 0;
            }
            partBytes += entryBytes;
        }
        return new ExpandedEntries(base + from, appendedMillis, batch.subList(from, to));
    }

    long base() {
        return base;
    }

    long end() {
        return base + starts.length - 1;
    }

    long appendedMillis() {
        return appendedMillis;
    }

    ByteBuffer entryAt(long offset) {
        int index = (int) (offset - base);
        return bytes.slice(starts[index], starts[index + 1] - starts[index]);
    }

    @Override
    public long memoryBytes() {
        return OVERHEAD_BYTES + bytes.capacity() + (long) Integer.BYTES * starts.length;
    }
}
