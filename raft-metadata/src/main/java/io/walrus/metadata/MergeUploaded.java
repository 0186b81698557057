package io.walrus.metadata;

import java.util.Objects;
import java.util.Optional;

/**
 * Merges the replicas of uploaded segments and folds their objects, in one step of a running pass.
 * The new segment has both replicas and a manifest, so its entries never lack either kind of copy,
 * and none is uploaded twice.
 */
public record MergeUploaded(CompactionCommand.PublishCompacted merge, FoldCommand.Fold fold)
        implements MetadataCommand {
    public MergeUploaded {
        Objects.requireNonNull(merge, "merge");
        Objects.requireNonNull(fold, "fold");
        if (!merge.topic().equals(fold.segment().topic())
                || !merge.inputs().equals(fold.inputs())
                || !merge.compacted().isMergeOnly()) {
            throw new IllegalArgumentException(
                    "expected a merge without compaction and a fold of the same segments");
        }
    }

    /** Returns whether a segment can be an input. The first input must also have entries. */
    public static boolean accepts(TopicMetadata topic, SegmentMetadata segment) {
        return !segment.isOffloaded() && FoldCommands.canBeListed(topic, segment);
    }

    @Override
    public Optional<String> about() {
        return fold.about();
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.RESILIENCE;
    }
}
