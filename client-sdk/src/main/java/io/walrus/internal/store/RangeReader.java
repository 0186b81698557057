package io.walrus.internal.store;

import java.io.IOException;
import java.io.InputStream;

/** Reads a range from a stream that should have exactly the bytes that are due. */
public interface RangeReader<T> {
    RangeReader<byte[]> WHOLE = (in, bytesDue) -> fill(in, new byte[bytesDue], bytesDue);
    int PIECE_BYTES = 64 << 10;

    T read(InputStream in, int bytesDue) throws IOException;

    static RangeReader<Integer> into(ObjectStore.Receiver receiver) {
        return (in, bytesDue) -> {
            var piece = new byte[Math.min(PIECE_BYTES, bytesDue)];
            for (int at = 0; at < bytesDue; at += piece.length) {
                int count = Math.min(piece.length, bytesDue - at);
                receiver.put(at, fill(in, piece, count), count);
            }
            return bytesDue;
        };
    }

    /** For a longer read from a file, the JDK would keep a direct buffer of that size. */
    private static byte[] fill(InputStream in, byte[] bytes, int length) throws IOException {
        for (int at = 0; at < length; ) {
            int count = in.read(bytes, at, Math.min(PIECE_BYTES, length - at));
            if (count < 0) {
                throw new IOException("expected " + length + " bytes, got " + at);
            }
            at += count;
        }
        return bytes;
    }
}
