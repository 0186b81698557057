package io.walrus.wal.file;

import io.walrus.wal.format.FrameFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The last entry of a frame whose other entries are placeholders. Its reader has it copied from the
 * file to where it is needed. The checksum is computed from that copy, so later damage to the file
 * cannot reach the reader, and nothing keeps the file mapped.
 */
public final class PaddedEntry {
    static final int HEAD_BYTES = 64;

    /** A piece is still in the processor's cache when it is verified. */
    private static final int PIECE_BYTES = 128 << 10;

    private final StreamFile file;
    private final FileView window;
    private final int position;
    private final int length;
    private final byte[] head = new byte[HEAD_BYTES];
    private final CRC32C crc = new CRC32C();
    private final int expectedCrc;

    /** The frame must be loaded up to the end of the entry's head. */
    PaddedEntry(StreamFile file, FileView window, int framePosition, int entryAt, int length) {
        this.file = file;
        this.window = window;
        this.position = framePosition + entryAt;
        this.length = length;
        int at = framePosition - window.base;
        this.expectedCrc = FrameFormat.crcOf(window.bytes, at);
        window.bytes.get(at + entryAt, head);
        FrameFormat.crc(window.view, crc, at, entryAt);
    }

    public int length() {
        return length;
    }

    /** Its first 64 bytes, which are not verified yet. */
    public ByteBuffer head() {
        return ByteBuffer.wrap(head).asReadOnlyBuffer();
    }

    /**
     * Copies the entry from an index within its head to the start of a buffer. Call it once.
     *
     * @return whether the copy and the head before that index are intact
     */
    public boolean copyVerified(int from, ByteBuffer to) {
        crc.update(head, 0, from);
        try {
            for (int at = from; at < length; at += PIECE_BYTES) {
                ByteBuffer piece = to.slice(at - from, Math.min(PIECE_BYTES, length - at));
                window.fill(piece, position + at);
                crc.update(piece);
            }
        } catch (IOException unreadable) {
            // The log reports this when it reads the frame itself.
            return false;
        }
        boolean isIntact = (int) crc.getValue() == expectedCrc;
        if (!isIntact) {
            file.forgetVerified();
        }
        return isIntact;
    }
}
