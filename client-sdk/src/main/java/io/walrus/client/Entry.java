package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.Objects;

/**
 * An entry of a topic, together with its place. {@link #equals} ignores {@code stored}.
 *
 * @param segment the number of the entry's segment, starting at 1
 * @param offset the entry's offset in the segment, starting at 0
 * @param nextOffset the offset at which to continue reading in the same segment
 * @param payload the entry's bytes, which must not be modified. The buffer may be a slice of a
 *     larger one, which stays in memory for as long as the slice is referenced.
 * @param partition the number of the entry's partition
 * @param stored the record whose value is the payload
 */
public record Entry(
        int segment,
        long offset,
        long nextOffset,
        Buffer payload,
        int partition,
        StoredRecord stored)
        implements RecordEntry {

    /** Creates an entry of partition 0 that has only a payload. */
    public Entry(int segment, long offset, long nextOffset, Buffer payload) {
        this(segment, offset, nextOffset, payload, 0, plain(payload));
    }

    static Entry of(int segment, long offset, int partition, StoredRecord stored) {
        return new Entry(segment, offset, offset + 1, stored.record().payload(), partition, stored);
    }

    /** Returns the record of an entry of which only the payload is known. */
    static StoredRecord plain(Buffer payload) {
        return new StoredRecord(
                TopicRecord.NO_TIME, StoredRecord.NO_OFFSET, TopicRecord.of(payload));
    }

    /**
     * Decodes a record of a reply. One without flags, which is a plain entry, needs no parsing.
     *
     * @throws IllegalArgumentException if the bytes are not a stored record
     */
    static StoredRecord decode(Buffer stored) {
        int flagsAt = StoredRecord.PREFIX_BYTES;
        if (stored.length() <= flagsAt || stored.getByte(flagsAt) != 0) {
            return StoredRecord.decode(stored);
        }
        return new StoredRecord(
                stored.getLong(0),
                stored.getLong(Long.BYTES),
                TopicRecord.of(stored.slice(flagsAt + 1, stored.length())));
    }

    @Override
    public Place place() {
        return new Place(segment, offset);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Entry entry
                && partition == entry.partition
                && segment == entry.segment
                && offset == entry.offset
                && nextOffset == entry.nextOffset
                && Objects.equals(payload, entry.payload);
    }

    @Override
    public int hashCode() {
        return Objects.hash(partition, segment, offset);
    }

    @Override
    public String toString() {
        return "entry "
                + segment
                + ":"
                + offset
                + (partition == 0 ? "" : " of partition " + partition)
                + " ("
                + payload.length()
                + " bytes)";
    }
}
