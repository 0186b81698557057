package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;

/**
 * Asks another node to signal when partitions have new entries, and carries such signals. It is
 * answered at once. Used by nodes.
 *
 * <p>Each entry is {@code [u8 isSignal][i32 segment][i64 offset][partition name]}, little-endian.
 * For a watch, the receiver runs a {@code WAIT} of up to a minute at that place, and sends a signal
 * back when it ends. The reply is {@code OK}.
 *
 * @param node the id of the sender
 * @param entries the encoded {@link Item}s
 */
public record WatchCommand(int node, List<Buffer> entries) implements Command.OfWatches {

    /**
     * A request to watch a place, or the signal that a watch in that segment has ended.
     *
     * <pre>
     * [u8 isSignal][i32 segment][i64 offset][partition name], little-endian
     * </pre>
     *
     * @param segment as in {@link Command.Wait}, so 0 stands for the shared cursor
     */
    public record Item(boolean isSignal, String partition, int segment, long offset) {

        private static final int NAME_POSITION = 13;

        public Item {
            TopicName.check(partition);
            Range.segmentOrShared(segment, offset);
        }

        /** Returns the entry that carries this item. */
        public Buffer encode() {
            return Buffer.buffer(NAME_POSITION + partition.length())
                    .appendByte((byte) (isSignal ? 1 : 0))
                    .appendIntLE(segment)
                    .appendLongLE(offset)
                    .appendString(partition);
        }

        private static Item decode(Buffer entry) {
            if (entry.length() <= NAME_POSITION) {
                throw new IllegalArgumentException(
                        "a watch must have more than %d bytes, got %d"
                                .formatted(NAME_POSITION, entry.length()));
            }
            return new Item(
                    entry.getByte(0) != 0,
                    entry.getString(NAME_POSITION, entry.length()),
                    entry.getIntLE(1),
                    entry.getLongLE(5));
        }
    }

    public WatchCommand {
        Range.count(entries.size());
        entries = List.copyOf(entries);
        entries.forEach(Item::decode);
    }

    /** Returns the items, in the order in which they were sent. */
    public List<Item> items() {
        return entries.stream().map(Item::decode).toList();
    }
}
