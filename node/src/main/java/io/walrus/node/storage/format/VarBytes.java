package io.walrus.node.storage.format;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;

/**
 * Numbers in as few bytes as they need: seven bits in each, the lowest first, and the eighth says
 * that more follow. A difference may be negative and is folded to a small number first.
 */
public final class VarBytes {

    private static final int BITS = 7;
    private static final int MORE = 0x80;

    private VarBytes() {}

    public static void append(Buffer out, long number) {
        long rest = number;
        while ((rest & -MORE) != 0) {
            out.appendByte((byte) ((rest & (MORE - 1)) | MORE));
            rest >>>= BITS;
        }
        out.appendByte((byte) rest);
    }

    public static void appendDifference(Buffer out, long difference) {
        append(out, (difference << 1) ^ (difference >> (Long.SIZE - 1)));
    }

    public static void appendText(Buffer out, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        append(out, bytes.length);
        out.appendBytes(bytes);
    }

    /** Reads from the front on. Bytes that end too early throw an IndexOutOfBoundsException. */
    public static final class Reader {
        private final Buffer in;
        private int at;

        public Reader(Buffer in) {
            this.in = in;
        }

        public boolean isAtEnd() {
            return at == in.length();
        }

        public int position() {
            return at;
        }

        public int next() {
            return in.getByte(at++);
        }

        public long number() {
            long number = 0;
            for (int shift = 0; ; shift += BITS) {
                int bits = next();
                number |= (long) (bits & (MORE - 1)) << shift;
                if ((bits & MORE) == 0) {
                    return number;
                }
            }
        }

        public long difference() {
            long folded = number();
            return (folded >>> 1) ^ -(folded & 1);
        }

        public String text() {
            int length = (int) number();
            at += length;
            return in.getString(at - length, at, StandardCharsets.UTF_8.name());
        }
    }
}
