package io.walrus.wal.format;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry of a shared log that lists earlier records of one file. It saves recovery from reading
 * that file, and identifies the topics whose records are damaged. The diagram shows the header and
 * then one item.
 *
 * <pre>
 *  0       4       8       12      16              24              32
 * +-------+-------+-------+-------+---------------+---------------+
 * | 8     | items | seq   | 0     | from offset   | to offset     |
 * +-------+-------+-------+-------+---------------+---------------+
 *  0                               32      36      40              48
 * +-------------------------------+-------+-------+---------------+
 * | start of the record           | pos   | body  | offset        |
 * +-------------------------------+-------+-------+---------------+
 * </pre>
 *
 * <p>The indexes of a full file follow the first entry of the next file. A growing file is also
 * indexed in steps of 256 records, and its last records are indexed twice when the log is closed.
 *
 * @param seq the number of the file
 * @param from the start of the range {@code [from, to)} of the shared log's offsets whose records
 *     are all listed
 */
public record SharedIndex(int seq, long from, long to, List<Item> items) {
    private static final int KIND = 8;
    private static final int HEADER_BYTES = 32;
    private static final int ITEM_BYTES = 48;

    /**
     * One record and its place.
     *
     * @param position the start of the shared log's frame in its file
     * @param offset the offset of that frame in the shared log
     */
    public record Item(SharedRecord record, int position, int bodyBytes, long offset) {}

    /** Returns whether the entry at an index is an index rather than a record. */
    public static boolean isAt(ByteBuffer from, int at) {
        return from.getInt(at) == KIND;
    }

    public static SharedIndex read(ByteBuffer from, int at) {
        int count = from.getInt(at + 4);
        List<Item> items = new ArrayList<>();
        for (int n = 0; n < count; n++) {
            int item = at + HEADER_BYTES + n * ITEM_BYTES;
            items.add(
                    new Item(
                            SharedRecord.read(from, item),
                            from.getInt(item + 32),
                            from.getInt(item + 36),
                            from.getLong(item + 40)));
        }
        return new SharedIndex(
                from.getInt(at + 8), from.getLong(at + 16), from.getLong(at + 24), items);
    }

    /**
     * The items of one file. Each is encoded when it is added, so that writing an index takes a
     * single copy. Not thread-safe.
     */
    public static final class Items {
        private ByteBuffer encoded = LittleEndian.allocate(ITEM_BYTES);
        private int count;

        public void add(SharedRecord record, int position, int bodyBytes, long offset) {
            int at = count++ * ITEM_BYTES;
            if (at == encoded.capacity()) {
                encoded = LittleEndian.allocate(2 * at).put(0, encoded, 0, at);
            }
            record.write(encoded, at);
            encoded.putInt(at + 32, position).putInt(at + 36, bodyBytes).putLong(at + 40, offset);
        }

        /** Removes all items, and keeps their memory for the next file. */
        public void clear() {
            count = 0;
        }

        public int count() {
            return count;
        }

        /** Returns the offset of an item's frame in the shared log. */
        public long offsetOf(int item) {
            return encoded.getLong(item * ITEM_BYTES + 40);
        }

        /** Returns the index of the items {@code [firstItem, endItem)}, followed by the padding. */
        public ByteBuffer index(
                int seq, long from, long to, int firstItem, int endItem, int paddingBytes) {
            int itemBytes = (endItem - firstItem) * ITEM_BYTES;
            return LittleEndian.allocate(HEADER_BYTES + itemBytes + paddingBytes)
                    .putInt(0, KIND)
                    .putInt(4, endItem - firstItem)
                    .putInt(8, seq)
                    .putLong(16, from)
                    .putLong(24, to)
                    .put(HEADER_BYTES, encoded, firstItem * ITEM_BYTES, itemBytes);
        }
    }
}
