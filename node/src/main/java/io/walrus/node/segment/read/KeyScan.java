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
import io.walrus.node.storage.keys.Candidates;
import io.walrus.node.storage.keys.KeyIndex;
import io.walrus.node.storage.keys.ScannedKeys;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.task.Failures;
import io.walrus.node.task.Stages;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to find a page of a key's records. It reads the offsets that the {@link KeyIndex}
 * proposes, and scans the ranges that it lacks.
 *
 * <p>Unless this node has indexed the start, a node that holds the first segment does the work, so
 * that only the matches cross the network. If that node fails or is too old, this one filters
 * ordinary reads. A page ends before a loss, so the request that starts there reports it. Nothing
 * blocks.
 */
public final class KeyScan {
    /** Each read may have to decompress a block. */
    private static final int READS_MAX = 128;

    private static final CompletionStage<Boolean> PAGE_ENDS =
            CompletableFuture.completedStage(false);

    /** What to read, and whether one page may have records of several segments. */
    public record Request(Buffer key, long fromOffset, int bytesMax, boolean spansSegments) {}

    private final SegmentReader segments;
    private final KeyIndex index;
    private final TopicMetadata topic;
    private final Request request;
    private final long from;
    private final SegmentMetadata first;
    private final KeyFilter filter;

    /** The page has all of the key's records before this topic offset. */
    private long next;

    private SegmentMetadata segment;
    private Candidates candidates = Candidates.UNKNOWN;
    private int confirmedSegment;
    private int reads;
    private boolean isAtEnd;

    /**
     * Where this attempt last waited for the scan of another. A short scan adds nothing to the
     * index.
     */
    private long awaitedOffset = -1;

    KeyScan(
            SegmentReader segments,
            KeyIndex index,
            MisplacedKeys misplaced,
            TopicMetadata topic,
            Request read) {
        this.segments = segments;
        this.topic = topic;
        this.request = read;
        this.from = topic.afterRemovedHoles(read.fromOffset());
        this.index = index;
        this.first = TopicOffsets.segmentAt(topic, from);
        this.filter =
                new KeyFilter(
                        topic,
                        read.key(),
                        Math.min(read.bytesMax(), KeyPage.SCANNED_BYTES_MAX),
                        read.spansSegments(),
                        misplaced.checkOf(topic));
        this.next = from;
        this.segment = first;
    }

    /** Scans a page on this node, wherever its segments are. The offset must be readable. */
    CompletionStage<KeyPage> runHere() {
        return scan(false);
    }

    CompletionStage<KeyPage> run(ClusterMetadata view, boolean isForwarded) {
        if (from < topic.startOffset()) {
            return skipTo(topic.startOffset(), Gap.REMOVED);
        }
        if (TopicOffsets.placeOf(topic, from).isEmpty()) {
            return CompletableFuture.failedStage(TopicOffsets.unknown(view, topic));
        }
        if (segment.isGivenUp()) {
            return skipTo(segment.endOffset().orElseThrow(), Gap.LOST);
        }
        return isForwarded || index.indexedEnd(topic, from) > from
                ? scan(isForwarded)
                : segments.delegate(
                        stored(),
                        () -> PeerQuestion.readKey(topic.name(), request),
                        () -> scan(false));
    }

    private CompletionStage<KeyPage> skipTo(long offset, Gap gap) {
        return CompletableFuture.completedStage(
                new KeyPage(topic.id(), segment.number(), List.of(), offset, 0, false, gap));
    }

    private CompletionStage<KeyPage> scan(boolean isForwarded) {
        Gap gap = followsLostTail() ? Gap.LOST : Gap.NONE;
        return Stages.repeat(() -> takeStep(isForwarded))
                .exceptionallyCompose(this::keepProgress)
                .thenApply(ended -> page(gap))
                .thenCompose(this::unlessBeyondEnd);
    }

    /** Completes with whether the page continues. */
    private CompletionStage<Boolean> takeStep(boolean isForwarded) {
        if (next >= candidates.scannedEnd()) {
            return index.find(topic, filter.keyHash(), next, this::endOfPageAt)
                    .thenApply(this::continueWith);
        }
        long target = candidates.firstFrom(next);
        if (!tryMoveTo(target)) {
            return PAGE_ENDS;
        }
        if (next > from && !isWorthReading(target)) {
            return PAGE_ENDS;
        }
        reads++;
        if (target < candidates.indexedEnd() || target == awaitedOffset || reads > READS_MAX) {
            return read(target, isForwarded);
        }
        awaitedOffset = target;
        return index.scanOnce(topic, target, () -> read(target, isForwarded))
                .thenApply(
                        continues -> continues.orElseGet(() -> continueWith(Candidates.UNKNOWN)));
    }

