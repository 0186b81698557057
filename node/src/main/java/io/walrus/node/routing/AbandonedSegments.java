package io.walrus.node.routing;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Seals the segments whose nodes were all removed below {@link FeatureLevel#RECOVERY}, as empty.
 *
 * <p>Version 0.2.0 counts such a segment as empty without recording that, and has reported the
 * later offsets accordingly. An ordinary seal, which every release can apply, keeps those offsets
 * valid even if a node returns. Only the monitor's thread uses an instance.
 */
final class AbandonedSegments {
    private static final int SEALS_PER_ROUND_MAX = 1_000;

    private final MetadataService metadata;
    private Optional<Set<Integer>> lastMembers = Optional.empty();
    private boolean isDone;

    AbandonedSegments(MetadataService metadata) {
        this.metadata = metadata;
    }

    /** Waits one round after a removal, in which the removing node can record the loss itself. */
    void monitor() {
        ClusterMetadata view = metadata.view();
        Set<Integer> members = view.nodes().keySet();
        boolean hasChanged = lastMembers.filter(last -> !last.equals(members)).isPresent();
        lastMembers = Optional.of(members);
        if (hasChanged) {
            isDone = false;
        } else if (!isDone && view.featureLevel() < FeatureLevel.RECOVERY) {
            List<MetadataCommand> seals =
                    view.topics().values().stream()
                            .flatMap(
                                    topic ->
                                            topic.segments().stream()
                                                    .filter(
                                                            segment ->
                                                                    segment.replicas().stream()
                                                                            .noneMatch(
                                                                                    members
                                                                                            ::contains))
                                                    .flatMap(
                                                            segment ->
                                                                    emptySeal(view, topic, segment)
                                                                            .stream()))
                            .limit(SEALS_PER_ROUND_MAX)
                            .toList();
            seals.forEach(metadata::propose);
            isDone = seals.isEmpty();
        }
    }

    /**
     * Returns the seal for a sealing segment that no member holds. An internal topic gets none,
     * because it needs no offsets and its loader would take the segment for one without changes.
     */
    static Optional<MetadataCommand> emptySeal(
            ClusterMetadata view, TopicMetadata topic, SegmentMetadata segment) {
        if (topic.isInternal()
                || segment.state() != SegmentState.SEALING
                || segment.number() == topic.lastSegment().number()
                || !segment.holders(view).isEmpty()) {
            return Optional.empty();
        }
        var id = new SegmentId(topic.name(), segment.number());
        String store = segment.copies().get(0).storeId();
        List<Replica> holders =
                view.nodes().values().stream()
                        .limit(segment.ackQuorum())
                        .map(node -> new Replica(node.id(), node.storeId()))
                        .toList();
        return Optional.of(
                segment.isReplicated()
                        ? new MetadataCommand.SealReplicated(
                                id,
                                segment.epoch(),
                                store,
                                0,
                                CursorPosition.START,
                                Optional.empty(),
                                holders)
                        : new MetadataCommand.CompleteSeal(
                                id,
                                segment.epoch(),
                                store,
                                0,
                                CursorPosition.START,
                                Optional.empty()));
    }
}
