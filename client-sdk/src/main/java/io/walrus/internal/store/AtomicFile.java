package io.walrus.internal.store;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Replaces a file so that a crash leaves either all of the new contents or the old ones. The
 * contents go to a temporary file beside it, which is synced and then renamed. The new name is
 * durable once the directory is synced, which is left to callers that depend on it.
 */
public final class AtomicFile implements Closeable {

    /** The JDK copies each transfer through a direct buffer, which the thread then keeps. */
    static final int TRANSFER_BYTES_MAX = 256 << 10;

    /** The contents of a file. */
    @FunctionalInterface
    public interface Contents {
        /** Writes them, and leaves the stream open. */
        void write(OutputStream out) throws IOException;
    }

    private final Path file;
    private final Path temporary;
    private final FileChannel channel;
    private boolean ownsTemporary = true;

    /** Creates the temporary file, in place of any that a crash has left. */
    AtomicFile(Path file, String suffix, FileAttribute<?>... attributes) throws IOException {
        this.file = file;
        this.temporary = file.resolveSibling(file.getFileName() + suffix);
        Files.deleteIfExists(temporary);
        this.channel =
                FileChannel.open(
                        temporary,
                        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                        attributes);
    }

    /**
     * Writes a file, or leaves it as it was.
     *
     * @param suffix is appended to the file's name to name the temporary file
     * @param attributes those that the temporary file has from its creation
     */
    public static void write(
            Path file, String suffix, Contents contents, FileAttribute<?>... attributes)
            throws IOException {
        try (var replacement = new AtomicFile(file, suffix, attributes)) {
            var out = new BufferedOutputStream(Channels.newOutputStream(replacement.channel));
            contents.write(out);
            out.flush();
            replacement.commit();
        }
    }

    void append(byte[] bytes) throws IOException {
        for (int at = 0; at < bytes.length; ) {
            at +=
                    channel.write(
                            ByteBuffer.wrap(
                                    bytes, at, Math.min(TRANSFER_BYTES_MAX, bytes.length - at)));
        }
    }

    /** Syncs the temporary file, and gives it its final name. */
    void commit() throws IOException {
        channel.force(true);
        channel.close();
        try {
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (AtomicMoveNotSupportedException unionFileSystem) {
            Files.move(temporary, file, StandardCopyOption.REPLACE_EXISTING);
        }
        ownsTemporary = false;
    }

    /** Deletes the temporary file, unless it was committed. */
    @Override
    public void close() throws IOException {
        try {
            channel.close();
        } finally {
            if (ownsTemporary) {
                ownsTemporary = false;
                Files.deleteIfExists(temporary);
            }
        }
    }

    /**
     * Returns the attributes for a mode such as {@code rw-------}, if the file system has modes.
     */
    public static FileAttribute<?>[] mode(Path path, String mode) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
                }
                : new FileAttribute<?>[0];
    }
}
