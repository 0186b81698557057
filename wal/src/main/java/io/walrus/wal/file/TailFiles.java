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

/**
 * The tail files of a log: created when a busy stream file needs one, reused, and deleted when the
 * log is closed. Any thread; the monitor is held while one is created.
 */
public final class TailFiles {

    private static final int SLOTS_MAX = 1024;
    private static final int SLOT_BYTES = TailHeader.BYTES + BufferedFileIo.USUAL_BYTES_MAX;

    private final Disk disk;
    private final Path dir;
    private final Deque<TailFile> free = new ArrayDeque<>();
    private final List<Path> made = new ArrayList<>();

    public TailFiles(Disk disk, Path log) {
        this.disk = disk;
        this.dir = log.resolve(LogLayout.TAILS);
    }

    /**
     * A free tail file; null if the limit is reached.
     *
     * @throws IOException if the disk refuses another one; nothing is left of it
     */
    synchronized TailFile acquire() throws IOException {
        TailFile given = free.poll();
        return given != null || made.size() == SLOTS_MAX ? given : make();
    }

    private TailFile make() throws IOException {
        if (!disk.exists(dir)) {
            disk.createDirectory(dir);
        }
        Path path = dir.resolve(HexFormat.of().toHexDigits((short) made.size()) + ".tail");
        try (DiskFile file = disk.create(path)) {
            FileFactory.fill(file, 0, SLOT_BYTES);
            var slot = new TailFile(file.map(SLOT_BYTES));
            made.add(path);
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
        free.add(slot);
    }

    /** Deletes all tail files. Every frame is in its stream file, so all of them are free. */
    synchronized void remove() throws IOException {
        close();
        for (Path path : made) {
            disk.delete(path);
        }
        made.clear();
    }

    synchronized long bytesOnDisk() {
        return (long) made.size() * SLOT_BYTES;
    }

    /** Unmaps the tail files. Call this after all stream files are closed. */
    synchronized void close() {
        free.forEach(TailFile::unmap);
        free.clear();
    }
}
