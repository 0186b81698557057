package io.walrus.node.segment.replica;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Keeps a rollover from looking up all of its partition's segments in the log again. Any other
 * change, the periodic sweep and every 64th rollover still cover them all. Thread-safe.
 */
final class ChangedSegments {
    private static final int SLOTS = 1_024;
    private static final int ROLLOVERS_BETWEEN_ALL = 64;

    /** Recoveries and late replicas change the newest segments along with a rollover. */
    private static final int NEWEST = 8;

    private record Seen(long topicId, int lastNumber) {}

    private final AtomicReferenceArray<Seen> seen = new AtomicReferenceArray<>(SLOTS);

    /** Returns the segments to examine after a change of this partition. */
    List<SegmentMetadata> in(TopicMetadata topic) {
        List<SegmentMetadata> all = topic.segments();
        int last = topic.lastSegment().number();
        Seen before = seen.getAndSet(Math.floorMod(topic.id(), SLOTS), new Seen(topic.id(), last));
        boolean isRollover =
                new Seen(topic.id(), last - 1).equals(before) && last % ROLLOVERS_BETWEEN_ALL != 0;
        return isRollover ? all.subList(Math.max(0, all.size() - NEWEST), all.size()) : all;
    }
}
