package io.walrus.wal.uring;

import io.netty.channel.unix.Errors;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.RealDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;

/** The machine's own file system, whose files are read and written through io_uring. */
public final class UringDisk implements Disk {

    private static final int READ_ONLY = 0;
    private static final int READ_AND_WRITE = 2;
    private static final int CREATE_NEW = 0100 | 0200;
    private static final int CLOSE_IN_CHILDREN = 02_000_000;

    private static final int ALREADY_THERE = -17;
    private static final int NO_PERMISSION = -13;

    private final Disk jdk = new RealDisk();
    private final TransferBuffers buffers = new TransferBuffers();
    private final Ring ring;

    /**
     * @throws RuntimeException if the kernel refuses a ring
     * @throws LinkageError if Netty's library is missing
     */
    public UringDisk() {
        ring = new Ring();
    }

    @Override
    public void createDirectories(Path dir) throws IOException {
        jdk.createDirectories(dir);
    }

    @Override
    public void createDirectory(Path dir) throws IOException {
        jdk.createDirectory(dir);
    }

    @Override
    public List<String> list(Path dir) throws IOException {
        return jdk.list(dir);
    }

    @Override
    public boolean exists(Path path) {
        return jdk.exists(path);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        return open(file, READ_AND_WRITE | CREATE_NEW);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return open(file, READ_AND_WRITE);
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
        return open(file, READ_ONLY);
    }

    private DiskFile open(Path file, int how) throws IOException {
        ByteBuffer name = buffers.take();
        try {
            writeName(file, name);
            Request open = Request.open(name.flip(), how | CLOSE_IN_CHILDREN);
            ring.run(List.of(open));
            if (open.result < 0) {
                throw refused(file, open.result);
            }
            return new UringFile(ring, buffers, jdk, file, open.result, how == READ_ONLY);
        } finally {
            buffers.giveBack(name);
        }
    }

    /** As the JDK tells them apart. */
    private static IOException refused(Path file, int error) {
        if (error == Errors.ERRNO_ENOENT_NEGATIVE) {
            return new NoSuchFileException(file.toString());
        }
        return switch (error) {
            case ALREADY_THERE -> new FileAlreadyExistsException(file.toString());
            case NO_PERMISSION -> new AccessDeniedException(file.toString());
            default ->
                    new IOException(
                            file + ": " + Errors.newIOException("open", error).getMessage());
        };
    }

    /**
     * Puts the path as the system knows it, and a zero. Its URI has these very bytes, whatever the
     * character set of file names.
     */
    private static void writeName(Path file, ByteBuffer to) {
        String escaped = file.toUri().getRawPath();
        int at = 0;
        while (at < escaped.length()) {
            boolean isEscaped = escaped.charAt(at) == '%';
            to.put(
                    isEscaped
                            ? (byte) Integer.parseInt(escaped, at + 1, at + 3, 16)
                            : (byte) escaped.charAt(at));
            at += isEscaped ? 3 : 1;
        }
        to.put((byte) 0);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        jdk.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        jdk.delete(path);
    }

    @Override
    public void syncDirectory(Path dir) throws IOException {
        jdk.syncDirectory(dir);
    }

    @Override
    public long availableBytes(Path dir) throws IOException {
        return jdk.availableBytes(dir);
    }

    @Override
    public Closeable lock(Path file, String holder) throws IOException {
        return jdk.lock(file, holder);
    }

    @Override
    public OptionalLong pageCacheId(Path dir) {
        return jdk.pageCacheId(dir);
    }

    @Override
    public boolean forcesTogether() {
        return true;
    }

    @Override
    public void close() {
        ring.close();
    }
}
