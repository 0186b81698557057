package io.walrus.internal;

import static io.walrus.internal.KafkaRecordWriter.BATCH_HEADER_BYTES;

import io.walrus.protocol.RecordFormat;
import java.nio.BufferOverflowException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * Encodes a {@link SealedBatch}. A record that is not encoded in the shortest way comes back in
 * another encoding, unless the batch is opaque. Used by one thread.
 */
public final class SealedBatchBuilder {

    /** The most that Kafka's encoding adds to an entry without headers. */
    private static final int RECORD_OVERHEAD_BYTES = 36;

    /** Long headers grow by a byte each. The largest entry must still fit into the log. */
    private static final int HEADER_GROWTH_BYTES_MAX = 4 << 10;

    private static final long NO_TIMESTAMP = -1;

    private final KafkaRecordWriter writer = new KafkaRecordWriter();
    private final boolean isOpaque;
    private final ScratchArrays arrays;
    private final ByteBuffer fields;
    private final ByteBuffer records;

    private int count;
    private int payloadBytes;
    private int lastOffsetDelta;
    private long lastAppendedMillis;
    private long baseTimestamp;
    private long minTimestamp = Long.MAX_VALUE;
    private long maxTimestamp = NO_TIMESTAMP;

    /**
     * Reserves room for this many entries and bytes.
     *
     * @param isOpaque whether to store each encoded record as a value, which suits no Kafka
     *     consumer
     * @param arrays they are free again once the batch is built
     */
    public SealedBatchBuilder(
            int countMax, int payloadBytesMax, boolean isOpaque, ScratchArrays arrays) {
        this.arrays = arrays;
        this.isOpaque = isOpaque;
        this.fields = ByteBuffer.allocate(countMax * SealedBatch.FIELD_BYTES_MAX);
        int recordBytes =
                payloadBytesMax + countMax * RECORD_OVERHEAD_BYTES + HEADER_GROWTH_BYTES_MAX;
        this.records = ByteBuffer.wrap(arrays.first(recordBytes), 0, recordBytes);
    }

    /**
     * Adds the entry between an index and the limit of a big-endian buffer. The deltas must ascend
     * from 0.
     *
     * @throws IllegalArgumentException if only an opaque batch can hold the record
     */
    public void add(
            int offsetDelta, long appendedMillis, boolean isRecord, ByteBuffer bytes, int start) {
        try {
            writer.load(bytes, start, isRecord && !isOpaque);
            addRecord(offsetDelta, writer.timestampOr(appendedMillis));
            addFields(appendedMillis, isRecord, bytes, start);
        } catch (IndexOutOfBoundsException
                | BufferOverflowException
                | BufferUnderflowException unfit) {
            throw new IllegalArgumentException(
                    "an entry cannot be encoded as a Kafka record", unfit);
        }
        payloadBytes += bytes.limit() - start;
        count++;
    }

    private void addRecord(int offsetDelta, long timestamp) {
        if (count == 0) {
            baseTimestamp = timestamp;
        }
        minTimestamp = Math.min(minTimestamp, timestamp);
        maxTimestamp = Math.max(maxTimestamp, timestamp);
        lastOffsetDelta = offsetDelta;
        writer.measure(timestamp - baseTimestamp, offsetDelta);
        writer.write(records);
    }

    private void addFields(long appendedMillis, boolean isRecord, ByteBuffer bytes, int start) {
        boolean isValue = isOpaque || !isRecord;
        boolean hasNewTime = writer.hasTimestamp() && appendedMillis != lastAppendedMillis;
        boolean isDelayed = !isValue && (bytes.get(start) & RecordFormat.NOT_BEFORE) != 0;
        int flags =
                (isRecord ? SealedBatch.RECORD : 0)
                        | (isValue ? SealedBatch.ONLY_VALUE : 0)
                        | (writer.hasTimestamp() ? SealedBatch.OWN_TIMESTAMP : 0)
                        | (hasNewTime ? SealedBatch.NEW_TIME : 0)
                        | (isDelayed ? SealedBatch.NOT_BEFORE : 0);
        fields.put((byte) flags);
        if (hasNewTime) {
            KafkaRecordWriter.putNumber(appendedMillis - lastAppendedMillis, fields);
        }
        if (isDelayed) {
            int at =
                    start + 1 + ((bytes.get(start) & RecordFormat.TIMESTAMP) == 0 ? 0 : Long.BYTES);
            KafkaRecordWriter.putNumber(bytes.getLong(at) - appendedMillis, fields);
        }
        lastAppendedMillis = appendedMillis;
    }

    /** Ends a batch that has entries. A part that the codec does not shorten stays uncompressed. */
    public WholeBatch build(BatchCodec codec) {
        records.flip();
        return build(
                codec,
                codec == BatchCodec.ZSTD
                        ? ZstdLibrary.compress(records, arrays::second)
                        : codec.compress(records));
    }

    /** Like {@link #build}, with {@link ZstdLibrary#compressThoroughly}. */
    public WholeBatch buildThoroughly() {
        return build(BatchCodec.ZSTD, ZstdLibrary.compressThoroughly(records.flip()));
    }

    private WholeBatch build(BatchCodec codec, ByteBuffer compressedRecords) {
        Part side = Part.of(fields.flip(), codec, codec.compress(fields));
        Part body = Part.of(records, codec, compressedRecords);
        int kafkaAt = SealedBatch.HEAD_BYTES + side.bytes().remaining();
        ByteBuffer data =
                ByteBuffer.allocate(kafkaAt + BATCH_HEADER_BYTES + body.bytes().remaining());
        data.put((byte) (suitsKafka() ? 1 : 0)).put((byte) side.codec().id());
        data.putInt(fields.limit()).putInt(side.bytes().remaining()).put(side.bytes());
        data.position(kafkaAt + BATCH_HEADER_BYTES).put(body.bytes());
        KafkaRecordWriter.writeBatchHeader(
                data.position(kafkaAt),
                body.codec().id(),
                count,
                lastOffsetDelta,
                baseTimestamp,
                maxTimestamp);
        return new WholeBatch(
                WholeBatch.Form.SEALED,
                body.codec(),
                count,
                records.limit(),
                payloadBytes,
                data.rewind());
    }

    /** Kafka's clients disagree about negative timestamps, unless no record has a timestamp. */
    private boolean suitsKafka() {
        return !isOpaque && (minTimestamp >= 0 || minTimestamp == maxTimestamp);
    }

    private record Part(BatchCodec codec, ByteBuffer bytes) {
        static Part of(ByteBuffer plain, BatchCodec codec, ByteBuffer compressed) {
            return compressed.remaining() < plain.remaining()
                    ? new Part(codec, compressed)
                    : new Part(BatchCodec.NONE, plain);
        }
    }
}
