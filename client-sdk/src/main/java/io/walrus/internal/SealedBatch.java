package io.walrus.internal;

import static io.walrus.internal.KafkaRecordWriter.BATCH_HEADER_BYTES;
import static io.walrus.internal.WholeBatch.malformed;

import io.walrus.protocol.RecordFormat;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;

/**
 * Steps through a batch of the form {@link WholeBatch.Form#SEALED}: a Kafka batch, after the fields
 * for which Kafka has no place. Malformed bytes cause an {@link IllegalArgumentException}. Used by
 * one thread.
 *
 * <pre>
 * | u8 suits Kafka | u8 codec | i32 length | i32 stored length | fields | Kafka batch |
 *
 * The fields of an entry are a byte of flags, and then their numbers as zigzag varints:
 *  1 it is a record
 *  2 Kafka's value is the whole plain entry or encoded record
 *  4 the timestamp is the record's own, instead of the append time
 *  8 with 4, the append time has changed       the difference from the previous entry, or from 0
 * 16 it has a not-before time                  the difference from the append time
 * </pre>
 */
public final class SealedBatch {

    static final int RECORD = 1;
    static final int ONLY_VALUE = 2;
    static final int OWN_TIMESTAMP = 4;
    static final int NEW_TIME = 8;
    static final int NOT_BEFORE = 16;

    static final int HEAD_BYTES = 10;
    static final int FIELD_BYTES_MAX = 21;

    private static final int CODEC_AT = 1;
    private static final int LENGTH_AT = 2;
    private static final int STORED_LENGTH_AT = 6;

    /** Indexes in the Kafka batch. */
    private static final int LAST_OFFSET_DELTA_AT = 23;

    private final ByteBuffer fields;
    private final KafkaRecordReader records;
    private final int offsetCount;

    private int flags;
    private int offsetDelta = -1;
    private long appendedMillis;
    private long notBeforeMillis;

    /** Decompresses the records into an array of at least the requested length. */
    public SealedBatch(WholeBatch batch, IntFunction<byte[]> arrays) {
        ByteBuffer kafka = kafkaBatchOf(batch);
        offsetCount = offsetCountOf(batch);
        fields = fieldsOf(batch);
        ByteBuffer plain =
                batch.codec()
                        .decompress(kafka.position(BATCH_HEADER_BYTES), batch.plainBytes(), arrays);
        records = new KafkaRecordReader(plain, kafka.getLong(KafkaBatch.BASE_TIMESTAMP_AT));
    }

    /** The caller has checked the stored length with {@link #kafkaBatchOf}. */
    private static ByteBuffer fieldsOf(WholeBatch batch) {
        ByteBuffer data = batch.data().slice();
        int length = data.getInt(LENGTH_AT);
        if (length < batch.count() || length > (long) FIELD_BYTES_MAX * batch.count()) {
            throw malformed(
                    "%d entries cannot have %d bytes of fields".formatted(batch.count(), length));
        }
        return BatchCodec.withId(data.get(CODEC_AT))
                .decompress(data.slice(HEAD_BYTES, data.getInt(STORED_LENGTH_AT)), length);
    }

    /** See {@link WholeBatch#isDeliverableWhole}. Reading a malformed batch reports the damage. */
    static boolean isDeliverableWhole(WholeBatch batch) {
        try {
            return batch.hasTimedKafkaBatch()
                    && offsetCountOf(batch) == batch.count()
                    && !hasDelays(fieldsOf(batch));
        } catch (IllegalArgumentException malformed) {
            return false;
        }
    }

    private static boolean hasDelays(ByteBuffer fields) {
        while (fields.hasRemaining()) {
            int flags = fields.get();
            if ((flags & NOT_BEFORE) != 0) {
                return true;
            }
            if ((flags & OWN_TIMESTAMP) != 0 && (flags & NEW_TIME) != 0) {
                difference(fields);
            }
        }
        return false;
    }

    static ByteBuffer kafkaBatchOf(WholeBatch batch) {
        ByteBuffer data = batch.data().slice();
        int room = data.limit() - HEAD_BYTES - BATCH_HEADER_BYTES;
        int fieldBytes = room < 0 ? -1 : data.getInt(STORED_LENGTH_AT);
        if (fieldBytes < 0 || fieldBytes > room) {
            throw malformed("it ends before its records");
        }
        return data.position(HEAD_BYTES + fieldBytes).slice();
    }

