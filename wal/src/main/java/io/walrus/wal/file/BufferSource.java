package io.walrus.wal.file;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Supplies one file with write buffers whose frames survive a killed process. The stream's writer
 * calls it under its lock, and withdraws a buffer from readers before it asks for the next one.
 */
interface BufferSource {
    int USUAL_BYTES_MAX = 32 << 10;

    /**
     * The size for a few busy files. The append that finds the buffer full waits until it is
     * written, and with smaller buffers that shows in the 99th percentile.
     */
    int ENLARGED_BYTES = 256 << 10;

    int ENLARGED_FROM_FILE_BYTES = 1 << 20;

    /** The largest frame that an enlarged tail file takes. */
    int TAIL_FRAME_BYTES_MAX = 128 << 10;

    /** A buffer up to this size stays in the processor's cache. */
    int CACHED_BYTES = 64 << 10;

    /** The writers of such frames, which are usually batches, need throughput more than latency. */
    int BULK_FRAME_BYTES_MIN = 4 << 10;

    /** Returns a power of two, so that other files can reuse the buffers. */
    static int usualBytesFor(int fileBytes) {
        return Integer.highestOneBit(Math.min(USUAL_BYTES_MAX, Math.max(4 << 10, fileBytes / 16)));
    }

    /**
     * Replaces the previous buffer, which has been flushed.
     *
     * @return null if the frame at this position must go straight to the file
     */
    @Nullable WriteBuffer next(int position, int frameBytes, FileIo.Ends ends);

    /**
     * Fails if the frames that were just written from a buffer are not those that were appended.
     *
     * @param isFull whether an append is waiting for the next buffer
     */
    default void requireIntact(WriteBuffer buffer, boolean isFull) throws IOException {}

    /** Whether the current buffer has disk space of its own, and can therefore {@link #keep}. */
    default boolean holdsSpace() {
        return false;
    }

    /** Makes the current buffer durable, so that recovery copies its frames to the file. */
    default void keep() throws IOException {
        throw new UnsupportedOperationException("these buffers are only in memory");
    }

    /**
     * Gives up all buffers.
     *
     * @param isFlushed whether their frames are in the file
     */
    void release(boolean isFlushed);
}
