package io.walrus.wal.file;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.format.FrameFormat;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A mapped file with a write buffer: its last frames are collected in memory and written together.
 * The journal or a tail file has a copy meanwhile; see {@link BufferCopy}.
 *
 * <p>Writing a page through a mapping costs a page fault, and at the next sync an interrupt on
 * every other processor. Writing the buffer through the file handle costs neither. If there is no
 * memory for a buffer, frames go through the mapping. Very large frames bypass both; see {@link
 * WriteThrough}.
 *
 * <p>Readers use the mapping below the buffer's base. Above it they copy from the buffer, and the
 * copy is valid only if the file still has the same buffer afterwards.
 */
public final class BufferedFileIo implements FileIo {

    static final int USUAL_BYTES_MAX = 32 << 10;
    private static final int SMALLEST_BYTES = 4 << 10;
    private static final int BUFFERS_PER_FILE = 16;
    static final int BUFFERS_MAX = 2;

    /**
     * For a few busy files. The append that finds the buffer full waits until it is written, and
     * with smaller buffers that shows in the 99th percentile.
     */
    private static final int ENLARGED_BYTES = 256 << 10;

    private static final int ENLARGED_FROM_FILE_BYTES = 1 << 20;

    /**
     * A tail file doubles the processor cache that a buffer takes. So without a journal, a buffer
     * is enlarged only for frames so short that hundreds of them share the wait.
     */
    private static final int SHORT_FRAME_BYTES_MAX = 256;

    private final FileHandle handle;
    private final UnbufferedFileIo file;
    private final BufferMemory memory;
    private final BufferCopy copy;
    private final WriteThrough through;
    private final int usualBytes;
    private final boolean mayEnlarge;
    private final Deque<Retired> retired = new ArrayDeque<>(BUFFERS_MAX);
    private volatile WriteBuffer buffer;

    /** Frames were appended up to here since the file was opened; 0 if none. */
    private volatile int end;

    /** The offsets of the stream; null before the first append. */
    private Ends streamEnds;

    private int buffers;
    private int bufferBytes;
    private boolean toBuffer;

    /** A flushed buffer; the journal may still read frames from it. */
    private record Retired(ByteBuffer bytes, long upTo) {}

    public BufferedFileIo(
            FileHandle handle,
            UnbufferedFileIo file,
            int sizeBytes,
            BufferMemory memory,
            BufferCopy copy) {
        this.handle = handle;
        this.file = file;
        this.memory = memory;
        this.copy = copy;
        this.through = new WriteThrough(handle, file);
        int part = Math.max(SMALLEST_BYTES, sizeBytes / BUFFERS_PER_FILE);
        // A power of two, so that other files can reuse the buffers.
        this.usualBytes = Integer.highestOneBit(Math.min(USUAL_BYTES_MAX, part));
        this.mayEnlarge = sizeBytes >= ENLARGED_FROM_FILE_BYTES;
    }

    @Override
    public void ensureBuffer(int position, int length, Ends ends) throws IOException {
        WriteBuffer current = buffer;
        if (current == null || !current.fits(position, length)) {
            streamEnds = ends;
            if (current != null) {
                flushBuffer();
                retire(current);
            }
            if (buffers == 0) {
                bufferBytes = isEnlargedFor(length) ? ENLARGED_BYTES : usualBytes;
            }
            boolean isKept =
                    length <= usualBytes && copy.begin(position, ends.nextOffset(), bufferBytes);
            ByteBuffer next = isKept ? nextBuffer(ends.visibleEnd()) : null;
            buffer = next == null ? null : new WriteBuffer(next, position);
            // A reader that copies the old bytes must see that the buffer has changed.
            VarHandle.fullFence();
        }
    }

    private boolean isEnlargedFor(int frameBytes) {
        return mayEnlarge
                && (copy == BufferCopy.JOURNAL || frameBytes <= SHORT_FRAME_BYTES_MAX)
                && memory.hasPlentyFor(BUFFERS_MAX * ENLARGED_BYTES);
    }

    @Override
    public boolean takesAtOnce(int position, int length) {
        WriteBuffer current = buffer;
        return current != null && end <= position && current.fits(position, length);
    }

