package io.walrus.node.observe;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import java.util.List;

/**
 * Which replicas segments lack, by one view. A node that is away, draining or lagging is not
 * counted on: one more node that stops would leave too few.
 */
final class LiveReplicas {

    private final ClusterMetadata view;
    private final NodeStatus status;
    private final List<NodeMetadata> live;

    LiveReplicas(ClusterMetadata view, NodeStatus status) {
        this.status = status;
        this.view = view;
        this.live = status.liveNodes().stream().flatMap(node -> view.node(node).stream()).toList();
    }

    /** How many replicas the segment lacks. */
    int missing(TopicMetadata topic, SegmentMetadata segment) {
        boolean isOpen = segment.state() == SegmentState.OPEN;
        return missing(topic, segment, isOpen ? status.lagging(topic, segment) : List.of());
    }

    private int missing(TopicMetadata topic, SegmentMetadata segment, List<Integer> lagging) {
        if (segment.isSealedEmpty()) {
            return 0;
        }
        int held = 0;
        for (NodeMetadata node : live) {
            held += segment.isAt(node.id(), node.storeId()) && !lagging.contains(node.id()) ? 1 : 0;
        }
        return Math.max(0, view.replicasOf(topic) - held);
    }

    /** The sum over all topics. */
    ReplicaCounts count() {
        long segments = 0;
        long replicas = 0;
        long lost = 0;
        long lagging = 0;
        for (TopicMetadata topic : view.topics().values()) {
            for (SegmentMetadata segment : topic.segments()) {
                int missing = missing(topic, segment);
                if (missing > 0) {
                    segments++;
                    replicas += missing;
                    lost += segment.isLost(view) ? 1 : 0;
                    lagging += missing(topic, segment, List.of()) == 0 ? 1 : 0;
                }
            }
        }
        return new ReplicaCounts(segments, replicas, lost, lagging);
    }
}
