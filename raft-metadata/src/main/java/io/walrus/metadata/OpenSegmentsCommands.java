package io.walrus.metadata;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.OpenSegmentsCommand.Move;
import io.walrus.metadata.OpenSegmentsCommand.TakeOver;
import io.walrus.metadata.OpenSegmentsCommand.UseSegments;
import java.util.Map;
import java.util.Optional;

/**
 * Applies the rules of {@link SegmentCommands} to each segment of an {@link OpenSegmentsCommand}.
 */
final class OpenSegmentsCommands {
    private OpenSegmentsCommands() {}

    /** A refused placement is the outcome only if no segment could be moved. */
    static Transition takeOver(ClusterMetadata state, TakeOver command) {
        Transition result = Commands.unchanged(state);
        boolean hasMoved = false;
        for (Move move : command.moves()) {
            for (Map.Entry<String, Long> named : move.epochs().entrySet()) {
                TopicMetadata topic = result.next().topics().get(named.getKey());
                if (topic != null
                        && isOpenAt(topic, named.getValue())
                        && topic.lastSegment().leaderNode() == command.nodeId()) {
                    result =
                            SegmentCommands.interrupt(
                                    result.next(), topic, Optional.of(move.next()));
                    hasMoved |= result.outcome().isApplied();
                }
            }
        }
        return hasMoved ? Commands.changed(result.next()) : result;
    }

    static Transition use(ClusterMetadata state, UseSegments command) {
        Transition result = Commands.unchanged(state);
        for (Map.Entry<String, Long> named : command.epochs().entrySet()) {
            TopicMetadata topic = state.topics().get(named.getKey());
            if (topic != null
                    && isOpenAt(topic, named.getValue())
                    && topic.lastSegment().isUnused()) {
                result = SegmentCommands.markUsed(result.next(), topic);
            }
        }
        return result;
    }

    private static boolean isOpenAt(TopicMetadata topic, long epoch) {
        SegmentMetadata last = topic.lastSegment();
        return last.state() == SegmentState.OPEN && last.epoch() == epoch;
    }
}
