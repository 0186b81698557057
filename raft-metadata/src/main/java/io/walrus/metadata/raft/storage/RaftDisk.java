package io.walrus.metadata.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The file operations of the Raft log and the vote. Tests and the cluster simulation replace them.
 * Every method blocks.
 */
public interface RaftDisk {
    /** The unit that a disk writes whole or not at all, which is a documented requirement. */
    int SECTOR_BYTES = 512;

    /** An open file. Not thread-safe. An interrupt of the calling thread does not close it. */
    interface OpenFile extends Closeable {
        byte[] read(long position, int length) throws IOException;

        /** The bytes are durable at once only if the mode is {@link Mode#DURABLE_WRITES}. */
        void write(long position, byte[] bytes) throws IOException;

        void truncate(long length) throws IOException;

        /** Makes the bytes and the length durable. */
        void sync() throws IOException;
    }

    /** The modes that allow writes create a missing file. */
    enum Mode {
        READ,
        WRITE,
        DURABLE_WRITES
    }

    OpenFile open(Path file, Mode mode) throws IOException;

    byte[] read(Path file) throws IOException;

    /** Creates or empties a file, writes it and syncs it. It does not sync the name. */
    void write(Path file, byte[] content) throws IOException;

    /** Overwrites the start of an existing file, and syncs the data. */
    void overwrite(Path file, byte[] content) throws IOException;

    /** Syncs a file, or the names in a directory. */
    void sync(Path path) throws IOException;

    boolean exists(Path path);

    List<Path> list(Path directory) throws IOException;

    /** Creates a directory that only its owner can read, unless it exists. */
    void createDirectory(Path directory) throws IOException;

    /** Renames atomically, and replaces an existing file. */
    void rename(Path from, Path to) throws IOException;

    /** Returns whether the file existed. */
    boolean delete(Path file) throws IOException;

    /** After a crash the file has its old or its new content. Durable when it returns. */
    default void replace(Path file, byte[] content) throws IOException {
        Path fresh = file.resolveSibling(file.getFileName() + ".new");
        write(fresh, content);
        rename(fresh, file);
        sync(file.toAbsolutePath().resolveSibling(""));
    }
}
