package io.walrus.node.segment.replica;

import io.walrus.node.storage.format.StoredSegment;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/** The sealed segments that a {@link SegmentPacker} has yet to finish. Thread-safe. */
final class PackingQueue {

    /** How soon a node asks again whether another has finished a segment. */
    private static final long ASK_MILLIS = 200;

    /** The first ones are being packed. */
    private final Set<StoredSegment> due = new LinkedHashSet<>();

    /** The segments that wait for another node, each with the time to ask again, in that order. */
    private final Map<StoredSegment, Long> waiting = new LinkedHashMap<>();

    synchronized int size() {
        return due.size() + waiting.size();
    }

    synchronized void add(StoredSegment segment) {
        if (!waiting.containsKey(segment)) {
            due.add(segment);
        }
    }

    synchronized void askLater(StoredSegment segment, long nowMillis) {
        due.remove(segment);
        waiting.put(segment, nowMillis + ASK_MILLIS);
    }

    /** Queues the waiting segments that are due, and returns the time of the next. */
    synchronized OptionalLong resumeWaiting(long nowMillis) {
        for (var each = waiting.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<StoredSegment, Long> first = each.next();
            if (first.getValue() > nowMillis) {
                return OptionalLong.of(first.getValue());
            }
            due.add(first.getKey());
            each.remove();
        }
        return OptionalLong.empty();
    }

    synchronized void remove(StoredSegment segment) {
        due.remove(segment);
    }

    synchronized List<StoredSegment> firstDue(long countMax) {
        return due.stream().limit(countMax).toList();
    }
}
