package io.walrus.node.segment.read;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.ReadableEntries;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;

/**
 * Converts between places and topic offsets, which number the entries of a topic from 0 across its
 * segments.
 *
 * <p>The offsets of a segment are unknown until all earlier ones are sealed, and never change once
 * they are known. They depend on the recorded counts alone, never on which nodes are members.
 */
public final class TopicOffsets {

    private TopicOffsets() {}

    /**
     * The topic offset of the place {@code (number, 0)}; empty if it is not known in this view. A
     * number that compaction has dropped has the base of the next part.
     */
    public static OptionalLong baseOf(TopicMetadata topic, int number) {
        return topic.isRemoved(number)
                ? baseOfRemoved(topic, number)
                : topic.partFrom(number).map(SegmentPart::baseOffset).orElse(OptionalLong.empty());
    }

    /** The topic offset of a place; empty if it is not known in this view. */
    public static OptionalLong offsetOf(TopicMetadata topic, CursorPosition place) {
        OptionalLong base = baseOf(topic, place.segment());
        long offset =
                topic.partFrom(place.segment())
                        .map(part -> part.offsetOf(place))
                        .orElse(place.offset());
        return base.isPresent() ? OptionalLong.of(base.getAsLong() + offset) : base;
    }

    /** The topic offset of the oldest entry that can be read. */
    public static long startOf(TopicMetadata topic) {
        return topic.startOffset();
    }

    /**
     * The place that a topic offset has or will have; empty if that depends on a sealing segment.
     *
     * @param topicOffset at least {@link #startOf}
     */
    public static Optional<CursorPosition> placeOf(TopicMetadata topic, long topicOffset) {
        SegmentMetadata segment = segmentAt(topic, topicOffset);
        long offset = topicOffset - segment.baseOffset().orElse(0);
        return segment.state() == SegmentState.OPEN || offset < segment.count().orElse(0)
                ? Optional.of(segment.placeOf(offset))
                : Optional.empty();
    }

    /**
     * The last segment that is known to start at or before a topic offset, or else the first one.
     */
    public static SegmentMetadata segmentAt(TopicMetadata topic, long topicOffset) {
        return topic.segments().get(lastWithBaseUpTo(topic.segments(), topicOffset));
    }

    /**
     * The entries from which the lag of a partition's readers is computed. It lists the stored
     * segments, so use {@link #offsetIn} for a place.
     *
     * @param unsealed returns the entry count of a segment that is open or sealing
     */
    public static ReadableEntries readable(
            TopicMetadata topic, ToLongFunction<SegmentMetadata> unsealed) {
        CursorPosition start = storedPlaceOf(topic, topic.beginning());
        var retained = new ArrayList<ReadableEntries.Segment>();
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.number() >= start.segment()) {
                retained.add(
                        new ReadableEntries.Segment(
                                segment.number(),
                                segment.number() == start.segment() ? start.offset() : 0,
                                segment.count().orElseGet(() -> unsealed.applyAsLong(segment)),
                                segment.isGivenUp()));
            }
        }
        return new ReadableEntries(topic.startOffset(), retained).withCompacted(compacted(topic));
    }

    /**
     * The topic offset among the {@link #readable} entries at which a reader at a place continues.
     */
    public static long offsetIn(
            ReadableEntries entries, TopicMetadata topic, CursorPosition place) {
        CursorPosition stored = storedPlaceOf(topic, place);
        return entries.topicOffsetOf(stored.segment(), stored.offset());
    }

    /** Counts a place's offset from the start of its stored segment, which may be a merged one. */
    static CursorPosition storedPlaceOf(TopicMetadata topic, CursorPosition place) {
        return topic.partFrom(place.segment())
                .map(
                        part ->
                                new CursorPosition(
                                        part.segment().number(), part.storedOffsetOf(place)))
                .orElse(place);
    }

    /** The offsets that compaction has thinned out, with the number of records that remain. */
    private static List<ReadableEntries.Compacted> compacted(TopicMetadata topic) {
        return topic.segments().stream()
                .filter(
                        segment ->
                                segment.records() < segment.count().orElse(0)
                                        && !segment.isGivenUp())
                .map(
                        segment ->
                                new ReadableEntries.Compacted(
                                        segment.baseOffset().orElseThrow(),
                                        segment.endOffset().orElseThrow(),
                                        segment.records()))
                .toList();
    }

    /** The segment whose seal the later offsets are waiting for, if any. */
    public static Optional<SegmentMetadata> firstSealing(TopicMetadata topic) {
        return Optional.of(topic.segments().get(lastWithBaseUpTo(topic.segments(), Long.MAX_VALUE)))
                .filter(segment -> segment.state() == SegmentState.SEALING);
    }

    /** The refusal of a request that needs offsets that are not known yet. */
    public static RefusedException unknown(ClusterMetadata view, TopicMetadata topic) {
        String advice =
                firstSealing(topic)
                        .filter(segment -> segment.isMissing(view))
                        .map(
                                segment ->
                                        ReadErrors.lost(
                                                        new SegmentId(
                                                                topic.name(), segment.number()),
                                                        segment)
                                                .message())
                        .orElse("try again");
        return Reason.RECOVERING.refusal(
                "the offsets of %s are unknown while an earlier segment is sealing; %s"
                        .formatted(topic.name(), advice));
    }

    /** Refuses a request for a topic offset that is beyond the end. */
    public static void requireUpToEnd(TopicMetadata topic, long topicOffset, long end) {
        if (topicOffset > end) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "the offset must not be beyond the end of %s, which is %s, got %s"
                            .formatted(topic.name(), end, topicOffset));
        }
    }

    private static int lastWithBaseUpTo(List<SegmentMetadata> segments, long topicOffset) {
        int low = 0;
        int high = segments.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            OptionalLong base = segments.get(middle).baseOffset();
            if (base.isPresent() && base.getAsLong() <= topicOffset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    private static OptionalLong baseOfRemoved(TopicMetadata topic, int number) {
        if (topic.removedCount(number).isEmpty()) {
            return OptionalLong.empty();
        }
        long base = topic.firstSegment().baseOffset().orElse(0);
        for (int later = number; topic.isRemoved(later); later++) {
            base -= topic.removedCount(later).orElseThrow();
        }
        return OptionalLong.of(base);
    }
}
