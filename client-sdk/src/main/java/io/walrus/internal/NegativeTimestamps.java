package io.walrus.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;

/**
 * Stores the timestamps that {@link RecordFormat} cannot hold: -1, by which Kafka means none, and
 * times before 1970. Such a record has no timestamp of its own, and its first header is {@code
 * walrus.timestamp} with the decimal number. Every release can read, export and import that.
 *
 * <p>Native readers see a negative Kafka timestamp, including -1, as the header {@code
 * walrus.timestamp}. The name is reserved: if a native record without a timestamp has such a first
 * header, Kafka consumers get it as the timestamp. A topic with {@code LogAppendTime} refuses it
 * from Kafka producers.
 */
public final class NegativeTimestamps {

    /** What {@link #read} returns for a record without the header. */
    public static final long NONE = 0;

    private static final byte[] NAME = "walrus.timestamp".getBytes(US_ASCII);
    private static final int VALUE_BYTES_MAX = Long.toString(Long.MIN_VALUE).length();

    /** The most that the header adds to a record: two lengths, and a longer count. */
    public static final int BYTES_MAX = NAME.length + VALUE_BYTES_MAX + 3;

    private NegativeTimestamps() {}

    public static void writeHeader(long timestamp, ByteBuffer out) {
        byte[] value = Long.toString(timestamp).getBytes(US_ASCII);
        out.put((byte) NAME.length).put(NAME).put((byte) (value.length + 1)).put(value);
    }

    /**
     * Returns the timestamp in the header of a well-formed record, or {@link #NONE}.
     *
     * @param start the index of the record's flags
     */
    public static long read(ByteBuffer bytes, int start) {
        int flags = bytes.get(start);
        if ((flags & (RecordFormat.TIMESTAMP | RecordFormat.HEADERS)) != RecordFormat.HEADERS) {
            return NONE;
        }
        int timeBytes = (flags & RecordFormat.NOT_BEFORE) == 0 ? 0 : Long.BYTES;
        ByteBuffer in = bytes.duplicate().position(start + 1 + timeBytes);
        int keyLength = (flags & RecordFormat.KEY) == 0 ? 0 : Varints.read(in);
        in.position(in.position() + keyLength);
        if (Varints.read(in) == 0
                || Varints.read(in) != NAME.length
                || !in.slice(in.position(), NAME.length).equals(ByteBuffer.wrap(NAME))) {
            return NONE;
        }
        int length = Varints.read(in.position(in.position() + NAME.length)) - 1;
        if (length < 1 || length > VALUE_BYTES_MAX) {
            return NONE;
        }
        var value = new byte[length];
        in.get(value);
        try {
            return Math.min(NONE, Long.parseLong(new String(value, US_ASCII)));
        } catch (NumberFormatException ordinaryHeader) {
            return NONE;
        }
    }
}
