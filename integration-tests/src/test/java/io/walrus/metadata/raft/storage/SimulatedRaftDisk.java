package io.walrus.metadata.raft.storage;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Puts Raft's files on a {@link SimulatedDisk}, for one run of a process. */
public final class SimulatedRaftDisk implements RaftDisk {

    /** Ends the process in the middle of its work. It is an error, so that nothing handles it. */
    public static final class Stopped extends Error {
        private static final long serialVersionUID = 1L;
    }

    /**
     * An intact frame of a log file.
     *
     * @param lastIndex its last entry, or 0 if it has none
     */
    public record Frame(int start, int end, long lastIndex) {}

    private final SimulatedDisk disk;
    private long changesLeft = Long.MAX_VALUE;

    public SimulatedRaftDisk(SimulatedDisk disk) {
        this.disk = disk;
    }

    /** Returns the intact frames of a log file. */
    public static List<Frame> framesOf(Path file, byte[] content) {
        long number = Long.parseLong(file.getFileName().toString().replace(".log", ""));
        List<Frame> frames = new ArrayList<>();
        int at = LogFormat.HEADER_BYTES;
        LogFormat.Frame frame;
        while ((frame = LogFormat.frameAt(content, at, number)) != null) {
            int count = frame.entries().size();
            frames.add(
                    new Frame(at, frame.endPosition(), count == 0 ? 0 : frame.index() + count - 1));
            at = frame.endPosition();
        }
        return frames;
    }

    /**
     * Allows this many more writes, syncs and changes of names, and then throws {@link Stopped}.
     */
    public void stopAfter(long changes) {
        changesLeft = changes;
    }

    private void change() {
        if (changesLeft-- <= 0) {
            throw new Stopped();
        }
    }

    @Override
    public OpenFile open(Path file, Mode mode) throws IOException {
        if (mode == Mode.READ || disk.exists(file)) {
            return new Handle(mode == Mode.READ ? disk.openReadOnly(file) : disk.open(file), mode);
        }
        change();
        return new Handle(disk.create(file), mode);
    }

    @Override
    public byte[] read(Path file) throws IOException {
        try (DiskFile opened = disk.openReadOnly(file)) {
            var content = ByteBuffer.allocate((int) opened.size());
            opened.read(0, content);
            return content.array();
        }
    }

    @Override
    public void write(Path file, byte[] content) throws IOException {
        try (OpenFile opened = open(file, Mode.DURABLE_WRITES)) {
            opened.truncate(0);
            opened.write(0, content);
        }
    }

    @Override
    public void overwrite(Path file, byte[] content) throws IOException {
        try (OpenFile opened = new Handle(disk.open(file), Mode.DURABLE_WRITES)) {
            opened.write(0, content);
        }
    }

    @Override
    public void sync(Path path) throws IOException {
        change();
        if (disk.sizes().containsKey(path)) {
            try (DiskFile opened = disk.open(path)) {
                opened.force();
            }
        } else {
            disk.syncDirectory(path);
        }
    }

    @Override
    public boolean exists(Path path) {
        return disk.exists(path);
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return disk.list(directory).stream().map(directory::resolve).toList();
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        if (!disk.exists(directory)) {
            change();
            disk.createDirectories(directory.resolveSibling(""));
            disk.createDirectory(directory);
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        change();
        disk.rename(from, to);
    }

    @Override
    public boolean delete(Path file) throws IOException {
        boolean exists = disk.exists(file);
        if (exists) {
            change();
            disk.delete(file);
        }
        return exists;
    }

    private final class Handle implements OpenFile {
        private final DiskFile file;
        private final Mode mode;

        Handle(DiskFile file, Mode mode) {
            this.file = file;
            this.mode = mode;
        }

        @Override
        public byte[] read(long position, int length) throws IOException {
            var bytes = ByteBuffer.allocate(length);
            if (file.read(position, bytes) < length) {
                throw new IOException("the file ends before byte " + (position + length));
            }
            return bytes.array();
        }

        @Override
        public void write(long position, byte[] bytes) throws IOException {
            change();
            file.write(position, ByteBuffer.wrap(bytes));
            if (mode == Mode.DURABLE_WRITES) {
                sync();
            }
        }

        @Override
        public void truncate(long length) throws IOException {
            change();
            file.truncate(length);
        }

        @Override
        public void sync() throws IOException {
            change();
            file.force();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
