package io.walrus.node.operation.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Gives a topic's shared cursor its entries and its stored position while this node owns it.
 *
 * <p>The leader of the open segment owns the cursor while it holds the lease. While the count of an
 * earlier segment is unknown, the position that its leader stored is unknown too, so no entries are
 * given out, unless the metadata shows that the cursor was moved past that segment.
 */
final class CursorSource implements SharedCursor.Source {

    /** See {@link TopicReads#collect}. */
    @FunctionalInterface
    interface Entries {
        CompletionStage<ReadBatch> collect(
                TopicMetadata topic, CursorPosition place, EntryCollector collector);
    }

    /** The position that this node stores. */
    interface CursorStore {
        /** What was stored in that term, the start if nothing was. */
        CompletionStage<CursorPosition> place(int term);

        CompletionStage<Void> move(int term, CursorPosition place);

        /** See {@link SharedCursor.Source#isStopping}. */
        default boolean isStopping() {
            return false;
        }
    }

    private final StoredTopic topic;
    private final Supplier<ClusterMetadata> view;
    private final BooleanSupplier ownsCursor;
    private final Entries entries;
    private final CursorStore store;

    CursorSource(
            StoredTopic topic,
            Supplier<ClusterMetadata> view,
            BooleanSupplier ownsCursor,
            Entries entries,
            CursorStore store) {
        this.topic = topic;
        this.view = view;
        this.ownsCursor = ownsCursor;
        this.entries = entries;
        this.store = store;
    }

    /** The number of the open segment that this node leads. */
    @Override
    public int term() {
        return known().map(this::termIn).orElse(NONE);
    }

    @Override
    public long epoch() {
        Optional<TopicMetadata> known = known();
        return known.isPresent() ? known.get().lastSegment().epoch() : 0;
    }

    private int termIn(TopicMetadata known) {
        boolean isOwner =
                known.lastSegment().state() == SegmentState.OPEN
                        && firstUncounted(known).isEmpty()
                        && ownsCursor.getAsBoolean();
        return isOwner ? known.lastSegment().number() : NONE;
    }

    /**
     * Reads checkpoint and counts from the same view: an older checkpoint could be behind what the
     * leader of a segment without a count gave out.
     */
    @Override
    public CompletionStage<CursorPosition> cursor(int term) {
        Optional<TopicMetadata> known = known();
        Optional<RuntimeException> refusal = refusal(term, known);
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(refusal.get());
        }
        CursorPosition checkpoint = known.map(TopicMetadata::cursor).orElseThrow();
        return store.place(term)
                .thenApply(stored -> stored.compareTo(checkpoint) >= 0 ? stored : checkpoint);
    }

    private Optional<RuntimeException> refusal(int term, Optional<TopicMetadata> known) {
        Optional<Reply.Err> lost = known.flatMap(this::lostWithItsCursor);
        if (lost.isPresent()) {
            return Optional.of(new RefusedException(lost.get()));
        }
        int now = known.map(this::termIn).orElse(NONE);
        return now == term && now != NONE
                ? Optional.empty()
                : Optional.of(
                        new NotOwnerException(
                                topic.name(), known.map(CursorSource::missed).orElse("")));
    }

    /** A lost segment without a count also held the position of the cursor. */
    private Optional<Reply.Err> lostWithItsCursor(TopicMetadata known) {
        return firstUncounted(known)
                .filter(segment -> segment.isLost(view.get()))
                .map(segment -> ReadErrors.lost(topic.segment(segment.number()).id(), segment));
    }

    /** The node that must return before entries can be given out. */
    private static String missed(TopicMetadata known) {
        var segment = firstUncounted(known).orElse(null);
        if (segment == null) {
            return "";
        }
        return segment.isReplicated()
                ? " (segment %d is sealing: its replicas on nodes %s are still agreeing on its entry count)"
                        .formatted(segment.number(), segment.replicas())
                : " (segment %d is sealing: waiting for its leader, node %s, to return)"
                        .formatted(segment.number(), segment.leaderNode());
    }

    @Override
    public CompletionStage<Void> moveCursor(int term, CursorPosition place) {
        return term != NONE && term() == term
                ? store.move(term, place)
                : CompletableFuture.failedFuture(new NotOwnerException(topic.name(), ""));
    }

    @Override
    public CompletionStage<ReadBatch> read(
            int term, CursorPosition place, EntryCollector collector) {
        Optional<TopicMetadata> known = known();
        Optional<RuntimeException> refusal = refusal(term, known);
        return refusal.isPresent()
                ? CompletableFuture.failedFuture(refusal.get())
                : entries.collect(known.orElseThrow(), place, collector)
                        .thenCompose(
                                found ->
                                        ifOwned(
                                                term,
                                                TopicReads.unlessLost(known.orElseThrow(), found)));
    }

    /**
     * An empty read is valid only if this node still owns the cursor: another node may have
     * appended while this process was suspended.
     */
    private CompletionStage<ReadBatch> ifOwned(int term, ReadBatch found) {
        return !found.entries().isEmpty() || term() == term
                ? CompletableFuture.completedFuture(found)
                : CompletableFuture.failedFuture(new NotOwnerException(topic.name(), ""));
    }

    @Override
    public boolean isStopping() {
        return store.isStopping();
    }

    @Override
    public long removedBetween(CursorPosition from, CursorPosition next) {
        return known().map(known -> known.missedBetween(from, next)).orElse(0L);
    }

    private Optional<TopicMetadata> known() {
        return topic.knownIn(view.get());
    }

    /** The first segment that ended without recording the position of the cursor. */
    static Optional<SegmentMetadata> firstUncounted(TopicMetadata known) {
        int from = known.cursor().segment();
        for (SegmentMetadata segment : known.segments()) {
            if ((segment.state() == SegmentState.SEALING || TopicReads.isGivenUpUnsealed(segment))
                    && segment.number() >= from) {
                return Optional.of(segment);
            }
        }
        return Optional.empty();
    }

    /** This node does not own the cursor now; the request may be retried. */
    static final class NotOwnerException extends RefusedException {
        private static final long serialVersionUID = 1L;

        NotOwnerException(String topic, String why) {
            super(
                    Reason.NOT_LEADER,
                    "no node may move the shared cursor of %s at the moment%s; try again"
                            .formatted(topic, why));
        }
    }
}
