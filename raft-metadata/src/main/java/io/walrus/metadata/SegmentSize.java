package io.walrus.metadata;

/**
 * The size and age of a segment's entries.
 *
 * @param entries the number of offsets, which includes the holes of a compacted segment
 * @param bytes the disk space used by one replica
 * @param oldestMillis when the first entry was appended, in milliseconds since the epoch; 0 if
 *     there are no entries
 * @param newestMillis when the last entry was appended; 0 if there are no entries
 */
public record SegmentSize(long entries, long bytes, long oldestMillis, long newestMillis) {

    /** The size of a segment without entries. */
    public static final SegmentSize EMPTY = new SegmentSize(0, 0, 0, 0);
}
