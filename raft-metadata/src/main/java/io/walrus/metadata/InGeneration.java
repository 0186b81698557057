package io.walrus.metadata;

import java.util.Optional;

/**
 * Changes the replicas of a compacted segment. The command is refused if the segment has another
 * generation, so that a stale proposal cannot list a store that holds an old one. Without this
 * wrapper, a change applies only to a segment that is not compacted.
 *
 * @param change a {@link ChangeReplica}, {@link RestoreSegment} or {@link
 *     OperationsCommand.DropReplica}
 */
public record InGeneration(long generation, MetadataCommand change)
        implements MetadataCommand.OfSegments {

    public InGeneration {
        if (!(change instanceof ChangeReplica
                || change instanceof RestoreSegment
                || change instanceof OperationsCommand.DropReplica)) {
            throw new IllegalArgumentException("expected a change of replicas, got " + change);
        }
    }

    /** Wraps the change unless the generation is 0, which members of all releases understand. */
    public static MetadataCommand of(long generation, MetadataCommand change) {
        return generation == 0 ? change : new InGeneration(generation, change);
    }

    @Override
    public Optional<String> about() {
        return change.about();
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.RECOVERY;
    }
}
