package io.walrus.wal.file;

import java.nio.ByteBuffer;

/**
 * A second copy of the frames in a write buffer. Without one, a killed process would lose them.
 * Called by the stream's writer, under its lock.
 */
public interface BufferCopy {

    /**
     * Under {@code each()} the journal has every frame before it is acknowledged; the committer
     * takes it out of the tail's memory.
     */
    BufferCopy JOURNAL =
            new BufferCopy() {
                @Override
                public boolean begin(int position, long firstOffset, int bufferBytes) {
                    return true;
                }

                @Override
                public void add(ByteBuffer tail, int index, int length) {}

                @Override
                public long neededUpTo(FileIo.Ends ends) {
                    return ends.nextOffset();
                }

                @Override
                public void end(boolean written) {}
            };

    /**
     * A buffer begins at a position of the file; the one before it was written to the file.
     *
     * @return false if there can be no copy now: then there can be no tail
     */
    boolean begin(int position, long firstOffset, int bufferBytes);

    /** A frame and its padding were added to the buffer. */
    void add(ByteBuffer tail, int index, int length);

    /** A flushed buffer may still be read until entries below this offset are visible. */
    long neededUpTo(FileIo.Ends ends);

    /**
     * The buffer is released, until the next one begins.
     *
     * @param written its frames are in the file
     */
    void end(boolean written);
}
