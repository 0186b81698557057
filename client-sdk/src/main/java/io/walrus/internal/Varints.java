package io.walrus.internal;

import java.nio.ByteBuffer;

/** The unsigned LEB128 numbers of an encoded record. */
final class Varints {

    private Varints() {}

    static int sizeOf(int value) {
        return (Integer.SIZE - Integer.numberOfLeadingZeros(value | 1) + 6) / 7;
    }

    static void write(int value, ByteBuffer out) {
        int rest = value;
        for (; rest > 0x7f; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    /** Reads a number that is known to be well-formed. */
    static int read(ByteBuffer in) {
        int value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = in.get();
            value |= (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }
}
