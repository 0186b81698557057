package io.walrus.metadata;

import java.util.Objects;

/**
 * The first entry that trimming has left in a partition.
 *
 * @param offset its topic offset
 * @param place its place, which may be inside a segment or at its end
 */
public record TrimPoint(long offset, CursorPosition place) {

    public TrimPoint {
        Objects.requireNonNull(place, "place");
        if (offset < place.offset()) {
            throw new IllegalArgumentException(
                    "the entry at %s must have a topic offset of at least %d, got %d"
                            .formatted(place, place.offset(), offset));
        }
    }
}
