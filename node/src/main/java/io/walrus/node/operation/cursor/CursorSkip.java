package io.walrus.node.operation.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.FirstAppendTime;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Moves a topic's shared cursor forward without giving out entries: past lost segments, or to a
 * given position.
 *
 * <p>The owner of the cursor does it between two steps of the cursor. The new position is stored as
 * a checkpoint in the metadata, since the position that a lost node stored is gone and the next
 * owners need one.
 */
public final class CursorSkip {

    private final MetadataService metadata;
    private final SharedCursors cursors;
    private final SegmentReader reads;
    private final CursorBounds bounds;

    public CursorSkip(
            MetadataService metadata,
            SharedCursors cursors,
            SegmentReader reads,
            CursorBounds bounds) {
        this.metadata = metadata;
        this.cursors = cursors;
        this.reads = reads;
        this.bounds = bounds;
    }

    /** Moves the cursor to a position, or else past lost segments, and returns where it is. */
    public CompletionStage<CursorPosition> run(StoredTopic name, Optional<CursorPosition> to) {
        ClusterMetadata view = metadata.view();
        if (!name.isIn(view)) {
            return Refusals.failed(Reply.Err.unknownTopic(name.name()));
        }
        TopicMetadata topic = view.topic(name.name()).orElseThrow();
        return standsAt(view, topic)
                .thenCompose(
                        at ->
                                to.isEmpty()
                                        ? moveToNextHeld(view, topic, at)
                                        : moveTo(topic, at, to.get()));
    }

    /**
     * The current position. If a lost node stored it, it is the start of the segment behind that
     * node's one, the first position from which surely nothing was given out.
     */
    private CompletionStage<CursorPosition> standsAt(ClusterMetadata view, TopicMetadata topic) {
        Optional<SegmentMetadata> lost =
                CursorSource.firstUncounted(topic).filter(segment -> segment.isLost(view));
        if (lost.isPresent()) {
            return CompletableFuture.completedFuture(
                    new CursorPosition(lost.get().number() + 1, 0));
        }
        return cursors.position(StoredTopic.of(topic));
    }

    private CompletionStage<CursorPosition> moveToNextHeld(
            ClusterMetadata view, TopicMetadata topic, CursorPosition at) {
        return nextHeld(view, topic, at).thenCompose(to -> move(topic, to));
    }

    /** Passes the lost segments at a place, and the holes that a GET crosses to reach them. */
    private CompletionStage<CursorPosition> nextHeld(
            ClusterMetadata view, TopicMetadata topic, CursorPosition at) {
        CursorPosition next = skipLost(view, topic, at);
        boolean isLossAhead =
                topic.segments().stream()
                        .anyMatch(later -> later.number() > next.segment() && later.isLost(view));
        if (!isLossAhead) {
            return CompletableFuture.completedFuture(next);
        }
        SegmentPart part = topic.partFrom(next.segment()).orElseThrow();
        var following =
                new CursorPosition(topic.segmentAfter(next.segment()).orElseThrow().number(), 0);
        return hasOnlyHoles(topic, part.segment(), part.storedOffsetOf(next))
                .thenCompose(
                        isEmpty ->
                                isEmpty
                                        ? nextHeld(view, topic, following)
                                        : CompletableFuture.completedFuture(next));
    }

    private static CursorPosition skipLost(
            ClusterMetadata view, TopicMetadata topic, CursorPosition at) {
        CursorPosition next = TopicReads.skipSealedEnds(topic, at);
        while (topic.partFrom(next.segment())
                .map(SegmentPart::segment)
                .filter(one -> one.isLost(view))
                .filter(one -> !one.awaitsDivision(view))
                .isPresent()) {
            next = TopicReads.skipSealedEnds(topic, new CursorPosition(next.segment() + 1, 0));
        }
        return next;
    }

    /**
     * Whether the rest of a segment is known to have no entries; false if it cannot be read. A
     * download fails it, so that the request waits without holding the cursor.
     */
    private CompletionStage<Boolean> hasOnlyHoles(
            TopicMetadata topic, SegmentMetadata known, long from) {
        StoredSegment segment = StoredSegment.of(topic, known.number());
        var first = new FirstAppendTime(RecordSink.Isolation.COMMITTED);
        return reads.read(segment, from, false, first)
                .thenApply(rest -> rest.count() == 0 && rest.stop() == Stop.END_OF_SEGMENT)
                .exceptionallyCompose(
                        failure ->
                                ColdReadException.downloadOf(failure).isPresent()
                                        ? CompletableFuture.failedStage(failure)
                                        : CompletableFuture.completedStage(false));
    }

    private CompletionStage<CursorPosition> moveTo(
            TopicMetadata topic, CursorPosition at, CursorPosition to) {
        if (to.compareTo(at) < 0) {
            return Refusals.failed(
                    ErrorCode.CURSOR_BACK,
                    "the shared cursor of %s is at %s and cannot move back to %s"
                            .formatted(topic.name(), at, to));
        }
        return bounds.refusal(topic, to)
                .thenCompose(NamedCursors::settled)
                .thenCompose(valid -> move(topic, to));
    }

    private CompletionStage<CursorPosition> move(TopicMetadata topic, CursorPosition to) {
        SegmentMetadata open = topic.lastSegment();
        return metadata.propose(
                        new MetadataCommand.CheckpointCursor(
                                new SegmentId(topic.name(), open.number()), open.epoch(), to))
                .thenApply(outcome -> reply(topic, to, outcome));
    }

    private static CursorPosition reply(TopicMetadata topic, CursorPosition to, Outcome outcome) {
        if (outcome.isApplied()) {
            return to;
        }
        if (outcome instanceof Outcome.Refused refused && isOfAnotherOwner(refused.code())) {
            throw new CursorSource.NotOwnerException(topic.name(), "");
        }
        if (outcome instanceof Outcome.Refused refused
                && refused.code() == RefusalCode.CURSOR_BEYOND) {
            throw new RefusedException(NamedCursors.noSuchPlace(topic, to.toString()));
        }
        throw new RefusedException(NamedCursors.refusal(topic, "(shared)", outcome, "SKIP"));
    }

    /** Whether another node has become the owner. */
    private static boolean isOfAnotherOwner(RefusalCode code) {
        return code == RefusalCode.WRONG_STATE || code == RefusalCode.STALE_EPOCH;
    }
}