    static boolean suitsKafka(WholeBatch batch) {
        ByteBuffer data = batch.data();
        return data.hasRemaining() && data.get(data.position()) == 1;
    }

    static int offsetCountOf(WholeBatch batch) {
        int offsets = kafkaBatchOf(batch).getInt(LAST_OFFSET_DELTA_AT) + 1;
        if (offsets < batch.count()) {
            throw malformed(
                    "%d entries do not fit into %d offsets".formatted(batch.count(), offsets));
        }
        return offsets;
    }

    static void expand(WholeBatch batch, int roomBytes, WholeBatch.Visitor visitor) {
        var entries = new SealedBatch(batch, byte[]::new);
        ByteBuffer out = ByteBuffer.allocate(batch.payloadBytes() + batch.count() * roomBytes);
        for (int i = 0; i < batch.count(); i++) {
            int start = out.position();
            entries.next();
            entries.copyPayload(out.position(start + roomBytes));
            ByteBuffer payload = out.slice(start, out.position() - start).position(roomBytes);
            visitor.visit(entries.offsetDelta, entries.appendedMillis, entries.isRecord(), payload);
        }
        entries.finish();
        if (out.hasRemaining()) {
            throw malformed("its entries are shorter than it declares");
        }
    }

    /** Moves to the next entry. Call {@link #finish} after the last one. */
    public void next() {
        records.next();
        if (records.offsetDelta() <= offsetDelta || records.offsetDelta() >= offsetCount) {
            throw malformed(
                    "expected an offset in [%d, %d), found %d"
                            .formatted(offsetDelta + 1, offsetCount, records.offsetDelta()));
        }
        offsetDelta = records.offsetDelta();
        flags = nextByte(fields);
        if (!has(OWN_TIMESTAMP)) {
            appendedMillis = records.timestamp();
        } else if (has(NEW_TIME)) {
            appendedMillis += difference(fields);
        }
        if (has(NOT_BEFORE)) {
            notBeforeMillis = appendedMillis + difference(fields);
        }
    }

    /** Checks that nothing follows the current entry. */
    public void finish() {
        records.finish();
        if (fields.hasRemaining() || offsetDelta != offsetCount - 1) {
            throw malformed("it does not end with its last entry");
        }
    }

    public int offsetDelta() {
        return offsetDelta;
    }

    public long appendedMillis() {
        return appendedMillis;
    }

    public boolean isRecord() {
        return has(RECORD);
    }

    /** Appends the plain entry or the encoded record. */
    public void copyPayload(ByteBuffer out) {
        try {
            if (has(ONLY_VALUE)) {
                records.copyValue(out);
            } else if (has(NOT_BEFORE)) {
                copyDelayed(out);
            } else {
                records.convert(out, has(OWN_TIMESTAMP));
            }
        } catch (BufferOverflowException | IndexOutOfBoundsException tooLong) {
            throw malformed("its entries are longer than it declares");
        }
    }

    /**
     * Leaves room for the not-before time, and then moves the flags and the timestamp before it.
     */
    private void copyDelayed(ByteBuffer out) {
        int at = out.position();
        records.convert(out.putLong(0), has(OWN_TIMESTAMP));
        int recordFlags = out.get(at + Long.BYTES);
        out.put(at++, (byte) (recordFlags | RecordFormat.NOT_BEFORE));
        if ((recordFlags & RecordFormat.TIMESTAMP) != 0) {
            out.putLong(at, records.timestamp());
            at += Long.BYTES;
        }
        out.putLong(at, notBeforeMillis);
    }

    private boolean has(int flag) {
        return (flags & flag) != 0;
    }

    private static long difference(ByteBuffer fields) {
        long zigzag = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = nextByte(fields);
            zigzag |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return (zigzag >>> 1) ^ -(zigzag & 1);
            }
        }
    }

    private static byte nextByte(ByteBuffer fields) {
        if (!fields.hasRemaining()) {
            throw malformed("its fields end before its records");
        }
        return fields.get();
    }
}
