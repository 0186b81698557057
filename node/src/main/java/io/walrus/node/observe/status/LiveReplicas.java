package io.walrus.node.observe.status;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Which replicas segments lack, by one view. A node that is away, draining or lagging is not
 * counted on: one more node that stops would leave too few. A node that is drained only because it
 * is slow does count.
 */
public final class LiveReplicas {

    private final ClusterMetadata view;
    private final BiFunction<TopicMetadata, SegmentMetadata, List<Integer>> followers;
    private final Set<Integer> live;

    public LiveReplicas(ClusterMetadata view, NodeStatus status) {
        this(view, status.replicaNodes(), status::lagging);
    }

    /**
     * @param followers returns the followers that lag in an open segment
     */
    LiveReplicas(
            ClusterMetadata view,
            Set<Integer> liveNodes,
            BiFunction<TopicMetadata, SegmentMetadata, List<Integer>> followers) {
        this.followers = followers;
        this.view = view;
        this.live = liveNodes;
    }

    /** How many replicas the segment lacks. */
    public int missing(TopicMetadata topic, SegmentMetadata segment) {
        boolean isOpen = segment.state() == SegmentState.OPEN;
        return missing(topic, segment, isOpen ? followers.apply(topic, segment) : List.of());
    }

    int missing(TopicMetadata topic, SegmentMetadata segment, List<Integer> lagging) {
        if (segment.isSealedEmpty() || segment.isGivenUp() || segment.isOffloaded()) {
            return 0;
        }
        int held = 0;
        for (int node : segment.liveHolders(view, live)) {
            held += lagging.contains(node) ? 0 : 1;
        }
        return Math.max(0, view.replicasOf(topic) - held);
    }

    /** The sum over all topics. */
    ReplicaCounts count(NodeStatus status) {
        ReplicaCounts known = status.topicCounts().replicas();
        long replicas = known.replicas();
        long lagging = 0;
        for (StoredSegment open : status.laggingSegments()) {
            TopicMetadata topic = open.topic().knownIn(view).orElse(null);
            SegmentMetadata segment = open.knownIn(view).orElse(null);
            if (topic != null && segment != null) {
                int counted = missing(topic, segment, List.of());
                int missing = missing(topic, segment);
                replicas += missing - counted;
                lagging += counted == 0 && missing > 0 ? 1 : 0;
            }
        }
        return new ReplicaCounts(known.segments() + lagging, replicas, known.lost(), lagging);
    }
}
