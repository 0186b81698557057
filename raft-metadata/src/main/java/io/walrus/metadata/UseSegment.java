package io.walrus.metadata;

import java.util.Objects;
import java.util.Optional;

/**
 * Records that an {@linkplain SegmentMetadata#isUnused() unused} segment is about to be written.
 * Its leader must see this command applied before it stores or sends an entry or a cursor position.
 * From then on, the segment can only end with a seal.
 *
 * @param segment the open segment
 * @param epoch the segment's epoch, which does not change
 */
public record UseSegment(SegmentId segment, long epoch)
        implements MetadataCommand.OfLaterLevels, MetadataCommand.OfSegments {

    public UseSegment {
        Objects.requireNonNull(segment, "segment");
    }

    @Override
    public Optional<String> about() {
        return Optional.of(segment.topic());
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.BATCHES;
    }
}
