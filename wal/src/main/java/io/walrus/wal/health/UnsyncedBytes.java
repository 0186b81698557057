package io.walrus.wal.health;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.format.LittleEndian;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Writes bytes back to where they are, so that the next sync has to store them.
 *
 * <p>After a failed sync, the operating system may keep bytes in its cache, consider them written,
 * and report success for the next sync (PostgreSQL's "fsyncgate" of 2018). A process can die before
 * it learns of the failure, so opening a log always rewrites what is not known to be durable.
 */
public final class UnsyncedBytes {

    private static final int CHUNK_BYTES = 1 << 20;

    private final Disk disk;
    private final Path dir;
    private final boolean hasFailed;

    /** Prepares to rewrite files of the log in a directory. */
    public UnsyncedBytes(Disk disk, Path dir) {
        this.disk = disk;
        this.dir = dir;
        this.hasFailed = FailureMark.isIn(disk, dir);
    }

    /**
     * Leaves the {@link FailureMark} until this opening has finished. If the process is killed
     * before it has synced a repair, the next opening would otherwise see nothing to sync.
     */
    public void beforeRepair() {
        FailureMark.leave(disk, dir, refused -> {});
    }

    /** Whether an earlier opening may have made repairs that are only in the page cache. */
    public boolean mayHideRepairs() {
        return hasFailed;
    }

    public void rewrite(Path path) throws IOException {
        rewrite(path, 0, Long.MAX_VALUE);
    }

    /**
     * Rewrites a range, or the whole file after a known failure. Holes and copy-on-write file
     * systems need space for that, and only a known failure justifies not opening on a full disk.
     */
    public void rewrite(Path path, long from, long to) throws IOException {
        try (DiskFile file = disk.open(path)) {
            long size = file.size();
            rewrite(file, hasFailed ? 0 : from, hasFailed ? size : Math.min(to, size));
        } catch (IOException refused) {
            if (hasFailed || !FullDisk.isToldBy(refused)) {
                throw refused;
            }
        }
    }

    /** Rewrites a range of an open file, and fails if the disk has no space for that. */
    public static void rewrite(DiskFile file, long from, long to) throws IOException {
        for (long at = from; at < to; ) {
            ByteBuffer chunk = LittleEndian.allocate((int) Math.min(CHUNK_BYTES, to - at));
            int read = file.read(at, chunk);
            if (read <= 0) {
                return;
            }
            file.write(at, chunk.flip());
            at += read;
        }
    }
}
