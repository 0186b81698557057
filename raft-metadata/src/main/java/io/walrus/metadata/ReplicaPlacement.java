package io.walrus.metadata;

import io.walrus.metadata.MetadataCommand.Placement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * Chooses the replicas of a new segment: its leader and the live nodes that follow it in rotation.
 * These pure functions are called by the proposer of a command, never by {@code apply}.
 */
public final class ReplicaPlacement {
    private ReplicaPlacement() {}

    /** Returns the placement for the next segment of a topic. */
    public static Placement next(
            ClusterMetadata view, TopicMetadata topic, int leader, Collection<Integer> live) {
        // The last leader may be the one that failed, while others are only late with their leases.
        var spares = new TreeSet<>(view.nodes().keySet());
        spares.remove(topic.lastSegment().leaderNode());
        return of(view, view.replicasOf(topic), leader, live, spares);
    }

    /**
     * Returns the placement for the first segment of a new topic.
     *
     * @param asked the requested number of replicas, or 0 for the cluster default
     */
    public static Placement first(
            ClusterMetadata view, int asked, int leader, Collection<Integer> live) {
        return of(view, view.replicasOf(asked), leader, live, List.of());
    }

    /**
     * Returns the placements for the first segments of new partitions, whose leaders follow each
     * other in rotation.
     *
     * @param asked the requested number of replicas, or 0 for the cluster default
     * @param leader the leader of the first of them
     */
    public static List<Placement> spread(
            ClusterMetadata view, int asked, int leader, int count, Collection<Integer> live) {
        List<Placement> placements = new ArrayList<>(count);
        for (int next = leader;
                placements.size() < count;
                next = LeaderRotation.next(next, live).orElse(leader)) {
            placements.add(first(view, asked, next, live));
        }
        return placements;
    }

    /**
     * Where too few nodes live, members that may come back fill up to two: nothing is acknowledged
     * before one of them has.
     *
     * @param spares the members to prefer for that
     */
    private static Placement of(
            ClusterMetadata view,
            int wanted,
            int leader,
            Collection<Integer> live,
            Collection<Integer> spares) {
        List<Integer> replicas = new ArrayList<>(List.of(leader));
        add(replicas, wanted, live);
        add(replicas, Math.min(2, wanted), view.draining());
        add(replicas, Math.min(2, wanted), spares);
        add(replicas, Math.min(2, wanted), view.nodes().keySet());
        return new Placement(leader, replicas);
    }

    private static void add(List<Integer> replicas, int upTo, Collection<Integer> from) {
        TreeSet<Integer> left = new TreeSet<>(from);
        replicas.forEach(left::remove);
        while (replicas.size() < upTo && !left.isEmpty()) {
            OptionalInt next = LeaderRotation.next(replicas.get(replicas.size() - 1), left);
            replicas.add(next.getAsInt());
            left.remove(next.getAsInt());
        }
    }
}
