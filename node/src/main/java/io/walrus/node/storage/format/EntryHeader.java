package io.walrus.node.storage.format;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.format.ProducerSequence.Origin;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The header that the log stores in front of each payload, with the producer and number of the
 * entry.
 *
 * <pre>
 *  0      1                9                17
 *  +------+----------------+----------------+---------+
 *  | kind | producer (i64) | sequence (i64) | payload |   big-endian; kind 1: numbered
 *  +------+----------------+----------------+---------+
 *  | kind | payload |                                     kind 0: without a number
 *  +------+---------+
 * </pre>
 *
 * Kinds 2 and 3 are kinds 0 and 1 for a payload in {@link RecordFormat}. Kind 7 is kind 3 followed
 * by the number of a transaction (i64). Kind 4 is a marker: kind 0 followed by that number, with a
 * payload of one byte, which is 1 for a commit and 0 for an abort.
 *
 * <p>Kind 8 is a placeholder, which has no payload. Kinds 16 to 19 and 23 are kinds 0 to 3 and 7
 * for a {@link StoredBatch}.
 *
 * <p>The highest bit of the producer is set for a Kafka producer outside a transaction.
 *
 * <p>A payload whose buffer has enough space in front of its position is not copied.
 */
public final class EntryHeader {

    /** The longest one outside a transaction, in bytes. */
    public static final int BYTES_MAX = 17;

    public static final int KIND_BYTES = 1;
    private static final byte PLAIN = 0;
    private static final byte NUMBERED = 1;
    private static final byte RECORD = 2;
    static final byte TRANSACTIONAL = 4;
    public static final byte TRANSACTIONAL_RECORD = TRANSACTIONAL | RECORD | NUMBERED;

    public static final byte PLACEHOLDER = 8;
    static final byte BATCH = 16;

    private static final long KAFKA_BIT = Long.MIN_VALUE;

    private EntryHeader() {}

    /**
     * @param ahead how many entries of the same append come before this one; the first has {@code
     *     mark}
     */
    static ByteBuffer wrap(ByteBuffer payload, ProducerSequence mark, int ahead, boolean isRecord) {
        return wrap(payload, mark, ahead, isRecord, 0);
    }

    /** Likewise, in a transaction unless its number is 0. */
    public static ByteBuffer wrap(
            ByteBuffer payload,
            ProducerSequence mark,
            int ahead,
            boolean isRecord,
            long transaction) {
        int form = (isRecord ? RECORD : PLAIN) | (transaction == 0 ? 0 : TRANSACTIONAL);
        int head = lengthOf(mark.isNone() ? form : form | NUMBERED);
        ByteBuffer wrapped = withRoom(payload, head);
        int at = wrapped.position();
        if (mark.isNone()) {
            wrapped.put(at, (byte) form);
        } else {
            long kafkaBit = mark.isKafka() && transaction == 0 ? KAFKA_BIT : 0;
            wrapped.put(at, (byte) (form | NUMBERED))
                    .putLong(at + KIND_BYTES, mark.producer() | kafkaBit)
                    .putLong(at + KIND_BYTES + Long.BYTES, mark.sequence() + ahead);
        }
        return transaction == 0 ? wrapped : wrapped.putLong(at + head - Long.BYTES, transaction);
    }

    public static ByteBuffer markerBody(boolean commits) {
        return ByteBuffer.wrap(new byte[] {(byte) (commits ? 1 : 0)});
    }

    /** Whether the entry is a marker, or a record of a transaction. */
    public static boolean isTransactional(ByteBuffer stored) {
        return (kindIn(stored) & TRANSACTIONAL) != 0;
    }

    public static boolean isMarker(ByteBuffer stored) {
        return kindIn(stored) == TRANSACTIONAL;
    }

    public static boolean isPlaceholder(ByteBuffer stored) {
        return kindIn(stored) == PLACEHOLDER;
    }

    public static boolean isBatch(ByteBuffer stored) {
        return kindIn(stored) >= BATCH && isOn(stored);
    }

