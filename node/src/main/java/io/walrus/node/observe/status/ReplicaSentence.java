package io.walrus.node.observe.status;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.storage.copy.SegmentCopy;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** How the replicas stand, in words. Pure. */
public final class ReplicaSentence {

    private static final int COPIES_SHOWN = 3;

    private ReplicaSentence() {}

    /** For the console: whether all is there, and what is being done. */
    public static String of(NodeStatus node) {
        ReplicaCounts counts = node.replicaCounts();
        String text =
                counts.segments() == 0
                        ? "All entries have their replicas."
                        : tooFew(counts) + copying(node.copying()) + ".";
        return text + adviceFor(node.view()).map(advice -> " " + advice).orElse("");
    }

    /** How many segments have too few replicas. */
    static String tooFew(ReplicaCounts counts) {
        String lost = counts.lost() == 0 ? "" : " (" + counts.lost() + " lost)";
        return counts.segments() == 1
                ? "1 segment has too few replicas" + lost
                : counts.segments() + " segments have too few replicas" + lost;
    }

    private static String copying(List<SegmentCopy> copies) {
        return copies.isEmpty()
                ? ""
                : ", copying "
                        + copies.stream()
                                .limit(COPIES_SHOWN)
                                .map(ReplicaSentence::progress)
                                .collect(Collectors.joining(", "))
                        + " to this node";
    }

    private static String progress(SegmentCopy copy) {
        return "segment %d of %s (%d of %d entries)"
                .formatted(
                        copy.segment().number(),
                        copy.segment().topic().name(),
                        copy.copied(),
                        copy.entries());
    }

    /**
     * What to do in a cluster that an earlier release founded: it keeps one replica until somebody
     * decides otherwise. Empty where nothing is to be done.
     */
    public static Optional<String> adviceFor(ClusterMetadata view) {
        boolean wasDecided = view.featureLevel() >= FeatureLevel.REPLICAS;
        return view.replicationFactor() > 1 || view.nodes().size() < 2 || wasDecided
                ? Optional.empty()
                : Optional.of(
                        "Each segment is stored on only one node and is lost if that node's disk"
                                + " fails. Run 'walrus cluster replicas 3' to keep three copies, or"
                                + " 'walrus cluster replicas 1' to confirm that one is enough.");
    }
}
