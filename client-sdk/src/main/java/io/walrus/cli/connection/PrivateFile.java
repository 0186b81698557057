package io.walrus.cli.connection;

import io.walrus.internal.store.AtomicFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.UUID;

/**
 * Files in the home directory that only their owner may read. Without POSIX permissions, as on
 * Windows, they inherit the access rights of their directory.
 */
public final class PrivateFile {

    private static final String MODE = "rw-------";

    private PrivateFile() {}

    /** Replaces a file atomically. Its text is never readable by others, not even for a moment. */
    static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.toAbsolutePath().resolveSibling(""));
        // Several commands may write the same file at once.
        AtomicFile.write(
                file,
                "." + UUID.randomUUID() + ".new",
                out -> out.write(text.getBytes(StandardCharsets.UTF_8)),
                AtomicFile.mode(file, MODE));
    }

    /** Creates a file if it is missing, and takes all access to it from other users. */
    public static void restrict(Path file) throws IOException {
        if (Files.notExists(file)) {
            Files.createFile(file);
        }
        if (Files.isRegularFile(file) && !isPrivate(file)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(MODE));
        }
    }

    static boolean isPrivate(Path file) throws IOException {
        return !file.getFileSystem().supportedFileAttributeViews().contains("posix")
                || PosixFilePermissions.toString(Files.getPosixFilePermissions(file))
                        .endsWith("------");
    }

    /** Says why a file could not be used. */
    public static String reasonOf(Throwable failure) {
        if (failure.getCause() != null) {
            return reasonOf(failure.getCause());
        }
        return failure instanceof AccessDeniedException
                ? "permission denied"
                : String.valueOf(failure.getMessage());
    }
}
