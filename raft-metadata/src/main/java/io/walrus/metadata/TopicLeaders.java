package io.walrus.metadata;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Spreads the leaders of a topic's partitions evenly over the nodes, with as few changes as
 * possible. Immutable, and never used by {@code apply}.
 *
 * <p>Several nodes move partitions of one topic at the same time, each by its own view. They do not
 * overshoot, because a move that follows the plan leaves the rest of the plan unchanged.
 *
 * <p>A plan covers one block of consecutive partitions, so that its cost does not grow with the
 * topic. Every block but the last divides evenly among the nodes, so the whole topic is even too.
 */
public final class TopicLeaders {
    private static final int BLOCK_PARTITIONS_MIN = 64;

    private final int firstPartition;
    private final List<Integer> current = new ArrayList<>();
    private final Map<Integer, Integer> counts = new HashMap<>();
    private final List<Integer> planned;

    private TopicLeaders(ClusterMetadata view, TopicMetadata partition, List<Integer> nodes) {
        int blockSize = nodes.size() * ((BLOCK_PARTITIONS_MIN - 1) / nodes.size() + 1);
        firstPartition = partition.partition() / blockSize * blockSize;
        int end = Math.min(partition.partitions(), firstPartition + blockSize);
        String topic = partition.topicName();
        for (int index = firstPartition; index < end; index++) {
            TopicMetadata sibling = view.topic(TopicName.ofPartition(topic, index)).orElseThrow();
            current.add(sibling.lastSegment().leaderNode());
        }
        current.forEach(leader -> counts.merge(leader, 1, Integer::sum));
        // Different topics leave their remainders to different nodes.
        Collections.rotate(nodes, topic.hashCode());
        planned = plan(quotas(nodes));
    }

    /**
     * Returns the plan for the block that contains a partition of the view.
     *
     * @param nodes the nodes that may lead; at least one
     */
    public static TopicLeaders around(
            ClusterMetadata view, TopicMetadata partition, Collection<Integer> nodes) {
        return new TopicLeaders(view, partition, new ArrayList<>(new TreeSet<>(nodes)));
    }

    /** Returns whether a partition's leader depends on those of other partitions. */
    public static boolean appliesTo(TopicMetadata partition) {
        return partition.partitions() > 1 && !partition.isInternal();
    }

    /** Returns whether a partition of the same topic is in this block. */
    public boolean covers(TopicMetadata partition) {
        int index = partition.partition() - firstPartition;
        return 0 <= index && index < current.size();
    }

    /** Returns the node that should lead a partition, which may be its current leader. */
    public int leaderOf(TopicMetadata partition) {
        return planned.get(partition.partition() - firstPartition);
    }

    /** Returns whether the topic stays as even if one node passes one partition to the other. */
    public boolean allowsMove(int from, int to) {
        return countOf(from) > countOf(to);
    }

    boolean isEven() {
        return planned.equals(current);
    }

    /** Returns whether its leader leads no later partition of the block. */
    boolean isLastOfItsLeader(TopicMetadata partition) {
        int index = partition.partition() - firstPartition;
        return current.lastIndexOf(current.get(index)) == index;
    }

    /** The remainder goes first to the nodes that already have more than their share. */
    private Map<Integer, Integer> quotas(List<Integer> nodes) {
        int share = current.size() / nodes.size();
        List<Integer> ranked = new ArrayList<>(nodes);
        ranked.sort(
                (one, other) -> Boolean.compare(countOf(one) <= share, countOf(other) <= share));
        Map<Integer, Integer> quotas = new LinkedHashMap<>();
        nodes.forEach(node -> quotas.put(node, share));
        ranked.subList(0, current.size() % nodes.size())
                .forEach(node -> quotas.put(node, share + 1));
        return quotas;
    }

    /** Each node keeps its first partitions, and the others fill the vacancies in order. */
    private List<Integer> plan(Map<Integer, Integer> quotas) {
        List<Integer> vacancies = new ArrayList<>();
        quotas.forEach(
                (node, quota) ->
                        vacancies.addAll(
                                Collections.nCopies(Math.max(0, quota - countOf(node)), node)));
        Map<Integer, Integer> seen = new HashMap<>();
        List<Integer> leaders = new ArrayList<>();
        int filled = 0;
        for (int leader : current) {
            boolean stays = seen.merge(leader, 1, Integer::sum) <= quotas.getOrDefault(leader, 0);
            leaders.add(stays ? leader : vacancies.get(filled++));
        }
        return leaders;
    }

    private int countOf(int node) {
        return counts.getOrDefault(node, 0);
    }
}
