package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.internal.KeyPage.Gap;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One attempt to find a key's records in a part of one segment. There is no index.
 *
 * <p>A node that holds the segment scans it, so that only the matches cross the network. If that
 * node fails or is too old, this one filters an ordinary read. A page never crosses the end of a
 * segment, so the request that starts there reports whatever was lost there. Nothing blocks.
 */
public final class KeyScan {

    private final SegmentReader segments;
    private final TopicMetadata topic;
    private final Buffer key;
    private final int bytesMax;
    private final long from;
    private final SegmentMetadata segment;
    private final StoredSegment stored;
    private final long base;

    public KeyScan(
            SegmentReader segments,
            TopicMetadata topic,
            Buffer key,
            long fromOffset,
            int bytesMax) {
        this.segments = segments;
        this.topic = topic;
        this.key = key;
        this.bytesMax = Math.min(bytesMax, KeyPage.SCANNED_BYTES_MAX);
        this.from = topic.afterRemovedHoles(fromOffset);
        this.segment = TopicOffsets.segmentAt(topic, from);
        this.stored = StoredSegment.of(topic, segment.number());
        this.base = segment.baseOffset().orElse(0);
    }

    public CompletionStage<KeyPage> run(ClusterMetadata view, boolean isForwarded) {
        if (from < topic.startOffset()) {
            return skipTo(topic.startOffset(), Gap.REMOVED);
        }
        if (TopicOffsets.placeOf(topic, from).isEmpty()) {
            return CompletableFuture.failedStage(TopicOffsets.unknown(view, topic));
        }
        if (segment.isGivenUp()) {
            return skipTo(segment.endOffset().orElseThrow(), Gap.LOST);
        }
        var question = PeerQuestion.readKey(topic.name(), from, bytesMax, key);
        return isForwarded ? scan(true) : segments.delegate(stored, question, () -> scan(false));
    }

    private CompletionStage<KeyPage> skipTo(long next, Gap gap) {
        return CompletableFuture.completedStage(
                new KeyPage(topic.id(), segment.number(), List.of(), next, 0, false, gap));
    }

    private CompletionStage<KeyPage> scan(boolean isForwarded) {
        var filter = new KeyFilter(topic, key, bytesMax);
        return segments.confirm(topic, segment.placeOf(from - base))
                .thenCompose(confirmed -> segments.read(stored, from - base, isForwarded, filter))
                .thenApply(result -> pageOf(filter, result))
                .thenCompose(this::unlessBeyondEnd);
    }

    private KeyPage pageOf(KeyFilter filter, ReadResult result) {
        long next = base + result.next().offset();
        boolean isAtEnd = result.stop() == Stop.END_OF_TOPIC;
        if (result.stop() == Stop.LOST || (next <= from && !isAtEnd)) {
            throw Reason.STALE_VIEW.refusal(stored + " has changed during the read; try again");
        }
        return new KeyPage(
                topic.id(),
                segment.placeOf(filter.lastMatch()).segment(),
                filter.matches(),
                next,
                filter.scannedBytes(),
                isAtEnd,
                followsLostTail() ? Gap.LOST : Gap.NONE);
    }

    /** Entries that were given up before their segment's seal occupy no offsets. */
    private boolean followsLostTail() {
        SegmentMetadata earlier = segment;
        while ((earlier = topic.segmentBefore(earlier.number()).orElse(null)) != null
                && earlier.number() >= topic.beginning().segment()
                && earlier.endOffset().orElseThrow() == from) {
            if (earlier.loss() == Loss.TAIL || (earlier.isGivenUp() && earlier.isSealedEmpty())) {
                return true;
            }
        }
        return false;
    }

    /** A read beyond the end looks like one at the end, but has not seen what it claims. */
    private CompletionStage<KeyPage> unlessBeyondEnd(KeyPage page) {
        if (page.nextOffset() > from || segment.state() != SegmentState.OPEN) {
            return CompletableFuture.completedStage(page);
        }
        return segments.endOf(stored.id())
                .thenApply(
                        count -> {
                            TopicOffsets.requireUpToEnd(topic, from, base + count);
                            return page;
                        });
    }
}
