package io.walrus.metadata.lease;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.LeaderRotation;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.TopicLeaders;
import io.walrus.metadata.TopicMetadata;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Shares the partitions of a failed or draining node among the others. A topic with several
 * partitions follows its own plan ({@link TopicLeaders}). The rest go to each node in turn,
 * starting with the one after their leader. Internal topics take separate turns, so that no node
 * gets only coordinators while another gets all the traffic.
 *
 * <p>Thread-safe; the lock guards the latest choices.
 */
public final class Successors {
    private record Choice(long partitionId, int node) {}

    private final Map<Boolean, Choice> latestByIsInternal = new HashMap<>();

    /** Returns a partition's next leader, which is its current one only if no other has room. */
    public synchronized OptionalInt choose(
            ClusterMetadata view, TopicMetadata partition, Collection<Integer> live) {
        int leader = partition.lastSegment().leaderNode();
        List<Integer> others =
                ReplicaPlacement.best(view, List.of(), live).stream()
                        .filter(node -> node != leader)
                        .toList();
        if (others.isEmpty() || TopicLeaders.appliesTo(partition)) {
            return LeaderRotation.successor(view, partition, live);
        }
        Choice latest = latestByIsInternal.get(partition.isInternal());
        // A node's only topic follows the ordinary rotation, however often the node is drained.
        int after =
                latest == null || latest.partitionId() == partition.id() ? leader : latest.node();
        int next = LeaderRotation.next(after, others).orElseThrow();
        latestByIsInternal.put(partition.isInternal(), new Choice(partition.id(), next));
        return OptionalInt.of(next);
    }
}
