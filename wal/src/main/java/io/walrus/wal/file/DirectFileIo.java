package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A shared file of a journaled log that is built in memory, and written by direct I/O when it is
 * synced. An append copies its bytes once and makes no system call. If the file system has no
 * direct I/O, the same writes go through the page cache.
 *
 * <p>The file is not filled with zeros, since the disk would then write everything twice. A spare
 * file holds its space instead. If the disk is full, the whole image is written to the spare, which
 * replaces the file. Unlike space that is freed first, a spare cannot go to another process.
 *
 * <p>When the file is trimmed, marked or released, it gives up its image and becomes an ordinary
 * file. None of these calls overlaps with an append. The monitor is held while the image is
 * written; appends and reads do not take it.
 */
final class DirectFileIo implements FileIo {
    private static final int BLOCK = Disk.BLOCK_BYTES;
    private static final byte[] ZEROS = new byte[BLOCK];

    private final Disk disk;
    private final Path path;
    private final DirectFiles.Slot slot;

    /** Unused while there is an image, so that no handle or mapping refers to a replaced file. */
    private final FileIo ordinary;

    /** Writing the mark through a mapping would read the file's start back from the disk. */
    private final FileIo marks;

    private volatile @Nullable WriteBuffer image;

    // The stream's writer sets these three.
    private @Nullable Ends ends;
    private long lastOffset;
    private int end;

    private DiskFile file;
    private volatile int syncedBytes;
    private @Nullable Throwable failure;

    DirectFileIo(
            Disk disk, FileHandle handle, DiskFile file, DirectFiles.Slot slot, FileIo ordinary) {
        this.disk = disk;
        this.path = handle.path();
        this.file = file;
        this.slot = slot;
        this.ordinary = ordinary;
        this.marks = new ChannelFileIo(handle);
        this.image = new WriteBuffer(slot.image, 0);
    }

    @Override
    public void ensureBuffer(int position, int length, Ends streamEnds) throws IOException {
        if (image == null) {
            ordinary.ensureBuffer(position, length, streamEnds);
        } else if (ends == null) {
            ends = streamEnds;
        }
        lastOffset = streamEnds.nextOffset();
    }

    @Override
    public ByteBuffer reserve(int position, int length) throws IOException {
        if (position == FileHeader.MARK_AT) {
            becomeOrdinary();
        }
        WriteBuffer current = image;
        return current == null
                ? writerAt(position).reserve(position, length)
                : current.reserve(position, length);
    }

    private FileIo writerAt(int position) {
        return position == FileHeader.MARK_AT ? marks : ordinary;
    }

    /** Only called after {@link #release}, because the file counts as filled until then. */
    @Override
    public void fill(int from, int to) throws IOException {
        ordinary.fill(from, to);
    }

    @Override
    public int index(int position) {
        return image == null ? writerAt(position).index(position) : position;
    }

    @Override
    public void commit(int position, int length) throws IOException {
        if (image == null) {
            writerAt(position).commit(position, length);
        } else {
            end = FrameFormat.padded(position + length);
        }
    }

    @Override
    public boolean takesAtOnce(int position, int length) {
        return image != null || ordinary.takesAtOnce(position, length);
    }

    @Override
    public boolean keepsReservedBytes() {
        return image != null || ordinary.keepsReservedBytes();
    }

    /** The image is left to {@link #force}, which does not hold the stream's lock. */
    @Override
    public void flushBuffer() throws IOException {
        ordinary.flushBuffer();
    }

    @Override
    public int unwrittenFrom() {
        return image == null ? ordinary.unwrittenFrom() : syncedBytes;
    }

    @Override
    public boolean hasBuffer() {
        return ordinary.hasBuffer();
    }

    @Override
    public void releaseBuffer() throws IOException {
        ordinary.releaseBuffer();
    }

    @Override
    public FileView window(StreamFile.Used used) {
        return new BufferedFileView(used, () -> image, ordinary);
    }

    @Override
    public synchronized void force(int usedBytes) throws IOException {
        if (failure != null) {
            throw new IOException("an earlier write or sync failed: " + path, failure);
        }
        if (image == null) {
            ordinary.force(usedBytes);
        } else if (syncedBytes < usedBytes) {
            try {
                store(usedBytes);
                syncedBytes = usedBytes;
            } catch (IOException | RuntimeException | Error failed) {
                failure = failed;
                throw failed;
            }
        }
    }

    private void store(int usedBytes) throws IOException {
        try {
            write(syncedBytes, usedBytes);
        } catch (IOException refused) {
            if (!slot.hasSpare || !FullDisk.isToldBy(refused)) {
                throw refused;
            }
            moveToSpare(usedBytes);
            return;
        }
        file.force();
    }

    /**
     * Writes whole blocks. The last one is a copy that ends with zeros, because the image continues
     * with a frame in progress, or with the frames of an earlier file.
     */
    private void write(int from, int to) throws IOException {
        int first = from - from % BLOCK;
        int rest = to % BLOCK;
        int last = to - rest;
        if (first < last) {
            file.write(first, slot.image.slice(first, last - first));
        }
        if (rest > 0) {
            slot.lastBlock.clear().put(0, slot.image, last, rest).put(rest, ZEROS, 0, BLOCK - rest);
            file.write(last, slot.lastBlock);
        }
    }

    private void moveToSpare(int usedBytes) throws IOException {
        slot.hasSpare = false;
        file.close();
        file = disk.awaitingFiles(() -> disk.open(slot.spare));
        write(0, usedBytes);
        file.force();
        disk.rename(slot.spare, path);
        disk.syncDirectory(Objects.requireNonNull(path.getParent()));
        disk.syncDirectory(Objects.requireNonNull(slot.spare.getParent()));
    }

    private synchronized void becomeOrdinary() throws IOException {
        if (image != null) {
            force(end);
            dropImage();
        }
    }

    private void dropImage() throws IOException {
        if (image != null) {
            image = null;
            Ends stream = ends;
            long last = lastOffset;
            // The committer may still copy frames from the image to the journal.
            slot.isFree = () -> stream == null || last < stream.visibleEnd();
            file.close();
        }
    }

    @Override
    public void trim(int usedBytes) throws IOException {
        becomeOrdinary();
        ordinary.trim(usedBytes);
    }

    @Override
    public void release() throws IOException {
        becomeOrdinary();
        ordinary.release();
    }

    @Override
    public synchronized void close() throws IOException {
        // The file first, or a reader could look there for frames that were only in the image.
        try {
            ordinary.close();
        } finally {
            dropImage();
        }
    }
}
