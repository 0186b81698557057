package io.walrus.node.segment.retention;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.CompactionState.Mark;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ClusterClock;
import java.util.ArrayList;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Lets segments age that a wrong clock has dated in the future. Such a segment is at least as old
 * as every later segment, and as the moment when this node first saw it. The latter also holds for
 * a pass of compaction. Thread-safe.
 */
public final class FutureDates {

    private static final int PASSES_MAX = 16;

    private final ClusterClock clock;

    /** The monotonic time when each was first seen. */
    private final Map<StoredSegment, Long> seenMillis = new ConcurrentHashMap<>();

    /** The same for the passes of each compacted partition, by the offset that they cleaned. */
    private final Map<StoredTopic, NavigableMap<Long, Long>> seenPasses = new ConcurrentHashMap<>();

    public FutureDates(ClusterClock clock) {
        this.clock = clock;
    }

    /** Returns the sizes, with the latest possible time in place of each future one. */
    public Map<Integer, SegmentSize> corrected(
            TopicMetadata topic, Map<Integer, SegmentSize> sizes) {
        long now = clock.earliestMillis();
        long monotonic = clock.monotonicMillis();
        var corrected = new TreeMap<>(sizes);
        long laterMillis = now;
        for (Map.Entry<Integer, SegmentSize> one : corrected.descendingMap().entrySet()) {
            SegmentSize size = one.getValue();
            StoredSegment segment = StoredSegment.of(topic, one.getKey());
            boolean isSealed = topic.segment(one.getKey()).orElseThrow().count().isPresent();
            if (isSealed && size.newestMillis() > now + ClusterClock.TOLERANCE_MILLIS) {
                seenMillis.putIfAbsent(segment, monotonic);
            }
            Long seen = seenMillis.get(segment);
            long newest = size.newestMillis();
            if (seen != null) {
                newest = Math.min(newest, Math.min(laterMillis, now - (monotonic - seen)));
                one.setValue(
                        new SegmentSize(
                                size.entries(),
                                size.bytes(),
                                Math.min(size.oldestMillis(), newest),
                                newest));
            }
            if (size.entries() > 0) {
                laterMillis = Math.min(laterMillis, newest);
            }
        }
        return corrected;
    }

    /**
     * Returns the passes of a partition's compaction, with the latest possible time of those that
     * are dated in the future. Later passes inherit such a date, and would keep every tombstone.
     */
    public CompactionState correctedPasses(TopicMetadata topic) {
        CompactionState passes = topic.compaction().orElse(CompactionState.NONE);
        long now = clock.earliestMillis();
        long monotonic = clock.monotonicMillis();
        if (passes.marks().stream()
                .allMatch(mark -> mark.millis() <= now + ClusterClock.TOLERANCE_MILLIS)) {
            seenPasses.remove(StoredTopic.of(topic));
            return passes;
        }
        var marks = new ArrayList<>(passes.marks());
        marks.add(new Mark(passes.cleanedOffset(), now));
        NavigableMap<Long, Long> seen =
                seenPasses.computeIfAbsent(
                        StoredTopic.of(topic), first -> new ConcurrentSkipListMap<>());
        long keptMillis = TopicSettings.tombstoneMillis(topic.settings());
        seen.descendingMap().entrySet().stream()
                .filter(pass -> monotonic - pass.getValue() >= keptMillis)
                .findFirst()
                .ifPresent(expired -> seen.headMap(expired.getKey()).clear());
        if (seen.size() < PASSES_MAX) {
            seen.putIfAbsent(passes.cleanedOffset(), monotonic);
        }
        seen.forEach((offset, millis) -> marks.add(new Mark(offset, now - (monotonic - millis))));
        return new CompactionState(
                passes.generation(),
                passes.isRunning(),
                passes.cleanedOffset(),
                marks,
                passes.isRenumbering());
    }

    /** Forgets the segments and topics that no longer exist. */
    public void keepOnly(ClusterMetadata view) {
        seenMillis.keySet().removeIf(segment -> segment.knownIn(view).isEmpty());
        seenPasses.keySet().removeIf(topic -> !topic.isIn(view));
    }
}
