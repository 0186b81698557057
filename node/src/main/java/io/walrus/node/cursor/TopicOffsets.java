package io.walrus.node.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Converts between places and topic offsets, which number the entries of a topic from 0 across its
 * segments.
 *
 * <p>The offsets of a segment are unknown while an earlier one is sealing, and never change once
 * they are known. A sealed segment keeps its offsets even if it is lost. A segment that lost all
 * its replicas before it was sealed counts as empty, as it does when retention removes it.
 */
public final class TopicOffsets {

    private TopicOffsets() {}

    /** The topic offset of a segment's first entry; empty if it is not known in this view. */
    public static OptionalLong baseOf(ClusterMetadata view, TopicMetadata topic, int number) {
        if (topic.isRemoved(number)) {
            return baseOfRemoved(topic, number);
        }
        Optional<SegmentMetadata> segment = topic.segment(number);
        if (segment.isEmpty() || segment.get().baseOffset().isPresent()) {
            return segment.map(SegmentMetadata::baseOffset).orElse(OptionalLong.empty());
        }
        long base = firstBase(topic);
        for (SegmentMetadata earlier :
                topic.segments().subList(0, number - topic.firstSegment().number())) {
            if (earlier.count().isEmpty() && !isGone(view, earlier)) {
                return OptionalLong.empty();
            }
            base += earlier.count().orElse(0);
        }
        return OptionalLong.of(base);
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
    public static Optional<CursorPosition> placeOf(
            ClusterMetadata view, TopicMetadata topic, long topicOffset) {
        List<SegmentMetadata> segments = topic.segments();
        int at = lastWithBaseUpTo(segments, topicOffset);
        long base = segments.get(at).baseOffset().orElse(0);
        for (SegmentMetadata segment : segments.subList(at, segments.size())) {
            boolean isOpen = segment.state() == SegmentState.OPEN;
            if (isOpen || topicOffset - base < segment.count().orElse(0)) {
                return Optional.of(new CursorPosition(segment.number(), topicOffset - base));
            }
            if (segment.count().isEmpty() && !isGone(view, segment)) {
                break;
            }
            base += segment.count().orElse(0);
        }
        return Optional.empty();
    }

    /** The refusal of a request that needs offsets that are not known yet. */
    public static Reply.Err unknown(TopicMetadata topic) {
        return new Reply.Err(
                ErrorCode.NO_LEADER,
                "the offsets of %s are unknown while an earlier segment is sealing; try again"
                        .formatted(topic.name()));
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
        return topic.removedCount(number).isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(startOf(topic) - topic.missedFrom(new CursorPosition(number, 0)));
    }

    private static long firstBase(TopicMetadata topic) {
        return topic.firstSegment().baseOffset().orElse(0);
    }

    /** A store that has left never returns, so such a segment can never get a count. */
    private static boolean isGone(ClusterMetadata view, SegmentMetadata segment) {
        return segment.state() == SegmentState.SEALING && segment.holders(view).isEmpty();
    }
}
