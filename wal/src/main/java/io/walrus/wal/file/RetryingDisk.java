package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.Mappings;
import io.walrus.wal.disk.Shortage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * The disk of one log, in a process that may run out of file descriptors. A call that finds none
 * closes the log's idle files and tries again. If that fails too, reads and appends are refused,
 * whereas syncs wait. Thread-safe.
 */
public final class RetryingDisk implements Disk {
    private static final long PAUSE_NANOS_MIN = 50_000;
    private static final long PAUSE_NANOS_MAX = 50_000_000;

    /** How long all calls together may wait while the log is being opened, or being closed. */
    private static final long WAIT_NANOS_MAX = 10_000_000_000L;

    private final Disk disk;
    private final FileHandleCache handles;
    private final AtomicLong leftNanos = new AtomicLong(WAIT_NANOS_MAX);

    public RetryingDisk(Disk disk, FileHandleCache handles) {
        this.disk = disk;
        this.handles = handles;
    }

    public FileHandleCache handles() {
        return handles;
    }

    /** A running log waits as it would for a disk that hangs, since giving up would stop it. */
    public void waitIndefinitely(boolean value) {
        leftNanos.set(value ? Long.MAX_VALUE : WAIT_NANOS_MAX);
    }

    @Override
    public <T> T awaitingFiles(Opening<T> work) throws IOException {
        for (long nanos = PAUSE_NANOS_MIN; ; nanos = Math.min(PAUSE_NANOS_MAX, 2 * nanos)) {
            try {
                return work.run();
            } catch (IOException refused) {
                if (!Shortage.ofFiles(refused) || leftNanos.addAndGet(-nanos) < 0) {
                    throw refused;
                }
            }
            if (!handles.closeAllIdle() && !handles.syncAndCloseOne()) {
                pause(nanos);
            }
        }
    }

    private static void pause(long nanos) {
        boolean wasInterrupted = Thread.interrupted();
        LockSupport.parkNanos(nanos);
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private <T> T retrying(Opening<T> work) throws IOException {
        try {
            return work.run();
        } catch (IOException refused) {
            if (!Shortage.ofFiles(refused) || !handles.closeAllIdle()) {
                throw refused;
            }
            return work.run();
        }
    }

    @Override
    public void createDirectories(Path dir) throws IOException {
        disk.createDirectories(dir);
    }

    @Override
    public void createDirectory(Path dir) throws IOException {
        disk.createDirectory(dir);
    }

    @Override
    public List<String> list(Path dir) throws IOException {
        return retrying(() -> disk.list(dir));
    }

    @Override
    public boolean exists(Path path) {
        return disk.exists(path);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        return retrying(() -> disk.create(file));
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return retrying(() -> disk.open(file));
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
        return retrying(() -> disk.openReadOnly(file));
    }

    @Override
    public Optional<DiskFile> openDirect(Path file) {
        return disk.openDirect(file);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        disk.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        disk.delete(path);
    }

    @Override
    public void syncDirectory(Path dir) throws IOException {
        awaitingFiles(
                () -> {
                    disk.syncDirectory(dir);
                    return dir;
                });
    }

    @Override
    public long availableBytes(Path dir) throws IOException {
        return disk.availableBytes(dir);
    }

    @Override
    public Closeable lock(Path file, String holder) throws IOException {
        return disk.lock(file, holder);
    }

    @Override
    public boolean mayIgnoreCase() {
        return disk.mayIgnoreCase();
    }

    @Override
    public boolean allowsName(String name) {
        return disk.allowsName(name);
    }

    @Override
    public OptionalLong pageCacheId(Path dir) {
        return disk.pageCacheId(dir);
    }

    @Override
    public boolean forcesTogether() {
        return disk.forcesTogether();
    }

    @Override
    public Mappings mappings() {
        return disk.mappings();
    }
}
