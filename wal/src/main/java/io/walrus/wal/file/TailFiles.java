package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.TailHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tail files of a log: created when a busy stream file needs one, reused, and deleted when the
 * log is closed. Any thread; the monitor is held while one is created.
 */
public final class TailFiles {

    private static final int SLOTS_MAX = 1024;

    /** Buffers are enlarged only while all that are in use take less than this. */
    private static final int PLENTY_BYTES = 8 << 20;

    private final Disk disk;
    private final Path dir;
    private final Deque<TailFile> free = new ArrayDeque<>();
    private final List<Path> made = new ArrayList<>();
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
        boolean isEnlarged =
                prefersEnlarged && usedBytes + BufferSource.ENLARGED_BYTES <= PLENTY_BYTES;
        TailFile slot =
                free.stream()
                        .filter(one -> one.isEnlarged() == isEnlarged)
                        .findFirst()
                        .orElse(null);
        if (slot != null) {
            free.remove(slot);
        } else if (made.size() < SLOTS_MAX) {
            slot = make(TailHeader.BYTES + bufferBytes(isEnlarged));
        } else {
            return null;
        }
        usedBytes += bufferBytes(isEnlarged);
        return slot;
    }

    private static int bufferBytes(boolean isEnlarged) {
        return isEnlarged ? BufferSource.ENLARGED_BYTES : BufferSource.USUAL_BYTES_MAX;
    }

    private TailFile make(int fileBytes) throws IOException {
        if (!disk.exists(dir)) {
            disk.createDirectory(dir);
        }
        Path path = dir.resolve(HexFormat.of().toHexDigits((short) made.size()) + ".tail");
        try (DiskFile file = disk.create(path)) {
            FileFactory.fill(file, 0, fileBytes);
            var slot = new TailFile(file.map(fileBytes));
            made.add(path);
            bytesOnDisk += fileBytes;
            return slot;
        } catch (IOException refused) {
            removeRefused(path, refused);
            throw refused;
        }
    }

    private void removeRefused(Path path, IOException refused) {
        try {
            if (disk.exists(path)) {
                disk.delete(path);
            }
        } catch (IOException alsoRefused) {
            refused.addSuppressed(alsoRefused);
        }
    }

    synchronized void release(TailFile slot) {
        usedBytes -= bufferBytes(slot.isEnlarged());
        free.add(slot);
    }

    /** Deletes all tail files. Every frame is in its stream file, so all of them are free. */
    synchronized void remove() throws IOException {
        close();
        for (Path path : made) {
            disk.delete(path);
        }
        made.clear();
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
