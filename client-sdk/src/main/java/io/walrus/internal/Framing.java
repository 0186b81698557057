package io.walrus.internal;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;

/**
 * The format of one {@link BatchCodec}. It accepts only the usual subset of that format, which all
 * libraries decode alike. The buffers are slices of arrays, and an implementation may move them.
 */
interface Framing {

    boolean canCompress();

    boolean canDecompress();

    ByteBuffer compress(ByteBuffer plain) throws IOException;

    /** Returns the length of the result, and fails if that would be more than {@code room}. */
    int decompress(ByteBuffer in, byte[] to, int room) throws IOException, DataFormatException;

    /** Checks what {@link #decompress} ignores, but other decoders do not. */
    default boolean isPortable(ByteBuffer in, ByteBuffer plain) throws IOException {
        return true;
    }

    static void expect(boolean isMet, String what) throws IOException {
        if (!isMet) {
            throw new IOException("expected " + what);
        }
    }

    /** Returns the index of a buffer's position in its array. */
    static int startOf(ByteBuffer buffer) {
        return buffer.arrayOffset() + buffer.position();
    }

    static ByteBuffer take(ByteBuffer in, int length) throws IOException {
        expect(length >= 0 && length <= in.remaining(), "a block that ends within the data");
        return in.position(in.position() + length).slice(in.position() - length, length);
    }

    static void readExactly(InputStream in, byte[] to, int at, int length) throws IOException {
        try (in) {
            expect(
                    in.readNBytes(to, at, length) == length && in.read() < 0,
                    "a block with the length that it declares");
        }
    }

    /** Also lets this module use the class if its library is on the class path. */
    static boolean hasClass(String name) {
        try {
            Class<?> found = Class.forName(name, false, Framing.class.getClassLoader());
            Framing.class.getModule().addReads(found.getModule());
            return true;
        } catch (ClassNotFoundException | LinkageError absent) {
            return false;
        }
    }
}
