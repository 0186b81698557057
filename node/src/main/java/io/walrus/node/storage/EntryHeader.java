package io.walrus.node.storage;

import io.walrus.wal.Entry;
import java.nio.ByteBuffer;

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
 * A payload whose buffer has enough space in front of its position is not copied.
 */
final class EntryHeader {

    /** The longest one, in bytes. */
    static final int BYTES_MAX = 17;

    private static final int KIND_BYTES = 1;
    private static final byte PLAIN = 0;
    private static final byte NUMBERED = 1;

    private EntryHeader() {}

    static ByteBuffer wrap(ByteBuffer payload, ProducerSequence mark) {
        int head = mark.isNone() ? KIND_BYTES : BYTES_MAX;
        ByteBuffer wrapped = withRoom(payload, head);
        int at = wrapped.position();
        if (mark.isNone()) {
            wrapped.put(at, PLAIN);
        } else {
            wrapped.put(at, NUMBERED)
                    .putLong(at + KIND_BYTES, mark.producer())
                    .putLong(at + KIND_BYTES + Long.BYTES, mark.sequence());
        }
        return wrapped;
    }

    private static ByteBuffer withRoom(ByteBuffer payload, int head) {
        ByteBuffer same = payload.duplicate();
        if (!payload.isReadOnly() && payload.position() >= head) {
            return same.position(payload.position() - head);
        }
        return ByteBuffer.allocate(head + payload.remaining())
                .put(head, same, same.position(), same.remaining());
    }

    /** The length of the header at the buffer's position. */
    static int length(long offset, ByteBuffer stored) {
        return kind(offset, stored) == PLAIN ? KIND_BYTES : BYTES_MAX;
    }

    static ProducerSequence markOf(Entry stored) {
        ByteBuffer bytes = stored.payload();
        return kind(stored.offset(), bytes) == PLAIN
                ? ProducerSequence.NONE
                : new ProducerSequence(
                        bytes.getLong(KIND_BYTES), bytes.getLong(KIND_BYTES + Long.BYTES));
    }

    /** Whether these bytes begin with a header that this version knows. */
    static boolean isOn(ByteBuffer bytes) {
        byte kind = kindIn(bytes);
        return kind == PLAIN || kind == NUMBERED && bytes.remaining() >= BYTES_MAX;
    }

    private static byte kind(long offset, ByteBuffer bytes) {
        if (isOn(bytes)) {
            return kindIn(bytes);
        }
        throw new IllegalStateException(
                "expected an entry of kind 0 or 1 at offset %d, found kind %d in an entry of %d bytes; it was written by a newer release"
                        .formatted(offset, kindIn(bytes), bytes.remaining()));
    }

    private static byte kindIn(ByteBuffer bytes) {
        return bytes.hasRemaining() ? bytes.get(bytes.position()) : -1;
    }
}
