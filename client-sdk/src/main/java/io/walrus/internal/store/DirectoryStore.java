package io.walrus.internal.store;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Keeps each object in a file. The first write creates the directory. A key has one writer at a
 * time.
 */
public final class DirectoryStore implements ObjectStore {
    private static final String UNFINISHED = ".tmp";

    private final Path root;

    public DirectoryStore(Path root) {
        this.root = root.toAbsolutePath().normalize();
    }

    @Override
    public Upload create(String key) throws IOException {
        return new NewFile(fileOf(key), false);
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        try (var file = new NewFile(fileOf(key), true)) {
            file.write(bytes);
            file.commit();
        }
    }

    @Override
    public byte[] read(String key, long position, int length) throws IOException {
        try (FileChannel file = FileChannel.open(fileOf(key))) {
            var bytes = new byte[(int) Math.max(0, Math.min(length, file.size() - position))];
            new DataInputStream(Channels.newInputStream(file.position(position))).readFully(bytes);
            return bytes;
        } catch (NoSuchFileException absent) {
            throw Files.isDirectory(root)
                    ? new StoreException(
                            StoreException.Kind.NOT_FOUND, fileOf(key) + " does not exist")
                    : new StoreException(StoreException.Kind.REFUSED, root + " is not a directory");
        }
    }

    @Override
    public List<Item> list(String prefix) throws IOException {
        var items = new ArrayList<Item>();
        if (Files.isDirectory(fileOf(prefix))) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(fileOf(prefix))) {
                for (Path file : files) {
                    String key = prefix + file.getFileName();
                    if (Files.isDirectory(file)) {
                        items.addAll(list(key + "/"));
                    } else if (!key.endsWith(UNFINISHED)) {
                        items.add(new Item(key, Files.size(file)));
                    }
                }
            }
        }
        items.sort(Comparator.comparing(Item::key));
        return items;
    }

    @Override
    public void delete(String key) throws IOException {
        Files.deleteIfExists(fileOf(key + UNFINISHED));
        if (Files.deleteIfExists(fileOf(key))) {
            sync(parentOf(fileOf(key)));
        }
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
        return root.toString();
    }

    private Path fileOf(String key) {
        Path file = root.resolve(key).normalize();
        if (!file.startsWith(root)) {
            throw new IllegalArgumentException("expected a key below " + root + ", got " + key);
        }
        return file;
    }

    private static final class NewFile implements Upload {
        private final Path file;
        private final Path unfinished;
        private final boolean replaces;
        private final FileChannel channel;

        NewFile(Path file, boolean replaces) throws IOException {
            this.file = file;
            this.unfinished = file.resolveSibling(file.getFileName() + UNFINISHED);
            this.replaces = replaces;
            createDirectory(parentOf(file));
            Files.deleteIfExists(unfinished);
            this.channel =
                    FileChannel.open(
                            unfinished, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        }

        @Override
        public void write(byte[] bytes) throws IOException {
            Channels.newOutputStream(channel).write(bytes);
        }

        @Override
        public void commit() throws IOException {
            channel.force(true);
            channel.close();
            if (!replaces && Files.exists(file)) {
                throw new StoreException(StoreException.Kind.EXISTS, file + " already exists");
            }
            Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
            sync(parentOf(file));
        }

        @Override
        public void close() throws IOException {
            channel.close();
            Files.deleteIfExists(unfinished);
        }
    }

    private static void createDirectory(Path dir) throws IOException {
        if (!Files.isDirectory(dir)) {
            createDirectory(parentOf(dir));
            Files.createDirectories(dir);
            sync(parentOf(dir));
        }
    }

    private static Path parentOf(Path path) {
        return Objects.requireNonNull(path.getParent());
    }

    private static void sync(Path dir) throws IOException {
        try (FileChannel channel = FileChannel.open(dir)) {
            channel.force(true);
        } catch (AccessDeniedException cannotBeOpened) {
            // Windows cannot open a directory, and a parent need not be readable.
        }
    }
}
