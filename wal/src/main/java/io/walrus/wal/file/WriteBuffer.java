package io.walrus.wal.file;

import io.walrus.wal.disk.MappedRegion;
import io.walrus.wal.format.FrameFormat;
import java.nio.ByteBuffer;

/**
 * The last frames of a file, in memory. Only the stream's writer changes it, under its lock. Other
 * threads may read what is below the file's used bytes, and must check afterwards that this is
 * still the file's buffer, because its memory is reused.
 */
final class WriteBuffer {

    private final MappedRegion memory;
    private final ByteBuffer bytes;
    private final int base;
    private int filled;
    private volatile int written;

    /**
     * @param base position in the file of its first byte
     */
    WriteBuffer(ByteBuffer bytes, int base) {
        this(new MappedRegion(bytes), bytes, base);
    }

    /** Creates a buffer in a part of a mapping. */
    WriteBuffer(MappedRegion memory, ByteBuffer bytes, int base) {
        this.memory = memory;
        this.bytes = bytes;
        this.base = base;
    }

    int base() {
        return base;
    }

    /** Bytes from the base on, used or not. */
    int capacity() {
        return bytes.capacity();
    }

    boolean fits(int position, int length) {
        return base <= position && length <= capacity() - (position - base);
    }

    /**
     * Zeroes the padding of a frame first, since a tail file is replayed as soon as it is whole.
     */
    ByteBuffer reserve(int position, int length) {
        return bytes.putLong(FrameFormat.padded(position + length) - base - Long.BYTES, 0);
    }

    /** Records a complete frame. */
    void filled(int end) {
        filled = end - base;
    }

    /** Fills a reader's buffer from a position, unless the log has been closed meanwhile. */
    void copyTo(ByteBuffer to, int position) {
        if (memory.pin()) {
            try {
                to.put(0, bytes, position - base, to.capacity());
            } finally {
                memory.unpin();
            }
        }
    }

    /** Some frames are in memory only. */
    boolean isBehind() {
        return written < filled;
    }

    /** The unwritten frames, for position {@link #unwrittenFrom}. */
    ByteBuffer unwritten() {
        return bytes.duplicate().limit(filled).position(written);
    }

    /** Like {@link #unwritten}, with zeros up to the end of the buffer if that is near. */
    ByteBuffer unwrittenToEnd() {
        if (capacity() - filled > BufferSource.TAIL_FRAME_BYTES_MAX) {
            return unwritten();
        }
        for (int at = FrameFormat.padded(filled); at < capacity(); at += Long.BYTES) {
            bytes.putLong(at, 0);
        }
        return bytes.duplicate().position(written);
    }

    int unwrittenFrom() {
        return base + written;
    }

    void written() {
        written = filled;
    }
}
