package io.walrus.client;

/**
 * The location of an existing or future entry in a topic.
 *
 * @param segment the segment number, starting at 1
 * @param offset the offset in the segment, starting at 0
 */
public record Place(int segment, long offset) implements Comparable<Place> {

    /** The first place of every topic. */
    public static final Place FIRST = new Place(1, 0);

    /**
     * Creates a place.
     *
     * @throws IllegalArgumentException if the segment is less than 1 or the offset is negative
     */
    public Place {
        if (segment < 1 || offset < 0) {
            throw new IllegalArgumentException(
                    "a place must have a segment of at least 1 and an offset of at least 0, got "
                            + segment
                            + ":"
                            + offset);
        }
    }

    @Override
    public int compareTo(Place other) {
        int bySegment = Integer.compare(segment, other.segment);
        return bySegment != 0 ? bySegment : Long.compare(offset, other.offset);
    }

    @Override
    public String toString() {
        return segment + ":" + offset;
    }
}
