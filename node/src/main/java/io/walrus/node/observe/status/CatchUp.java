package io.walrus.node.observe.status;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.health.NodeCondition;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a node that has started has caught up, so that a rolling update may stop the next
 * one. Only replicas that the live nodes can still make count as missing. Otherwise, one dead node
 * would keep every node that restarts out of service.
 */
final class CatchUp {

    private CatchUp() {}

    /**
     * Returns what the node still waits for, or nothing if it has caught up; no I/O.
     *
     * @param nodes the condition of every member, including this node
     */
    static Optional<String> awaited(
            int self, List<NodeCondition> nodes, ClusterMetadata view, Set<Integer> liveNodes) {
        if (!liveNodes.contains(self)) {
            return Optional.of("this node does not count as live yet");
        }
        long segments = 0;
        for (NodeCondition node : nodes) {
            if (liveNodes.contains(node.id()) && !node.canWrite()) {
                return Optional.of("node %d does not answer or cannot write".formatted(node.id()));
            }
            segments += node.laggingSegments();
        }
        var replicas = new LiveReplicas(view, liveNodes, (topic, segment) -> List.of());
        for (TopicMetadata topic : view.topics().values()) {
            int wanted = view.replicasOf(topic);
            int beyondReach = Math.max(0, wanted - liveNodes.size());
            for (SegmentMetadata segment : topic.segments()) {
                int missing = replicas.missing(topic, segment, List.of());
                segments += beyondReach < missing && missing < wanted ? 1 : 0;
            }
        }
        return segments == 0
                ? Optional.empty()
                : Optional.of(
                        "replicas of %d segment%s are still being copied"
                                .formatted(segments, segments == 1 ? "" : "s"));
    }
}
