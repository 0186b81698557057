package io.walrus.node.segment.compaction;

import io.walrus.metadata.CompactionCommand.PublishCompacted;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** What the {@link Cleaner} needs from tiering to merge uploaded segments that stay local. */
public interface UploadedSegments {
    /** Returns which segments of a tiered partition may be merged now. */
    Predicate<SegmentMetadata> mergeableIn(TopicMetadata topic);

    /** Writes the manifest of a run's objects, and publishes it together with the merge. */
    CompletionStage<Void> publish(
            TopicMetadata topic, List<SegmentMetadata> run, PublishCompacted merge);
}
