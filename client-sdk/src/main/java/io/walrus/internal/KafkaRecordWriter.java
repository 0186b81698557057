package io.walrus.internal;

import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Encodes entries as the records of a Kafka batch of version 2, without Kafka's classes. For each
 * entry, call {@link #load}, {@link #measure} and {@link #write}. Used by one thread at a time.
 *
 * <p>Kafka has no place for a not-before time, so it is left out. The header of {@link
 * NegativeTimestamps} becomes the timestamp.
 */
public final class KafkaRecordWriter {

    /** The length of a batch without records. */
    public static final int BATCH_HEADER_BYTES = 61;

    /** The attribute of a batch whose records all have its maximum timestamp. */
    public static final int LOG_APPEND_TIME = 8;

    private static final int EPOCH_AT = 12;
    private static final int CHECKSUM_AT = 17;
    private static final int ATTRIBUTES_AT = 21;

    private ByteBuffer entry = ByteBuffer.allocate(0);

    /** The index of the entry's next byte. */
    private int at;

    private boolean hasTimestamp;
    private long timestamp;
    private int keyAt;
    private int keyLength;
    private int headersAt;
    private int headerCount;
    private int headerBytes;
    private int valueAt;
    private int valueLength;

    private long timestampDelta;
    private int offsetDelta;
    private int bodyBytes;

    public KafkaRecordWriter() {}

    /**
     * Fills in the header of a batch that belongs to no producer, at offset 0 and without an epoch.
     *
     * @param batch from its position, room for the header and then the records, which are already
     *     compressed
     * @param attributes the id of the codec, and possibly {@link #LOG_APPEND_TIME}
     */
    public static void writeBatchHeader(
            ByteBuffer batch,
            int attributes,
            int count,
            int lastOffsetDelta,
            long baseTimestamp,
            long maxTimestamp) {
        ByteBuffer out = batch.slice();
        writeFields(out, attributes, count, lastOffsetDelta, baseTimestamp, maxTimestamp);
        writeChecksum(out);
    }

    /**
     * Like {@link #writeBatchHeader}, for a batch without holes whose checksum is correct so far.
     */
    static void rewriteBatchHeader(
            ByteBuffer batch, int attributes, int count, long baseTimestamp, long maxTimestamp) {
        ByteBuffer out = batch.slice();
        var before = new byte[BATCH_HEADER_BYTES - ATTRIBUTES_AT];
        out.get(ATTRIBUTES_AT, before);
        writeFields(out, attributes, count, count - 1, baseTimestamp, maxTimestamp);
        if (!out.slice(ATTRIBUTES_AT, before.length).equals(ByteBuffer.wrap(before))) {
            writeChecksum(out);
        }
    }

    private static void writeFields(
            ByteBuffer out,
            int attributes,
            int count,
            int lastOffsetDelta,
            long baseTimestamp,
            long maxTimestamp) {
        out.putLong(0).putInt(out.limit() - EPOCH_AT).putInt(-1).put((byte) 2);
        out.position(ATTRIBUTES_AT).putShort((short) attributes).putInt(lastOffsetDelta);
        out.putLong(baseTimestamp).putLong(maxTimestamp);
        out.putLong(-1).putShort((short) -1).putInt(-1).putInt(count);
    }

    private static void writeChecksum(ByteBuffer out) {
        var checksum = new CRC32C();
        checksum.update(out.position(ATTRIBUTES_AT));
        out.putInt(CHECKSUM_AT, (int) checksum.getValue());
    }

    /** Sets the fields that the checksum does not cover, in the batch at an index. */
    public static void placeBatch(ByteBuffer out, int start, long baseOffset, int leaderEpoch) {
        out.putLong(start, baseOffset).putInt(start + EPOCH_AT, leaderEpoch);
    }

    /** Takes the plain entry or well-formed record between an index and the buffer's limit. */
    public void load(ByteBuffer bytes, int start, boolean isRecord) {
        entry = bytes;
        at = start;
        int flags = isRecord ? bytes.get(at++) : 0;
        long negative = isRecord ? NegativeTimestamps.read(bytes, start) : NegativeTimestamps.NONE;
        boolean isFlagged = (flags & RecordFormat.TIMESTAMP) != 0;
        hasTimestamp = isFlagged || negative < 0;
        timestamp = isFlagged ? time() : negative;
        int times = flags & (RecordFormat.TIMESTAMP | RecordFormat.NOT_BEFORE);
        at += Integer.bitCount(times) * Long.BYTES;
        keyLength = (flags & RecordFormat.KEY) == 0 ? -1 : varint();
        keyAt = at;
        at += Math.max(0, keyLength);
        headerCount = (flags & RecordFormat.HEADERS) == 0 ? 0 : varint();
        if (negative < 0) {
            skipHeaders(1);
            headerCount--;
        }
        headersAt = at;
        headerBytes = skipHeaders(headerCount);
        valueAt = at;
        valueLength = (flags & RecordFormat.NULL_VALUE) == 0 ? bytes.limit() - valueAt : -1;
    }

    /** Whether the entry has a timestamp from its producer, which may be negative. */
    public boolean hasTimestamp() {
        return hasTimestamp;
    }

    /** The producer's timestamp, or else the given one. */
    public long timestampOr(long appendedMillis) {
        return hasTimestamp ? timestamp : appendedMillis;
    }

    /** Sets the entry's place in its batch, and returns how many bytes {@link #write} will add. */
    public int measure(long timestampDelta, int offsetDelta) {
        this.timestampDelta = timestampDelta;
        this.offsetDelta = offsetDelta;
        bodyBytes =
                1
                        + sizeOfNumber(timestampDelta)
                        + sizeOfNumber(offsetDelta)
                        + sizeOfField(keyLength)
                        + sizeOfField(valueLength)
                        + sizeOfNumber(headerCount)
                        + headerBytes;
        return sizeOfField(bodyBytes);
    }

    /** Appends the record that was measured last. */
    public void write(ByteBuffer out) {
        putNumber(bodyBytes, out);
        out.put((byte) 0);
        putNumber(timestampDelta, out);
        putNumber(offsetDelta, out);
        putField(keyAt, keyLength, out);
        putField(valueAt, valueLength, out);
        putNumber(headerCount, out);
        at = headersAt;
        for (int i = 0; i < headerCount; i++) {
            int nameLength = varint();
            putField(at, nameLength, out);
            at += nameLength;
            int length = varint() - 1;
            putField(at, length, out);
            at += Math.max(0, length);
        }
    }

    /** Returns the size that the skipped headers have in Kafka's format. */
    private int skipHeaders(int count) {
        int bytes = 0;
        for (int i = 0; i < count; i++) {
            int nameLength = varint();
            at += nameLength;
            int length = varint() - 1;
            at += Math.max(0, length);
            bytes += sizeOfField(nameLength) + sizeOfField(length);
        }
        return bytes;
    }

    private long time() {
        long raw = entry.getLong(at);
        return entry.order().equals(ByteOrder.BIG_ENDIAN) ? raw : Long.reverseBytes(raw);
    }

    private int varint() {
        int value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = entry.get(at++);
            value |= (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }

    /** Writes a length and that many bytes of the entry; -1 stands for null. */
    private void putField(int from, int length, ByteBuffer out) {
        putNumber(length, out);
        if (length > 0) {
            out.put(out.position(), entry, from, length).position(out.position() + length);
        }
    }

    static void putNumber(long number, ByteBuffer out) {
        long rest = zigzag(number);
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    private static int sizeOfField(int length) {
        return sizeOfNumber(length) + Math.max(0, length);
    }

    private static int sizeOfNumber(long number) {
        return (Long.SIZE + 6 - Long.numberOfLeadingZeros(zigzag(number) | 1)) / 7;
    }

    private static long zigzag(long number) {
        return (number << 1) ^ (number >> 63);
    }
}