    private boolean continueWith(Candidates found) {
        candidates = found;
        return true;
    }

    /**
     * Skips the offsets before the target. In the open segment, only a read or the lease can
     * confirm that they still exist.
     */
    private boolean tryMoveTo(long target) {
        while (segment.state() == SegmentState.SEALED) {
            long end = segment.endOffset().orElseThrow();
            next = Math.min(target, end);
            if (target < end) {
                break;
            }
            segment = TopicOffsets.segmentAt(topic, next);
            if (TopicOffsets.placeOf(topic, next).isEmpty()
                    || segment.isGivenUp()
                    || followsLostTail()) {
                return false;
            }
        }
        return true;
    }

    private boolean isWorthReading(long target) {
        boolean isScan = target >= candidates.indexedEnd();
        return reads < READS_MAX
                && (isScan || filter.mayMatchAt(segment.placeOf(target - base())))
                && (segment.number() == first.number()
                        || segments.firstPeerFor(stored()).isEmpty());
    }

    private CompletionStage<Boolean> read(long target, boolean isForwarded) {
        ScannedKeys keys =
                target < candidates.indexedEnd() ? null : index.beginScan(segment, target);
        filter.startRange(segment, target, candidates.endOfReadAt(target), keys);
        return confirmSegment(target)
                .thenCompose(
                        confirmed -> segments.read(stored(), target - base(), isForwarded, filter))
                .thenCompose(result -> continueAfter(target, result, keys));
    }

    private CompletionStage<?> confirmSegment(long target) {
        if (confirmedSegment == segment.number()) {
            return CompletableFuture.completedStage(null);
        }
        confirmedSegment = segment.number();
        return segments.confirm(topic, segment.placeOf(target - base()));
    }

    private CompletionStage<Boolean> continueAfter(
            long target, ReadResult result, @Nullable ScannedKeys keys) {
        long reached = base() + result.next().offset();
        isAtEnd = result.stop() == Stop.END_OF_TOPIC;
        if (result.stop() == Stop.LOST || (reached <= target && !isAtEnd && !filter.isFull())) {
            throw Reason.STALE_VIEW.refusal(stored() + " has changed during the read; try again");
        }
        next = reached;
        boolean continues = !isAtEnd && !filter.isFull();
        return keys == null
                ? CompletableFuture.completedStage(continues)
                : index.add(topic, keys, reached, isAtEnd).thenApply(added -> continues);
    }

    /** The next request starts at the obstacle, and then waits for it or reports it. */
    private CompletionStage<Void> keepProgress(Throwable failure) {
        return next > from && !(Failures.causeOf(failure) instanceof Error)
                ? CompletableFuture.completedStage(null)
                : CompletableFuture.failedStage(failure);
    }

    private KeyPage page(Gap gap) {
        int number = Math.max(first.number(), filter.matchedSegment());
        return new KeyPage(
                topic.id(),
                number,
                filter.matches(),
                next,
                filter.scannedBytes(),
                isAtEnd,
                gap,
                request.spansSegments() ? filter.segments() : List.of());
    }

    private long endOfPageAt(long offset) {
        return request.spansSegments()
                ? Long.MAX_VALUE
                : TopicOffsets.segmentAt(topic, offset).endOffset().orElse(Long.MAX_VALUE);
    }

    private StoredSegment stored() {
        return StoredSegment.of(topic, segment.number());
    }

    private long base() {
        return segment.baseOffset().orElse(0);
    }

    /** Entries that were given up before their segment's seal occupy no offsets. */
    private boolean followsLostTail() {
        SegmentMetadata earlier = segment;
        while ((earlier = topic.segmentBefore(earlier.number()).orElse(null)) != null
                && earlier.number() >= topic.beginning().segment()
                && earlier.endOffset().orElseThrow() == next) {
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
        return segments.endOf(stored().id())
                .thenApply(
                        count -> {
                            TopicOffsets.requireUpToEnd(topic, from, base() + count);
                            return page;
                        });
    }
}
