package io.walrus.internal;

import static io.walrus.internal.Framing.expect;
import static io.walrus.internal.Framing.startOf;
import static io.walrus.internal.Framing.take;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.airlift.compress.zstd.ZstdCompressor;
import io.airlift.compress.zstd.ZstdDecompressor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Consumer;
import java.util.zip.DataFormatException;

/**
 * One zstd frame without a dictionary.
 *
 * @param prefersNative whether to use {@link ZstdLibrary} if it is usable, instead of Aircompressor
 */
@SuppressWarnings("ByteBufferBackingArray") // startOf adds the offset of the array.
record ZstdFraming(boolean prefersNative) implements Framing {

    static final int COMPRESSED_BLOCK = 2;

    private static final int MAGIC = 0xfd2fb528;
    private static final int SINGLE_SEGMENT = 0x20;
    private static final int CHECKSUM = 0x04;
    private static final int RESERVED_OR_DICTIONARY = 0x1b;
    private static final int REPEATED_BYTE_BLOCK = 1;
    private static final int COMPRESSED_BYTES_MIN = 3;
    private static final int BLOCK_BYTES_MAX = 128 << 10;

    /** Aircompressor supports no more, and the format does not require a decoder to. */
    private static final int WINDOW_BYTES_MAX = 8 << 20;

    private static final boolean HAS_FALLBACK =
            Framing.hasClass("io.airlift.compress.zstd.ZstdDecompressor");

    @Override
    public boolean canCompress() {
        return canDecompress();
    }

    @Override
    public boolean canDecompress() {
        return HAS_FALLBACK || ZstdLibrary.isUsable();
    }

    @Override
    public ByteBuffer compress(ByteBuffer plain) {
        if (usesNative()) {
            return ZstdLibrary.Calls.compress(plain);
        }
        var compressor = new ZstdCompressor();
        var out = new byte[compressor.maxCompressedLength(plain.limit())];
        int length =
                compressor.compress(
                        plain.array(), startOf(plain), plain.limit(), out, 0, out.length);
        return ByteBuffer.wrap(out, 0, length);
    }

    @Override
    public int decompress(ByteBuffer in, byte[] to, int room)
            throws IOException, DataFormatException {
        checkFrame(in, block -> {});
        return usesNative()
                ? ZstdLibrary.Calls.decompress(in.array(), startOf(in), in.limit(), to, 0, room)
                : new ZstdDecompressor()
                        .decompress(in.array(), startOf(in), in.limit(), to, 0, room);
    }

    /** Each library accepts some damaged frames that the other refuses, so this needs both. */
    @Override
    public boolean isPortable(ByteBuffer in, ByteBuffer plain) throws IOException {
        if (!usesNative() || !HAS_FALLBACK) {
            return false;
        }
        var literals = new ZstdLiterals(in.limit());
        checkFrame(in, literals::add);
        return literals.areValid() && fitsWindow(in, plain);
    }

    /** Consumers keep only the window, whereas {@link #decompress} lets matches reach further. */
    private static boolean fitsWindow(ByteBuffer in, ByteBuffer plain) throws IOException {
        return (in.get(Integer.BYTES) & SINGLE_SEGMENT) != 0
                || Math.max(in.limit(), plain.limit()) <= windowBytes(in.get(Integer.BYTES + 1))
                || Streaming.yields(in, plain);
    }

    private boolean usesNative() {
        return prefersNative && ZstdLibrary.isUsable();
    }

    private static void checkFrame(ByteBuffer frame, Consumer<ByteBuffer> compressedBlocks)
            throws IOException {
        ByteBuffer in = frame.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        expect(in.getInt() == MAGIC, "the start of a frame");
        int flags = in.get() & 0xff;
        expect((flags & RESERVED_OR_DICTIONARY) == 0, "a frame without a dictionary");
        boolean hasWindow = (flags & SINGLE_SEGMENT) == 0;
        expect(
                !hasWindow || windowBytes(in.get()) <= WINDOW_BYTES_MAX,
                "a window of at most 8 MiB");
        int sizeCode = flags >> 6;
        take(in, sizeCode == 0 && hasWindow ? 0 : 1 << sizeCode);
        int block;
        do {
            block = (in.getShort() & 0xffff) | ((in.get() & 0xff) << 16);
            expect(block >> 3 <= BLOCK_BYTES_MAX, "a block of at most 128 KiB");
            int type = (block >> 1) & 3;
            ByteBuffer content = take(in, type == REPEATED_BYTE_BLOCK ? 1 : block >> 3);
            if (type == COMPRESSED_BLOCK) {
                expect(
                        content.limit() >= COMPRESSED_BYTES_MIN,
                        "a compressed block that is not empty");
                compressedBlocks.accept(content);
            }
        } while ((block & 1) == 0);
        expect(
                in.remaining() == ((flags & CHECKSUM) == 0 ? 0 : Integer.BYTES),
                "the frame to end with the data");
    }

    private static long windowBytes(byte descriptor) {
        return (8L + (descriptor & 7)) << (7 + ((descriptor & 0xff) >> 3));
    }

    /** A class of its own, so that the outer one loads without zstd-jni. */
    private static final class Streaming {
        private static final int CHUNK_BYTES = 16 << 10;

        static boolean yields(ByteBuffer in, ByteBuffer plain) throws IOException {
            var bytes = new ByteArrayInputStream(in.array(), startOf(in), in.limit());
            try (var stream = new ZstdInputStreamNoFinalizer(bytes, RecyclingBufferPool.INSTANCE)) {
                var chunk = new byte[CHUNK_BYTES];
                for (int read = stream.read(chunk); read >= 0; read = stream.read(chunk)) {
                    if (!take(plain, read).equals(ByteBuffer.wrap(chunk, 0, read))) {
                        return false;
                    }
                }
                return !plain.hasRemaining();
            }
        }
    }
}
