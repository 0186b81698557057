package io.walrus.metadata;

import java.util.OptionalLong;

/**
 * The places that share one segment number, and where their entries are stored. Unless compaction
 * has merged segments, a part is a whole segment.
 *
 * @param number the segment number in the places
 * @param segment the stored segment
 * @param start the offset in the stored segment of the place {@code (number, 0)}
 * @param count the number of offsets, including holes; empty until the segment is sealed
 */
public record SegmentPart(int number, SegmentMetadata segment, long start, OptionalLong count) {

    /** Returns the topic offset of the first place, or empty if it is not known yet. */
    public OptionalLong baseOffset() {
        OptionalLong base = segment.baseOffset();
        return base.isPresent() ? OptionalLong.of(base.getAsLong() + start) : base;
    }

    /**
     * Returns how far a place is into this part. A place with an earlier number is at its start.
     */
    public long offsetOf(CursorPosition place) {
        return place.segment() == number ? place.offset() : 0;
    }

    /** Returns the offset in the stored segment at which a read from that place begins. */
    public long storedOffsetOf(CursorPosition place) {
        return start + Math.min(offsetOf(place), count.orElse(Long.MAX_VALUE));
    }

    /** Returns whether the part is sealed, and has no offset at or after that place. */
    public boolean endsBy(CursorPosition place) {
        return count.isPresent() && offsetOf(place) >= count.getAsLong();
    }
}
