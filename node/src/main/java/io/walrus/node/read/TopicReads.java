package io.walrus.node.read;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.ReadResult;
import io.walrus.node.storage.ReadResult.Stop;
import io.walrus.node.storage.RecordSink;
import io.walrus.node.storage.StoredSegment;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads a topic in order across its segments. No cursor moves.
 *
 * <p>A read is tried once, and its caller accounts for the memory. {@link Refusals#of(Throwable)}
 * explains a failure. Any thread may call; nothing blocks.
 */
public final class TopicReads {

    private final SegmentReader segments;

    public TopicReads(SegmentReader segments) {
        this.segments = segments;
    }

    /**
     * Offers entries of one segment to a sink, starting with the first entry at or after a place.
     * Removed entries and holes are passed. The read may stop before the sink is full.
     *
     * @param topic decides which entries count as removed, and which segments the read may reach
     * @return fails with {@code GONE} at a missing segment, which may still return
     */
    public CompletionStage<ReadResult> read(
            TopicMetadata topic, CursorPosition place, RecordSink sink) {
        return readFrom(topic, startOfRead(topic, place), sink);
    }

    /** Like {@link #read}, but returns copies of the entries. */
    public CompletionStage<ReadBatch> collect(
            TopicMetadata topic, CursorPosition place, EntryCollector collector) {
        CursorPosition from = startOfRead(topic, place);
        return readFrom(topic, from, collector).thenApply(result -> collector.finish(from, result));
    }

    private CompletionStage<ReadResult> readFrom(
            TopicMetadata topic, CursorPosition from, RecordSink sink) {
        StoredSegment segment = StoredSegment.of(topic, from.segment());
        return segments.read(segment, from.offset(), false, sink)
                .thenCompose(
                        result -> {
                            if (result.count() > 0
                                    || result.stop() == Stop.LOST
                                    || result.stop() == Stop.END_OF_TOPIC) {
                                return CompletableFuture.completedFuture(result);
                            }
                            if (!result.next().equals(from)) {
                                // The read has crossed only holes.
                                return read(topic, result.next(), sink);
                            }
                            if (result.stop() == Stop.END_OF_SEGMENT) {
                                segments.requireLast(segment);
                            }
                            return CompletableFuture.completedFuture(result);
                        });
    }

    /** Returns the batch, or throws {@code GONE} for a reader that must not pass lost entries. */
    public static ReadBatch unlessLost(TopicMetadata topic, ReadBatch batch) {
        if (batch.stop() != Stop.LOST) {
            return batch;
        }
        int number = batch.next().segment() - 1;
        // The segment may have been given up after the caller took its view of the topic.
        Loss loss = topic.segment(number).map(SegmentMetadata::loss).orElse(Loss.GIVEN_UP);
        throw new RefusedException(ReadErrors.givenUp(new SegmentId(topic.name(), number), loss));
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
        while (isSealedEnd(topic, at)) {
            at = new CursorPosition(at.segment() + 1, 0);
        }
        return at;
    }

    /** Such a segment counts as empty, but it had entries whose loss GET and READ must report. */
    public static boolean isGivenUpUnsealed(SegmentMetadata segment) {
        return segment.loss() == Loss.GIVEN_UP && segment.isSealedEmpty();
    }

    /** Like {@link #skipSealedEnds}, but stops at a segment that was given up before its seal. */
    private static CursorPosition startOfRead(TopicMetadata topic, CursorPosition place) {
        CursorPosition next = skipSealedEnds(topic, place);
        int first = Math.max(place.segment(), topic.beginning().segment());
        for (int number = first; number < next.segment(); number++) {
            if (topic.segment(number).filter(TopicReads::isGivenUpUnsealed).isPresent()) {
                return new CursorPosition(number, 0);
            }
        }
        return next;
    }

    private static boolean isSealedEnd(TopicMetadata topic, CursorPosition at) {
        Optional<SegmentMetadata> segment = topic.segment(at.segment());
        return segment.isPresent()
                && segment.get().count().isPresent()
                && (at.offset() >= segment.get().count().getAsLong()
                        || segment.get().loss() == Loss.SKIPPED)
                && topic.segment(at.segment() + 1).isPresent();
    }
}
