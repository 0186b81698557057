package io.walrus.node.observe;

import io.walrus.metadata.CatalogCheckpoint;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.report.TopicState.Tiers;
import java.util.Optional;

/** Adds up how much of a topic is on the nodes and in the object store, from the metadata alone. */
public final class TopicTiers {
    private TopicTiers() {}

    /** Returns nothing for a partition that neither asks for tiering nor has objects. */
    public static Optional<Tiers> of(ClusterMetadata view, TopicMetadata partition) {
        String uploads = uploadsOf(view, partition);
        if (uploads.equals("off")
                && ((view.tiering().isEmpty() && !partition.firstSegment().isFromBackup())
                        || partition.segments().stream().allMatch(one -> one.remote().isEmpty()))) {
            return Optional.empty();
        }
        return partition.segments().stream()
                .map(segment -> ofSegment(view, partition, uploads, segment))
                .reduce(Tiers::plus);
    }

    private static String uploadsOf(ClusterMetadata view, TopicMetadata partition) {
        if (partition.isTiered()) {
            return view.tiering().isPresent() ? "on" : "no_store";
        }
        return TopicSettings.asksForUploads(partition.settings()) ? "compacted" : "off";
    }

    /**
     * A segment is pending from its rollover until another cluster can attach it. Some reports show
     * only bytes, so it counts as one byte while its size is unknown.
     */
    private static Tiers ofSegment(
            ClusterMetadata view,
            TopicMetadata partition,
            String uploads,
            SegmentMetadata segment) {
        boolean isLocal =
                segment.count().orElse(0) > 0 && !segment.isOffloaded() && !segment.isGivenUp();
        boolean isSealing = segment.state() == SegmentState.SEALING;
        boolean awaitsUpload =
                (isLocal || isSealing) && uploads.equals("on") && !segment.isUploaded();
        boolean isPending = awaitsUpload || CatalogCheckpoint.isUnlisted(view, partition, segment);
        long bytes = segment.size().map(SegmentSize::bytes).orElse(0L);
        return new Tiers(
                uploads,
                isLocal ? bytes : 0,
                segment.isUploaded() ? segment.remote().orElseThrow().bytes() : 0,
                isPending ? 1 : 0,
                isPending ? Math.max(1, bytes) : 0);
    }
}
