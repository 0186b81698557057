package io.walrus.wal.file;

import io.walrus.wal.format.FrameFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Write buffers in the mapping of a tail file, for logs without a journal. */
final class TailBuffers implements BufferSource {

    /** A buffer that fills this quickly is rewritten too often for the system to evict it. */
    private static final long BUSY_NANOS = 1_000_000;

    private final TailFiles tails;
    private final UnbufferedFileIo file;
    private final int fileBytes;
    private @Nullable TailFile tail;
    private long beganNanos;

    /** After a refusal, only the stream's next file asks again. */
    private boolean wasRefused;

    TailBuffers(TailFiles tails, UnbufferedFileIo file, int fileBytes) {
        this.tails = tails;
        this.file = file;
        this.fileBytes = fileBytes;
    }

    @Override
    public @Nullable WriteBuffer next(int position, int frameBytes, FileIo.Ends ends) {
        int usualBytes = BufferSource.usualBytesFor(fileBytes);
        boolean needsEnlarged = frameBytes > usualBytes;
        if (wasRefused
                || frameBytes > TAIL_FRAME_BYTES_MAX
                || (needsEnlarged && tail == null && !mayEnlarge())) {
            return null;
        }
        if (tail == null) {
            tail = acquire(fileBytes >= ENLARGED_FROM_FILE_BYTES);
        }
        if (tail == null) {
            wasRefused = true;
            return null;
        }
        if (needsEnlarged && !tail.isEnlarged()) {
            return null;
        }
        beganNanos = System.nanoTime();

        return tail.begin(
                position,
                ends.nextOffset(),
                tail.isEnlarged() ? enlargedBytesAt(position, frameBytes) : usualBytes);
    }

    private boolean mayEnlarge() {
        return fileBytes >= ENLARGED_FROM_FILE_BYTES && tails.hasPlenty();
    }

    /** Linux caches an aligned write in one piece, which takes less time than many small ones. */
    private int enlargedBytesAt(int position, int frameBytes) {
        long end = ((position + frameBytes - 1L) / ENLARGED_BYTES + 1) * ENLARGED_BYTES;
        return (int) Math.min(end, fileBytes & -FrameFormat.ALIGNMENT) - position;
    }

    /** Without a tail file, frames go through the file's mapping, which reports errors itself. */
    private @Nullable TailFile acquire(boolean prefersEnlarged) {
        try {
            ByteBuffer header = file.header();
            TailFile taken = tails.acquire(prefersEnlarged);
            if (taken != null && !taken.isFor(header)) {
                tails.release(taken);
                return null;
            }
            return taken;
        } catch (IOException refused) {
            return null;
        }
    }

    /**
     * The system may evict a page of the tail file and read it again. That file is rarely synced,
     * so no call would report that the disk has lost the page in between.
     */
    @Override
    public void requireIntact(WriteBuffer buffer, boolean isFull) throws IOException {
        boolean isBusy = isFull && System.nanoTime() - beganNanos < BUSY_NANOS;
        if (tail != null && !isBusy && !tail.holds(buffer.unwritten())) {
            throw new IOException("the disk has damaged buffered entries in a tail file");
        }
    }

    @Override
    public boolean holdsSpace() {
        return tail != null && tail.isEnlarged();
    }

    @Override
    public void keep() throws IOException {
        tails.sync(Objects.requireNonNull(tail));
    }

    @Override
    public void release(boolean isFlushed) {
        if (tail != null) {
            if (isFlushed) {
                tail.clear();
            }
            tails.release(tail);
            tail = null;
        }
    }
}
