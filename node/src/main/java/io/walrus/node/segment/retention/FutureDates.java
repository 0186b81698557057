package io.walrus.node.segment.retention;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.ClusterClock;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets segments age that a wrong clock has dated in the future. Such a segment is at least as old
 * as every later segment, and as the moment when this node first saw it. Thread-safe.
 */
public final class FutureDates {

    private final ClusterClock clock;

    /** The monotonic time when each was first seen. */
    private final Map<StoredSegment, Long> seenMillis = new ConcurrentHashMap<>();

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

    /** Forgets the segments that no longer exist. */
    public void keepOnly(ClusterMetadata view) {
        seenMillis.keySet().removeIf(segment -> segment.knownIn(view).isEmpty());
    }
}
