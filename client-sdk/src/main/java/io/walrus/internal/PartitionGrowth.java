package io.walrus.internal;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partitioner;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
     * A time during which a key was in one partition.
     *
     * @param count the last number of partitions during that time
     * @param leftAt the next number, or 0 if the key is still there
     */
    public record Stay(int partition, int count, int leftAt) {}

    /** Returns the stays of a key, oldest first. */
    public List<Stay> staysOf(Buffer key) {
        var stays = new ArrayList<Stay>();
        for (int at = 0; at < counts.size(); at++) {
            int partition = Partitioner.ofKey(key, counts.get(at));
            int next = at + 1 < counts.size() ? counts.get(at + 1) : 0;
            if (next == 0 || Partitioner.ofKey(key, next) != partition) {
                stays.add(new Stay(partition, counts.get(at), next));
            }
        }
        return stays;
    }
}
