package io.walrus.internal;

import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Entries that are stored and sent as one unit, usually compressed. The encoding is the same on the
 * wire and on disk, and big-endian:
 *
 * <pre>
 * | u8 form | u8 codec | i32 count | i32 plain bytes | i32 payload bytes | data |
 * </pre>
 *
 * A batch is a view of its buffers, which must not change or move. Malformed bytes cause an {@link
 * IllegalArgumentException}.
 *
 * @param count the number of entries
 * @param plainBytes the length of the compressed part of the data, once it is decompressed
 * @param payloadBytes the sum of the lengths of the {@linkplain #payloads payloads}
 */
public record WholeBatch(
        Form form, BatchCodec codec, int count, int plainBytes, int payloadBytes, ByteBuffer data) {

    /** The length of the fields before the data. */
    public static final int HEAD_BYTES = 14;

    /** Bounds what a malformed batch can make a reader allocate. */
    private static final int PLAIN_BYTES_MAX = 128 << 20;

    /** What the data is. */
    public enum Form {
        /** Plain entries, each after its length (i32), compressed together. */
        ENTRIES,

        /** The same for encoded records. */
        RECORDS,

        /**
         * A Kafka record batch of version 2 that belongs to no producer or transaction. Any
         * consumer with its codec can read it, once its base offset and leader epoch are set.
         */
        KAFKA,

        /**
         * A block of a sealed segment, which cannot be appended. Its entries have their own append
         * times, and may have holes between them. See {@link SealedBatch}.
         */
        SEALED;

        private static final List<Form> BY_CODE = List.of(values());
    }

    /** Receives the entries of a batch. */
    public interface Visitor {
        /**
         * Takes the next entry.
         *
         * @param offsetDelta its distance from the batch's first offset
         * @param payload a buffer that the visitor may keep
         */
        void visit(int offsetDelta, long appendedMillis, boolean isRecord, ByteBuffer payload);
    }

    public WholeBatch {
        if (count < 1
                || count > plainBytes / Integer.BYTES
                || plainBytes > PLAIN_BYTES_MAX
                || payloadBytes < 0
                || payloadBytes > PLAIN_BYTES_MAX) {
            throw malformed(
                    "%d entries with %d bytes cannot be encoded in %d bytes"
                            .formatted(count, payloadBytes, plainBytes));
        }
    }

    /** Compresses plain entries or encoded records. */
    public static WholeBatch of(List<ByteBuffer> payloads, boolean isRecords, BatchCodec codec) {
        int payloadBytes = payloads.stream().mapToInt(ByteBuffer::remaining).sum();
        ByteBuffer plain = ByteBuffer.allocate(payloadBytes + Integer.BYTES * payloads.size());
        payloads.forEach(payload -> plain.putInt(payload.remaining()).put(payload.duplicate()));
        return new WholeBatch(
                isRecords ? Form.RECORDS : Form.ENTRIES,
                codec,
                payloads.size(),
                plain.capacity(),
                payloadBytes,
                codec.compress(plain.flip()));
    }

    /** Reads the batch between an index and the buffer's limit, without checking its data. */
    public static WholeBatch read(ByteBuffer encoded, int start) {
        ByteBuffer in = encoded.slice(start, encoded.limit() - start);
        if (in.remaining() < HEAD_BYTES) {
            throw malformed(
                    "expected at least %d bytes, found %d".formatted(HEAD_BYTES, in.remaining()));
        }
        int form = Byte.toUnsignedInt(in.get());
        if (form >= Form.BY_CODE.size()) {
            throw malformed(
                    "expected a form below %d, found %d".formatted(Form.BY_CODE.size(), form));
        }
        return new WholeBatch(
                Form.BY_CODE.get(form),
                BatchCodec.withId(in.get()),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                in.slice());
    }

    /** Returns a batch with the same head, whose data is in another buffer. */
    public WholeBatch withData(ByteBuffer other) {
        return new WholeBatch(form, codec, count, plainBytes, payloadBytes, other);
    }

    public int encodedBytes() {
        return HEAD_BYTES + data.remaining();
    }

    /** Returns a copy in the encoded form, with this many unused bytes before its position. */
    public ByteBuffer encode(int roomBytes) {
        ByteBuffer out = ByteBuffer.allocate(roomBytes + encodedBytes()).position(roomBytes);
        return writeHead(out).put(data.duplicate()).position(roomBytes);
    }

    /** Appends what {@link #encode} returns, without an intermediate copy. */
    public Buffer appendTo(Buffer out) {
        out.appendBytes(writeHead(ByteBuffer.allocate(encodedBytes() - data.remaining())).array());
        return out.setBytes(out.length(), data.slice());
    }

    ByteBuffer writeHead(ByteBuffer out) {
        return out.put((byte) Form.BY_CODE.indexOf(form))
                .put((byte) codec.id())
                .putInt(count)
                .putInt(plainBytes)
                .putInt(payloadBytes);
    }

    /** The number of offsets from its first entry to its last, including any holes. */
    public int offsetCount() {
        return form == Form.SEALED ? SealedBatch.offsetCountOf(this) : count;
    }

    /** Whether Kafka's consumers can be sent {@link #kafkaBatch} in place of the entries. */
    public boolean hasKafkaBatch() {
        return form == Form.KAFKA || (form == Form.SEALED && SealedBatch.suitsKafka(this));
    }

    /** Whether it has a {@link #kafkaBatch} with timestamps. */
    public boolean hasTimedKafkaBatch() {
        return hasKafkaBatch() && kafkaBatch().getLong(KafkaBatch.BASE_TIMESTAMP_AT) >= 0;
    }

    /** Whether it {@link #hasTimedKafkaBatch}, and has neither holes nor delayed entries. */
    public boolean isDeliverableWhole() {
        return form == Form.KAFKA || (form == Form.SEALED && SealedBatch.isDeliverableWhole(this));
    }

    /** The Kafka record batch, if it has one. */
    public ByteBuffer kafkaBatch() {
        return form == Form.SEALED ? SealedBatch.kafkaBatchOf(this) : data.slice();
    }

    /**
     * Decompresses and checks the entries.
     *
     * @param appendedMillis the append time of the batch
     * @param roomBytes how many unused bytes each payload has before its position
     */
    public void expand(long appendedMillis, int roomBytes, Visitor visitor) {
        if (form == Form.SEALED) {
            SealedBatch.expand(this, roomBytes, visitor);
            return;
        }
        List<ByteBuffer> payloads = payloads(roomBytes);
        for (int i = 0; i < count; i++) {
            visitor.visit(i, appendedMillis, form != Form.ENTRIES, payloads.get(i));
        }
    }

    /** Like {@link #expand}, for only the plain entries or encoded records. */
    public List<ByteBuffer> payloads(int roomBytes) {
        return payloads(roomBytes, ScratchArrays.NONE);
    }

    /** Likewise, but the payloads may be views of these arrays. */
    public List<ByteBuffer> payloads(int roomBytes, ScratchArrays arrays) {
        if (form == Form.SEALED) {
            var payloads = new ArrayList<ByteBuffer>();
            expand(0, roomBytes, (delta, millis, isRecord, payload) -> payloads.add(payload));
            return payloads;
        }
        if (form == Form.KAFKA) {
            return KafkaBatch.payloads(this, roomBytes, arrays);
        }
        ByteBuffer in = codec.decompress(data, plainBytes, arrays::first);
        byte[] out = arrays.second(plainBytes + count * roomBytes);
        var payloads = new ArrayList<ByteBuffer>(count);
        int at = 0;
        for (int i = 0; i < count; i++) {
            int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
            if (length < 0 || length > in.remaining()) {
                throw malformed("expected %d entries, found %d".formatted(count, i));
            }
            in.get(out, at + roomBytes, length);
            payloads.add(ByteBuffer.wrap(out).slice(at, roomBytes + length).position(roomBytes));
            at += roomBytes + length;
        }
        if (in.hasRemaining() || at - count * roomBytes != payloadBytes) {
            throw malformed(
                    "its entries do not have the %d bytes that it declares"
                            .formatted(payloadBytes));
        }
        return payloads;
    }

    static IllegalArgumentException malformed(String why) {
        return new IllegalArgumentException("a batch is malformed: " + why);
    }
}
