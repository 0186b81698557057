package io.walrus.node.segment;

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
import io.walrus.node.task.MaintainedPart;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Seals the segments whose nodes were all removed below {@link FeatureLevel#RECOVERY}, as empty.
 *
 * <p>Version 0.2.0 counts such a segment as empty without recording that, and has reported the
 * later offsets accordingly. An ordinary seal, which every release can apply, keeps those offsets
 * valid even if a node returns. The seal records no size, which tells a returning node to keep its
 * copy. Only the monitor's thread uses an instance.
 */
public final class AbandonedSegments implements MaintainedPart {
    private static final System.Logger LOG = System.getLogger(AbandonedSegments.class.getName());
    private static final int SEALS_PER_ROUND_MAX = 1_000;

    private final MetadataService metadata;
    private Set<Integer> lastMembers = Set.of();
    private boolean isDone;

    public AbandonedSegments(MetadataService metadata) {
        this.metadata = metadata;
    }

    /** Waits one round after a removal, in which the removing node can record the loss itself. */
    @Override
    public void monitor() {
        ClusterMetadata view = metadata.view();
        Set<Integer> before = lastMembers;
        lastMembers = view.nodes().keySet();
        if (!before.isEmpty() && !before.equals(lastMembers)) {
            isDone = false;
        } else if (!isDone && view.featureLevel() < FeatureLevel.RECOVERY) {
            List<MetadataCommand> seals =
                    view.topics().values().stream()
                            .flatMap(topic -> sealsOf(view, topic))
                            .limit(SEALS_PER_ROUND_MAX)
                            .toList();
            isDone = seals.isEmpty();
            if (!isDone) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "Sealing {0} segments as empty, because all their nodes were removed. One of them belongs to {1}",
                        Integer.toString(seals.size()),
                        seals.get(0).about().orElseThrow());
                seals.forEach(metadata::propose);
            }
        }
    }

    private static Stream<MetadataCommand> sealsOf(ClusterMetadata view, TopicMetadata topic) {
        return topic.segments().stream()
                .filter(segment -> Collections.disjoint(segment.replicas(), view.nodes().keySet()))
                .flatMap(segment -> emptySeal(view, topic, segment).stream());
    }

    /**
     * Returns the seal for a sealing segment that no member holds. An internal topic gets none,
     * because it needs no offsets and its loader would take the segment for one without changes.
     */
    public static Optional<MetadataCommand> emptySeal(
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
