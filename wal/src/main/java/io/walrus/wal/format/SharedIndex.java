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

    /** Returns the entry, followed by this many zeros. */
    public ByteBuffer bytes(int paddingBytes) {
        ByteBuffer bytes =
                LittleEndian.allocate(HEADER_BYTES + items.size() * ITEM_BYTES + paddingBytes);
        bytes.putInt(0, KIND)
                .putInt(4, items.size())
                .putInt(8, seq)
                .putLong(16, from)
                .putLong(24, to);
        int at = HEADER_BYTES;
        for (Item item : items) {
            item.record().write(bytes, at);
            bytes.putInt(at + 32, item.position())
                    .putInt(at + 36, item.bodyBytes())
                    .putLong(at + 40, item.offset());
            at += ITEM_BYTES;
        }
        return bytes;
    }
}
