package io.walrus.metadata;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.internal.InternalCommands;
import java.util.Comparator;
import java.util.List;

/** The rules for giving up segments that no member can supply. */
final class LossCommands {
    private LossCommands() {}

    static Transition giveUp(ClusterMetadata state, GiveUpSegment command) {
        SegmentId id = command.segment();
        TopicMetadata topic = TopicCommands.topicWithId(state, id.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, id.topic());
        }
        if (state.nodes().isEmpty()) {
            return Commands.refused(state, RefusalCode.UNKNOWN_NODE, "a member", "none");
        }
        TopicMetadata next = givenUp(state, topic, id.number(), command.isSkipped());
        return next.equals(topic)
                ? Commands.unchanged(state)
                : Commands.changed(state.withTopic(next));
    }

    static Transition giveUpTail(ClusterMetadata state, InternalCommands.GiveUpTail command) {
        SegmentId id = command.segment();
        TopicMetadata topic = TopicCommands.topicWithId(state, id.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, id.topic());
        }
        return topic.segment(id.number())
                .filter(segment -> segment.state() == SegmentState.SEALING)
                .filter(segment -> segment.loss() == Loss.NONE)
                .map(segment -> SegmentCommands.replaced(topic, segment.withLoss(Loss.TAIL)))
                .map(next -> Commands.changed(state.withTopic(next)))
                .orElseGet(() -> Commands.unchanged(state));
    }

    /**
     * Gives up the segments that needed a node which has just been removed. Only a forced removal
     * has any. Below {@link FeatureLevel#RECOVERY}, they merely become missing.
     */
    static ClusterMetadata afterRemoval(
            ClusterMetadata before, NodeMetadata removed, ClusterMetadata after) {
        if (after.featureLevel() < FeatureLevel.RECOVERY || after.nodes().isEmpty()) {
            return after;
        }
        ClusterMetadata state = after;
        for (SegmentId id : before.onlyAt(removed.id(), removed.storeId())) {
            TopicMetadata topic = state.topic(id.topic()).orElseThrow();
            state = state.withTopic(givenUp(state, topic, id.number(), false));
        }
        return state;
    }

    private static TopicMetadata givenUp(
            ClusterMetadata state, TopicMetadata topic, int number, boolean isSkipped) {
        SegmentMetadata segment = topic.segment(number).orElse(null);
        if (segment == null || !segment.isLost(state) || segment.loss() == Loss.SKIPPED) {
            return topic;
        }
        if (segment.awaitsDivision(state)) {
            return topic;
        }
        if (!segment.holders(state).isEmpty()) {
            return SegmentCommands.replaced(topic, segment.withLoss(Loss.TAIL));
        }
        if (segment.remote().filter(RemoteCopy::awaitsUnfolding).isPresent()) {
            // Only the replicas are given up, since readers must not skip the intact pieces.
            return SegmentCommands.replaced(topic, segment.withoutReplicas());
        }
        long count = segment.count().orElse(0);
        // Nobody follows an internal topic with GET or READ.
        Loss loss = isSkipped || topic.isInternal() ? Loss.SKIPPED : Loss.GIVEN_UP;
        SegmentMetadata sealed =
                segment.count().isPresent() ? segment : segment.sealed(0, List.of());
        TopicMetadata next =
                SegmentCommands.replaced(topic, sealed.withLoss(loss))
                        .withCursor(topic.cursor().within(number, count));
        return number == topic.lastSegment().number()
                ? SegmentCommands.opened(state, next, anyMembers(state, topic), false)
                : next;
    }

    /** A takeover moves the segment if its leader turns out to be down. */
    private static Placement anyMembers(ClusterMetadata state, TopicMetadata topic) {
        List<Integer> members =
                state.nodes().keySet().stream()
                        .sorted(Comparator.comparing(state::isDraining))
                        .limit(state.replicasOf(topic))
                        .toList();
        return new Placement(members.get(0), members);
    }
}
