package io.walrus.node.adapter.kafka.api;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The replicas of a partition as Kafka's clients see them.
 *
 * <p>Tools take the length of the list for the replication factor, and some recreate a topic whose
 * factor looks wrong. The list therefore has the length that the topic wants, even if its newest
 * segment was placed while a node was down, or before the factor changed.
 *
 * @param all the replicas of the newest segment, followed by members that could take a missing one
 * @param inSync those that are live and hold the newest segment
 * @param offline those that are down or draining
 */
public record PartitionReplicas(List<Integer> all, List<Integer> inSync, List<Integer> offline) {

    public static PartitionReplicas of(
            ClusterMetadata view, TopicMetadata partition, Set<Integer> live) {
        SegmentMetadata newest = partition.lastSegment();
        int wanted = view.replicasOf(partition);
        List<Integer> inSync = newest.liveHolders(view, live);
        Set<Integer> members = view.nodes().keySet();
        var all = new ArrayList<>(newest.replicas());
        all.retainAll(members);
        // The leader is first, and stays. Of the others, those that are out of sync go first.
        for (int i = all.size() - 1; i > 0 && all.size() > wanted; i--) {
            if (!inSync.contains(all.get(i))) {
                all.remove(/* index */ i);
            }
        }
        if (all.size() < wanted) {
            all.addAll(
                    members.stream()
                            .filter(id -> !all.contains(id))
                            .sorted(Comparator.comparing(id -> !live.contains(id)))
                            .toList());
        }
        List<Integer> listed = List.copyOf(all.subList(0, wanted));
        return new PartitionReplicas(
                listed,
                listed.stream().filter(inSync::contains).toList(),
                listed.stream().filter(id -> !live.contains(id)).toList());
    }

    public List<Integer> online() {
        return all.stream().filter(id -> !offline.contains(id)).toList();
    }

    /**
     * Returns one replica for each copy that the least replicated segment lacks and can get now. As
     * in Kafka, a replica that is merely down is not being added.
     */
    public List<Integer> adding(ClusterMetadata view, TopicMetadata partition) {
        List<Integer> most = List.of();
        for (SegmentMetadata segment : partition.segments()) {
            List<Integer> holders = segment.holders(view);
            int lacking = all.size() - holders.size();
            // Without a holder, the segment is offloaded or lost.
            if (lacking > most.size() && !holders.isEmpty() && !segment.isSealedEmpty()) {
                List<Integer> takers =
                        online().stream()
                                .filter(id -> !holders.contains(id))
                                .limit(lacking)
                                .toList();
                most = takers.size() > most.size() ? takers : most;
            }
        }
        return most;
    }
}
