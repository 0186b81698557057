package io.walrus.wal.file;

import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.health.DiskErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * Disk space that is kept for cursors, so that a full log can still be consumed: a file of zeros,
 * which is cut shorter when a cursor finds the disk full. Until it has its size again, other topics
 * get no new space, or they would take what was given up for a cursor.
 *
 * <p>Any thread. The monitor is held while the file is cut or filled.
 */
public final class ReservedSpace {

    /** The journal's directory: every version removes what it does not know there. */
    private static final String NAME = "reserve.tmp";

    private static final int STEP_BYTES = 256 << 10;

    private final Disk disk;
    private final Path path;
    private final long cursorBytes;
    private final String topicPrefix;
    private volatile long keptBytes;

    /** The bytes for cursors, and the working space of the cleaner of shared logs. */
    private volatile long wantedBytes;

    /** On a full disk the reserve starts empty; it is filled when there is space. */
    public ReservedSpace(Disk disk, WalOptions options) {
        this.disk = disk;
        this.path = options.directory().resolve(LogLayout.JOURNAL).resolve(NAME);
        this.cursorBytes = options.reservedBytes();
        this.wantedBytes = cursorBytes;
        this.topicPrefix = options.reservedFor();
        fillIfPossible();
    }

    /** Restores the size of the reserve, unless the disk is full. */
    public void fillIfPossible() {
        try {
            requireWhole();
        } catch (WalException refused) {
            if (refused.kind() != WalException.Kind.FULL) {
                throw refused;
            }
        }
    }

    /** Sets the additional space with which shared logs can be cleaned on a full disk. */
    public synchronized void keepForCleaning(long bytes) {
        wantedBytes = cursorBytes + bytes;
        cutTo(wantedBytes);
    }

    /** Whether a topic may use the reserve. */
    public boolean isFor(String topic) {
        return cursorBytes > 0 && !topicPrefix.isEmpty() && topic.startsWith(topicPrefix);
    }

    /**
     * Called before another topic allocates space.
     *
     * @throws WalException FULL if the reserve cannot have its size
     */
    public void requireWhole() {
        if (keptBytes < wantedBytes) {
            try {
                fillTo(wantedBytes);
            } catch (IOException refused) {
                throw DiskErrors.of("reserve space for cursors", path, refused);
            }
        }
    }

    /**
     * Grows the reserve by this much and shrinks it again. Unlike the reported free space, this
     * also reveals a quota or a read-only file system.
     *
     * @throws WalException FULL or IO if the disk refuses
     */
    public synchronized void tryToGrow(long bytes) {
        long wanted = wantedBytes;
        try {
            fillTo(wanted + bytes);
        } catch (IOException refused) {
            throw DiskErrors.of("test the disk", path, refused);
        } finally {
            cutTo(wanted);
        }
    }

    /**
     * Rewrites one byte and syncs it. The lock is not held during the sync, which may be slow.
     *
     * @throws WalException FULL or IO if the disk refuses
     */
    public void rewriteAndSync() {
        try (DiskFile file = openOrCreate()) {
            file.write(0, ByteBuffer.allocate(1));
            file.force();
        } catch (IOException refused) {
            throw DiskErrors.of("test the disk", path, refused);
        }
    }

    private synchronized DiskFile openOrCreate() throws IOException {
        disk.createDirectories(path.getParent());
        return disk.exists(path) ? disk.open(path) : disk.create(path);
    }

    private synchronized void fillTo(long bytes) throws IOException {
        try (DiskFile file = openOrCreate()) {
            try {
                FileFactory.fill(file, keptBytes, bytes);
            } finally {
                keptBytes = Math.min(bytes, file.size());
            }
        }
    }

    /**
     * Runs work that fails without side effects on a full disk; releases some of the reserve and
     * retries.
     */
    public <T> T lend(Supplier<T> work) {
        return lend(work, 0);
    }

    /** Like {@link #lend}, but leaves half of the reserve to cursors and deletions. */
    public <T> T lendHalf(Supplier<T> work) {
        return lend(work, wantedBytes - cursorBytes / 2);
    }

    private <T> T lend(Supplier<T> work, long keptBytesMin) {
        while (true) {
            try {
                return work.get();
            } catch (WalException refused) {
                if (refused.kind() != WalException.Kind.FULL || !giveUpSome(keptBytesMin)) {
                    throw refused;
                }
            }
        }
    }

    private synchronized boolean giveUpSome(long keptBytesMin) {
        return cutTo(Math.max(keptBytesMin, keptBytes - STEP_BYTES));
    }

    private boolean cutTo(long rest) {
        if (keptBytes <= rest) {
            return false;
        }
        try (DiskFile file = disk.open(path)) {
            file.truncate(rest);
            keptBytes = rest;
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    public long bytes() {
        return keptBytes;
    }
}
