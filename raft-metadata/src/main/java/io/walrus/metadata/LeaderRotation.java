package io.walrus.metadata;

import java.util.Collection;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * Chooses leaders in round-robin order of node id among the live nodes. These pure functions are
 * called by the proposer of a command, never by {@code apply}.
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
     * Returns the leader for the first segment of a new topic, which is the next node after the
     * first leader of the newest topic.
     */
    public static OptionalInt initial(ClusterMetadata view, Collection<Integer> live) {
        return next(view, view.lastInitialLeader(), live);
    }
}
