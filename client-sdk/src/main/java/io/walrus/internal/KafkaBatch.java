package io.walrus.internal;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A Kafka record batch of version 2 that can be stored whole, because every consumer finds the same
 * records in it as in their converted form.
 *
 * @param sent the batch, whose header is still the producer's
 * @param recordBytesMax the length of the longest converted record
 * @param hasAllKeys whether every record has a key
 */
public record KafkaBatch(
        WholeBatch sent,
        long timestampMin,
        long timestampMax,
        int recordBytesMax,
        boolean hasAllKeys) {

    private static final int HEADER_BYTES = KafkaRecordWriter.BATCH_HEADER_BYTES;
    private static final int ATTRIBUTES_AT = 21;
    static final int BASE_TIMESTAMP_AT = 27;
    private static final int MAX_TIMESTAMP_AT = 35;
    private static final int COUNT_AT = 57;
    private static final int CODEC_MASK = 7;

    /**
     * Checks the records of a batch in one pass. The caller checks its checksum and its flags.
     *
     * @param batch the batch, from index 0 to its limit
     * @param plain what {@link BatchCodec#tryDecompress} has made of the bytes after the header
     * @return nothing if the batch is unusual, and must be converted
     * @throws IllegalArgumentException if a record is malformed
     */
    public static Optional<KafkaBatch> inspect(ByteBuffer batch, ByteBuffer plain) {
        int count = batch.getInt(COUNT_AT);
        long baseTimestamp = batch.getLong(BASE_TIMESTAMP_AT);
        var records = new KafkaRecordReader(plain, baseTimestamp);
        long earliest = Long.MAX_VALUE;
        long latest = 0;
        int payloadBytes = 0;
        int longest = 0;
        boolean hasAllKeys = true;
        for (int i = 0; i < count; i++) {
            records.next();
            if (!isUsual(records, i)) {
                return Optional.empty();
            }
            earliest = Math.min(earliest, records.timestamp());
            latest = Math.max(latest, records.timestamp());
            int bytes = records.convertedBytes();
            payloadBytes += bytes;
            longest = Math.max(longest, bytes);
            hasAllKeys &= records.hasKey();
        }
        records.finish();
        BatchCodec codec = codecOf(batch);
        if (baseTimestamp < 0) {
            return Optional.empty();
        }
        var sent =
                new WholeBatch(
                        WholeBatch.Form.KAFKA,
                        codec,
                        count,
                        plain.remaining(),
                        payloadBytes,
                        batch);
        return Optional.of(new KafkaBatch(sent, earliest, latest, longest, hasAllKeys));
    }

    /**
     * Like {@link WholeBatch#encode}, but the copy names no producer or transaction, and has the
     * true maximum timestamp.
     */
    public ByteBuffer encode(int roomBytes) {
        return normalized(sent.encode(roomBytes));
    }

    /**
     * Like {@link #encode}, but may overwrite the batch's header and the bytes before it in its
     * array, instead of making a copy. It does that only if the batch nearly fills the array, all
     * of which stays in memory with the result.
     */
    public ByteBuffer encodeInPlace(int roomBytes) {
        ByteBuffer data = sent.data();
        int start = data.hasArray() ? data.arrayOffset() - WholeBatch.HEAD_BYTES - roomBytes : -1;
        if (start < 0 || data.array().length > data.limit() + data.limit() / 8) {
            return encode(roomBytes);
        }
        ByteBuffer encoded =
                ByteBuffer.wrap(data.array()).slice(start, roomBytes + sent.encodedBytes());
        return normalized(sent.writeHead(encoded.position(roomBytes)).position(roomBytes));
    }

    private ByteBuffer normalized(ByteBuffer encoded) {
        ByteBuffer batch =
                encoded.slice(encoded.position() + WholeBatch.HEAD_BYTES, sent.data().limit());
        KafkaRecordWriter.rewriteBatchHeader(
                batch,
                sent.codec().id(),
                sent.count(),
                batch.getLong(BASE_TIMESTAMP_AT),
                timestampMax);
        return encoded;
    }

    /** Reads the maximum timestamp that {@link #encode} has put into a stored batch. */
    public static long timestampMaxOf(WholeBatch stored) {
        ByteBuffer batch = stored.kafkaBatch();
        return batch.limit() < HEADER_BYTES ? Long.MAX_VALUE : batch.getLong(MAX_TIMESTAMP_AT);
    }

    /** Converts the records of a batch in the form {@code KAFKA} into slices of one array. */
    static List<ByteBuffer> payloads(WholeBatch whole, int roomBytes, ScratchArrays arrays) {
        ByteBuffer batch = whole.kafkaBatch();
        ByteBuffer plain =
                whole.codec().decompress(bodyOf(batch), whole.plainBytes(), arrays::first);
        if (!plain.hasArray()) {
            plain = ByteBuffer.wrap(arrays.first(plain.remaining())).put(plain).flip();
        }
        requireDeclared(whole.payloadBytes() <= plain.remaining() + whole.count() * Long.BYTES);
        var records = new KafkaRecordReader(plain, batch.getLong(BASE_TIMESTAMP_AT));
        var payloads = new ArrayList<ByteBuffer>(whole.count());
        int outBytes = whole.payloadBytes() + whole.count() * roomBytes;
        ByteBuffer out = ByteBuffer.wrap(arrays.second(outBytes), 0, outBytes);
        for (int i = 0; i < whole.count(); i++) {
            records.next();
            int start = out.position();
            int length = roomBytes + records.convertedBytes();
            requireDeclared(isUsual(records, i) && length <= out.remaining());
            records.convert(out.position(start + roomBytes), true);
            payloads.add(out.slice(start, length).position(roomBytes));
        }
        records.finish();
        requireDeclared(!out.hasRemaining());
        return payloads;
    }

    private static boolean isUsual(KafkaRecordReader records, int index) {
        return records.isCanonical() && records.offsetDelta() == index && records.timestamp() >= 0;
    }

    private static void requireDeclared(boolean isAsDeclared) {
        if (!isAsDeclared) {
            throw WholeBatch.malformed("its records do not match its header");
        }
    }

    private static BatchCodec codecOf(ByteBuffer batch) {
        return BatchCodec.withId(batch.getShort(ATTRIBUTES_AT) & CODEC_MASK);
    }

    private static ByteBuffer bodyOf(ByteBuffer batch) {
        if (batch.limit() < HEADER_BYTES) {
            throw WholeBatch.malformed(
                    "expected at least %d bytes, found %d".formatted(HEADER_BYTES, batch.limit()));
        }
        return batch.slice(HEADER_BYTES, batch.limit() - HEADER_BYTES);
    }
}
