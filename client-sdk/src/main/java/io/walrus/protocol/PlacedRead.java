package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.EncodedEntries;
import java.util.List;

/**
 * READX, which reads like {@link RecordCommand.Read}, but returns each record with its offset in
 * the segment. Its reply can therefore cross holes, which are offsets without an entry.
 *
 * <p>As in GETM, the first entry of the reply is a big-endian i64: the number of entries that were
 * removed or given up between the requested place and the records. Holes do not count. Each further
 * entry has this layout:
 *
 * <pre>
 * 0                       8
 * | i64 offset in segment | stored record |     big-endian
 * </pre>
 */
public record PlacedRead(String topic, int segment, long offset, int maxBytes)
        implements Command.OnRecords {

    /** As the group id in a node's {@link PinnedCommand}, this asks for uncommitted records too. */
    public static final long UNCOMMITTED = 1;

    /** A node gets this as the number of missed entries if nothing more can be read yet. */
    public static final long AT_END = -1;

    public PlacedRead {
        TopicName.check(topic);
        Range.segment(segment);
        Range.offset(offset);
        Range.bytes(maxBytes);
    }

    /** Returns a reply with records in the layout above. */
    public static Reply.Batch reply(
            int nextSegment, long nextOffset, long missed, List<Buffer> records) {
        var entries = new EncodedEntries.Builder();
        entries.add(Buffer.buffer(Long.BYTES).appendLong(missed)).addAll(records);
        return new Reply.Batch(nextSegment, nextOffset, entries.build());
    }

    /**
     * Returns the number of missed entries that a reply reports.
     *
     * @throws IllegalArgumentException if the reply does not start with that number
     */
    public static long missedIn(Reply.Batch reply) {
        if (reply.entries().isEmpty() || reply.entries().get(0).length() != Long.BYTES) {
            throw new IllegalArgumentException(
                    "a reply to READX must start with an entry of 8 bytes");
        }
        return reply.entries().get(0).getLong(0);
    }

    /** Returns the entries of a reply that follow the number of missed ones. */
    public static List<Buffer> recordsIn(Reply.Batch reply) {
        return reply.entries().subList(Math.min(1, reply.entries().size()), reply.entries().size());
    }

    /**
     * Returns the offset of an entry of the reply.
     *
     * @throws IllegalArgumentException if the entry is too short
     */
    public static long offsetOf(Buffer entry) {
        if (entry.length() <= Long.BYTES + StoredRecord.PREFIX_BYTES) {
            throw new IllegalArgumentException(
                    "an entry of READX must have more than %d bytes, got %d"
                            .formatted(Long.BYTES + StoredRecord.PREFIX_BYTES, entry.length()));
        }
        return entry.getLong(0);
    }

    /** Returns the encoded {@link StoredRecord} of an entry of the reply, without copying it. */
    public static Buffer recordOf(Buffer entry) {
        return entry.slice(Long.BYTES, entry.length());
    }
}
