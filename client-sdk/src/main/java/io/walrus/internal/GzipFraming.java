package io.walrus.internal;

import static io.walrus.internal.Framing.expect;
import static io.walrus.internal.Framing.startOf;
import static io.walrus.internal.Framing.take;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.GZIPOutputStream;
import java.util.zip.Inflater;

/** One gzip member without optional fields. */
@SuppressWarnings("ByteBufferBackingArray") // startOf adds the offset of the array.
final class GzipFraming implements Framing {

    /** The magic number, the method "deflate" and no flags. */
    private static final int START = 0x1f8b0800;

    private static final int HEADER_BYTES = 10;
    private static final int BUFFER_BYTES = 8 << 10;

    @Override
    public boolean canCompress() {
        return true;
    }

    @Override
    public boolean canDecompress() {
        return true;
    }

    @Override
    public ByteBuffer compress(ByteBuffer plain) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes, BUFFER_BYTES)) {
            out.write(plain.array(), startOf(plain), plain.remaining());
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    @Override
    public int decompress(ByteBuffer in, byte[] to, int room)
            throws IOException, DataFormatException {
        expect(take(in, HEADER_BYTES).getInt() == START, "a header without optional fields");
        var inflater = new Inflater(true);
        try {
            inflater.setInput(in);
            int length = inflater.inflate(to, 0, room);
            expect(inflater.finished(), "the end of the stream");
            var crc = new CRC32();
            crc.update(to, 0, length);
            in.order(ByteOrder.LITTLE_ENDIAN);
            expect(
                    in.getInt() == (int) crc.getValue() && in.getInt() == length,
                    "a matching trailer");
            expect(!in.hasRemaining(), "nothing after the trailer");
            return length;
        } finally {
            inflater.end();
        }
    }
}
