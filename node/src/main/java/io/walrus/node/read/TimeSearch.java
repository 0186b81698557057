package io.walrus.node.read;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the first position of a topic at or after a time: a binary search over the segments, whose
 * times rise, and then a search on the node that holds the segment. Any thread; nothing blocks.
 *
 * <p>Given-up segments and trimmed entries are skipped. If the position may be in a missing
 * segment, the result is the start of that segment, where a reader has to wait.
 */
final class TimeSearch {

    /** The offset of a segment's first entry at or behind the time, its end if it has none. */
    @FunctionalInterface
    interface Asked {
        CompletionStage<Long> offsetIn(SegmentId segment);
    }

    private final String topic;
    private final List<SegmentMetadata> segments;
    private final Asked asked;

    private TimeSearch(String topic, List<SegmentMetadata> segments, Asked asked) {
        this.topic = topic;
        this.segments = segments;
        this.asked = asked;
    }

    /** Fails as a question of {@code asked} does. */
    static CompletionStage<CursorPosition> find(
            ClusterMetadata view, TopicMetadata topic, long epochMillis, Asked asked) {
        SegmentMetadata last = topic.lastSegment();
        CursorPosition start = storedStartOf(topic);
        Asked untrimmed =
                segment ->
                        asked.offsetIn(segment)
                                .thenApply(
                                        offset ->
                                                segment.number() == start.segment()
                                                        ? Math.max(offset, start.offset())
                                                        : offset);
        List<SegmentMetadata> held =
                topic.segments().stream()
                        .filter(segment -> segment.number() >= start.segment())
                        .filter(segment -> segment == last || !segment.isLost(view))
                        .toList();
        return new TimeSearch(topic.name(), held, untrimmed)
                .between(0, held.size() - 1)
                .thenApply(found -> orMissing(view, topic, epochMillis, found))
                .thenApply(
                        found ->
                                topic.segment(found.segment())
                                        .orElseThrow()
                                        .placeOf(found.offset()));
    }

    /** The search counts offsets from the start of a stored segment, which may be a merged one. */
    private static CursorPosition storedStartOf(TopicMetadata topic) {
        CursorPosition start = topic.beginning();
        SegmentPart part = topic.partFrom(start.segment()).orElseThrow();
        return new CursorPosition(part.segment().number(), part.storedOffsetOf(start));
    }

    /** Goes back over the missing segments that come directly before the position. */
    private static CursorPosition orMissing(
            ClusterMetadata view, TopicMetadata topic, long epochMillis, CursorPosition found) {
        if (found.offset() > 0 || epochMillis == Long.MAX_VALUE) {
            return found;
        }
        CursorPosition place = found;
        CursorPosition start = storedStartOf(topic);
        int number = found.segment();
        while (number > start.segment()) {
            SegmentMetadata earlier = topic.segmentBefore(number).orElseThrow();
            number = earlier.number();
            boolean isOlder =
                    earlier.size().filter(size -> size.newestMillis() < epochMillis).isPresent();
            if (earlier.isMissing(view) && !isOlder) {
                place = new CursorPosition(number, 0);
            } else if (!earlier.isGivenUp() && !earlier.isSealedEmpty()) {
                break;
            }
        }
        return place.compareTo(start) < 0 ? start : place;
    }

    /** No segment in front of the range has it; the last one of the range does, or none. */
    private CompletionStage<CursorPosition> between(int low, int high) {
        int middle = (low + high) >>> 1;
        SegmentMetadata segment = segments.get(middle);
        return asked.offsetIn(new SegmentId(topic, segment.number()))
                .thenCompose(
                        offset -> {
                            if (middle < high && isBehindTheLast(segment, offset)) {
                                return between(middle + 1, high);
                            }
                            return low < middle
                                    ? between(low, middle)
                                    : done(segment.number(), offset);
                        });
    }

    /**
     * A segment without a count cannot be ruled out: its end is a good position to read on from.
     */
    private static boolean isBehindTheLast(SegmentMetadata segment, long offset) {
        return segment.count().isPresent() && offset >= segment.count().getAsLong();
    }

    private static CompletionStage<CursorPosition> done(int segment, long offset) {
        return CompletableFuture.completedFuture(new CursorPosition(segment, offset));
    }
}
