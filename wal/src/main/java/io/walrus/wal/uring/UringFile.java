package io.walrus.wal.uring;

import io.netty.channel.unix.Errors;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.MappedRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** An open file whose reads, writes and syncs are requests to a ring. */
final class UringFile implements DiskFile {

    /** A longer read is made of such parts, which the kernel reads at the same time. */
    private static final int READ_PART_BYTES = 64 << 10;

    private static final int READ_PARTS_MAX = 64;

    private final Requests ring;
    private final TransferBuffers buffers;
    private final Disk jdk;
    private final Path path;
    private final int descriptor;
    private final boolean isReadOnly;

    /**
     * Held shared by each use, and exclusively to close: a descriptor that is closed too early is
     * soon another file's.
     */
    private final ReadWriteLock inUse = new ReentrantReadWriteLock();

    private boolean closed;

    /** Takes requests. */
    interface Requests {

        /** Submits requests; each has its result once the returned wait is over. */
        Runnable start(List<Request> requests) throws IOException;

        /** Runs requests and returns when each has its result. */
        default void run(List<Request> requests) throws IOException {
            start(requests).run();
        }
    }

    private interface Use<T> {
        T run() throws IOException;
    }

    UringFile(
            Requests ring,
            TransferBuffers buffers,
            Disk jdk,
            Path path,
            int descriptor,
            boolean isReadOnly) {
        this.ring = ring;
        this.buffers = buffers;
        this.jdk = jdk;
        this.path = path;
        this.descriptor = descriptor;
        this.isReadOnly = isReadOnly;
    }

    private <T> T whileOpen(Use<T> use) throws IOException {
        inUse.readLock().lock();
        try {
            requireOpen();
            return use.run();
        } finally {
            inUse.readLock().unlock();
        }
    }

    private void requireOpen() throws IOException {
        if (closed) {
            throw new IOException(path + ": the file was closed");
        }
    }

    @Override
    public void write(long position, ByteBuffer bytes) throws IOException {
        whileOpen(
                () -> {
                    writeAll(position, bytes);
                    return null;
                });
    }

    /** Goes on behind a part until all is written or the system says why not. */
    private void writeAll(long position, ByteBuffer bytes) throws IOException {
        long at = position;
        while (bytes.hasRemaining()) {
            at += bytes.isDirect() ? writeSome(at, bytes) : writeCopy(at, bytes);
        }
    }

    private int writeSome(long position, ByteBuffer bytes) throws IOException {
        Request write = Request.write(descriptor, position, bytes);
        ring.run(List.of(write));
        return written(write, bytes);
    }

    private int writeCopy(long position, ByteBuffer bytes) throws IOException {
        ByteBuffer copy = buffers.take();
        try {
            int length = Math.min(copy.capacity(), bytes.remaining());
            copy.put(0, bytes, bytes.position(), length).limit(length);
            int written = writeSome(position, copy);
            bytes.position(bytes.position() + written);
            return written;
        } finally {
            buffers.giveBack(copy);
        }
    }

    private int written(Request write, ByteBuffer bytes) throws IOException {
        int count = require("write", write);
        if (count == 0) {
            throw new IOException(path + ": the kernel wrote 0 bytes without reporting an error");
        }
        bytes.position(bytes.position() + count);
        return count;
    }

    private int require(String doing, Request done) throws IOException {
        if (done.result < 0) {
            throw failed(doing, done.result);
        }
        return done.result;
    }

    private IOException failed(String doing, int error) {
        return new IOException(path + ": " + Errors.newIOException(doing, error).getMessage());
    }

    /** One submission for both; the kernel syncs once everything is written. */
    @Override
    public void writeAndForce(long position, ByteBuffer bytes) throws IOException {
        if (!bytes.isDirect()) {
            DiskFile.super.writeAndForce(position, bytes);
            return;
        }
        whileOpen(
                () -> {
                    Request write = Request.linkedWrite(descriptor, position, bytes);
                    Request sync = Request.sync(descriptor, 0, 0);
                    ring.run(List.of(write, sync));
                    int count = written(write, bytes);
                    if (bytes.hasRemaining()) {
                        // The kernel has cancelled the sync behind the part.
                        writeAll(position + count, bytes);
                        sync(0, 0);
                    } else {
                        require("fsync", sync);
                    }
                    return null;
                });
    }