    /** Whether a marker commits its transaction. */
    public static boolean commits(ByteBuffer marker) {
        return marker.get(marker.limit() - 1) == 1;
    }

    public static long transactionOf(long offset, ByteBuffer stored) {
        return bigEndian(stored, bodyStart(offset, stored) - Long.BYTES);
    }

    private static ByteBuffer withRoom(ByteBuffer payload, int head) {
        ByteBuffer same = payload.duplicate();
        if (!payload.isReadOnly() && payload.position() >= head) {
            return same.position(payload.position() - head);
        }
        return ByteBuffer.allocate(head + payload.remaining())
                .put(head, same, same.position(), same.remaining());
    }

    /**
     * Returns an entry that another node has sent as the log would show it, without a producer. The
     * header overwrites the byte before {@code start}, if there is one.
     */
    public static ByteBuffer inFrontOf(Buffer entry, int start, boolean isRecord) {
        return wrap(
                Payloads.inPlace(entry.slice(start, entry.length()), Math.min(start, KIND_BYTES)),
                ProducerSequence.NONE,
                0,
                isRecord);
    }

    /** The index of the payload or encoded record that follows the header. */
    public static int bodyStart(long offset, ByteBuffer stored) {
        return stored.position() + length(offset, stored);
    }

    /** The length of the header at the buffer's position. */
    static int length(long offset, ByteBuffer stored) {
        return lengthOf(kind(offset, stored));
    }

    private static int lengthOf(int kind) {
        return ((kind & NUMBERED) == 0 ? KIND_BYTES : BYTES_MAX)
                + ((kind & TRANSACTIONAL) == 0 ? 0 : Long.BYTES);
    }

    /** Whether the header at the buffer's position is followed by an encoded record. */
    public static boolean isRecord(ByteBuffer stored) {
        return (kindIn(stored) & RECORD) != 0;
    }

    /** The index of the plain payload, which for a record is its value. */
    public static int payloadStart(ByteBuffer stored, int headerEnd) {
        return isRecord(stored) ? RecordFormat.valueStart(stored, headerEnd) : headerEnd;
    }

    public static ProducerSequence markOf(long offset, ByteBuffer stored) {
        if ((kind(offset, stored) & NUMBERED) == 0) {
            return ProducerSequence.NONE;
        }
        int at = stored.position() + KIND_BYTES;
        long producer = bigEndian(stored, at);
        boolean isKafka = (producer & KAFKA_BIT) != 0;
        return new ProducerSequence(
                producer & ~KAFKA_BIT,
                bigEndian(stored, at + Long.BYTES),
                isKafka ? Origin.KAFKA : Origin.NATIVE);
    }

    /** The log's own buffers, which a visitor sees, may be little-endian. */
    private static long bigEndian(ByteBuffer bytes, int at) {
        long value = bytes.getLong(at);
        return bytes.order() == ByteOrder.BIG_ENDIAN ? value : Long.reverseBytes(value);
    }

    /** Whether these bytes begin with a header that this version knows. */
    public static boolean isOn(ByteBuffer bytes) {
        byte kind = kindIn(bytes);
        int ofEntries = kind & ~BATCH;
        boolean hasEntries =
                kind >= 0 && (ofEntries < TRANSACTIONAL || ofEntries == TRANSACTIONAL_RECORD);
        return (hasEntries || kind == TRANSACTIONAL || kind == PLACEHOLDER)
                && bytes.remaining() >= lengthOf(kind);
    }

    private static byte kind(long offset, ByteBuffer bytes) {
        if (isOn(bytes)) {
            return kindIn(bytes);
        }
        throw new IllegalStateException(
                "expected an entry of kind 0 to 4, 7, 8, 16 to 19 or 23 at offset %d, found kind %d in an entry of %d bytes; it was written by a newer release"
                        .formatted(offset, kindIn(bytes), bytes.remaining()));
    }

    private static byte kindIn(ByteBuffer bytes) {
        return bytes.hasRemaining() ? bytes.get(bytes.position()) : -1;
    }
}
