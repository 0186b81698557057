package io.walrus.wal.stream;

import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.SharedRecord;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The body of the frame that one append writes. Does not move the position of a caller's buffer.
 */
public sealed interface FrameBody {

    int count();

    int flags();

    /** Bytes of the body in the frame. */
    int bytes();

    /** Bytes of the payloads alone. */
    long payloadBytes();

    /** When the entries were appended first, by another log; 0: now. */
    default long timestampMillis() {
        return 0;
    }

    default boolean hasTimestamp() {
        return timestampMillis() > 0;
    }

    /** Writes the body from an index on. */
    void put(ByteBuffer to, int at);

    /**
     * One entry, in an array or a buffer. Each thread reuses its own, so that an append does not
     * allocate.
     */
    final class One implements FrameBody {

        private byte[] array;
        private ByteBuffer buffer;
        private int from;
        private int length;

        public One holding(byte[] payload) {
            return holding(payload, 0, payload.length);
        }

        /** Takes the buffer's current position and limit. */
        public One holding(ByteBuffer payload) {
            if (payload.hasArray()) {
                int at = payload.arrayOffset() + payload.position();
                return holding(payload.array(), at, payload.remaining());
            }
            buffer = payload.duplicate();
            return holding(null, buffer.position(), buffer.remaining());
        }

        private One holding(byte[] inArray, int at, int bytes) {
            array = inArray;
            from = at;
            length = bytes;
            return this;
        }

        public void release() {
            array = null;
            buffer = null;
        }

        @Override
        public int count() {
            return 1;
        }

        @Override
        public int flags() {
            return 0;
        }

        @Override
        public int bytes() {
            return length;
        }

        @Override
        public long payloadBytes() {
            return bytes();
        }

        @Override
        public void put(ByteBuffer to, int at) {
            if (array != null) {
                to.put(at, array, from, length);
            } else {
                to.put(at, buffer, from, length);
            }
        }
    }

    /** Lengths first, so that a payload is found without reading the others. */
    record Batch(List<ByteBuffer> payloads, long payloadBytes, long timestampMillis)
            implements FrameBody {

        @Override
        public int count() {
            return payloads.size();
        }

        @Override
        public int flags() {
            return FrameFormat.FLAG_BATCH;
        }

        @Override
        public int bytes() {
            return Math.toIntExact(payloadBytes + FrameFormat.LENGTH_BYTES * (long) count());
        }

        @Override
        public void put(ByteBuffer to, int at) {
            int lengthAt = at;
            int payloadAt = at + FrameFormat.LENGTH_BYTES * payloads.size();
            for (ByteBuffer payload : payloads) {
                int length = payload.remaining();
                to.putInt(lengthAt, length);
                if (length == 1) {
                    // For a node's placeholders, setting up a bulk copy would be the main cost.
                    to.put(payloadAt, payload.get(payload.position()));
                } else {
                    to.put(payloadAt, payload, payload.position(), length);
                }
                lengthAt += FrameFormat.LENGTH_BYTES;
                payloadAt += length;
            }
        }
    }

    /** A topic's frame as an entry of a shared log. */
    record Shared(SharedRecord record, FrameBody body) implements FrameBody {
        @Override
        public int count() {
            return 1;
        }

        @Override
        public int flags() {
            return 0;
        }

        @Override
        public int bytes() {
            return SharedRecord.BYTES + body.bytes();
        }

        @Override
        public long payloadBytes() {
            return bytes();
        }

        @Override
        public void put(ByteBuffer to, int at) {
            record.write(to, at);
            body.put(to, at + SharedRecord.BYTES);
        }
    }
}
