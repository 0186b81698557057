package io.walrus.wal.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file. Thread-safe; positions are bytes from its start; an interrupt of the caller changes
 * nothing.
 */
public interface DiskFile extends Closeable {

    /**
     * Writes all of {@code bytes} at a position; the file grows if need be. A short write is
     * continued or fails.
     */
    void write(long position, ByteBuffer bytes) throws IOException;

    /**
     * As {@link #write}, then {@link #force()}; with one request to the system where the disk has
     * one for both.
     */
    default void writeAndForce(long position, ByteBuffer bytes) throws IOException {
        write(position, bytes);
        force();
    }

    /**
     * Fills {@code bytes} from a position, as far as the file goes; returns how many were read, 0
     * at the end.
     */
    int read(long position, ByteBuffer bytes) throws IOException;

    long size() throws IOException;

    /** Cuts the file to a size, or makes it longer by a hole that reads as zeros. */
    void truncate(long size) throws IOException;

    /**
     * Maps {@code [0, bytes)} for writing. The caller closes the region. The file must be as long.
     * A part of it must have been filled before it is written through the mapping, because a hole
     * faults there on a full disk.
     */
    MappedRegion map(long bytes) throws IOException;

    /** Maps {@code [0, bytes)} for reading. The caller closes the region. */
    MappedRegion mapReadOnly(long bytes) throws IOException;

    /**
     * Makes everything written to the file durable, through mappings too. A failure is final: never
     * try again.
     */
    void force() throws IOException;

    /**
     * Makes a range of a region that {@link #map} gave durable, and the file at least so long;
     * whatever is before or behind it may stay in memory. Fails as {@link #force} does.
     */
    void force(MappedRegion region, int from, int to) throws IOException;

    /** The same for a range that was written without a mapping. */
    default void force(int from, int to) throws IOException {
        MappedRegion region;
        try {
            region = map(to);
        } catch (IOException refused) {
            if (!Shortage.ofEither(refused)) {
                throw refused;
            }
            force();
            return;
        }
        try (region) {
            force(region, from, to);
        }
    }

    /**
     * Begins what {@link #force(int, int)} does; the calling thread waits for it later. The file is
     * not closed before. Only a disk that {@link Disk#forcesTogether} does it meanwhile.
     */
    default Forcing startForce(int from, int to) throws IOException {
        force(from, to);
        return () -> {};
    }

    /** A force that has begun. */
    interface Forcing {

        /** Returns when it is done; fails as {@link DiskFile#force()} does. Once. */
        void await() throws IOException;
    }
}
