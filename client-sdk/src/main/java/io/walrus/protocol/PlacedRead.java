package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;

/**
 * READX, which reads like {@link RecordCommand.Read}, but returns each record with its offset in
 * the segment. Its reply can therefore cross holes, which are offsets without an entry.
 *
 * <pre>
 * 0                       8
 * | i64 offset in segment | stored record |     big-endian
 * </pre>
 */
public record PlacedRead(String topic, int segment, long offset, int maxBytes)
        implements Command.OnRecords {

    public PlacedRead {
        TopicName.check(topic);
        Range.segment(segment);
        Range.offset(offset);
        Range.bytes(maxBytes);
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
