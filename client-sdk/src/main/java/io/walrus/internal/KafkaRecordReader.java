package io.walrus.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/**
 * Steps through the uncompressed records of a Kafka batch, and converts them to {@link
 * RecordFormat} on request. Unlike Kafka's iterator, it allocates nothing for a record. Malformed
 * bytes cause an {@link IllegalArgumentException}. Used by one thread.
 *
 * <pre>
 * | length | u8 attributes | timestamp delta | offset delta | key | value | header count | headers |
 * </pre>
 *
 * Numbers are zigzag varints. Keys, values and header names follow their length, or -1 for null.
 */
public final class KafkaRecordReader {

    /** A length or a count is wrong, which Kafka distinguishes from unreadable bytes. */
    public static final class InvalidRecord extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        private InvalidRecord(String message) {
            super(message);
        }
    }

    private final byte[] in;
    private final int limit;
    private final long baseTimestamp;
    private int at;
    private int end;
    private boolean isCanonical = true;

    private long timestamp;
    private int offsetDelta;
    private int keyAt;
    private int keyLength;
    private int valueAt;
    private int valueLength;
    private int headersAt;
    private int headerCount;
    private int convertedHeaderBytes;

    /** Reads the remaining bytes, without moving the buffer's position. */
    @SuppressWarnings("ByteBufferBackingArray") // startOf adds the offset of the array.
    public KafkaRecordReader(ByteBuffer records, long baseTimestamp) {
        ByteBuffer bytes = BatchCodec.onHeap(records);
        this.in = bytes.array();
        this.baseTimestamp = baseTimestamp;
        this.at = Framing.startOf(bytes);
        this.limit = at + bytes.remaining();
        this.end = at;
    }

    /** Moves to the next record. Call {@link #finish} after the last one. */
    public void next() {
        leaveRecord();
        int length = checked(varint());
        end = at + length;
        if (nextByte() != 0) {
            isCanonical = false;
        }
        timestamp = baseTimestamp + varlong();
        offsetDelta = varint();
        keyLength = nullableLength();
        keyAt = skip(keyLength);
        valueLength = nullableLength();
        valueAt = skip(valueLength);
        headerCount = varint();
        headersAt = at;
        if (headerCount != 0) {
            readHeaders();
        }
    }

    /** Checks that nothing follows the current record. */
    public void finish() {
        leaveRecord();
        requireEnd();
    }

    public long timestamp() {
        return timestamp;
    }

    public int offsetDelta() {
        return offsetDelta;
    }

    public boolean hasKey() {
        return keyLength >= 0;
    }

    /**
     * Whether all records so far are encoded as Kafka would encode them: without attributes, with
     * the shortest varints, with -1 for null, and with header names in UTF-8.
     */
    public boolean isCanonical() {
        return isCanonical;
    }

    /** The length of the converted record, if it keeps a timestamp that is not negative. */
    public int convertedBytes() {
        return 1
                + Long.BYTES
                + (hasKey() ? Varints.sizeOf(keyLength) + keyLength : 0)
                + (headerCount > 0 ? Varints.sizeOf(headerCount) + convertedHeaderBytes : 0)
                + Math.max(0, valueLength);
    }

    /** Writes the record. Kafka puts the headers after the value, and Walrus before it. */
    public void convert(ByteBuffer out, boolean keepsTimestamp) {
        boolean hasTimestamp = keepsTimestamp && timestamp >= 0;
        boolean addsHeader = keepsTimestamp && timestamp < 0;
        boolean hasHeaders = addsHeader || headerCount > 0;
        int flags =
                (hasTimestamp ? RecordFormat.TIMESTAMP : 0)
                        | (hasKey() ? RecordFormat.KEY : 0)
                        | (hasHeaders ? RecordFormat.HEADERS : 0)
                        | (valueLength < 0 ? RecordFormat.NULL_VALUE : 0);
        out.put((byte) flags);
        if (hasTimestamp) {
            out.putLong(timestamp);
        }
        if (hasKey()) {
            Varints.write(keyLength, out);
            copy(keyAt, keyLength, out);
        }
        if (hasHeaders) {
            convertHeaders(out, addsHeader);
        }
        copy(valueAt, valueLength, out);
    }

    /** Writes only the value. */
    void copyValue(ByteBuffer out) {
        copy(valueAt, valueLength, out);
    }

    /** Returns a length if that many bytes remain. */
    public static int checked(int length, int remaining) {
        if (length < 0 || length > remaining) {
            throw new InvalidRecord(
                    "expected a length of 0 to %d in a record, found %d"
                            .formatted(remaining, length));
        }
        return length;
    }

    private int checked(int length) {
        return checked(length, end - at);
    }

    private void readHeaders() {
        checkedHeaderCount(checked(headerCount));
        convertedHeaderBytes = 0;
        for (int i = 0; i < headerCount; i++) {
            int nameLength = checked(varint());
            if (isCanonical && !isUtf8(nameLength)) {
                isCanonical = false;
            }
            skip(nameLength);
            int length = nullableLength();
            skip(length);
            convertedHeaderBytes +=
                    Varints.sizeOf(nameLength)
                            + nameLength
                            + Varints.sizeOf(length + 1)
                            + Math.max(0, length);
        }
    }

    private void convertHeaders(ByteBuffer out, boolean addsTimestamp) {
        Varints.write(checkedHeaderCount(headerCount + (addsTimestamp ? 1 : 0)), out);
        if (addsTimestamp) {
            NegativeTimestamps.writeHeader(timestamp, out);
        }
        at = headersAt;
        for (int i = 0; i < headerCount; i++) {
            int nameLength = varint();
            Varints.write(nameLength, out);
            copy(skip(nameLength), nameLength, out);
            int length = nullableLength();
            Varints.write(length + 1, out);
            copy(skip(length), length, out);
        }
    }

    private static int checkedHeaderCount(int count) {
        if (count > RecordFormat.HEADERS_MAX) {
            throw new InvalidRecord(
                    "a record may have at most %d headers, found %d"
                            .formatted(RecordFormat.HEADERS_MAX, count));
        }
        return count;
    }

    private boolean isUtf8(int length) {
        int bits = 0;
        for (int i = 0; i < length; i++) {
            bits |= in[at + i];
        }
        try {
            return bits >= 0
                    || UTF_8.newDecoder().decode(ByteBuffer.wrap(in, at, length)).hasRemaining();
        } catch (CharacterCodingException invalid) {
            return false;
        }
    }

    private void copy(int from, int length, ByteBuffer out) {
        if (length > 0) {
            out.put(in, from, length);
        }
    }

    private void leaveRecord() {
        requireEnd();
        end = limit;
    }

    private void requireEnd() {
        if (at != end) {
            throw new InvalidRecord("found %d unexpected bytes after a record".formatted(end - at));
        }
    }

    private int nullableLength() {
        int length = varint();
        if (length < -1) {
            isCanonical = false;
        }
        return length < 0 ? -1 : checked(length);
    }

    private int skip(int length) {
        int start = at;
        at += Math.max(0, length);
        return start;
    }

    private int varint() {
        byte first = nextByte();
        int zigzag = first >= 0 ? first : (int) continued(first, Integer.SIZE);
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    private long varlong() {
        byte first = nextByte();
        long zigzag = first >= 0 ? first : continued(first, Long.SIZE);
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    /** Most lengths and deltas have two bytes, and this method is small enough to be inlined. */
    private long continued(byte first, int bits) {
        return at < end && in[at] > 0 ? (first & 0x7f) | in[at++] << 7 : longer(first, bits);
    }

    /** Like Kafka, this ignores the bits of the last byte that do not fit. */
    private long longer(byte first, int bits) {
        long value = first & 0x7f;
        for (int shift = 7; shift < bits; shift += 7) {
            byte next = nextByte();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                if (next == 0 || (long) next >> (bits - shift) != 0) {
                    isCanonical = false;
                }
                return value;
            }
        }
        throw WholeBatch.malformed("expected a varint of at most " + bits + " bits");
    }

    private byte nextByte() {
        if (at == end) {
            throw WholeBatch.malformed("a record ends before its last field");
        }
        return in[at++];
    }
}
