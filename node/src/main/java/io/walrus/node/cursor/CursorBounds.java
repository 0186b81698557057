package io.walrus.node.cursor;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Refuses cursor positions beyond the last entry: a reader would miss the entries appended before
 * that position. Only the leader of an open segment knows where it ends.
 */
public final class CursorBounds {

    private final Function<SegmentId, CompletionStage<Long>> endOfOpen;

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
        Optional<SegmentMetadata> segment = topic.segment(place.segment());
        if (place.offset() == 0 || segment.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        CompletionStage<Long> end =
                segment.get().count().isPresent()
                        ? CompletableFuture.completedFuture(segment.get().count().getAsLong())
                        : endOfOpen.apply(new SegmentId(topic.name(), place.segment()));
        return end.thenApply(count -> refusal(topic, place, count))
                .exceptionally(nobodyKnows -> Optional.empty());
    }

    private static Optional<Reply.Err> refusal(
            TopicMetadata topic, CursorPosition place, long count) {
        return place.offset() <= count
                ? Optional.empty()
                : Optional.of(
                        new Reply.Err(
                                ErrorCode.BAD_REQUEST,
                                "segment %d of %s ends at %d:%d, so a cursor cannot be placed at %s"
                                        .formatted(
                                                place.segment(),
                                                topic.name(),
                                                place.segment(),
                                                count,
                                                place)));
    }
}
