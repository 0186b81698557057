package io.walrus.metadata;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the cluster knows about one topic.
 *
 * @param name the topic's name
 * @param id differs between a deleted topic and a later one of the same name; never reused
 * @param segments the segments that are kept, numbered without a gap; only the last one can be open
 * @param cursor the last checkpoint of the shared cursor; the segment's leader may be ahead of it
 * @param namedCursors where each named cursor stands, by its name
 * @param reads what its shared cursor promises
 * @param replicas how many replicas its segments are to have; 0: as many as the cluster says
 * @param retention how much of it is kept; empty: as much as the cluster says
 * @param removedCounts how many entries the last removed segments had, up to {@value #REMOVED_MAX}
 *     of them and the newest last: so readers learn what they missed
 */
public record TopicMetadata(
        String name,
        long id,
        List<SegmentMetadata> segments,
        CursorPosition cursor,
        SortedMap<String, CursorPosition> namedCursors,
        ReadRule reads,
        int replicas,
        Optional<RetentionRule> retention,
        List<Long> removedCounts) {

    /** The most removed segments whose counts are remembered. */
    static final int REMOVED_MAX = 100;

    public TopicMetadata {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(cursor, "cursor");
        Objects.requireNonNull(reads, "reads");
        Objects.requireNonNull(retention, "retention");
        segments = List.copyOf(segments);
        removedCounts = List.copyOf(removedCounts);
        namedCursors = Collections.unmodifiableSortedMap(new TreeMap<>(namedCursors));
        if (segments.isEmpty()) {
            throw new IllegalArgumentException("a topic must have at least one segment: " + name);
        }
    }

    /** A topic with as many replicas as the cluster says. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads) {
        this(name, id, segments, cursor, namedCursors, reads, 0, Optional.empty(), List.of());
    }

    /** A topic that begins: nobody has read anything. */
    static TopicMetadata begun(String name, long id, SegmentMetadata first) {
        return new TopicMetadata(
                name,
                id,
                List.of(first),
                CursorPosition.START,
                Collections.emptySortedMap(),
                ReadRule.AS_NODE);
    }

    TopicMetadata withSegments(List<SegmentMetadata> next) {
        return new TopicMetadata(
                name, id, next, cursor, namedCursors, reads, replicas, retention, removedCounts);
    }

    TopicMetadata withCursor(CursorPosition next) {
        return new TopicMetadata(
                name, id, segments, next, namedCursors, reads, replicas, retention, removedCounts);
    }

    TopicMetadata withNamedCursor(String cursorName, CursorPosition next) {
        TreeMap<String, CursorPosition> cursors = new TreeMap<>(namedCursors);
        cursors.put(cursorName, next);
        return new TopicMetadata(
                name, id, segments, cursor, cursors, reads, replicas, retention, removedCounts);
    }

    TopicMetadata withReads(ReadRule next) {
        return new TopicMetadata(
                name, id, segments, cursor, namedCursors, next, replicas, retention, removedCounts);
    }

    TopicMetadata withReplicas(int next) {
        return new TopicMetadata(
                name, id, segments, cursor, namedCursors, reads, next, retention, removedCounts);
    }

    TopicMetadata withRetention(Optional<RetentionRule> next) {
        return new TopicMetadata(
                name, id, segments, cursor, namedCursors, reads, replicas, next, removedCounts);
    }

    /** Without the segments before that one, which are sealed. */
    TopicMetadata beginningAt(int number) {
        int removed = number - firstSegment().number();
        List<Long> counts = new ArrayList<>(removedCounts);
        segments.subList(0, removed).forEach(segment -> counts.add(segment.count().getAsLong()));
        return new TopicMetadata(
                name,
                id,
                segments.subList(removed, segments.size()),
                cursor,
                namedCursors,
                reads,
                replicas,
                retention,
                counts.subList(Math.max(0, counts.size() - REMOVED_MAX), counts.size()));
    }

    /** The oldest segment that is kept: where the topic begins. */
    public SegmentMetadata firstSegment() {
        return segments.get(0);
    }

    /** The place of the oldest entry that is kept. */
    public CursorPosition beginning() {
        return new CursorPosition(firstSegment().number(), 0);
    }

    /** Whether the segment of that number was removed because the topic keeps less. */
    public boolean isRemoved(int number) {
        return number < firstSegment().number();
    }

    /**
     * How many removed entries a reader at that place will never see. At least so many, if that
     * lies more than {@value #REMOVED_MAX} segments back.
     */
    public long missedFrom(CursorPosition place) {
        int first = firstSegment().number() - removedCounts.size();
        long missed = 0;
        for (int at = Math.max(0, place.segment() - first); at < removedCounts.size(); at++) {
            long read = first + at == place.segment() ? place.offset() : 0;
            missed += Math.max(0, removedCounts.get(at) - read);
        }
        return missed;
    }

    /** How many entries a removed segment had; empty if that was forgotten. */
    public OptionalLong removedCount(int number) {
        int at = number - firstSegment().number() + removedCounts.size();
        return 0 <= at && at < removedCounts.size()
                ? OptionalLong.of(removedCounts.get(at))
                : OptionalLong.empty();
    }

    /** Whether a reader at that place needs nothing of the segments before that one. */
    public boolean isBehind(CursorPosition place, int number) {
        return place.segment() >= number
                || place.segment() == number - 1
                        && segment(place.segment())
                                .filter(last -> last.count().isPresent())
                                .filter(last -> place.offset() >= last.count().getAsLong())
                                .isPresent();
    }

    /** The segment that takes appends now; empty while a failover has not opened the next one. */
    public Optional<SegmentMetadata> openSegment() {
        return Optional.of(lastSegment()).filter(last -> last.state() == SegmentState.OPEN);
    }

    /** The newest segment, whatever its state. */
    public SegmentMetadata lastSegment() {
        return segments.get(segments.size() - 1);
    }

    /** The segment of that number, if the topic has got that far and keeps it. */
    public Optional<SegmentMetadata> segment(int number) {
        int at = number - firstSegment().number();
        return 0 <= at && at < segments.size() ? Optional.of(segments.get(at)) : Optional.empty();
    }

    /** The newest epoch of the topic. */
    public long epoch() {
        return lastSegment().epoch();
    }

    /** Segment number → exact count, of the sealed segments only. */
    public SortedMap<Integer, Long> sealedCounts() {
        SortedMap<Integer, Long> counts = new TreeMap<>();
        for (SegmentMetadata segment : segments) {
            segment.count().ifPresent(count -> counts.put(segment.number(), count));
        }
        return counts;
    }

    /** Segment number → leader node, of all segments. */
    public SortedMap<Integer, Integer> segmentLeaders() {
        SortedMap<Integer, Integer> leaders = new TreeMap<>();
        segments.forEach(segment -> leaders.put(segment.number(), segment.leaderNode()));
        return leaders;
    }

    /** End offset of the longest run of sealed segments from the first one; 0 if there is none. */
    public long sealedEndOffset() {
        long end = firstSegment().baseOffset().orElse(0);
        for (SegmentMetadata segment : segments) {
            OptionalLong segmentEnd = segment.endOffset();
            if (segmentEnd.isEmpty()) {
                break;
            }
            end = segmentEnd.getAsLong();
        }
        return end;
    }
}
