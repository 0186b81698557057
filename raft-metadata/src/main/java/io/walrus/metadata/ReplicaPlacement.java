package io.walrus.metadata;

import io.walrus.metadata.MetadataCommand.Placement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses the replicas of a new segment: its leader and the live nodes that follow it in rotation.
 * Nodes with room come first, and among them those in a zone that has no replica yet. These pure
 * functions are called by the proposer of a command, never by {@code apply}.
 */
public final class ReplicaPlacement {
    private ReplicaPlacement() {}

    /** Returns the placement for the next segment of a topic. */
    public static Placement next(
            ClusterMetadata view, TopicMetadata topic, int leader, Collection<Integer> live) {
        // The last leader may be the one that failed, while others are only late with their leases.
        var spares = new TreeSet<>(view.nodes().keySet());
        spares.remove(topic.lastSegment().leaderNode());
        return of(view, view.replicasOf(topic), leader, live, spares, seed(view, topic.id()));
    }

    /** Adds slow nodes to a placement that lacks replicas, as long as the rest remain a quorum. */
    public static Placement filledUp(Placement placed, int wanted, Collection<Integer> slow) {
        List<Integer> replicas = new ArrayList<>(placed.replicas());
        add(replicas, Math.min(wanted, 2 * replicas.size() - 1), slow);
        return new Placement(placed.leader(), replicas);
    }

    /**
     * Returns the placement for the first segment of a new topic.
     *
     * @param asked the requested number of replicas, or 0 for the cluster default
     */
    public static Placement first(
            ClusterMetadata view, int asked, int leader, Collection<Integer> live) {
        return of(view, view.replicasOf(asked), leader, live, List.of(), seed(view, 0));
    }

    /**
     * Returns the placement for a segment that a restore copies in many requests. It stays the same
     * while the live nodes and their traits do, whatever else changes in the cluster.
     *
     * @param asked the requested number of replicas, or 0 for the cluster default
     * @param live at least one node
     * @param seed distinguishes the segments of a restore
     */
    public static Placement restored(
            ClusterMetadata view, int asked, Collection<Integer> live, int seed) {
        List<Integer> leaders = withRoom(view, new TreeSet<>(live));
        int leader = leaders.get(Math.floorMod(seed, leaders.size()));
        return of(view, view.replicasOf(asked), leader, live, List.of(), seed);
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
        return spread(view, asked, leader, count, live, List.of());
    }

    /**
     * Returns the placements for partitions that are added to a topic. The rotation skips the nodes
     * that lead more of the topic than others.
     *
     * @param leader the node at which the rotation starts
     * @param existing the partitions that the topic has
     */
    public static List<Placement> spread(
            ClusterMetadata view,
            int asked,
            int leader,
            int count,
            Collection<Integer> live,
            List<TopicMetadata> existing) {
        Map<Integer, Integer> led = new TreeMap<>();
        withRoom(view, live.isEmpty() ? List.of(leader) : live).forEach(node -> led.put(node, 0));
        existing.forEach(
                one -> led.computeIfPresent(one.lastSegment().leaderNode(), (node, n) -> n + 1));
        List<Placement> placements = new ArrayList<>(count);
        int next = leader - 1;
        while (placements.size() < count) {
            int fewest = Collections.min(led.values());
            List<Integer> due = preferring(led.keySet(), node -> led.get(node) == fewest);
            next = LeaderRotation.next(next, due).orElseThrow();
            led.put(next, fewest + 1);
            long seed = seed(view, placements.size());
            placements.add(of(view, view.replicasOf(asked), next, live, List.of(), seed));
        }
        return placements;
    }

    /**
     * Returns the placement on nodes that a client has chosen, or empty if none of them is live.
     * The first live one leads, and is listed first as in every placement.
     */
    public static Optional<Placement> assigned(List<Integer> nodes, Collection<Integer> live) {
        return nodes.stream()
                .filter(live::contains)
                .findFirst()
                .map(
                        leader ->
                                new Placement(
                                        leader,
                                        Stream.concat(Stream.of(leader), nodes.stream())
                                                .distinct()
                                                .toList()));
    }

    /**
     * Returns the best of the candidates for one more replica of a segment, in their order. A full
     * disk is worse than a shared zone, because it stops the replica at once.
     */
    public static List<Integer> best(
            ClusterMetadata view, Collection<Integer> holders, Collection<Integer> candidates) {
        return preferring(withRoom(view, candidates), node -> Zones.isNew(view, node, holders));
    }

    static List<Integer> withRoom(ClusterMetadata view, Collection<Integer> nodes) {
        return preferring(nodes, node -> !view.traitsOf(node).isNearlyFull());
    }

    private static List<Integer> preferring(Collection<Integer> nodes, Predicate<Integer> isGood) {
        List<Integer> good = nodes.stream().filter(isGood).toList();
        return good.isEmpty() ? List.copyOf(nodes) : good;
    }

    /** The salt distinguishes the segments that are placed by the same view. */
    private static long seed(ClusterMetadata view, long salt) {
        return 31 * view.version() + salt;
    }

    /**
     * Where too few nodes live, members that may come back fill up to two: nothing is acknowledged
     * before one of them has.
     *
     * @param spares the members to prefer for that
     * @param seed chooses among the nodes of a zone
     */
    private static Placement of(
            ClusterMetadata view,
            int wanted,
            int leader,
            Collection<Integer> live,
            Collection<Integer> spares,
            long seed) {
        List<Integer> replicas = new ArrayList<>(List.of(leader));
        if (view.traits().isEmpty()) {
            add(replicas, wanted, live);
        } else {
            addByTraits(view, replicas, wanted, live, new SplittableRandom(seed));
        }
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

    /**
     * The rotation chooses the zone. It would always reach the same node of that zone first, so the
     * node is drawn at random.
     */
    private static void addByTraits(
            ClusterMetadata view,
            List<Integer> replicas,
            int upTo,
            Collection<Integer> live,
            SplittableRandom random) {
        TreeSet<Integer> left = new TreeSet<>(live);
        replicas.forEach(left::remove);
        while (replicas.size() < upTo && !left.isEmpty()) {
            List<Integer> best = best(view, replicas, left);
            int next = LeaderRotation.next(replicas.get(replicas.size() - 1), best).orElseThrow();
            List<Integer> zone =
                    best.stream().filter(node -> Zones.areSame(view, node, next)).toList();
            Integer chosen = zone.get(random.nextInt(zone.size()));
            replicas.add(chosen);
            left.remove(chosen);
        }
    }
}
