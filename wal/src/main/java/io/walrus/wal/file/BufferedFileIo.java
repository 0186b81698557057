package io.walrus.wal.file;

import io.walrus.wal.WalException;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.health.DiskErrors;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;

/**
 * A mapped file with a write buffer: its last frames are collected in memory and written together.
 * The journal or a tail file holds them meanwhile; see {@link BufferSource}.
 *
 * <p>Writing a page through a mapping costs a page fault, and at the next sync an interrupt on
 * every other processor. Writing the buffer through the file handle costs neither. If there is no
 * memory for a buffer, frames go through the mapping. Large frames bypass both; see {@link
 * WriteThrough}.
 *
 * <p>If the buffer {@linkplain #holdsSpace holds space}, the file is not filled first, so a full
 * disk may refuse the write. The frames then stay in the buffer, where a sync makes them durable,
 * and appends are refused once it is full.
 *
 * <p>Readers use the mapping below the buffer's base. Above it they copy from the buffer, and the
 * copy is valid only if the file still has the same buffer afterwards.
 */
public final class BufferedFileIo implements FileIo {

    private final FileHandle handle;
    private final UnbufferedFileIo file;
    private final BufferSource source;
    private final InlineSyncs syncs;
    private final WriteThrough through;
    private volatile WriteBuffer buffer;

    /**
     * Frames were appended up to here since the file was opened; 0 if none. A sync reads it after a
     * flush under the stream's lock.
     */
    private int end;

    private boolean toBuffer;
    private Ends streamEnds;

    /** The frames below this position are durable only in the buffer; 0 if there are none. */
    private int keptEnd;

    /** Creates a file of a journaled log. */
    public BufferedFileIo(
            FileHandle handle, UnbufferedFileIo file, int sizeBytes, BufferMemory memory) {
        this(handle, file, new JournaledBuffers(memory, sizeBytes));
    }

    BufferedFileIo(FileHandle handle, UnbufferedFileIo file, BufferSource source) {
        this.handle = handle;
        this.file = file;
        this.source = source;
        this.syncs = new InlineSyncs(handle.path());
        this.through = new WriteThrough(handle, file, syncs);
    }

    @Override
    public void ensureBuffer(int position, int length, Ends ends) throws IOException {
        WriteBuffer current = buffer;
        if (current == null || !current.fits(position, length)) {
            streamEnds = ends;
            flush(true);
            buffer = null;
            // A reader that copies the old bytes must see that the buffer has changed.
            VarHandle.fullFence();
            buffer = source.next(position, length, ends);
        }
    }

    @Override
    public boolean takesAtOnce(int position, int length) {
        WriteBuffer current = buffer;
        return current != null && end <= position && current.fits(position, length);
    }

    @Override
    public ByteBuffer reserve(int position, int length) throws IOException {
        toBuffer = takesAtOnce(position, length);
        return toBuffer ? buffer.reserve(position, length) : file.reserve(position, length);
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
                buffer.filled(position + length);
            }
        }
    }

    @Override
    public boolean writesThrough(int length) {
        return buffer == null && through.takes(length, source instanceof JournaledBuffers);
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
        try {
            flush(false);
        } catch (WalException noSpace) {
            if (keptEnd < end) {
                source.keep();
                source.requireIntact(buffer, false);
                keptEnd = end;
            }
        }
    }

    /** Throws a {@link WalException} if the frames must stay in the buffer for lack of space. */
    private void flush(boolean isFull) throws IOException {
        WriteBuffer current = buffer;
        if (current == null || !current.isBehind()) {
            return;
        }
        if (source.holdsSpace()) {
            streamEnds.requireSpace();
        }
        DiskFile to = handle.await();
        try {
            write(current, isFull && source.holdsSpace(), to);
            source.requireIntact(current, isFull);
            if (keptEnd > 0) {
                // The durable copy is about to be overwritten.
                syncs.run(() -> to.force(current.unwrittenFrom(), keptEnd));
                keptEnd = 0;
            }
        } finally {
            handle.release();
        }
        current.written();
    }

    private void write(WriteBuffer frames, boolean toEnd, DiskFile to) throws IOException {
        try {
            to.write(frames.unwrittenFrom(), toEnd ? frames.unwrittenToEnd() : frames.unwritten());
        } catch (IOException refused) {
            if (source.holdsSpace() && FullDisk.isToldBy(refused)) {
                throw DiskErrors.of("store an append", handle.path(), refused);
            }
            throw refused;
        }
    }

    @Override
    public boolean holdsSpace() {
        return buffer != null && source.holdsSpace();
    }

    @Override
    public int bufferEnd() {
        WriteBuffer current = buffer;
        return current == null ? 0 : current.base() + current.capacity();
    }

    @Override
    public int unwrittenFrom() {
        WriteBuffer current = buffer;
        return current == null ? Integer.MAX_VALUE : current.unwrittenFrom();
    }

    @Override
    public boolean hasBuffer() {
        return buffer != null;
    }

    @Override
    public void releaseBuffer() throws IOException {
        flushBuffer();
        if (keptEnd == 0) {
            discardBuffer(true);
        }
    }

    private void discardBuffer(boolean written) {
        buffer = null;
        keptEnd = 0;
        source.release(written);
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
        syncs.requireNoFailure();
    }

    @Override
    public DiskFile.Forcing startForce(int usedBytes) throws IOException {
        DiskFile.Forcing begun = file.startForce(usedBytes);
        return () -> {
            begun.await();
            syncs.requireNoFailure();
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
