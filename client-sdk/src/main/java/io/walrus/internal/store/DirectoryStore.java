package io.walrus.internal.store;

import io.walrus.internal.store.StoreException.Kind;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Keeps each object in a file that only its owner can read. The first write creates the directory,
 * and reads change nothing in it. A key has one writer at a time.
 *
 * <p>Requests share no open file, so an interrupt fails only the request of its own thread.
 */
public final class DirectoryStore implements ObjectStore {
    private static final String UNFINISHED = ".tmp";
    private static final String FILE_MODE = "rw-------";
    private static final String DIRECTORY_MODE = "rwx------";
    private static final int CREATE_ATTEMPTS_MAX = 100;

    private final Path root;

    public DirectoryStore(Path root) {
        // A relative path stays relative, so that errors name files as the user did.
        this.root = root.toString().isEmpty() ? Path.of(".") : root;
    }

    @Override
    public Upload create(String key) throws IOException {
        Path file = fileOf(key);
        AtomicFile contents = begin(file);
        return new Upload() {
            @Override
            public void write(byte[] bytes) throws IOException {
                contents.append(bytes);
            }

            @Override
            public void commit() throws IOException {
                if (Files.exists(file)) {
                    throw new StoreException(Kind.EXISTS, file + " already exists");
                }
                contents.commit();
                sync(parentOf(file));
            }

            @Override
            public void close() throws IOException {
                contents.close();
            }
        };
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        try (AtomicFile contents = begin(fileOf(key))) {
            contents.append(bytes);
            contents.commit();
        }
        sync(parentOf(fileOf(key)));
    }

    /** The deletion of another key may remove the directory for as long as it is empty. */
    private AtomicFile begin(Path file) throws IOException {
        for (int attempts = 1; ; attempts++) {
            try {
                createDirectory(parentOf(file));
                return new AtomicFile(file, UNFINISHED, AtomicFile.mode(file, FILE_MODE));
            } catch (NoSuchFileException removed) {
                if (attempts == CREATE_ATTEMPTS_MAX) {
                    throw removed;
                }
            } catch (AccessDeniedException denied) {
                throw refused(denied);
            }
        }
    }

    @Override
    public <T> T read(String key, long position, int length, RangeReader<T> reader)
            throws IOException {
        try (FileChannel file = FileChannel.open(fileOf(key))) {
            int bytesDue = (int) Math.max(0, Math.min(length, file.size() - position));
            return reader.read(Channels.newInputStream(file.position(position)), bytesDue);
        } catch (NoSuchFileException absent) {
            throw Files.isDirectory(root)
                    ? new StoreException(Kind.NOT_FOUND, fileOf(key) + " does not exist")
                    : notADirectory(root);
        } catch (AccessDeniedException denied) {
            throw refused(denied);
        }
    }

    @Override
    public List<Item> list(String prefix) throws IOException {
        var items = new ArrayList<Item>();
        for (Item child : listChildren(prefix)) {
            items.addAll(child.key().endsWith("/") ? list(child.key()) : List.of(child));
        }
        return items;
    }

    /** The result includes empty directories. */
    @Override
    public List<Item> listChildren(String prefix) throws IOException {
        var items = new ArrayList<Item>();
        for (String name : namesIn(prefix)) {
            String key = prefix + name;
            try {
                var file = Files.readAttributes(fileOf(key), BasicFileAttributes.class);
                if (file.isDirectory()) {
                    items.add(new Item(key + "/", 0));
                } else if (!key.endsWith(UNFINISHED)) {
                    items.add(new Item(key, file.size()));
                }
            } catch (NoSuchFileException vanished) {
                // It was deleted or renamed during the listing.
            } catch (AccessDeniedException denied) {
                throw refused(denied);
            }
        }
        items.sort(Comparator.comparing(Item::key));
        return items;
    }