    @Override
    public int read(long position, ByteBuffer bytes) throws IOException {
        return whileOpen(
                () -> {
                    int total = 0;
                    int got = -1;
                    while (bytes.hasRemaining() && got != 0) {
                        long at = position + total;
                        got = bytes.isDirect() ? readSome(at, bytes) : readCopy(at, bytes);
                        total += got;
                    }
                    return total;
                });
    }

    private int readCopy(long position, ByteBuffer bytes) throws IOException {
        ByteBuffer copy = buffers.take();
        try {
            int read = readSome(position, copy.limit(Math.min(copy.capacity(), bytes.remaining())));
            bytes.put(copy.flip());
            return read;
        } finally {
            buffers.giveBack(copy);
        }
    }

    /** Reads several parts at once; returns how many bytes came without a gap, 0 at the end. */
    private int readSome(long position, ByteBuffer bytes) throws IOException {
        List<Request> parts = new ArrayList<>(1);
        int from = bytes.position();
        int end = (int) Math.min(bytes.limit(), from + (long) READ_PARTS_MAX * READ_PART_BYTES);
        for (int at = from; at < end; at += READ_PART_BYTES) {
            ByteBuffer part = bytes.duplicate();
            part.limit(Math.min(end, at + READ_PART_BYTES)).position(at);
            parts.add(Request.read(descriptor, position + at - from, part));
        }
        ring.run(parts);
        int total = 0;
        for (Request part : parts) {
            if (part.result < 0 && total == 0) {
                throw failed("read at byte " + position, part.result);
            }
            total += Math.max(0, part.result);
            if (part.result < part.length()) {
                break;
            }
        }
        bytes.position(from + total);
        return total;
    }

    @Override
    public void force() throws IOException {
        force(0, 0);
    }

    /** Covers what was written through the mapping, too. */
    @Override
    public void force(MappedRegion region, int from, int to) throws IOException {
        force(from, to);
    }

    @Override
    public void force(int from, int to) throws IOException {
        whileOpen(
                () -> {
                    sync(from, to - from);
                    return null;
                });
    }

    /** The file stays in use until the caller has waited. */
    @Override
    public Forcing startForce(int from, int to) throws IOException {
        Request sync = Request.sync(descriptor, from, to - from);
        inUse.readLock().lock();
        Runnable wait;
        try {
            requireOpen();
            wait = ring.start(List.of(sync));
        } catch (IOException | RuntimeException | Error refused) {
            inUse.readLock().unlock();
            throw refused;
        }
        return () -> {
            wait.run();
            inUse.readLock().unlock();
            require("fsync", sync);
        };
    }

    private void sync(int from, int length) throws IOException {
        Request sync = Request.sync(descriptor, from, length);
        ring.run(List.of(sync));
        require("fsync", sync);
    }

    @Override
    public long size() throws IOException {
        return throughJdk(DiskFile::size);
    }

    @Override
    public void truncate(long size) throws IOException {
        throughJdk(
                file -> {
                    file.truncate(size);
                    return null;
                });
    }

    @Override
    public MappedRegion map(long bytes) throws IOException {
        return throughJdk(file -> file.map(bytes));
    }

    @Override
    public MappedRegion mapReadOnly(long bytes) throws IOException {
        return throughJdk(file -> file.mapReadOnly(bytes));
    }

    private interface JdkUse<T> {
        T run(DiskFile file) throws IOException;
    }

    /**
     * What io_uring cannot do, on every kernel at least. The file is found by its descriptor,
     * because it may have another name by now, or none.
     */
    private <T> T throughJdk(JdkUse<T> use) throws IOException {
        return whileOpen(
                () -> {
                    Path again = Path.of("/proc/self/fd", Integer.toString(descriptor));
                    try (DiskFile file = isReadOnly ? jdk.openReadOnly(again) : jdk.open(again)) {
                        return use.run(file);
                    }
                });
    }

    /** Returns when no use is under way; later ones are refused. */
    @Override
    public void close() throws IOException {
        inUse.writeLock().lock();
        try {
            if (!closed) {
                closed = true;
                Request close = Request.close(descriptor);
                ring.run(List.of(close));
                require("close", close);
            }
        } finally {
            inUse.writeLock().unlock();
        }
    }
}
