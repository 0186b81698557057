package io.walrus.internal;

import io.airlift.compress.zstd.ZstdDecompressor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * Checks the Huffman-coded literals of a frame that the native library has accepted. That library
 * does not check where their bit streams end, but Aircompressor does. Decompressing the whole frame
 * with Aircompressor would take several times as long, so it gets a frame of only the literals.
 */
final class ZstdLiterals {

    /** The start of a frame with a window of 8 MiB. */
    private static final byte[] HEADER = HexFormat.of().parseHex("28b52ffd0068");

    private static final byte[] EMPTY_LAST_BLOCK = {1, 0, 0};
    private static final int HUFFMAN = 2;
    private static final byte NO_SEQUENCES = 0;

    /** Each has about 150 KiB of buffers. */
    private static final Queue<ZstdDecompressor> IDLE = new ArrayBlockingQueue<>(4);

    private final byte[] frame;
    private final ByteBuffer out;
    private int literalCount;

    ZstdLiterals(int frameBytes) {
        frame = new byte[frameBytes + EMPTY_LAST_BLOCK.length];
        out = ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN).put(HEADER);
    }

    /** Takes the content of the frame's next compressed block. */
    void add(ByteBuffer block) {
        if ((block.get(0) & HUFFMAN) == 0) {
            return;
        }
        // After four bits of type and format come the plain size and the compressed size.
        int headerBytes = Math.max(3, 2 + ((block.get(0) >> 2) & 3));
        int sizeBits = 4 * headerBytes - 2;
        long header = 0;
        for (int i = 0; i < headerBytes; i++) {
            header |= (block.get(i) & 0xffL) << (Byte.SIZE * i);
        }
        literalCount += (int) (header >> 4) & ((1 << sizeBits) - 1);
        int length = headerBytes + (int) (header >> (4 + sizeBits));
        int blockHeader = ((length + 1) << 3) | (ZstdFraming.COMPRESSED_BLOCK << 1);
        out.putShort((short) blockHeader).put((byte) (blockHeader >> Short.SIZE));
        out.put(block.slice(0, length)).put(NO_SEQUENCES);
    }

    /** Call it once, after the last block. */
    boolean areValid() {
        if (literalCount == 0) {
            return out.position() == HEADER.length;
        }
        out.put(EMPTY_LAST_BLOCK);
        try {
            ZstdDecompressor decoder =
                    Objects.requireNonNullElseGet(IDLE.poll(), ZstdDecompressor::new);
            decoder.decompress(frame, 0, out.position(), new byte[literalCount], 0, literalCount);
            IDLE.offer(decoder);
            return true;
        } catch (RuntimeException | LinkageError invalidOrUnusable) {
            return false;
        }
    }
}
