package io.walrus.wal.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A file through an {@link AsynchronousFileChannel} whose work the asking thread does itself. That
 * is the one channel that an interrupt of this thread does not close; and it needs no file pointer,
 * so no lock, and no copy of what is outside of the heap. On Windows the system does the work, and
 * the asking thread waits for it.
 */
final class RealDiskFile implements DiskFile {

    /** So much of a heap buffer at once: each thread keeps as much memory for it. */
    private static final int CHUNK_BYTES = 64 << 10;

    private static final ExecutorService ASKING_THREAD = new AskingThread();

    private final Platform platform;
    private final Path path;
    private final AsynchronousFileChannel file;

    /** The writable mappings that {@link #force()} must sync first; always empty on Linux. */
    private final List<MappedRegion> writable = new CopyOnWriteArrayList<>();

    private RealDiskFile(Platform platform, Path path, AsynchronousFileChannel file) {
        this.platform = platform;
        this.path = path;
        this.file = file;
    }

    static RealDiskFile open(
            Platform platform, Path path, Set<OpenOption> how, FileAttribute<?>... attributes)
            throws IOException {
        ExecutorService executor = platform.runsIoOnCallingThread() ? ASKING_THREAD : null;
        return new RealDiskFile(
                platform, path, AsynchronousFileChannel.open(path, how, executor, attributes));
    }

    /** Locks one byte until the file is closed. Returns false if it is already locked. */
    boolean tryLock(long position) throws IOException {
        try {
            return file.tryLock(position, 1, false) != null;
        } catch (OverlappingFileLockException sameProcess) {
            return false;
        }
    }

    @Override
    public void write(long position, ByteBuffer bytes) throws IOException {
        writeAll(position, bytes, this::writePart);
    }

    private int writePart(ByteBuffer bytes, long position) throws IOException {
        return part(bytes, some -> file.write(some, position));
    }

    /** What a channel's write is: it may take a part of the bytes only, and says how many. */
    interface PartialWrite {
        int write(ByteBuffer bytes, long position) throws IOException;
    }

    /** Goes on behind a part until all is written or the system says why not. */
    static void writeAll(long position, ByteBuffer bytes, PartialWrite to) throws IOException {
        long at = position;
        while (bytes.hasRemaining()) {
            at += to.write(bytes, at);
        }
    }

    @Override
    public int read(long position, ByteBuffer bytes) throws IOException {
        try {
            int total = 0;
            while (bytes.hasRemaining()) {
                long at = position + total;
                int read = part(bytes, some -> file.read(some, at));
                if (read < 0) {
                    break;
                }
                total += read;
                if (bytes.isDirect() && bytes.hasRemaining() && at + read >= file.size()) {
                    // Direct I/O may refuse another read, since the end is not aligned.
                    break;
                }
            }
            return total;
        } catch (IOException failed) {
            // What the JDK throws names neither.
            throw new IOException(
                    "%s at byte %d: %s".formatted(path, position, failed.getMessage()), failed);
        }
    }

    /** Reads or writes as much of a buffer as is done at once; returns what the channel says. */
    private static int part(ByteBuffer bytes, Function<ByteBuffer, Future<Integer>> transfer)
            throws IOException {
        int limit = bytes.limit();
        if (!bytes.isDirect() && bytes.remaining() > CHUNK_BYTES) {
            bytes.limit(bytes.position() + CHUNK_BYTES);
        }
        try {
            return awaitUninterruptibly(transfer.apply(bytes));
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException refused
                    ? refused
                    : new IOException(failed.getCause());
        } finally {
            bytes.limit(limit);
        }
    }

    /** Only waits on Windows, where the system uses the buffer until the transfer has ended. */
    private static int awaitUninterruptibly(Future<Integer> transfer) throws ExecutionException {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return transfer.get();
                } catch (InterruptedException again) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public void truncate(long size) throws IOException {
        if (size > file.size()) {
            write(size - 1, ByteBuffer.allocate(1));
        } else {
            file.truncate(size);
        }
    }

    @Override
    public MappedRegion map(long bytes) throws IOException {
        if (size() < bytes) {
            throw new IOException(
                    "%s: cannot map %d bytes, because the file has only %d"
                            .formatted(path, bytes, size()));
        }
        MappedRegion region = region(FileChannel.MapMode.READ_WRITE, bytes);
        if (!platform.hasUnifiedSync()) {
            writable.removeIf(MappedRegion::isUnmapped);
            writable.add(region);
        }
        return region;
    }

    @Override
    public MappedRegion mapReadOnly(long bytes) throws IOException {
        return region(FileChannel.MapMode.READ_ONLY, bytes);
    }

    /**
     * Maps through a handle of its own, because an interrupt of the caller closes the one that
     * maps; then it is simply done again.
     */
    private MappedRegion region(FileChannel.MapMode mode, long bytes) throws IOException {
        Set<OpenOption> how =
                mode == FileChannel.MapMode.READ_ONLY
                        ? Set.of(StandardOpenOption.READ)
                        : Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
        boolean interrupted = false;
        try {
            while (true) {
                interrupted |= Thread.interrupted();
                try (FileChannel handle = FileChannel.open(path, how)) {
                    return ProcessMappings.ALL.map(handle, mode, bytes);
                } catch (ClosedByInterruptException again) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void force() throws IOException {
        for (MappedRegion region : writable) {
            if (region.pin()) {
                try {
                    syncPages(region, 0, region.bytes().limit());
                } finally {
                    region.unpin();
                }
            }
        }
        file.force(false);
    }

    /** Syncs a directory that was opened as a file. */
    void forceWithMetadata() throws IOException {
        file.force(true);
    }

    /**
     * Through the mapping, because a channel knows no range: a file that was just filled would be
     * written as zeros now and with what is put into it once more.
     */
    @Override
    public void force(MappedRegion region, int from, int to) throws IOException {
        syncPages(region, from, to);
        if (!platform.hasUnifiedSync()) {
            file.force(false);
        }
    }

    @Override
    public void force(int from, int to) throws IOException {
        if (platform.hasUnifiedSync()) {
            DiskFile.super.force(from, to);
        } else {
            force();
        }
    }

    private static void syncPages(MappedRegion region, int from, int to) throws IOException {
        try {
            ((MappedByteBuffer) region.bytes()).force(from, to - from);
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    /** Runs everything at once, in the thread that asks for it; never ends. */
    private static final class AskingThread extends AbstractExecutorService {

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void shutdown() {}

        @Override
        public List<Runnable> shutdownNow() {
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}