    private void retire(WriteBuffer full) {
        retired.add(new Retired(full.bytes(), copy.neededUpTo(streamEnds)));
    }

    /** A buffer whose frames are no longer read, or a new one if memory allows; or null. */
    private ByteBuffer nextBuffer(long visibleEnd) {
        Retired oldest = retired.peek();
        if (oldest != null && oldest.upTo() <= visibleEnd) {
            return retired.remove().bytes();
        }

        ByteBuffer acquired =
                buffers == memory.buffersPerFileMax() ? null : memory.acquire(bufferBytes);
        if (acquired != null) {
            buffers++;
        }
        return acquired;
    }

    @Override
    public ByteBuffer reserve(int position, int length) throws IOException {
        toBuffer = takesAtOnce(position, length);
        return toBuffer ? buffer.bytes() : file.reserve(position, length);
    }

    @Override
    public void fill(int from, int to) throws IOException {
        file.fill(from, to);
    }

    @Override
    public int index(int position) {
        return toBuffer ? position - buffer.base() : file.index(position);
    }

    @Override
    public void commit(int position, int length) throws IOException {
        handle.wrote();
        if (!toBuffer) {
            file.commit(position, length);
        }
        if (end <= position) {
            end = FrameFormat.padded(position + length);
            if (toBuffer) {
                buffer.filled(position + length, end);
                copy.add(buffer.bytes(), index(position), end - position);
            }
        }
    }

    @Override
    public boolean writesThrough(int length) {
        return buffer == null && through.takes(length);
    }

    @Override
    public void writeThrough(int position, ByteBuffer frame) throws IOException {
        toBuffer = false;
        through.write(position, frame);
        end = FrameFormat.padded(position + frame.limit());
    }

    @Override
    public boolean keepsReservedBytes() {
        return toBuffer;
    }

    @Override
    public void flushBuffer() throws IOException {
        WriteBuffer current = buffer;
        if (current != null && current.isBehind()) {
            DiskFile to = handle.acquire();
            try {
                to.write(current.unwrittenFrom(), current.unwritten());
            } finally {
                handle.release();
            }
            current.written();
        }
    }

    @Override
    public int bufferEnd() {
        WriteBuffer current = buffer;
        return current == null ? 0 : current.base() + current.capacity();
    }

    @Override
    public boolean hasBuffer() {
        return buffer != null;
    }

    @Override
    public void releaseBuffer() throws IOException {
        flushBuffer();
        discardBuffer(true);
    }

    private void discardBuffer(boolean written) {
        WriteBuffer current = buffer;
        buffer = null;
        // After an error in ensureBuffer it may be retired already.
        if (current != null && retired.stream().noneMatch(old -> old.bytes() == current.bytes())) {
            retire(current);
        }
        copy.end(written);
        Ends ends = streamEnds;
        for (Retired old : retired) {
            memory.release(old.bytes(), () -> old.upTo() <= ends.visibleEnd());
        }
        retired.clear();
        buffers = 0;
    }

    @Override
    public FileView window(StreamFile.Used used) {
        return new BufferedFileView(used, () -> buffer, file);
    }

    @Override
    public void clearReadAhead() {
        file.clearReadAhead();
    }

    /** Zeros behind the last frame are not synced; the system writes them later. */
    @Override
    public void force(int usedBytes) throws IOException {
        if (end > 0) {
            file.forceRange(usedBytes);
        } else {
            file.force(usedBytes);
        }
        through.requireNoFailure();
    }

    @Override
    public DiskFile.Forcing startForce(int usedBytes) throws IOException {
        DiskFile.Forcing begun = file.startForce(usedBytes);
        return () -> {
            begun.await();
            through.requireNoFailure();
        };
    }

    @Override
    public void trim(int usedBytes) throws IOException {
        file.trim(usedBytes);
    }

    @Override
    public void release() throws IOException {
        releaseBuffer();
        file.release();
    }

    @Override
    public void close() throws IOException {
        // The file first, or a reader could look there for frames that were only in the buffer.
        try {
            file.close();
        } finally {
            discardBuffer(false);
        }
    }
}
