package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** The real file system. A test overrides a method to make the disk slow or full. */
public class LocalDisk implements RaftDisk {

    @Override
    public OpenFile open(Path file, Mode mode) throws IOException {
        return new LocalFile(file, mode);
    }

    @Override
    public byte[] read(Path file) throws IOException {
        return Files.readAllBytes(file);
    }

    @Override
    public void write(Path file, byte[] content) throws IOException {
        DurableFile.write(file, content);
    }

    @Override
    public void overwrite(Path file, byte[] content) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(false);
        }
    }

    @Override
    public void sync(Path path) throws IOException {
        DurableFile.force(path);
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        try (Stream<Path> listed = Files.list(directory)) {
            return listed.toList();
        }
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        PrivateDirectory.create(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public boolean delete(Path file) throws IOException {
        return Files.deleteIfExists(file);
    }

    /**
     * Not a channel, because an interrupt of any reading thread would close that for all threads.
     */
    private static final class LocalFile implements OpenFile {
        private final Path path;
        private final Mode mode;
        private final RandomAccessFile file;

        LocalFile(Path path, Mode mode) throws IOException {
            this.path = path;
            this.mode = mode;
            this.file =
                    switch (mode) {
                        case READ -> new RandomAccessFile(path.toFile(), "r");
                        case WRITE -> new RandomAccessFile(path.toFile(), "rw");
                        case DURABLE_WRITES -> DurableFile.openForDurableWrites(path);
                    };
        }

        @Override
        public byte[] read(long position, int length) throws IOException {
            byte[] bytes = new byte[length];
            file.seek(position);
            file.readFully(bytes);
            return bytes;
        }

        @Override
        public void write(long position, byte[] bytes) throws IOException {
            file.seek(position);
            if (mode == Mode.DURABLE_WRITES) {
                DurableFile.writeDurably(file, path, bytes);
            } else {
                file.write(bytes);
            }
        }

        @Override
        public void truncate(long length) throws IOException {
            file.setLength(length);
        }

        @Override
        public void sync() throws IOException {
            DurableFile.force(file, path);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
