package io.walrus.wal;

import java.nio.ByteBuffer;

/**
 * An entry that was read from a topic.
 *
 * @param offset the entry's offset in the topic. Offsets start at 0 and have no gaps.
 * @param timestampMillis the wall-clock time of the append, in milliseconds since the epoch. All
 *     entries of a batch have the same timestamp. Within a topic, timestamps decrease only if the
 *     clock went back by more than a minute.
 * @param payload the data, in a read-only buffer from position 0 to its limit. It is a copy, which
 *     stays valid after the topic is deleted or the log is closed.
 */
public record Entry(long offset, long timestampMillis, ByteBuffer payload) {

    /** Returns a copy of the payload's remaining bytes, without changing the buffer's position. */
    public byte[] bytes() {
        var bytes = new byte[payload.remaining()];
        payload.duplicate().get(bytes);
        return bytes;
    }

    /** Returns the offset and the payload size. The result never includes the payload itself. */
    @Override
    public String toString() {
        return "entry " + offset + " (" + payload.remaining() + " bytes)";
    }
}
