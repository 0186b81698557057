package io.walrus.node.observe.status;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.observe.ChangedTopics;
import io.walrus.node.observe.TopicTiers;
import io.walrus.report.TopicState.Tiers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Keeps the sums over all topics that reports and metrics show. It counts only the topics that have
 * changed since the last report, unless the nodes have changed. Thread-safe.
 */
public final class TopicCensus {

    /**
     * The sums for one view. Only the replicas include internal topics.
     *
     * @param ledByNode the number of partitions whose open segment each node leads
     * @param replicas without the followers that lag
     */
    public record Counts(
            long topics,
            long partitions,
            Map<Integer, Long> ledByNode,
            ReplicaCounts replicas,
            Tiers tiers) {

        public long ledBy(int node) {
            return ledByNode.getOrDefault(node, 0L);
        }
    }

    private static final Tiers NO_TIERS = new Tiers("", 0, 0, 0, 0);

    private final ChangedTopics changes = new ChangedTopics();
    private final Map<Integer, Long> ledByNode = new HashMap<>();
    private ClusterMetadata counted = ClusterMetadata.EMPTY;

    /** Everything other than a topic itself on which its missing replicas depend. */
    private List<Object> conditions = List.of();

    private long topics;
    private long partitions;
    private long shortSegments;
    private long missingReplicas;
    private long lostSegments;
    private Tiers tiers = NO_TIERS;

    /** Notes which topics have changed. Without these calls, each new view is compared in full. */
    public void onChange(ViewChange change) {
        changes.onChange(change);
    }

    /** Returns the sums for the node's current view. */
    public Counts count(NodeStatus status) {
        return count(status::view, status::replicaNodes);
    }

    /** The same; the view is read under the lock, so that the views never go back. */
    public synchronized Counts count(
            Supplier<ClusterMetadata> views, Supplier<Set<Integer>> nodes) {
        ClusterMetadata view = views.get();
        Set<Integer> liveNodes = Set.copyOf(nodes.get());
        var live = new LiveReplicas(view, liveNodes, (topic, segment) -> List.of());
        List<Object> now =
                List.of(
                        liveNodes,
                        view.nodes(),
                        view.draining(),
                        view.replicationFactor(),
                        view.featureLevel(),
                        view.tiering().map(Tiering::owner));
        if (now.equals(conditions)) {
            for (String name : changes.between(counted, view)) {
                counted.topic(name).ifPresent(old -> add(old, -1, view, live));
                view.topic(name).ifPresent(topic -> add(topic, 1, view, live));
            }
        } else {
            topics = partitions = shortSegments = missingReplicas = lostSegments = 0;
            ledByNode.clear();
            tiers = NO_TIERS;
            view.topics().values().forEach(topic -> add(topic, 1, view, live));
        }
        counted = view;
        conditions = now;
        return new Counts(
                topics,
                partitions,
                Map.copyOf(ledByNode),
                new ReplicaCounts(shortSegments, missingReplicas, lostSegments, 0),
                tiers);
    }

    private void addTiers(Tiers sizes, long sign) {
        tiers =
                tiers.plus(
                        new Tiers(
                                "",
                                sign * sizes.localBytes(),
                                sign * sizes.remoteBytes(),
                                sign * sizes.pendingSegments(),
                                sign * sizes.pendingBytes()));
    }

    private void add(TopicMetadata topic, long sign, ClusterMetadata view, LiveReplicas live) {
        for (SegmentMetadata segment : topic.segments()) {
            int missing = live.missing(topic, segment, List.of());
            if (missing > 0) {
                shortSegments += sign;
                missingReplicas += sign * missing;
            }
            if ((missing > 0 || segment.isOffloaded()) && segment.isMissing(view)) {
                lostSegments += sign;
            }
        }
        if (!topic.isInternal()) {
            partitions += sign;
            TopicTiers.of(view, topic).ifPresent(sizes -> addTiers(sizes, sign));
            topics += topic.partition() == 0 ? sign : 0;
            if (topic.lastSegment().state() == SegmentState.OPEN) {
                ledByNode.merge(topic.lastSegment().leaderNode(), sign, Long::sum);
            }
        }
    }
}
