package io.walrus.cli.backup;

import io.walrus.cli.output.AtomicFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Creates the files of a backup, durably and readable by their owner only. */
final class BackupFiles {

    private static final String FILE_MODE = "rw-------";
    private static final String DIRECTORY_MODE = "rwx------";

    private BackupFiles() {}

    /** Opens a file for writing, and creates it if necessary. */
    static FileChannel open(Path file) throws IOException {
        return FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                AtomicFile.mode(file, FILE_MODE));
    }

    /** Starts a file that is later renamed, in place of any that a crash has left. */
    static FileChannel openTemporary(Path file) throws IOException {
        return AtomicFile.create(file, AtomicFile.mode(file, FILE_MODE));
    }

    /** Writes a file so that a crash leaves either all of it or what was there before. */
    static void write(Path file, AtomicFile.Contents contents) throws IOException {
        AtomicFile.write(file, ".tmp", contents, AtomicFile.mode(file, FILE_MODE));
        sync(file.toAbsolutePath().resolveSibling("."));
    }

    static void createDirectory(Path dir) throws IOException {
        if (!Files.isDirectory(dir)) {
            Path parent = dir.toAbsolutePath().resolveSibling(".").normalize();
            if (!Files.isDirectory(parent)) {
                Files.createDirectories(parent);
            }
            Files.createDirectories(dir, AtomicFile.mode(dir, DIRECTORY_MODE));
            sync(parent);
        }
    }

    /** Restricts a file or directory that a user or an earlier release has created. */
    static void restrict(Path path) throws IOException {
        try {
            Files.setPosixFilePermissions(
                    path,
                    PosixFilePermissions.fromString(
                            Files.isDirectory(path) ? DIRECTORY_MODE : FILE_MODE));
        } catch (UnsupportedOperationException | FileSystemException notPossible) {
            // The file system has no such permissions, or the path belongs to another user.
        }
    }

    /** Windows cannot open a directory, and a parent need not be readable. */
    static void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory)) {
            channel.force(true);
        } catch (AccessDeniedException cannotBeOpened) {
            // The file system alone decides when the names become durable.
        }
    }

    static Path numbered(Path dir, int number, String suffix) {
        return dir.resolve(String.format(Locale.ROOT, "%08d%s", number, suffix));
    }

    /** Returns the files that {@link #numbered} names, by number. */
    static SortedMap<Integer, Path> allNumbered(Path dir, String suffix) throws IOException {
        var files = new TreeMap<Integer, Path>();
        Pattern form = Pattern.compile("[0-9]{8,9}" + Pattern.quote(suffix));
        for (String name : Files.isDirectory(dir) ? namesIn(dir) : List.<String>of()) {
            if (form.matcher(name).matches()) {
                files.put(Integer.valueOf(name.replace(suffix, "")), dir.resolve(name));
            }
        }
        return files;
    }

    static List<String> namesIn(Path dir) throws IOException {
        try (Stream<Path> files = Files.list(dir)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    /** Java names only the file in some of its exceptions. */
    static String reason(IOException failure) {
        return failure instanceof AccessDeniedException
                ? "permission denied for " + failure.getMessage()
                : String.valueOf(failure.getMessage());
    }
}
