package io.walrus.metadata;

import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * Chooses leaders in round-robin order of node id among the live nodes, as far as that keeps each
 * topic even ({@link TopicLeaders}). These pure functions are called by the proposer of a command,
 * never by {@code apply}.
 */
public final class LeaderRotation {
    private LeaderRotation() {}

    /**
     * Returns the live node with the next higher id, wrapping around after the highest, or empty if
     * no node is live.
     */
    public static OptionalInt next(int after, Collection<Integer> live) {
        TreeSet<Integer> sorted = new TreeSet<>(live);
        if (sorted.isEmpty()) {
            return OptionalInt.empty();
        }
        Integer higher = sorted.higher(after);
        return OptionalInt.of(higher != null ? higher : sorted.first());
    }

    /** As {@link #next(int, Collection)}, but skips nodes that are nearly full unless all are. */
    public static OptionalInt next(ClusterMetadata view, int after, Collection<Integer> live) {
        return next(after, ReplicaPlacement.withRoom(view, live));
    }

    /**
     * Returns the leader of a partition's next segment when its current leader is able to continue.
     * In an even topic, a node passes only one partition on, and only to the next node if that
     * leads fewer. No two partitions that roll over together can then choose the same node.
     */
    public static OptionalInt atRollover(
            ClusterMetadata view, TopicMetadata partition, Collection<Integer> live) {
        int leader = partition.lastSegment().leaderNode();
        OptionalInt next = next(view, leader, live);
        if (next.isEmpty() || !TopicLeaders.appliesTo(partition)) {
            return next;
        }
        var plan = TopicLeaders.around(view, partition, ReplicaPlacement.withRoom(view, live));
        boolean rotates =
                plan.isEven()
                        && plan.isLastOfItsLeader(partition)
                        && plan.allowsMove(leader, next.getAsInt());
        return rotates ? next : OptionalInt.of(plan.leaderOf(partition));
    }

    /**
     * Returns the node that takes a partition over from its leader. This is the leader itself only
     * if no other live node has room.
     */
    public static OptionalInt successor(
            ClusterMetadata view, TopicMetadata partition, Collection<Integer> live) {
        int leader = partition.lastSegment().leaderNode();
        List<Integer> others =
                ReplicaPlacement.withRoom(view, live).stream()
                        .filter(node -> node != leader)
                        .toList();
        return others.isEmpty() || !TopicLeaders.appliesTo(partition)
                ? next(view, leader, live)
                : OptionalInt.of(TopicLeaders.around(view, partition, others).leaderOf(partition));
    }

    /**
     * Returns the leader for the first segment of a new topic, which is the next node after the
     * first leader of the newest topic.
     */
    public static OptionalInt initial(ClusterMetadata view, Collection<Integer> live) {
        return next(view, view.lastInitialLeader(), live);
    }
}
