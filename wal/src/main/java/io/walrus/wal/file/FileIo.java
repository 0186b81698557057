package io.walrus.wal.file;

import io.walrus.wal.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * How one stream file is written and read: through a mapping or through a channel.
 *
 * <p>{@link #ensureBuffer}, {@link #reserve}, {@link #commit}, {@link #flushBuffer} and {@link
 * #releaseBuffer} are called by the stream's writer, under its lock; everything else by any thread.
 * {@link #release} and {@link #close} unmap the file, so they must not overlap with a write. Reads
 * and syncs may race with {@code close}.
 */
public interface FileIo extends Closeable {

    /** A stream's offsets, as its writer sees them. */
    interface Ends {

        /** Frames below it were handed out to be journaled, exclusive. */
        long nextOffset();

        /** Frames below it are in the journal, exclusive. */
        long visibleEnd();

        /**
         * Called before buffered frames take new space on the disk.
         *
         * @throws io.walrus.wal.WalException if that space is needed for the log's reserve
         */
        default void requireSpace() {}
    }

    /**
     * Ensures space for a frame in the write buffer; may write committed frames to the file.
     *
     * @throws io.walrus.wal.WalException if the disk has no space for them; nothing has changed
     * @throws IOException if the state of the file is unknown, which is final
     */
    default void ensureBuffer(int position, int length, Ends ends) throws IOException {}

    /** The buffer for a frame, which starts at {@link #index}. Earlier contents are undefined. */
    ByteBuffer reserve(int position, int length) throws IOException;

    /** Writes zeros behind the committed bytes, so that the disk allocates the range. */
    void fill(int from, int to) throws IOException;

    /** Index of the frame in the reserved buffer. */
    int index(int position);

    /** Commits the frame in the reserved buffer to the file. */
    void commit(int position, int length) throws IOException;

    /** Whether, after {@link #ensureBuffer}, a frame should go to {@link #writeThrough}. */
    default boolean writesThrough(int length) {
        return false;
    }

    /**
     * Writes a frame, from index 0 to the limit, to a range that need not be filled.
     *
     * @throws io.walrus.wal.WalException if the disk refuses; nothing is left of the frame
     * @throws IOException if the state of the file is unknown, which is final
     */
    default void writeThrough(int position, ByteBuffer frame) throws IOException {
        throw new UnsupportedOperationException("this file must be filled before it is written");
    }

    /**
     * Writes the buffered frames to the file, or makes them durable in the buffer if the disk is
     * full. A failure is final.
     */
    default void flushBuffer() throws IOException {}

    /**
     * Whether a frame there would go into the write buffer as it is, without any work of a disk.
     */
    default boolean takesAtOnce(int position, int length) {
        return false;
    }

    /** The position behind the write buffer; 0 without one. */
    default int bufferEnd() {
        return 0;
    }

    /** There is a write buffer. Any thread. */
    default boolean hasBuffer() {
        return false;
    }

    /** Whether the write buffer can keep its frames on a full disk, so that they need no fill. */
    default boolean holdsSpace() {
        return false;
    }

    /** As {@link #flushBuffer}; also releases the buffer if its frames have reached the file. */
    default void releaseBuffer() throws IOException {}

    /** A reader's view of the used part of the file. */
    FileView window(StreamFile.Used used) throws IOException;

    /** Frames from this position on may be only in a write buffer. Any thread. */
    default int unwrittenFrom() {
        return Integer.MAX_VALUE;
    }

    /** Drops cached reads; called while there are no readers. */
    default void clearReadAhead() {}

    /** Syncs everything committed below a position. A failure is final. Engine threads only. */
    void force(int usedBytes) throws IOException;

    /** Begins what {@link #force} does; the calling thread waits for it later. */
    default DiskFile.Forcing startForce(int usedBytes) throws IOException {
        force(usedBytes);
        return () -> {};
    }

    /**
     * Gives up buffers and mappings until the next use, and lets the handle close. Nothing may need
     * a sync, and no write or sync may run.
     */
    void release() throws IOException;

    /** Truncates the file after its last frame. */
    void trim(int usedBytes) throws IOException;

    /**
     * Whether other threads may read the last reserved bytes until their entries are visible. A
     * mapping does not qualify, because it ends when the file is closed.
     */
    default boolean keepsReservedBytes() {
        return false;
    }
}
