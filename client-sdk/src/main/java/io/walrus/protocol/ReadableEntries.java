package io.walrus.protocol;

import java.util.List;

/**
 * The entries of a partition that can still be read, from which the lag of every kind of reader is
 * computed.
 *
 * <p>A reader's lag is the number of entries at or after its position. Entries that were removed,
 * trimmed, compacted or given up do not count, because the reader will never receive them. Within a
 * compacted segment, and in a partition with transactions, the lag here is an upper bound, which
 * {@link RecordCommand.Count} improves. A reader without a position is at the start. Instances are
 * immutable.
 */
public final class ReadableEntries {

    /**
     * One retained segment.
     *
     * @param first the offset in the segment of its first entry that is not trimmed
     * @param count the number of its entries, including the trimmed ones
     * @param isGivenUp whether an operator has given up its entries, which keep their offsets
     */
    public record Segment(int number, long first, long count, boolean isGivenUp) {
        private long retained() {
            return Math.max(0, count - first);
        }
    }

    /** The topic offsets {@code [start, end)} of a compacted segment, and its remaining records. */
    public record Compacted(long start, long end, long records) {}

    private final List<Compacted> compacted;
    private final long base;
    private final List<Segment> segments;
    private final long start;
    private final long end;

    /**
     * Describes a partition by its segments.
     *
     * @param start the topic offset of the oldest retained entry
     * @param segments in order, starting with the one that holds that entry
     */
    public ReadableEntries(long start, List<Segment> segments) {
        this(
                start,
                segments,
                start,
                start + segments.stream().mapToLong(Segment::retained).sum(),
                List.of());
    }

    private ReadableEntries(
            long base, List<Segment> segments, long start, long end, List<Compacted> compacted) {
        this.compacted = List.copyOf(compacted);
        this.base = base;
        this.segments = List.copyOf(segments);
        this.start = start;
        this.end = end;
    }

    /** Applies the leader's reply to OFFSETS, which may be newer than the list of segments. */
    public ReadableEntries withOffsets(long leaderStart, long leaderEnd) {
        return new ReadableEntries(
                base, segments, Math.max(start, leaderStart), leaderEnd, compacted);
    }

    /** Returns these entries without the holes of the given segments, none of which is given up. */
    public ReadableEntries withCompacted(List<Compacted> ranges) {
        return new ReadableEntries(base, segments, start, end, ranges);
    }

    /** Returns how many retained offsets are known to have lost their entry to compaction. */
    public long holes() {
        return holesFrom(start);
    }

    private long holesFrom(long from) {
        return compacted.stream()
                .mapToLong(
                        range ->
                                Math.max(
                                        0,
                                        Math.min(end, range.end())
                                                - Math.max(from, range.start())
                                                - range.records()))
                .sum();
    }

    /** Returns the topic offset of the oldest retained entry. */
    public long start() {
        return start;
    }

    /** Returns the topic offset that the next entry will get. */
    public long end() {
        return end;
    }

    /** Returns the lag of a reader that has no position in this partition. */
    public long count() {
        return lagAt(start);
    }

    /** Returns the lag of a reader whose next entry has a topic offset, which may be any number. */
    public long lagAt(long topicOffset) {
        long from = Math.min(end, Math.max(start, topicOffset));
        long lag = end - from - holesFrom(from);
        long segmentStart = base;
        for (Segment segment : segments) {
            long segmentEnd = segmentStart + segment.retained();
            if (segment.isGivenUp()) {
                lag -= Math.max(0, Math.min(end, segmentEnd) - Math.max(from, segmentStart));
            }
            segmentStart = segmentEnd;
        }
        return lag;
    }

    /** Returns the lag of a reader whose next entry is at an offset in a segment. */
    public long lagAt(int segmentNumber, long offset) {
        return lagAt(topicOffsetOf(segmentNumber, offset));
    }

    /** Returns the topic offset at which a reader continues from an offset in a segment. */
    public long topicOffsetOf(int segmentNumber, long offset) {
        long topicOffset = base;
        for (Segment segment : segments) {
            if (segment.number() < segmentNumber) {
                topicOffset += segment.retained();
            } else if (segment.number() == segmentNumber) {
                topicOffset += Math.max(0, Math.min(offset, segment.count()) - segment.first());
            }
        }
        return topicOffset;
    }
}
