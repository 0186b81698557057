package io.walrus.metadata;

/**
 * The position of a cursor, which identifies the next entry to deliver.
 *
 * @param segment the segment number, starting at 1
 * @param offset the zero-based offset within the segment; equal to the segment's entry count when
 *     all its entries have been read
 */
public record CursorPosition(int segment, long offset) implements Comparable<CursorPosition> {
    /** The position of the first entry of a topic. */
    public static final CursorPosition START = new CursorPosition(1, 0);

    public CursorPosition {
        if (segment < 1 || offset < 0) {
            throw new IllegalArgumentException(
                    "a cursor must have segment >= 1 and offset >= 0, got "
                            + segment
                            + ", "
                            + offset);
        }
    }

    /**
     * Returns this position, or the end of the given segment if this position is beyond it. Unless
     * every append is synced, a cursor can survive a power failure in which the entries before it
     * are lost.
     */
    public CursorPosition within(int number, long count) {
        return segment == number && offset > count ? new CursorPosition(number, count) : this;
    }

    @Override
    public String toString() {
        return segment + ":" + offset;
    }

    @Override
    public int compareTo(CursorPosition other) {
        int bySegment = Integer.compare(segment, other.segment);
        return bySegment != 0 ? bySegment : Long.compare(offset, other.offset);
    }
}
