package io.walrus.node.task;

import java.io.File;
import java.nio.file.Path;

/**
 * The disk of one node.
 *
 * @param storedBytes the size of the node's log
 * @param freeBytes how much more the node may write
 * @param totalBytes the size of the file system; 0 if it is unknown
 * @param logicalBytes the size that the log would have without compression
 */
public record DiskUsage(long storedBytes, long freeBytes, long totalBytes, long logicalBytes) {
    /** A tenth of a very large disk is more than anyone wants to keep unused. */
    private static final long RESERVE_BYTES_MAX = 20L << 30;

    /** The disk of a node that has compressed nothing. */
    public DiskUsage(long storedBytes, long freeBytes, long totalBytes) {
        this(storedBytes, freeBytes, totalBytes, storedBytes);
    }

    /** Returns this disk, on which compression has saved that many bytes. */
    public DiskUsage withSaved(long bytes) {
        return new DiskUsage(storedBytes, freeBytes, totalBytes, storedBytes + bytes);
    }

    /** Measures the file system that holds a directory. This may block. */
    public static DiskUsage of(Path directory, long storedBytes) {
        File file = directory.toFile();
        return new DiskUsage(storedBytes, file.getUsableSpace(), file.getTotalSpace());
    }

    /**
     * Whether new segments should avoid this disk. It needs half as much again as the reserve to
     * leave that state, so that it does not change with every segment.
     */
    public boolean isNearlyFull(boolean wasNearlyFull) {
        long reserve = Math.min(totalBytes / 10, RESERVE_BYTES_MAX);
        return freeBytes < (wasNearlyFull ? reserve + reserve / 2 : reserve);
    }

    /** Whether the disk can take that much more and still be well clear of nearly full. */
    public boolean hasRoomFor(long bytes) {
        return bytes <= freeBytes
                && !new DiskUsage(storedBytes, freeBytes - bytes, totalBytes).isNearlyFull(true);
    }
}
