package io.walrus.internal;

import static io.walrus.internal.Framing.expect;
import static io.walrus.internal.Framing.startOf;
import static io.walrus.internal.Framing.take;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;
import org.apache.commons.compress.compressors.lz4.BlockLZ4CompressorInputStream;

/**
 * One LZ4 frame of independent blocks. Only {@link #isPortable} verifies its checksums, because a
 * process without lz4-java cannot, and all must accept the same frames.
 *
 * @param prefersNative whether to decompress with lz4-java if it is present
 */
@SuppressWarnings("ByteBufferBackingArray") // startOf adds the offset of the array.
record Lz4Framing(boolean prefersNative) implements Framing {

    private static final int MAGIC = 0x184d2204;

    /** Version 1, with independent blocks. */
    private static final int REQUIRED_FLAGS = 0x60;

    private static final int BLOCK_CHECKSUMS = 0x10;
    private static final int CONTENT_SIZE = 0x08;
    private static final int CONTENT_CHECKSUM = 0x04;
    private static final int OPTIONAL_FLAGS = BLOCK_CHECKSUMS | CONTENT_SIZE | CONTENT_CHECKSUM;
    private static final int UNCOMPRESSED = 1 << 31;

    /** The required flags, blocks of 64 KiB, and the checksum of those two bytes. */
    private static final byte[] DESCRIPTOR = {REQUIRED_FLAGS, 0x40, (byte) 0x82};

    private static final int BLOCK_BYTES = 64 << 10;

    /** A length of this value in a sequence's token continues in further bytes. */
    private static final int LONG_LENGTH = 15;

    /** Such a byte with this value is followed by another. */
    private static final int MORE = 255;

    private static final int MATCH_BYTES_MIN = 4;
    private static final int LAST_LITERALS_MIN = 5;
    private static final int LAST_MATCH_DISTANCE_MIN = 12;

    private static final boolean HAS_NATIVE = Framing.hasClass("net.jpountz.lz4.LZ4Factory");
    private static final boolean HAS_FALLBACK =
            Framing.hasClass(
                    "org.apache.commons.compress.compressors.lz4.BlockLZ4CompressorInputStream");

    @Override
    public boolean canCompress() {
        return HAS_NATIVE;
    }

    @Override
    public boolean canDecompress() {
        return HAS_NATIVE || HAS_FALLBACK;
    }

    @Override
    public ByteBuffer compress(ByteBuffer plain) throws IOException {
        int wordCount = plain.remaining() / BLOCK_BYTES + 4;
        ByteBuffer out =
                ByteBuffer.allocate(
                        wordCount * Integer.BYTES
                                + Native.COMPRESSOR.maxCompressedLength(plain.remaining()));
        out.order(ByteOrder.LITTLE_ENDIAN).putInt(MAGIC).put(DESCRIPTOR);
        while (plain.hasRemaining()) {
            ByteBuffer block = take(plain, Math.min(BLOCK_BYTES, plain.remaining()));
            int at = out.position() + Integer.BYTES;
            int length =
                    Native.COMPRESSOR.compress(
                            block.array(), startOf(block), block.limit(), out.array(), at);
            if (length < block.limit()) {
                out.putInt(length).position(at + length);
            } else {
                out.putInt(UNCOMPRESSED | block.limit()).put(block);
            }
        }
        return out.putInt(0).flip().order(ByteOrder.BIG_ENDIAN);
    }

    @Override
    public int decompress(ByteBuffer in, byte[] to, int room) throws IOException {
        expect(in.order(ByteOrder.LITTLE_ENDIAN).getInt() == MAGIC, "the start of a frame");
        int flags = in.get();
        int sizeCode = in.get();
        expect((flags & ~OPTIONAL_FLAGS) == REQUIRED_FLAGS, "independent blocks and no dictionary");
        expect((sizeCode & ~0x30) == 0x40, "a block size from 64 KiB to 4 MiB");
        int blockBytesMax = 1 << (8 + 2 * (sizeCode >> 4));
        in.position(descriptorEnd(flags) + 1);
        int at = 0;
        for (int word = in.getInt(); word != 0; word = in.getInt()) {
            ByteBuffer block = take(in, word & ~UNCOMPRESSED);
            expect(block.limit() <= blockBytesMax, "a block within the frame's limit");
            int length = word < 0 ? block.limit() : checkedLength(block);
            expect(length > 0 && length <= Math.min(blockBytesMax, room - at), "a block that fits");
            if (word < 0) {
                block.get(to, at, block.limit());
            } else {
                decompressBlock(block, to, at, length);
            }
            at += length;
            in.position(in.position() + ((flags & BLOCK_CHECKSUMS) == 0 ? 0 : Integer.BYTES));
        }
        expect(
                in.remaining() == ((flags & CONTENT_CHECKSUM) == 0 ? 0 : Integer.BYTES),
                "the frame to end with the data");
        return at;
    }

