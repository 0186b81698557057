package io.walrus.internal;

import static io.walrus.internal.Framing.expect;
import static io.walrus.internal.Framing.startOf;
import static io.walrus.internal.Framing.take;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.apache.commons.compress.compressors.snappy.SnappyCompressorInputStream;
import org.apache.commons.compress.compressors.snappy.SnappyCompressorOutputStream;
import org.xerial.snappy.Snappy;

/**
 * One Snappy block, or the stream of snappy-java: a header, and then each block after its length.
 *
 * @param prefersNative whether to decompress with snappy-java if it is usable
 */
@SuppressWarnings("ByteBufferBackingArray") // startOf adds the offset of the array.
record SnappyFraming(boolean prefersNative) implements Framing {

    /** A magic word and two versions. */
    private static final ByteBuffer HEADER =
            ByteBuffer.wrap(HexFormat.of().parseHex("82534e41505059000000000100000001"));

    private static final int BLOCK_BYTES = 64 << 10;
    private static final boolean HAS_LIBRARY = Framing.hasClass("org.xerial.snappy.Snappy");
    private static final boolean HAS_FALLBACK =
            Framing.hasClass(
                    "org.apache.commons.compress.compressors.snappy.SnappyCompressorInputStream");

    @Override
    public boolean canCompress() {
        // The fallback is slow, so it only replaces a library that cannot load its native code.
        return Native.IS_USABLE || (HAS_LIBRARY && HAS_FALLBACK);
    }

    @Override
    public boolean canDecompress() {
        return HAS_FALLBACK || Native.IS_USABLE;
    }

    @Override
    public ByteBuffer compress(ByteBuffer plain) throws IOException {
        if (!Native.IS_USABLE) {
            return Fallback.compress(plain);
        }
        int blockBytesMax =
                Integer.BYTES
                        + Snappy.maxCompressedLength(Math.min(BLOCK_BYTES, plain.remaining()));
        ByteBuffer out =
                ByteBuffer.allocate(
                        HEADER.limit() + (plain.remaining() / BLOCK_BYTES + 1) * blockBytesMax);
        out.put(HEADER.duplicate());
        while (plain.hasRemaining()) {
            ByteBuffer block = take(plain, Math.min(BLOCK_BYTES, plain.remaining()));
            int at = out.position() + Integer.BYTES;
            int length =
                    Snappy.compress(block.array(), startOf(block), block.limit(), out.array(), at);
            out.putInt(length).position(at + length);
        }
        return out.flip();
    }

    @Override
    public int decompress(ByteBuffer in, byte[] to, int room) throws IOException {
        if (in.limit() < HEADER.limit() || !in.slice(0, HEADER.limit()).equals(HEADER)) {
            return decompressBlock(in, to, 0, room);
        }
        in.position(HEADER.limit());
        int at = 0;
        while (in.hasRemaining()) {
            at += decompressBlock(take(in, in.getInt()), to, at, room - at);
        }
        return at;
    }

    private int decompressBlock(ByteBuffer block, byte[] to, int at, int room) throws IOException {
        int length = declaredLength(block);
        // The native code writes that many bytes without checking the array.
        expect(length > 0 && length <= room, "a block that fits the batch");
        if (prefersNative && Native.IS_USABLE) {
            Snappy.uncompress(block.array(), startOf(block), block.limit(), to, at);
        } else {
            Fallback.decompress(block, to, at, length);
        }
        return length;
    }

    private static int declaredLength(ByteBuffer block) throws IOException {
        int length = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            length |= (block.get(i) & 0x7f) << (7 * i);
            if (block.get(i) >= 0) {
                return length;
            }
        }
        throw new IOException("expected a block of less than 256 MiB");
    }

    /** Loads the native code when it is first needed. */
    static final class Native {
        static final boolean IS_USABLE = HAS_LIBRARY && NativeLibraries.mayLoadSnappy() && loads();

        private Native() {}

        private static boolean loads() {
            try {
                return Snappy.maxCompressedLength(1) > 0;
            } catch (VirtualMachineError fatal) {
                throw fatal;
            } catch (Error | RuntimeException unusable) {
                // The library has its own subclass of Error.
                return false;
            }
        }
    }

    /** A class of its own, so that the outer one loads without Commons Compress. */
    private static final class Fallback {
        static ByteBuffer compress(ByteBuffer plain) throws IOException {
            var all = new ByteArrayOutputStream();
            all.write(HEADER.array());
            while (plain.hasRemaining()) {
                ByteBuffer block = take(plain, Math.min(BLOCK_BYTES, plain.remaining()));
                var packed = new ByteArrayOutputStream();
                try (var out = new SnappyCompressorOutputStream(packed, block.limit())) {
                    out.write(block.array(), startOf(block), block.limit());
                }
                new DataOutputStream(all).writeInt(packed.size());
                packed.writeTo(all);
            }
            return ByteBuffer.wrap(all.toByteArray());
        }

        static void decompress(ByteBuffer block, byte[] to, int at, int length) throws IOException {
            var bytes = new ByteArrayInputStream(block.array(), startOf(block), block.limit());
            Framing.readExactly(new SnappyCompressorInputStream(bytes, length), to, at, length);
            expect(bytes.available() == 0, "nothing after a block");
        }
    }
}
