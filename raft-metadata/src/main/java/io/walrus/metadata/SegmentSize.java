package io.walrus.metadata;

/**
 * The size and age of a segment's entries.
 *
 * @param entries how many can be read
 * @param bytes the disk space that one replica takes
 * @param oldestMillis when the first one was appended, in milliseconds since 1970; 0 without any
 * @param newestMillis when the last one was appended; 0 without any
 */
public record SegmentSize(long entries, long bytes, long oldestMillis, long newestMillis) {

    /** The size of a segment without entries. */
    public static final SegmentSize EMPTY = new SegmentSize(0, 0, 0, 0);
}
