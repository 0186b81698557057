package io.walrus.metadata;

import java.util.Collections;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What reads by key need to know about a partition. It is {@link #NONE} below {@link
 * FeatureLevel#INTEGRITY}.
 *
 * @param growthEnds the topic offset at which the partition ended when its topic gained partitions,
 *     by the new number of partitions. An entry also stands for the later growths up to the next
 *     entry. The last one is {@link #PENDING} until the leader has reported the end. Growths before
 *     the first entry were not recorded
 * @param isIndexed whether the replicas keep their key indexes up to date
 * @param indexDrops how often an operator has dropped the key index
 */
public record KeyMetadata(SortedMap<Integer, Long> growthEnds, boolean isIndexed, long indexDrops) {

    /** The end of a partition whose leader may not know of the growth yet. */
    public static final long PENDING = -1;

    /** The state of a partition that has never been read by key, in a topic that never grew. */
    public static final KeyMetadata NONE = of(Map.of());

    public KeyMetadata {
        growthEnds =
                growthEnds.isEmpty()
                        ? Collections.emptySortedMap()
                        : Collections.unmodifiableSortedMap(new TreeMap<>(growthEnds));
    }

    /** Returns the state of a partition that has these ends, and no index. */
    public static KeyMetadata of(Map<Integer, Long> growthEnds) {
        return new KeyMetadata(new TreeMap<>(growthEnds), false, 0);
    }

    /** Returns the lowest number of partitions for which the leader has yet to report the end. */
    public OptionalInt pendingGrowth() {
        return !growthEnds.isEmpty() && growthEnds.getOrDefault(growthEnds.lastKey(), 0L) == PENDING
                ? OptionalInt.of(growthEnds.lastKey())
                : OptionalInt.empty();
    }

    /** Returns the state of a copy of the partition that ends at this offset. */
    public KeyMetadata cutAt(long endOffset) {
        var ends = new TreeMap<>(growthEnds);
        ends.replaceAll((partitions, end) -> Math.min(end, endOffset));
        return withEnds(ends);
    }

    /** Returns the state after the topic has grown to this many partitions. */
    KeyMetadata grownTo(int partitions) {
        if (pendingGrowth().isPresent()) {
            return this;
        }
        var ends = new TreeMap<>(growthEnds);
        ends.put(partitions, PENDING);
        return withEnds(ends);
    }

    /** An end that repeats the previous one needs no entry, so idle partitions stay small. */
    KeyMetadata endingAt(long end) {
        var ends = new TreeMap<>(growthEnds);
        int pending = ends.pollLastEntry().getKey();
        if (ends.isEmpty() || ends.lastEntry().getValue() != end) {
            ends.put(pending, end);
        }
        return withEnds(ends);
    }

    KeyMetadata indexed() {
        return new KeyMetadata(growthEnds, true, indexDrops);
    }

    KeyMetadata withoutIndex() {
        return new KeyMetadata(growthEnds, false, indexDrops + 1);
    }

    private KeyMetadata withEnds(SortedMap<Integer, Long> ends) {
        return new KeyMetadata(ends, isIndexed, indexDrops);
    }
}
