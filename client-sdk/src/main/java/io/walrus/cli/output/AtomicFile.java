package io.walrus.cli.output;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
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
public final class AtomicFile {

    /** The contents of a file. */
    @FunctionalInterface
    public interface Contents {
        /** Writes them, and leaves the stream open. */
        void write(OutputStream out) throws IOException;
    }

    private AtomicFile() {}

    /**
     * Writes a file, or leaves it as it was.
     *
     * @param suffix is appended to the file's name to name the temporary file
     * @param attributes those that the temporary file has from its creation
     */
    public static void write(
            Path file, String suffix, Contents contents, FileAttribute<?>... attributes)
            throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + suffix);
        FileChannel channel = create(temporary, attributes);
        try (channel) {
            var out = new BufferedOutputStream(Channels.newOutputStream(channel));
            contents.write(out);
            out.flush();
            channel.force(true);
        } catch (IOException | RuntimeException failure) {
            Files.deleteIfExists(temporary);
            throw failure;
        }
        rename(temporary, file);
    }

    /** Creates a temporary file, in place of any that a crash has left. */
    public static FileChannel create(Path temporary, FileAttribute<?>... attributes)
            throws IOException {
        Files.deleteIfExists(temporary);
        return FileChannel.open(
                temporary,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                attributes);
    }

    /** Gives a temporary file that has been synced its final name. */
    public static void rename(Path temporary, Path file) throws IOException {
        try {
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (AtomicMoveNotSupportedException unionFileSystem) {
            Files.move(temporary, file, StandardCopyOption.REPLACE_EXISTING);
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
