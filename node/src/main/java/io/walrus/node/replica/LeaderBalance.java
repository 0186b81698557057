package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.Zones;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.StoredSegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which open segments one node hands over: as many as it takes for all nodes to lead about
 * the same number of partitions, and those whose replicas could span more zones. Pure.
 */
final class LeaderBalance {
    /** An open segment, and the node that should lead the topic next. */
    record Handover(StoredSegment segment, int successor) {}

    private LeaderBalance() {}

    /**
     * Returns the successors for the partitions that this node has too many. Every node works out
     * the transfers of the whole cluster and takes its own, so that together they do not overshoot.
     */
    static List<Integer> successors(ClusterLoad.Sums sums, int self, Set<Integer> live) {
        var led = new TreeMap<Integer, Long>();
        ReplicaPlacement.best(sums.view(), List.of(), live)
                .forEach(node -> led.put(node, sums.led().getOrDefault(node, 0L)));
        List<Integer> successors = new ArrayList<>();
        while (!led.isEmpty()) {
            Map.Entry<Integer, Long> most =
                    Collections.max(led.entrySet(), Map.Entry.comparingByValue());
            Map.Entry<Integer, Long> fewest =
                    Collections.min(led.entrySet(), Map.Entry.comparingByValue());
            if (most.getValue() - fewest.getValue() <= Math.max(1, most.getValue() / 10)) {
                break;
            }
            if (most.getKey() == self) {
                successors.add(fewest.getKey());
            }
            led.merge(most.getKey(), -1L, Long::sum);
            led.merge(fewest.getKey(), 1L, Long::sum);
        }
        return successors;
    }

    /**
     * Chooses at most {@code countMax} segments. Idle topics go first, because no client notices
     * their handover.
     *
     * @param hasWriter whether the segment's writer is open on this node
     */
    static List<Handover> choose(
            ClusterMetadata view,
            LeaseHolder self,
            Set<Integer> live,
            List<Integer> successors,
            Predicate<StoredSegment> hasWriter,
            int countMax) {
        List<StoredSegment> idle = new ArrayList<>();
        List<StoredSegment> active = new ArrayList<>();
        Map<StoredSegment, Integer> chosen = new LinkedHashMap<>();
        for (TopicMetadata topic : view.topics().values()) {
            SegmentMetadata open = topic.lastSegment();
            if (open.state() != SegmentState.OPEN || !self.opened(open)) {
                continue;
            }
            StoredSegment segment = StoredSegment.of(topic, open.number());
            if (chosen.size() < countMax && couldSpanMoreZones(view, topic, live)) {
                chosen.put(segment, self.nodeId());
            } else if (!topic.isInternal()) {
                (hasWriter.test(segment) ? active : idle).add(segment);
            }
        }
        Iterator<Integer> next = successors.iterator();
        Stream.concat(idle.stream(), active.stream())
                .limit(Math.min(successors.size(), countMax - chosen.size()))
                .forEachOrdered(segment -> chosen.put(segment, next.next()));
        return chosen.entrySet().stream()
                .map(one -> new Handover(one.getKey(), one.getValue()))
                .toList();
    }

    private static boolean couldSpanMoreZones(
            ClusterMetadata view, TopicMetadata topic, Set<Integer> live) {
        SegmentMetadata open = topic.lastSegment();
        int zones = Zones.count(view, open.replicas());
        return zones < open.replicas().size()
                && zones
                        < Zones.count(
                                view,
                                ReplicaPlacement.next(view, topic, open.leaderNode(), live)
                                        .replicas());
    }
}
