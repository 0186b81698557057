package io.walrus.metadata.raft.storage;

import static io.walrus.metadata.raft.storage.DurableFile.force;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Replaces the content of a metadata directory and keeps the old content in {@code set-aside/N}.
 *
 * <p>The directory may be a mount point, so it cannot be renamed. Instead, the new content is
 * prepared in a subdirectory, and one rename commits it. Every later step can be repeated, and
 * whoever locks the directory next completes them. Blocking; the caller holds the lock.
 */
final class DirectoryReplacement {
    static final String SET_ASIDE = "set-aside";
    static final String SCRATCH = "replacement.tmp";
    private static final String COMMITTED = "replacement";

    /** In the committed directory until the old content has moved. It holds the number N. */
    private static final String DESTINATION = "destination";

    private static final Set<String> STAYING =
            Set.of("lock", "lost+found", SET_ASIDE, SCRATCH, COMMITTED);

    private final Path directory;

    DirectoryReplacement(Path directory) {
        this.directory = directory;
    }

    boolean isPending() {
        return Files.isDirectory(directory.resolve(COMMITTED));
    }

    /** Makes the replacement durable, and returns where the old content will be. */
    Path commit(MemberDirectory.Content content) throws IOException {
        Path scratch = directory.resolve(SCRATCH);
        delete(scratch);
        PrivateDirectory.create(scratch);
        content.writeTo(scratch);
        int number = 1;
        while (Files.exists(setAside(Integer.toString(number)))) {
            number++;
        }
        Files.writeString(scratch.resolve(DESTINATION), Integer.toString(number));
        for (Path path : tree(scratch)) {
            force(path);
        }
        Files.move(scratch, directory.resolve(COMMITTED), StandardCopyOption.ATOMIC_MOVE);
        force(directory);
        return setAside(Integer.toString(number));
    }

    /** Completes a committed replacement, if there is one. */
    void complete() throws IOException {
        if (!isPending()) {
            return;
        }
        Path committed = directory.resolve(COMMITTED);
        Path destination = committed.resolve(DESTINATION);
        if (Files.exists(destination)) {
            moveOldContent(setAside(Files.readString(destination, StandardCharsets.UTF_8)));
            Files.delete(destination);
        }
        // Also after a kill, which may have come just before this sync.
        force(committed);
        copyNewContent(committed);
        Files.move(committed, directory.resolve(SCRATCH), StandardCopyOption.ATOMIC_MOVE);
        force(directory);
        delete(directory.resolve(SCRATCH));
    }

    /** The identity leaves first and arrives last, so earlier releases refuse a mixed directory. */
    private void moveOldContent(Path target) throws IOException {
        Files.createDirectories(target);
        force(directory.resolve(SET_ASIDE));
        force(directory);
        List<Path> old;
        try (Stream<Path> paths = Files.list(directory)) {
            old =
                    paths.filter(path -> !STAYING.contains(path.getFileName().toString()))
                            .sorted(Comparator.comparing(path -> !isIdentity(path)))
                            .toList();
        }
        for (Path path : old) {
            Files.move(path, target.resolve(path.getFileName()), StandardCopyOption.ATOMIC_MOVE);
        }
        force(target);
        force(directory);
    }

    /** Copies instead of moving, so that the source is still complete after a crash. */
    private void copyNewContent(Path committed) throws IOException {
        List<Path> sources =
                tree(committed).stream()
                        .sorted(Comparator.comparing(DirectoryReplacement::isIdentity))
                        .toList();
        for (Path source : sources) {
            Path target = directory.resolve(committed.relativize(source));
            if (!Files.isDirectory(source)) {
                Files.copy(source, target, StandardCopyOption.REPLACE_EXISTING);
            } else if (!source.equals(committed)) {
                PrivateDirectory.create(target);
            }
        }
        for (Path source : sources) {
            force(directory.resolve(committed.relativize(source)));
        }
    }

    private Path setAside(String number) {
        return directory.resolve(SET_ASIDE).resolve(number);
    }

    private static boolean isIdentity(Path path) {
        return path.endsWith(StoreFiles.IDENTITY);
    }

    /** Returns every directory before its content. */
    private static List<Path> tree(Path root) throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            return paths.toList();
        }
    }

    private static void delete(Path root) throws IOException {
        if (Files.exists(root)) {
            List<Path> paths = tree(root);
            for (int i = paths.size() - 1; i >= 0; i--) {
                Files.delete(paths.get(i));
            }
        }
    }
}
