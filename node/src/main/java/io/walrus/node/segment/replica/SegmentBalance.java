package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.Zones;
import io.walrus.node.task.DiskUsage;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * Decides which sealed segments one node takes from the others, and which extra replica goes.
 *
 * <p>The <i>fill</i> of a node is the size of its sealed segments, divided by that size plus its
 * free space. A segment moves from a node above the average fill to one below it, and only if the
 * receiver then stays well below the fill that the sender had. Every such move makes the cluster
 * more even, so the moves come to an end. A move for the sake of zones adds a zone to its segment,
 * and no move takes one away.
 *
 * <p>It does no I/O, and is not thread-safe: {@link #assume} changes the sums that it decides by.
 *
 * <p>It prefers a replica that shares its zone with another, and then the one on the fullest node.
 */
final class SegmentBalance {
    /** Nodes whose fills differ by less than this fraction count as even. */
    private static final double TOLERANCE = 0.1;

    private final ClusterMetadata view;
    private final int self;
    private final Set<Integer> live;
    private final Map<Integer, DiskUsage> disks;
    private final long slackBytes;
    private final ClusterLoad.Sums sums;
    private final Map<Integer, Long> assumed = new HashMap<>();
    private final int zoneCount;
    private final double averageFill;
    private final double zoneFill;

    /** This node and the others that are well below the average. */
    private final List<Integer> receivers;

    /**
     * @param disks the disks of the live nodes; a node whose disk is unknown takes no part
     */
    SegmentBalance(
            ClusterLoad.Sums sums,
            int self,
            Set<Integer> live,
            Map<Integer, DiskUsage> disks,
            long slackBytes) {
        this.sums = sums;
        this.view = sums.view();
        this.self = self;
        this.live = live;
        this.disks = disks;
        this.slackBytes = slackBytes;
        this.zoneCount = Zones.count(view, live);
        this.averageFill = fillOf(node -> true);
        this.zoneFill = fillOf(node -> Zones.areSame(view, node, self));
        this.receivers =
                live.stream()
                        .filter(
                                node ->
                                        node == self
                                                || (hasRoom(node, 0)
                                                        && fill(node)
                                                                < (1 - TOLERANCE) * averageFill))
                        .sorted()
                        .toList();
    }

    /** Whether any segment could move here. This does not look at the topics. */
    boolean mayReceive() {
        return hasRoomFor(0)
                && (sums.misplaced() > 0 || live.stream().anyMatch(node -> evensOut(node, 1)));
    }

    /** Estimates how much this node lacks to reach the average. */
    long deficitBytes() {
        return Math.max(
                0, (long) (Math.max(averageFill, zoneFill) * capacity(self)) - bytesOn(self));
    }

    /** Returns the node whose replica this node should take over, if any. */
    Optional<Integer> sourceOf(TopicMetadata topic, SegmentMetadata segment) {
        // A guessed size is good enough to see that there is work, but not to choose it.
        if (!ClusterLoad.isMovable(segment)
                || (segment.size().isEmpty() && view.featureLevel() >= FeatureLevel.OPERATIONS)) {
            return Optional.empty();
        }
        List<Integer> holders = segment.holders(view);
        long bytes = ClusterLoad.bytesOf(segment);
        if (holders.size() != view.replicasOf(topic)
                || holders.contains(self)
                || !live.containsAll(holders)
                || !hasRoomFor(bytes)) {
            return Optional.empty();
        }
        int zones = Zones.count(view, holders);
        boolean addsZone = zones < holders.size() && isChosenForZone(topic, segment, holders);
        return holders.stream()
                .filter(
                        node ->
                                addsZone
                                        ? zonesAfterMove(holders, node) > zones
                                        : evensOut(node, bytes)
                                                && zonesAfterMove(holders, node) >= zones)
                .max(Comparator.comparingDouble(this::fill));
    }

    /**
     * Whether it is this node's turn for a segment. The receivers divide the segments among
     * themselves, because all but one of the copies are wasted if several take the same one.
     */
    boolean hasTurn(TopicMetadata topic, SegmentMetadata segment) {
        long seed =
                31 * (1_000_003 * topic.id() + segment.number()) + segment.replicas().hashCode();
        return Zones.count(view, segment.replicas())
                        < Math.min(segment.replicas().size(), zoneCount)
                || receivers.get(new SplittableRandom(seed).nextInt(receivers.size())) == self;
    }

    /** The number of nodes that are looking for segments, including this one if it is live. */
    int receiverCount() {
        return receivers.size();
    }

    /** Returns the holder whose replica is the least useful. */
    int leastUseful(List<Integer> holders) {
        return Collections.max(
                holders,
                Comparator.<Integer>comparingInt(node -> Zones.count(view, without(holders, node)))
                        .thenComparing(node -> view.traitsOf(node).isNearlyFull())
                        .thenComparingDouble(this::fill));
    }

    /** Counts bytes that a node is about to gain, or to lose if they are negative. */
    void assume(int node, long bytes) {
        assumed.merge(node, bytes, Long::sum);
    }

    static List<Integer> without(List<Integer> nodes, int removed) {
        return nodes.stream().filter(node -> node != removed).toList();
    }

    /** All nodes come to the same choice, so that only one of them copies the segment. */
    private boolean isChosenForZone(
            TopicMetadata topic, SegmentMetadata segment, List<Integer> holders) {
        long bytes = ClusterLoad.bytesOf(segment);
        List<Integer> candidates =
                live.stream()
                        .filter(node -> Zones.isNew(view, node, holders) && hasRoom(node, bytes))
                        .sorted()
                        .toList();
        return !candidates.isEmpty()
                && candidates.get(Math.floorMod(topic.id() + segment.number(), candidates.size()))
                        == self;
    }

    private int zonesAfterMove(List<Integer> holders, int source) {
        List<Integer> staying = without(holders, source);
        return Zones.count(view, staying) + (Zones.isNew(view, self, staying) ? 1 : 0);
    }

    /**
     * A zone may have to hold more or less than the average, so its nodes also compare among
     * themselves.
     */
    private boolean evensOut(int source, long bytes) {
        if (!disks.containsKey(source)) {
            return false;
        }
        double level = Zones.areSame(view, source, self) ? zoneFill : averageFill;
        double sourceBytes = fill(source) * capacity(self);
        return fill(self) < level
                && level < fill(source)
                && sourceBytes - bytesOn(self) - bytes
                        > Math.max((double) slackBytes, TOLERANCE * sourceBytes);
    }

    private boolean hasRoomFor(long bytes) {
        return live.contains(self) && hasRoom(self, bytes + assumed.getOrDefault(self, 0L));
    }

    private boolean hasRoom(int node, long bytes) {
        DiskUsage disk = disks.get(node);
        return disk != null && disk.hasRoomFor(bytes) && !view.traitsOf(node).isNearlyFull();
    }

    private double fillOf(Predicate<Integer> which) {
        double bytes = 0;
        double capacity = 0;
        for (int node : live) {
            if (disks.containsKey(node) && which.test(node)) {
                bytes += bytesOn(node);
                capacity += capacity(node);
            }
        }
        return bytes / Math.max(1, capacity);
    }

    private double fill(int node) {
        return bytesOn(node) / capacity(node);
    }

    private long bytesOn(int node) {
        return sums.bytesOn(node) + assumed.getOrDefault(node, 0L);
    }

    private double capacity(int node) {
        DiskUsage disk = disks.get(node);
        return Math.max(1, (double) sums.bytesOn(node) + (disk == null ? 0 : disk.freeBytes()));
    }
}
