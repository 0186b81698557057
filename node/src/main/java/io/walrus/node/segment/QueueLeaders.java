package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.LeaderRotation;
import io.walrus.metadata.TopicLeaders;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Puts the coordinator of a queue on the leader of its partition, where consumers send their takes.
 * Entries then reach them without passing through a second node. A busy coordinator rolls over
 * regularly, so it follows a partition that has moved.
 *
 * <p>A topic with one partition is left out, because all of its groups would load the same node.
 */
public final class QueueLeaders {

    private QueueLeaders() {}

    /** Returns the node for the next segment of a topic, or empty if the rotation should choose. */
    public static OptionalInt preferred(ClusterMetadata view, String topic, Set<Integer> live) {
        return view.topicOfGroup(topic)
                .filter(TopicLeaders::appliesTo)
                .map(
                        partition ->
                                LeaderRotation.next(
                                        view, partition.lastSegment().leaderNode() - 1, live))
                .orElse(OptionalInt.empty());
    }
}
