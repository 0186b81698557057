package io.walrus.wal.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A file system, as far as a log needs one. Thread-safe.
 *
 * <p>What a crash of the machine may take: bytes written since the last force of their file, and
 * names created, renamed or removed since the last sync of their directory. What a crash of the
 * process takes: nothing that a call returned from.
 *
 * <p>Callers follow the rules of Windows on every system: they do not rename over an open file, and
 * do not delete or shorten a mapped one. Stream files are exempt from the second rule, because they
 * are only mapped where {@link #mappings} allows it.
 */
public interface Disk extends Closeable {
    /** The unit that a power cut leaves either written or as it was. */
    int SECTOR_BYTES = 512;

    /** The unit of direct I/O. */
    int BLOCK_BYTES = 4 << 10;

    /** Makes the directory and its missing parents, and syncs the parents of what was made. */
    void createDirectories(Path dir) throws IOException;

    /** Makes a directory in one that is there; durable after that one's sync. */
    void createDirectory(Path dir) throws IOException;

    /** The names in a directory, sorted; fails if it is not there. */
    List<String> list(Path dir) throws IOException;

    boolean exists(Path path);

    /**
     * Creates a file for reading and writing, with mode 0600 where files have modes; fails if it
     * exists.
     */
    DiskFile create(Path file) throws IOException;

    /** Opens a file that is there, for reading and writing. */
    DiskFile open(Path file) throws IOException;

    /** Opens a file that is there, for reading only: nothing about it changes. */
    DiskFile openReadOnly(Path file) throws IOException;

    /**
     * Opens a file that is there for direct I/O, which bypasses the page cache. Positions, lengths
     * and the addresses of buffers must be multiples of {@link #BLOCK_BYTES}. A write still needs a
     * force.
     *
     * @return empty if this disk or its file system has no direct I/O
     */
    default Optional<DiskFile> openDirect(Path file) {
        return Optional.empty();
    }

    /**
     * Gives a file another name in one step, replacing what has that name; durable after both
     * directories' sync.
     */
    void rename(Path from, Path to) throws IOException;

    /** Removes a file or an empty directory; durable after its directory's sync. */
    void delete(Path path) throws IOException;

    /** Makes all creations, renames and removals in a directory durable. */
    void syncDirectory(Path dir) throws IOException;

    /** Bytes that may still be written below a directory; the maximum if its size is unknown. */
    long availableBytes(Path dir) throws IOException;

    /**
     * Takes the one lock of a log's directory, for as long as the process lives or until it is
     * closed.
     *
     * @param file the lock file; created if it is missing, kept afterwards
     * @param holder a line that tells others who holds it
     * @throws HeldElsewhereException if another process, or another log of this one, holds it
     */
    Closeable lock(Path file, String holder) throws IOException;

    /**
     * Identifies the page cache that holds a directory's unsynced writes. If two calls return the
     * same id, even in different processes, no write was lost between them unless the device
     * failed.
     *
     * @return empty if this system cannot identify it
     */
    default OptionalLong pageCacheId(Path dir) {
        return OptionalLong.empty();
    }

    /** Whether two names that differ only in case may be the same file. */
    default boolean mayIgnoreCase() {
        return false;
    }

    /** Whether a file may have this name, which consists of {@code [A-Za-z0-9._-]}. */
    default boolean allowsName(String name) {
        return true;
    }

    /** Whether one thread can force many files at once, with {@link DiskFile#startForce}. */
    default boolean forcesTogether() {
        return false;
    }

    /** The mappings that count towards the same limit as those of this disk's files. */
    default Mappings mappings() {
        return ProcessMappings.ALL;
    }

    /** Work that opens files, and can be repeated if it has failed to. */
    interface Opening<T> {
        T run() throws IOException;
    }

    /**
     * Runs work whose failure would stop the log. The disk of an open log repeats it until a {@link
     * Shortage} of files has ended.
     */
    default <T> T awaitingFiles(Opening<T> work) throws IOException {
        return work.run();
    }

    /** Lets go of what all files share. They are closed before. */
    @Override
    default void close() {}

    /** The lock is held; the message is the holder's line. */
    final class HeldElsewhereException extends IOException {
        private static final long serialVersionUID = 1L;

        public HeldElsewhereException(String holder) {
            super(holder);
        }
    }
}
