package io.walrus.wal.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A file through an {@link AsynchronousFileChannel} whose work the asking thread does itself. That
 * is the one channel that an interrupt of this thread does not close; and it needs no file pointer,
 * so no lock, and no copy of what is outside of the heap.
 */
final class RealDiskFile implements DiskFile {

    /** So much of a heap buffer at once: each thread keeps as much memory for it. */
    private static final int CHUNK_BYTES = 64 << 10;

    private static final ExecutorService ASKING_THREAD = new AskingThread();

    private final Path path;
    private final AsynchronousFileChannel file;

    private RealDiskFile(Path path, AsynchronousFileChannel file) {
        this.path = path;
        this.file = file;
    }

    static RealDiskFile open(Path path, Set<OpenOption> how, FileAttribute<?>... attributes)
            throws IOException {
        return new RealDiskFile(
                path, AsynchronousFileChannel.open(path, how, ASKING_THREAD, attributes));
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
            return transfer.apply(bytes).get();
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException refused
                    ? refused
                    : new IOException(failed.getCause());
        } catch (InterruptedException waited) {
            throw new IllegalStateException("expected a result that is there already", waited);
        } finally {
            bytes.limit(limit);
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
                    "%s: expected a file filled to %d bytes before it is mapped, found %d"
                            .formatted(path, bytes, size()));
        }
        return region(FileChannel.MapMode.READ_WRITE, bytes);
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
        boolean interrupted = false;
        try {
            while (true) {
                interrupted |= Thread.interrupted();
                try (var handle =
                        new RandomAccessFile(
                                path.toFile(),
                                mode == FileChannel.MapMode.READ_ONLY ? "r" : "rw")) {
                    return ProcessMappings.ALL.map(handle.getChannel(), mode, bytes);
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
        file.force(false);
    }

    /**
     * Through the mapping, because a channel knows no range: a file that was just filled would be
     * written as zeros now and with what is put into it once more.
     */
    @Override
    public void force(MappedRegion region, int from, int to) throws IOException {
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
