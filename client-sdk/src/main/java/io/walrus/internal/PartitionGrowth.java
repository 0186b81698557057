package io.walrus.internal;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partitioner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The numbers of partitions that a topic has had, and thus the partitions that a key has been in.
 *
 * <p>They follow from the ids. Partitions that one metadata command creates have consecutive ids,
 * and a command that adds some skips an id first. That holds for the topics of every release, and
 * restores keep it.
 *
 * @param counts in ascending order, ending with the current one
 */
public record PartitionGrowth(List<Integer> counts) {

    /** The end of a partition whose leader has yet to record it. */
    public static final long PENDING = -1;

    public PartitionGrowth {
        counts = List.copyOf(counts);
    }

    /**
     * Takes the ids of all partitions in order, as STATE lists them. It lists none for a single
     * partition.
     */
    public static PartitionGrowth of(List<Long> ids) {
        return of(
                Math.max(1, ids.size()),
                IntStream.range(0, ids.size())
                        .boxed()
                        .collect(Collectors.toMap(index -> index, ids::get)));
    }

    /**
     * Derives the numbers from the id of each partition. If one is missing, the topic may have
     * grown on either side of it.
     */
    public static PartitionGrowth of(int count, Map<Integer, Long> ids) {
        var counts = new ArrayList<Integer>();
        for (int index = 1; index < count; index++) {
            Long before = ids.get(index - 1);
            if (before == null || !Objects.equals(before + 1, ids.get(index))) {
                counts.add(index);
            }
        }
        counts.add(count);
        return new PartitionGrowth(counts);
    }

    public int count() {
        return counts.get(counts.size() - 1);
    }

    /**
     * Whether this partition was the first of some that were added, so that an id is skipped before
     * it.
     */
    public boolean grewAt(int partition) {
        return counts.contains(partition);
    }

    /**
     * Returns the ends of a partition that was saved when its topic had fewer partitions than it is
     * restored with. Its next leader then has to record the end of that growth.
     */
    public static SortedMap<Integer, Long> endsAfter(
            Map<Integer, Long> saved, int savedCount, int count) {
        var ends = new TreeMap<>(saved);
        if (count > savedCount && !ends.isEmpty() && !ends.containsValue(PENDING)) {
            ends.put(savedCount + 1, PENDING);
        }
        return ends;
    }

    /** Whether a key has belonged to a partition at any time. */
    public boolean hasBeenIn(int partition, byte[] key) {
        return counts.stream().anyMatch(count -> Partitioner.ofKey(key, count) == partition);
    }

    /** Where the partitions ended when their topic grew. */
    public interface Ends {
        /** Returns empty if an earlier release made the growth to this number of partitions. */
        OptionalLong endAt(int partition, int count);
    }

    /**
     * A time during which a key was in one partition. Its records have the topic offsets {@code
     * [start, end)}.
     *
     * @param count the last number of partitions during that time
     * @param end {@link Long#MAX_VALUE} unless the key returns to the partition. If it returns and
     *     no end is recorded, the range is empty, and that of the later stay has the records of
     *     both
     * @param recordedEnd where the partition ended when the key left it
     */
    public record Stay(int partition, int count, long start, long end, OptionalLong recordedEnd) {

        /** Returns a stay that covers a whole partition. */
        public static Stay throughout(int partition, int count) {
            return new Stay(partition, count, 0, Long.MAX_VALUE, OptionalLong.empty());
        }

        /** Whether the key has a later stay in the same partition. */
        public boolean returns() {
            return end != Long.MAX_VALUE;
        }

        /** Whether no offset separates its records from those of a later stay. */
        public boolean runsIntoLaterStay() {
            return returns() && recordedEnd.orElse(PENDING) == PENDING;
        }
    }

    /** Returns the stays of a key, oldest first. */
    public List<Stay> staysOf(Buffer key, Ends ends) {
        byte[] bytes = key.getBytes();
        List<Integer> visited =
                counts.stream().map(count -> Partitioner.ofKey(bytes, count)).toList();
        var starts = new HashMap<Integer, Long>();
        var stays = new ArrayList<Stay>();
        for (int at = 0; at < counts.size(); at++) {
            int partition = visited.get(at);
            boolean isCurrent = at + 1 == counts.size();
            if (isCurrent || visited.get(at + 1) != partition) {
                OptionalLong recorded =
                        isCurrent
                                ? OptionalLong.empty()
                                : ends.endAt(partition, counts.get(at + 1));
                long start = starts.getOrDefault(partition, 0L);
                long end =
                        visited.lastIndexOf(partition) > at
                                ? Math.max(start, recorded.orElse(start))
                                : Long.MAX_VALUE;
                starts.put(partition, end);
                stays.add(new Stay(partition, counts.get(at), start, end, recorded));
            }
        }
        return stays;
    }
}
