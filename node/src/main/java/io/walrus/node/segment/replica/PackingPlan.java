package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.replica.PackingStatus.State;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a replica does next about a segment that it has not compressed. Each replica decides for
 * itself from what the others report. If two disagree, both compress, which costs only time.
 */
sealed interface PackingPlan {

    /** How long a replica waits for each one that is before it in the order, but has not begun. */
    long TURN_MILLIS = 10_000;

    /** It compresses the segment itself. */
    record Pack() implements PackingPlan {}

    /**
     * It asks again later.
     *
     * @param hasBegun whether another replica is compressing the segment
     * @param expectsBlocks whether it is worth hashing its own entries in the meantime
     */
    record Wait(boolean hasBegun, boolean expectsBlocks) implements PackingPlan {
        static final Wait FOR_START = new Wait(false, false);
    }

    /**
     * How long this node has waited.
     *
     * @param totalMillis since it first asked
     * @param begunMillis since it first found another replica at work, or 0
     */
    record Waited(long totalMillis, long begunMillis) {}

    record Copy(int source, PackingStatus status) implements PackingPlan {}

    /**
     * Returns the order in which the replicas are expected to compress a segment. It rotates, so
     * that they share even the work of one partition. The uploader of a tiered segment comes first,
     * because it waits for the blocks. Nodes that are down or drained come last.
     */
    static List<Integer> orderOf(
            ClusterMetadata view, TopicMetadata topic, SegmentMetadata segment, Set<Integer> live) {
        var order = new ArrayList<>(segment.holders(view));
        if (!topic.isTiered() && !order.isEmpty()) {
            Collections.sort(order);
            Collections.rotate(order, Math.floorMod(topic.id() + segment.number(), order.size()));
        }
        order.sort(Comparator.comparing(node -> !live.contains(node)));
        return order;
    }

    /**
     * Prefers finished blocks, then a replica that is at work or has its turn first.
     *
     * @param others the reports of the other replicas whose blocks would suit this node
     * @param packingMillis the longest time that a healthy node needs to compress the segment
     */
    static PackingPlan choose(
            int self,
            List<Integer> order,
            Map<Integer, PackingStatus> others,
            Waited waited,
            long packingMillis) {
        int queuedBefore = 0;
        PackingPlan plan = new Pack();
        for (int node : order) {
            PackingStatus status = others.getOrDefault(node, PackingStatus.NONE);
            if (status.state() == State.PACKED) {
                return new Copy(node, status);
            }
            if (status.state() == State.PACKING
                    && waited.begunMillis() < TURN_MILLIS + packingMillis) {
                plan = new Wait(true, status.isCompressible());
            }
            if (status.state() == State.QUEUED && order.indexOf(node) < order.indexOf(self)) {
                queuedBefore++;
            }
        }
        return plan instanceof Pack && waited.totalMillis() < queuedBefore * TURN_MILLIS
                ? Wait.FOR_START
                : plan;
    }
}
