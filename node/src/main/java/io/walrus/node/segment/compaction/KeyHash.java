package io.walrus.node.segment.compaction;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Computes 128-bit SipHash-1-3 values without allocating. Two keys with the same hash would count
 * as one, so the function takes a secret that keeps producers from constructing such a pair. One
 * thread at a time.
 */
final class KeyHash {

    private final long secret0;
    private final long secret1;
    private long v0;
    private long v1;
    private long v2;
    private long v3;

    KeyHash(long secret0, long secret1) {
        this.secret0 = secret0;
        this.secret1 = secret1;
    }

    /** Stores the hash of the bytes {@code [start, end)} at {@code out[at]} and after it. */
    void hash(ByteBuffer bytes, int start, int end, long[] out, int at) {
        v0 = secret0 ^ 0x736f6d6570736575L;
        v1 = secret1 ^ 0x646f72616e646f6dL ^ 0xee;
        v2 = secret0 ^ 0x6c7967656e657261L;
        v3 = secret1 ^ 0x7465646279746573L;
        boolean isReversed = bytes.order().equals(ByteOrder.BIG_ENDIAN);
        int next = start;
        for (; end - next >= Long.BYTES; next += Long.BYTES) {
            long word = bytes.getLong(next);
            absorb(isReversed ? Long.reverseBytes(word) : word);
        }
        long last = (long) (end - start) << 56;
        for (int shift = 0; next < end; next++, shift += Byte.SIZE) {
            last |= (bytes.get(next) & 0xffL) << shift;
        }
        absorb(last);
        v2 ^= 0xee;
        out[at] = squeeze();
        v1 ^= 0xdd;
        out[at + 1] = squeeze();
    }

    private void absorb(long word) {
        v3 ^= word;
        round();
        v0 ^= word;
    }

    private long squeeze() {
        round();
        round();
        round();
        return v0 ^ v1 ^ v2 ^ v3;
    }

    private void round() {
        v0 += v1;
        v1 = Long.rotateLeft(v1, 13) ^ v0;
        v0 = Long.rotateLeft(v0, 32);
        v2 += v3;
        v3 = Long.rotateLeft(v3, 16) ^ v2;
        v0 += v3;
        v3 = Long.rotateLeft(v3, 21) ^ v0;
        v2 += v1;
        v1 = Long.rotateLeft(v1, 17) ^ v2;
        v2 = Long.rotateLeft(v2, 32);
    }
}
