package io.walrus.node.segment.read;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads a topic in order across its segments. No cursor moves.
 *
 * <p>A read is tried once, and its caller accounts for the memory. {@link Refusals#of(Throwable)}
 * explains a failure. All places are those of the view that the caller passes. Any thread may call;
 * nothing blocks.
 */
public final class TopicReads {

    private final SegmentReader segments;

    public TopicReads(SegmentReader segments) {
        this.segments = segments;
    }

    /**
     * Offers entries of one segment to a sink, starting with the first entry at or after a place.
     * Removed entries and holes are passed. The read may stop before the sink is full. The sink
     * gets the stored segment and its offsets, and the result has a place.
     *
     * @param topic decides which entries count as removed, and which segments the read may reach
     * @return fails with {@code GONE} at a missing segment, which may still return
     */
    public CompletionStage<ReadResult> read(
            TopicMetadata topic, CursorPosition place, RecordSink sink) {
        return segments.confirm(topic, place, false)
                .thenCompose(confirmed -> readFrom(topic, startOfRead(topic, place), sink));
    }

    /**
     * Moves a place past the holes that follow it, up to an entry, an open transaction or the end.
     * Returns the place itself if they cannot be read, or lead to lost entries.
     */
    public CompletionStage<CursorPosition> skipHoles(TopicMetadata topic, CursorPosition place) {
        if (!mayHaveHoles(topic)) {
            return CompletableFuture.completedStage(place);
        }
        return readHoles(topic, place)
                .handle(
                        (result, failure) -> {
                            boolean hasOnlyHoles =
                                    failure == null
                                            && result.stop() != Stop.LOST
                                            && topic.missedBetween(place, result.next())
                                                    == topic.missedFrom(place);
                            return hasOnlyHoles ? result.next() : place;
                        });
    }

    private CompletionStage<ReadResult> readHoles(TopicMetadata topic, CursorPosition place) {
        CursorPosition from = startOfRead(topic, place);
        SegmentPart part;
        while ((part = topic.partFrom(from.segment()).orElse(null)) != null
                && SegmentReader.isOnlyInStore(part.segment())) {
            SegmentMetadata row = part.segment();
            long offset =
                    segments.afterKnownHoles(
                            StoredSegment.of(topic, row.number()), row, part.storedOffsetOf(from));
            CursorPosition next = startOfRead(topic, row.placeOf(offset));
            if (offset < row.count().orElseThrow() || next.equals(from)) {
                return CompletableFuture.completedStage(new ReadResult(next, Stop.LIMIT, 0));
            }
            from = next;
        }
        return read(topic, from, RecordSink.NOTHING);
    }

    /** Like {@link #read}, but returns copies of the entries. */
    public CompletionStage<ReadBatch> collect(
            TopicMetadata topic, CursorPosition place, EntryCollector collector) {
        CursorPosition from = startOfRead(topic, place);
        CompletionStage<?> ready = segments.confirm(topic, place);
        if (collector.hasTopicOffsets()) {
            ready = ready.thenCompose(confirmed -> segments.learnOffsets(topic, from.segment()));
        }
        return ready.thenCompose(confirmed -> readFrom(topic, from, collector.placedIn(topic)))
                .thenApply(result -> collector.finish(from, result));
    }

    /**
     * Like {@link #collect}, but returns only entries with the segment number of the place.
     *
     * @param isForwarded whether another node asks, for a segment that is not compacted in its view
     */
    public CompletionStage<ReadBatch> collectInPart(
            TopicMetadata topic,
            CursorPosition place,
            boolean isForwarded,
            EntryCollector collector) {
        SegmentPart part = topic.partFrom(place.segment()).orElseThrow();
        if (isForwarded && (part.number() != place.segment() || part.segment().generation() > 0)) {
            return CompletableFuture.failedStage(
                    ReadErrors.compacted(new SegmentId(topic.name(), place.segment())));
        }
        return segments.confirm(topic, place)
                .thenCompose(
                        confirmed ->
                                readStored(topic, place, isForwarded, collector.placedIn(topic)))
                .thenApply(result -> collector.finish(place, result))
                .thenApply(
                        batch ->
                                batch.stop() == Stop.LOST
                                                || batch.next().segment() == place.segment()
                                        ? batch
                                        : new ReadBatch(
                                                place,
                                                List.of(),
                                                new long[0],
                                                place,
                                                Stop.END_OF_SEGMENT));
    }

    private CompletionStage<ReadResult> readFrom(
            TopicMetadata topic, CursorPosition from, RecordSink sink) {
        return readStored(topic, from, false, sink)
                .thenCompose(
                        result -> {
                            if (result.count() > 0
                                    || result.stop() == Stop.LOST
                                    || result.stop() == Stop.END_OF_TOPIC) {
                                return CompletableFuture.completedFuture(result);
                            }
                            if (!result.next().equals(from)) {
                                // The read has crossed only holes.
                                return readFrom(topic, startOfRead(topic, result.next()), sink);
                            }
                            if (result.stop() == Stop.END_OF_SEGMENT) {
                                segments.requireLast(StoredSegment.of(topic, from.segment()));
                            }
                            return CompletableFuture.completedFuture(result);
                        });
    }

    /** Reads the stored segment of a place, and translates the offsets in both directions. */
    private CompletionStage<ReadResult> readStored(
            TopicMetadata topic, CursorPosition from, boolean isForwarded, RecordSink sink) {
        SegmentPart part = topic.partFrom(from.segment()).orElse(null);
        if (part == null) {
            return segments.read(
                    StoredSegment.of(topic, from.segment()), from.offset(), isForwarded, sink);
        }
        SegmentMetadata segment = part.segment();
        StoredSegment stored = StoredSegment.of(topic, segment.number());
        if (segment.generation() == 0) {
            return segments.read(stored, part.offsetOf(from), isForwarded, sink);
        }
        return segments.read(stored, part.storedOffsetOf(from), isForwarded, sink)
                .thenApply(
                        result ->
                                result.stop() == Stop.LOST
                                        ? result
                                        : new ReadResult(
                                                segment.placeOf(result.next().offset()),
                                                result.stop(),
                                                result.count()));
    }

    /** Returns the batch, or throws {@code GONE} for a reader that must not pass lost entries. */
    public static ReadBatch unlessLost(TopicMetadata topic, ReadBatch batch) {
        if (batch.stop() != Stop.LOST) {
            return batch;
        }
        int next = batch.next().segment();
        int number =
                topic.isMerged(next - 1)
                        ? topic.segmentBefore(next).orElseThrow().number()
                        : next - 1;
        // The segment may have been given up after the caller took its view of the topic.
        throw new RefusedException(
                ReadErrors.givenUp(new SegmentId(topic.name(), number), topic.segment(number)));
    }

    /** The first place of a topic at or after a time; see {@link TimeSearch}. */
    public CompletionStage<CursorPosition> placeAt(
            ClusterMetadata view, TopicMetadata topic, long epochMillis) {
        return TimeSearch.find(
                view,
                topic,
                epochMillis,
                segment -> segments.offsetAt(segment, epochMillis, false));
    }

    /**
     * The topic offset after the last acknowledged entry. Fails unless this node holds the lease.
     *
     * @param topic has no sealing segment, so that its offsets are known
     */
    public CompletionStage<Long> endHere(TopicMetadata topic) {
        SegmentMetadata last = topic.lastSegment();
        long base = last.baseOffset().orElseThrow();
        return segments.endHere(StoredSegment.of(topic, last.number()), last)
                .thenApply(count -> base + count);
    }

    /**
     * The end of a sealed segment is the start of the next one; removed, trimmed and {@linkplain
     * Loss#SKIPPED skipped} entries are passed over.
     */
    public static CursorPosition skipSealedEnds(TopicMetadata topic, CursorPosition place) {
        CursorPosition at = place.compareTo(topic.beginning()) < 0 ? topic.beginning() : place;
        SegmentPart part;
        while ((part = topic.partFrom(at.segment()).orElse(null)) != null) {
            if (!isSealedEnd(topic, part, at)) {
                return part.number() == at.segment() ? at : new CursorPosition(part.number(), 0);
            }
            at = new CursorPosition(part.number() + 1, 0);
        }
        return at;
    }

    /** Whether a partition has had a transaction or was compacted. */
    public static boolean mayHaveHoles(TopicMetadata topic) {
        return topic.transactions().isPresent() || topic.wasCompacted();
    }

    /** Such a segment counts as empty, but it had entries whose loss GET and READ must report. */
    public static boolean isGivenUpUnsealed(SegmentMetadata segment) {
        return segment.loss() == Loss.GIVEN_UP && segment.isSealedEmpty();
    }

    /** Like {@link #skipSealedEnds}, but stops at a segment that was given up before its seal. */
    private static CursorPosition startOfRead(TopicMetadata topic, CursorPosition place) {
        CursorPosition next = skipSealedEnds(topic, place);
        int first = Math.max(place.segment(), topic.beginning().segment());
        for (SegmentPart part : topic.partsBetween(first, next.segment())) {
            if (isGivenUpUnsealed(part.segment())) {
                return new CursorPosition(part.number(), 0);
            }
        }
        return next;
    }

    private static boolean isSealedEnd(TopicMetadata topic, SegmentPart part, CursorPosition at) {
        return (part.endsBy(at) || part.segment().loss() == Loss.SKIPPED)
                && part.number() < topic.lastSegment().number();
    }
}
