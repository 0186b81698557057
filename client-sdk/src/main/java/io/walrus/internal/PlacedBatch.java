package io.walrus.internal;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/**
 * A batch in the reply to READZ. It looks like its first entry in a reply to READX, up to the
 * record's flags:
 *
 * <pre>
 * | i64 offset in segment | i64 append time | i64 topic offset | u8 255 | whole batch |
 * </pre>
 */
public record PlacedBatch(long offset, long appendedMillis, long topicOffset, WholeBatch batch) {

    /**
     * How many entries a reader asks for if it will expand them. This admits librdkafka's batches.
     */
    public static final int EXPANDED_ENTRIES_MAX = 10_000;

    /** A read of fewer bytes would hardly ever have room for a batch. */
    public static final int READ_BYTES_MIN = 256;

    /** The upper half of READZ's codecs is a {@linkplain #targetBytes target size} in KiB. */
    private static final int TARGET_SHIFT = 16;

    private static final int FLAGS_AT = Long.BYTES + StoredRecord.PREFIX_BYTES;
    private static final byte FLAGS = (byte) 0xff;

    /** Whether an entry of the reply is a batch. */
    public static boolean isOne(Buffer entry) {
        return entry.length() > FLAGS_AT && entry.getByte(FLAGS_AT) == FLAGS;
    }

    /** Reads such an entry from the buffer's position on, without copying or checking its data. */
    public static PlacedBatch read(ByteBuffer entry) {
        ByteBuffer in = entry.slice();
        return new PlacedBatch(
                in.getLong(), in.getLong(), in.getLong(), WholeBatch.read(in, FLAGS_AT + 1));
    }

    /** Whether a {@link StoredRecord} in the reply to TAKEZ is really a batch. */
    public static boolean isTakenBatch(Buffer record) {
        return record.getByte(StoredRecord.PREFIX_BYTES) == FLAGS;
    }

    /** Reads such a batch, between index 0 and the buffer's limit. */
    public static WholeBatch readTaken(ByteBuffer record) {
        return WholeBatch.read(record, StoredRecord.PREFIX_BYTES + 1);
    }

    /** Returns a set of codecs as READZ names it. */
    public static int codecs(Predicate<BatchCodec> isIncluded) {
        int bits = 0;
        for (BatchCodec codec : BatchCodec.values()) {
            bits |= isIncluded.test(codec) ? bitOf(codec) : 0;
        }
        return bits;
    }

    /** Adds a target size to a set of codecs. A node of an earlier release ignores it. */
    public static int withTarget(int codecs, int bytes) {
        int kibibytes = Math.max(1, Math.min(bytes, targetBytes(codecs)) >> 10);
        return withoutTarget(codecs) | (Math.min(Short.MAX_VALUE, kibibytes) << TARGET_SHIFT);
    }

    public static int withoutTarget(int codecs) {
        return codecs & ((1 << TARGET_SHIFT) - 1);
    }

    /**
     * The compressed size at which a reply ends. Unlike the byte limit, it divides no compressed
     * batch.
     */
    public static int targetBytes(int codecs) {
        int kibibytes = codecs >> TARGET_SHIFT;
        return kibibytes == 0 ? Integer.MAX_VALUE : kibibytes << 10;
    }

    /** Whether a batch has one of these {@link #codecs}. */
    public static boolean isReadable(int codecs, WholeBatch batch) {
        return (codecs & bitOf(batch.codec())) != 0;
    }

    /**
     * Whether a node that relays these {@link #codecs} passes the batch on without expanding it.
     */
    public static boolean isRelayed(int codecs, WholeBatch batch) {
        return batch.hasKafkaBatch() && isReadable(codecs, batch);
    }

    /**
     * What a batch counts against the byte limit of a reader that expands it. That is the size of
     * its payloads, unless they understate the memory that it takes.
     */
    public static int expandedBytes(WholeBatch batch) {
        return Math.max(
                batch.payloadBytes(), Math.max(batch.plainBytes(), batch.encodedBytes()) / 2);
    }

    public Buffer encode() {
        return batch.appendTo(
                Buffer.buffer(FLAGS_AT + 1 + batch.encodedBytes())
                        .appendLong(offset)
                        .appendLong(appendedMillis)
                        .appendLong(topicOffset)
                        .appendByte(FLAGS));
    }

    /** Adds the entries as READX would have returned them. */
    public void expandInto(List<Buffer> entries) {
        batch.expand(
                appendedMillis,
                0,
                (delta, millis, isRecord, payload) ->
                        entries.add(entryOf(delta, millis, isRecord, payload)));
    }

    private Buffer entryOf(int delta, long millis, boolean isRecord, ByteBuffer payload) {
        Buffer entry =
                Buffer.buffer(FLAGS_AT + 1 + payload.remaining())
                        .appendLong(offset + delta)
                        .appendLong(millis)
                        .appendLong(topicOffset < 0 ? topicOffset : topicOffset + delta);
        if (!isRecord) {
            entry.appendByte((byte) 0);
        }
        return entry.setBytes(entry.length(), payload.slice());
    }

    private static int bitOf(BatchCodec codec) {
        return 1 << codec.id();
    }
}