    @Override
    public boolean isPortable(ByteBuffer in, ByteBuffer plain) throws IOException {
        int flags = in.order(ByteOrder.LITTLE_ENDIAN).get(Integer.BYTES);
        int end = descriptorEnd(flags);
        if (!HAS_NATIVE
                || in.get(end)
                        != (byte) (Native.hash(in.slice(Integer.BYTES, end - Integer.BYTES)) >> 8)
                || ((flags & CONTENT_SIZE) != 0 && in.getLong(end - Long.BYTES) != plain.limit())) {
            return false;
        }
        for (int word = in.position(end + 1).getInt(); word != 0; word = in.getInt()) {
            ByteBuffer block = take(in, word & ~UNCOMPRESSED);
            if ((flags & BLOCK_CHECKSUMS) != 0 && in.getInt() != Native.hash(block)) {
                return false;
            }
        }
        return (flags & CONTENT_CHECKSUM) == 0 || in.getInt() == Native.hash(plain);
    }

    private static int descriptorEnd(int flags) {
        return Integer.BYTES + 2 + ((flags & CONTENT_SIZE) == 0 ? 0 : Long.BYTES);
    }

    private void decompressBlock(ByteBuffer block, byte[] to, int at, int length)
            throws IOException {
        if (prefersNative && HAS_NATIVE) {
            Native.DECOMPRESSOR.decompress(
                    block.array(), startOf(block), block.limit(), to, at, length);
        } else {
            Fallback.decompress(block, to, at, length);
        }
    }

    /**
     * Returns the decompressed length of a block, and checks the two rules that only some decoders
     * enforce: no match has the offset 0, and none is close to the end. A usual sequence needs no
     * call, which would slow down the whole loop.
     */
    private static int checkedLength(ByteBuffer block) throws IOException {
        byte[] bytes = block.array();
        int at = startOf(block);
        int end = at + block.limit();
        int length = 0;
        int match = 0;
        while (at < end) {
            int token = bytes[at++] & 0xff;
            int literals = token >> 4;
            if (literals == LONG_LENGTH) {
                int rest = at < end ? bytes[at] & 0xff : MORE;
                if (rest == MORE) {
                    rest = restOfLength(bytes, at, end);
                    at += rest / MORE;
                }
                literals += rest;
                at++;
            }
            if (literals >= end - at - Short.BYTES) {
                expect(
                        literals == end - at && (token & LONG_LENGTH) == 0,
                        "literals that end their block");
                expect(
                        match == 0
                                || (literals >= LAST_LITERALS_MIN
                                        && match + literals >= LAST_MATCH_DISTANCE_MIN),
                        "no match close to the end of a block");
                return length + literals;
            }
            at += literals + Short.BYTES;
            if ((bytes[at - 2] | bytes[at - 1]) == 0) {
                throw new IOException("expected a match with an offset above 0");
            }
            // Long matches are too frequent and too irregular for a branch.
            int extraBytes = ((token & LONG_LENGTH) + 1) >> 4;
            int rest = bytes[at] & 0xff & -extraBytes;
            if (rest == MORE) {
                rest = restOfLength(bytes, at, end);
                at += rest / MORE;
            }
            at += extraBytes;
            match = MATCH_BYTES_MIN + (token & LONG_LENGTH) + rest;
            length += literals + match;
        }
        throw new IOException("expected a block that ends with literals");
    }

    private static int restOfLength(byte[] bytes, int start, int end) throws IOException {
        for (int at = start; at < end; at++) {
            if (bytes[at] != (byte) MORE) {
                return (at - start) * MORE + (bytes[at] & 0xff);
            }
        }
        throw new IOException("expected a length that ends within its block");
    }

    /** lz4-java uses Java code of its own if its native code does not load. */
    private static final class Native {
        static final LZ4Compressor COMPRESSOR = LZ4Factory.fastestInstance().fastCompressor();
        static final LZ4SafeDecompressor DECOMPRESSOR =
                LZ4Factory.fastestInstance().safeDecompressor();
        private static final XXHash32 HASH = XXHashFactory.fastestInstance().hash32();

        static int hash(ByteBuffer bytes) {
            return HASH.hash(bytes.array(), startOf(bytes), bytes.remaining(), 0);
        }
    }

    /** A class of its own, so that the outer one loads without Commons Compress. */
    private static final class Fallback {
        static void decompress(ByteBuffer block, byte[] to, int at, int length) throws IOException {
            var bytes = new ByteArrayInputStream(block.array(), startOf(block), block.limit());
            Framing.readExactly(new BlockLZ4CompressorInputStream(bytes), to, at, length);
        }
    }
}