    /** Returns the sorted names directly below a prefix, including those of unfinished files. */
    public List<String> namesIn(String prefix) throws IOException {
        var names = new TreeSet<String>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(fileOf(prefix))) {
            files.forEach(file -> names.add(file.getFileName().toString()));
        } catch (NoSuchFileException | NotDirectoryException absent) {
            return List.of();
        } catch (AccessDeniedException denied) {
            throw refused(denied);
        } catch (DirectoryIteratorException failure) {
            throw Objects.requireNonNull(failure.getCause());
        }
        // It belongs to the file system, and only root can read it.
        names.remove("lost+found");
        return List.copyOf(names);
    }

    /** Also removes the directories below the root that this leaves empty. */
    @Override
    public void delete(String key) throws IOException {
        try {
            discardUploads(key);
            Files.deleteIfExists(fileOf(key));
        } catch (AccessDeniedException denied) {
            throw refused(denied);
        }
        if (!Files.isDirectory(root)) {
            // The object may be on a file system that is not mounted.
            throw notADirectory(root);
        }
        Path dir = parentOf(fileOf(key));
        while (!dir.equals(root) && removeIfEmpty(dir)) {
            dir = parentOf(dir);
        }
        // Even if nothing was deleted, an earlier attempt may have failed before its sync.
        sync(dir);
    }

    /** Returns whether the directory is gone. A symbolic link stays. */
    private static boolean removeIfEmpty(Path dir) throws IOException {
        try {
            if (Files.isDirectory(dir, LinkOption.NOFOLLOW_LINKS)) {
                Files.deleteIfExists(dir);
            }
            return Files.notExists(dir);
        } catch (FileSystemException notEmptyOrMounted) {
            return false;
        }
    }

    @Override
    public void discardUploads(String key) throws IOException {
        Files.deleteIfExists(fileOf(key + UNFINISHED));
    }

    /**
     * Deletes the unfinished files directly below a prefix, and makes the renames and deletions of
     * a crashed process durable. Nobody else may be writing there.
     */
    public void recover(String prefix) throws IOException {
        for (String name : namesIn(prefix)) {
            if (name.endsWith(UNFINISHED) && Files.isRegularFile(fileOf(prefix + name))) {
                Files.delete(fileOf(prefix + name));
            }
        }
        sync(fileOf(prefix));
    }

    /**
     * Locks a file until the result is closed or the process ends, unless it is already locked. An
     * exclusive lock creates the file, whereas a shared one works on read-only storage.
     */
    public Optional<Closeable> tryLock(String key, boolean isShared) throws IOException {
        FileChannel file = isShared ? FileChannel.open(fileOf(key)) : openOrCreate(fileOf(key));
        boolean isLocked = false;
        try {
            isLocked = file.tryLock(0, Long.MAX_VALUE, isShared) != null;
            return isLocked ? Optional.of(file) : Optional.empty();
        } catch (OverlappingFileLockException inThisProcess) {
            return Optional.empty();
        } finally {
            if (!isLocked) {
                file.close();
            }
        }
    }

    private FileChannel openOrCreate(Path file) throws IOException {
        createDirectory(parentOf(file));
        return FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                AtomicFile.mode(file, FILE_MODE));
    }

    /** Restricts a file or directory that a user or an earlier release has created. */
    public void restrict(String key) throws IOException {
        Path path = fileOf(key);
        try {
            Files.setPosixFilePermissions(
                    path,
                    PosixFilePermissions.fromString(
                            Files.isDirectory(path) ? DIRECTORY_MODE : FILE_MODE));
        } catch (UnsupportedOperationException | FileSystemException notPossible) {
            // The file system has no such permissions, or the path belongs to another user.
        }
    }

    /**
     * Describes a failure. Java names only the file in some of its exceptions, and nothing in
     * others.
     */
    public static String reasonOf(IOException failure) {
        return failure instanceof AccessDeniedException
                ? "permission denied for " + failure.getMessage()
                : Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
        return root.toAbsolutePath().normalize().toString();
    }

    /**
     * The root is not normalized, because that would change the meaning of ".." after a symbolic
     * link.
     */
    private Path fileOf(String key) {
        Path file = root.resolve(key);
        if (!file.toAbsolutePath().normalize().startsWith(root.toAbsolutePath().normalize())) {
            throw new IllegalArgumentException("expected a key below " + root + ", got " + key);
        }
        return file;
    }

    /** Directories above the root get the usual permissions. */
    private void createDirectory(Path dir) throws IOException {
        if (Files.isDirectory(dir)) {
            return;
        }
        createDirectory(parentOf(dir));
        try {
            Files.createDirectory(
                    dir, AtomicFile.mode(dir, dir.startsWith(root) ? DIRECTORY_MODE : "rwxrwxrwx"));
        } catch (FileAlreadyExistsException exists) {
            if (!Files.readAttributes(dir, BasicFileAttributes.class).isDirectory()) {
                throw notADirectory(dir);
            }
        }
        sync(parentOf(dir));
    }

    private static void sync(Path dir) throws IOException {
        try (FileChannel channel = FileChannel.open(dir)) {
            channel.force(true);
        } catch (NoSuchFileException removed) {
            sync(parentOf(dir));
        } catch (AccessDeniedException cannotBeOpened) {
            // Windows cannot open a directory, and a parent need not be readable.
        }
    }

    private static Path parentOf(Path path) {
        Path parent = path.getParent();
        return parent != null ? parent : Objects.requireNonNull(path.toAbsolutePath().getParent());
    }

    private static StoreException refused(AccessDeniedException denied) {
        return new StoreException(Kind.REFUSED, reasonOf(denied));
    }

    private static StoreException notADirectory(Path path) {
        return new StoreException(Kind.REFUSED, path + " is not a directory");
    }
}
