package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.TailHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tail files of a log: created when a busy stream file needs one, reused, and deleted when the
 * log is closed. Any thread; the monitor is held while one is created.
 *
 * <p>The frames in an enlarged one have no space in their own file yet. It therefore ends with that
 * much ballast, which recovery cuts off before it copies them.
 */
public final class TailFiles {

    private static final int SLOTS_MAX = 1024;

    /** Buffers are enlarged only while all that are in use take less than this. */
    private static final int PLENTY_BYTES = 12 << 20;

    /** An enlarged buffer ends at a round position, but starts up to one frame before the last. */
    private static final int ENLARGED_BYTES =
            BufferSource.ENLARGED_BYTES + BufferSource.TAIL_FRAME_BYTES_MAX;

    /** The frames may also occupy parts of two more blocks, and the file system's metadata. */
    private static final int BALLAST_BYTES = ENLARGED_BYTES + 4 * Disk.BLOCK_BYTES;

    private final Disk disk;
    private final Path dir;
    private final Deque<TailFile> free = new ArrayDeque<>();
    private int madeCount;
    private long bytesOnDisk;
    private int usedBytes;

    public TailFiles(Disk disk, Path log) {
        this.disk = disk;
        this.dir = log.resolve(LogLayout.TAILS);
    }

    /**
     * A free tail file; null if the limit is reached.
     *
     * @throws IOException if the disk refuses another one; nothing is left of it
     */
    synchronized @Nullable TailFile acquire(boolean prefersEnlarged) throws IOException {
        boolean isEnlarged = prefersEnlarged && hasPlenty();
        TailFile slot =
                free.stream()
                        .filter(one -> one.isEnlarged() == isEnlarged)
                        .findFirst()
                        .orElse(null);
        if (slot != null) {
            free.remove(slot);
        } else if (madeCount < SLOTS_MAX) {
            slot = make(isEnlarged);
        } else {
            return null;
        }
        usedBytes += bufferBytes(isEnlarged);
        return slot;
    }

    /** Whether another buffer may be enlarged. */
    synchronized boolean hasPlenty() {
        return usedBytes + ENLARGED_BYTES <= PLENTY_BYTES;
    }

    private static int bufferBytes(boolean isEnlarged) {
        return isEnlarged ? ENLARGED_BYTES : BufferSource.USUAL_BYTES_MAX;
    }

    private TailFile make(boolean isEnlarged) throws IOException {
        int mappedBytes = TailHeader.BYTES + bufferBytes(isEnlarged);
        int fileBytes = mappedBytes + (isEnlarged ? BALLAST_BYTES : 0);
        if (!disk.exists(dir)) {
            disk.createDirectory(dir);
        }
        Path path = dir.resolve(HexFormat.of().toHexDigits((short) madeCount) + ".tail");
        try (DiskFile file = disk.create(path)) {
            FileFactory.fill(file, 0, fileBytes);
            var slot = new TailFile(path, file.map(mappedBytes));
            madeCount++;
            bytesOnDisk += fileBytes;
            return slot;
        } catch (IOException refused) {
            removeRefused(path, refused);
            throw refused;
        }
    }

    private void removeRefused(Path path, IOException refused) {
        try {
            DiskFiles.deleteIfExists(disk, path);
        } catch (IOException alsoRefused) {
            refused.addSuppressed(alsoRefused);
        }
    }

    synchronized void release(TailFile slot) {
        usedBytes -= bufferBytes(slot.isEnlarged());
        free.add(slot);
    }

    /** Makes a tail file and its name durable. */
    void sync(TailFile slot) throws IOException {
        slot.force(disk);
        disk.syncDirectory(dir);
        disk.syncDirectory(dir.getParent());
    }

    /** Deletes the tail files, except those that keep frames because the disk is full. */
    synchronized void remove() throws IOException {
        List<Path> unused = free.stream().map(TailFile::path).toList();
        close();
        for (Path path : unused) {
            disk.delete(path);
        }
        bytesOnDisk = 0;
    }

    synchronized long bytesOnDisk() {
        return bytesOnDisk;
    }

    /** Unmaps the tail files. Call this after all stream files are closed. */
    synchronized void close() {
        free.forEach(TailFile::unmap);
        free.clear();
    }
}
