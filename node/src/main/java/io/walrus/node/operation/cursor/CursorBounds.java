package io.walrus.node.operation.cursor;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;

/**
 * Refuses cursor positions beyond the last entry: a reader would miss the entries appended before
 * that position. Only the leader of an open segment knows where it ends.
 */
public final class CursorBounds {

    private static final int SLOTS = 1_024;

    /** An open segment had at least this many acknowledged entries. */
    private record KnownEnd(long topicId, int segment, long count) {}

    private final Function<SegmentId, CompletionStage<Long>> endOfOpen;

    /** Saves the round trip to the leader while a consumer works through a backlog. */
    private final AtomicReferenceArray<KnownEnd> knownEnds = new AtomicReferenceArray<>(SLOTS);

    /**
     * @param endOfOpen the number of readable entries of an open segment; fails if it cannot be
     *     told
     */
    public CursorBounds(Function<SegmentId, CompletionStage<Long>> endOfOpen) {
        this.endOfOpen = endOfOpen;
    }

    /**
     * Why a cursor may not be moved there. Empty if it may, and also if the end of the segment
     * cannot be told, so that readers go on while the leader is away. Never fails.
     */
    CompletionStage<Optional<Reply.Err>> refusal(TopicMetadata topic, CursorPosition place) {
        if (topic.mayBeCompacted() && place.segment() < topic.lastSegment().number()) {
            // The part may have grown in a newer view. The metadata checks the place as well.
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return checkOffset(topic, place).exceptionally(nobodyKnows -> Optional.empty());
    }

    private CompletionStage<Optional<Reply.Err>> checkOffset(
            TopicMetadata topic, CursorPosition place) {
        Optional<SegmentPart> segment =
                topic.partFrom(place.segment()).filter(part -> part.number() == place.segment());
        if (place.offset() == 0 || segment.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        CompletionStage<Long> end =
                segment.get().count().isPresent()
                        ? CompletableFuture.completedFuture(segment.get().count().getAsLong())
                        : endAtLeast(topic, place);
        return end.thenApply(count -> refusal(topic, place, count));
    }

    /** Like {@link #refusal}, but it also checks the segment, and fails if the end is unknown. */
    public CompletionStage<Optional<Reply.Err>> strictRefusal(
            TopicMetadata topic, CursorPosition place) {
        if (place.segment() > topic.lastSegment().number()) {
            return CompletableFuture.completedFuture(
                    Optional.of(NamedCursors.noSuchPlace(topic, place.toString())));
        }
        return checkOffset(topic, place);
    }

    /** The end of an open segment, or an earlier end that is not before the place. */
    private CompletionStage<Long> endAtLeast(TopicMetadata topic, CursorPosition place) {
        int slot = Math.floorMod(topic.id(), SLOTS);
        KnownEnd known = knownEnds.get(slot);
        if (known != null
                && known.topicId() == topic.id()
                && known.segment() == place.segment()
                && place.offset() <= known.count()) {
            return CompletableFuture.completedFuture(known.count());
        }
        return endOfOpen
                .apply(new SegmentId(topic.name(), place.segment()))
                .thenApply(
                        count -> {
                            knownEnds.set(slot, new KnownEnd(topic.id(), place.segment(), count));
                            return count;
                        });
    }

    private static Optional<Reply.Err> refusal(
            TopicMetadata topic, CursorPosition place, long count) {
        return place.offset() <= count
                ? Optional.empty()
                : Optional.of(
                        new Reply.Err(
                                ErrorCode.BAD_REQUEST,
                                "segment %s of %s ends at %s:%s, so a cursor cannot be placed at %s"
                                        .formatted(
                                                place.segment(),
                                                topic.name(),
                                                place.segment(),
                                                count,
                                                place)));
    }
}
