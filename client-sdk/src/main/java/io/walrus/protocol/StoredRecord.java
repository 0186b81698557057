package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;

/**
 * A record as READR and TAKER return it, with what the cluster knows about it. A plain entry is a
 * record that has only a value.
 *
 * <pre>
 * 0                 8                  16
 * | i64 append time | i64 topic offset | encoded record |     big-endian
 * </pre>
 *
 * @param appendedMillis the time of the append, in milliseconds since 1970
 * @param topicOffset the entry's offset in its topic or partition, or {@link #NO_OFFSET}
 * @param record the record
 */
public record StoredRecord(long appendedMillis, long topicOffset, TopicRecord record) {

    /** Stands for a topic offset that is unknown, because an earlier segment is still sealing. */
    public static final long NO_OFFSET = -1;

    /** The number of bytes before the encoded record. */
    public static final int PREFIX_BYTES = 2 * Long.BYTES;

    /**
     * Decodes an entry of a reply.
     *
     * @throws IllegalArgumentException if the bytes are not a stored record
     */
    public static StoredRecord decode(Buffer entry) {
        if (entry.length() <= PREFIX_BYTES) {
            throw new IllegalArgumentException(
                    "a stored record must have more than %d bytes, got %d"
                            .formatted(PREFIX_BYTES, entry.length()));
        }
        return new StoredRecord(
                entry.getLong(0),
                entry.getLong(Long.BYTES),
                RecordFormat.decode(entry.slice(PREFIX_BYTES, entry.length())));
    }

    /** Encodes this record as an entry of a reply. */
    public Buffer encode() {
        Buffer encoded = RecordFormat.encode(record);
        return Buffer.buffer(PREFIX_BYTES + encoded.length())
                .appendLong(appendedMillis)
                .appendLong(topicOffset)
                .appendBuffer(encoded);
    }

    /** Returns the producer's timestamp, or the time of the append if the record has none. */
    public long timeMillis() {
        return record.timestampMillis() == TopicRecord.NO_TIME
                ? appendedMillis
                : record.timestampMillis();
    }
}
