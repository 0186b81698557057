package io.walrus.node.segment.read;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the first position of a topic at or after a time: a binary search over the segments, whose
 * times rise, and then a search on the node that holds the segment. Any thread; nothing blocks.
 *
 * <p>Given-up segments and trimmed entries are skipped. So are segments without entries, which have
 * no time by which the search could choose a half. If the position may be in a missing segment, the
 * result is the start of that segment, where a reader has to wait.
 */
final class TimeSearch {

    /** The offset of a segment's first entry at or behind the time, its end if it has none. */
    @FunctionalInterface
    interface Asked {
        CompletionStage<Long> offsetIn(SegmentId segment);
    }

    private final String topic;
    private final List<SegmentMetadata> segments;
    private final long epochMillis;
    private final Asked asked;

    private TimeSearch(
            String topic, List<SegmentMetadata> segments, long epochMillis, Asked asked) {
        this.topic = topic;
        this.segments = segments;
        this.epochMillis = epochMillis;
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
                        .filter(
                                segment ->
                                        segment == last
                                                || !(segment.isLost(view) || isEmpty(segment)))
                        .toList();
        return new TimeSearch(topic.name(), held, epochMillis, untrimmed)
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
        return TopicOffsets.storedPlaceOf(topic, topic.beginning());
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
            } else if (!earlier.isGivenUp() && !isEmpty(earlier)) {
                break;
            }
        }
        return place.compareTo(start) < 0 ? start : place;
    }

    /** Whether a failover or compaction has left a sealed segment without entries. */
    private static boolean isEmpty(SegmentMetadata segment) {
        return segment.count().isPresent() && segment.records() == 0;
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
     * Nor can a newer one whose entries are damaged, or were compacted during the search.
     */
    private boolean isBehindTheLast(SegmentMetadata segment, long offset) {
        boolean isNewer =
                segment.size()
                        .filter(
                                size ->
                                        Math.min(size.oldestMillis(), size.newestMillis())
                                                >= epochMillis)
                        .isPresent();
        return offset >= segment.count().orElse(Long.MAX_VALUE) && !isNewer;
    }

    private static CompletionStage<CursorPosition> done(int segment, long offset) {
        return CompletableFuture.completedFuture(new CursorPosition(segment, offset));
    }
}
