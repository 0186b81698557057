package io.walrus.metadata;

import java.util.Objects;
import java.util.Optional;

/**
 * Records that an operator has accepted the loss of a {@linkplain SegmentMetadata#isMissing
 * missing} segment. The command changes nothing if the segment has become available again.
 *
 * <p>An unsealed segment of which a replica remains is then sealed with that replica's entries
 * ({@link Loss#TAIL}). Without a replica, it is sealed as empty. A sealed segment keeps its count.
 *
 * @param isSkipped whether the result is {@link Loss#SKIPPED} instead of {@link Loss#GIVEN_UP}
 */
public record GiveUpSegment(SegmentId segment, long topicId, boolean isSkipped)
        implements MetadataCommand.OfSegments {

    public GiveUpSegment {
        Objects.requireNonNull(segment, "segment");
    }

    @Override
    public Optional<String> about() {
        return Optional.of(segment.topic());
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.RECOVERY;
    }
}
