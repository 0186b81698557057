package io.walrus.node.operation.group;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;

/**
 * The place of an entry as one number, which rises along the topic: the segment in the upper 31
 * bits, the offset in the lower 32.
 */
final class PackedPlace {

    static final long OFFSET_MAX = 0xFFFF_FFFFL;

    private PackedPlace() {}

    static long of(int segment, long offset) {
        if (offset > OFFSET_MAX) {
            throw tooLarge(offset);
        }
        return (long) segment << Integer.SIZE | offset;
    }

    static long of(CursorPosition place) {
        return of(place.segment(), place.offset());
    }

    static RefusedException tooLarge(long offset) {
        return new RefusedException(
                ErrorCode.BAD_REQUEST,
                "a group supports offsets up to %d within a segment, got %d"
                        .formatted(OFFSET_MAX, offset));
    }

    static CursorPosition position(long place) {
        return new CursorPosition(segment(place), offset(place));
    }

    static int segment(long place) {
        return (int) (place >>> Integer.SIZE);
    }

    static long offset(long place) {
        return place & OFFSET_MAX;
    }
}
