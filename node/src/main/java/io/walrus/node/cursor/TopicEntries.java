package io.walrus.node.cursor;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The entries of one topic in order across its segments, and the stored position of its shared
 * cursor.
 *
 * <p>The leader of the open segment owns the cursor while it holds the lease. While the count of an
 * earlier segment is unknown, the position that its leader stored is unknown too, so no entries are
 * given out, unless the metadata shows that the cursor was moved past that segment.
 */
public final class TopicEntries implements SharedCursor.Source {

    /** Reads a segment's entries, here or at the node that holds them. */
    interface Segments {
        CompletionStage<List<Buffer>> read(
                SegmentId segment, long offset, int entriesMax, int bytesMax);

        /** The error if a segment is lost together with the latest position of the cursor. */
        Optional<Reply.Err> lostWithItsCursor(TopicMetadata topic);
    }

    /** The position that this node stores. */
    interface CursorStore {
        /** What was stored in that term, the start if nothing was. */
        CompletionStage<CursorPosition> place(int term);

        CompletionStage<Void> move(int term, CursorPosition place);
    }

    private final String topic;
    private final Supplier<Optional<TopicMetadata>> view;
    private final BooleanSupplier ownsCursor;
    private final Segments reader;
    private final CursorStore store;

    TopicEntries(
            String topic,
            Supplier<Optional<TopicMetadata>> view,
            BooleanSupplier ownsCursor,
            Segments reader,
            CursorStore store) {
        this.topic = topic;
        this.view = view;
        this.ownsCursor = ownsCursor;
        this.reader = reader;
        this.store = store;
    }

    /** The number of the open segment that this node leads. */
    @Override
    public int term() {
        return view.get().map(this::termIn).orElse(NONE);
    }

    @Override
    public long epoch() {
        Optional<TopicMetadata> known = view.get();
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
        Optional<TopicMetadata> known = view.get();
        Optional<RuntimeException> refusal = refusal(term, known);
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(refusal.get());
        }
        CursorPosition checkpoint = known.map(TopicMetadata::cursor).orElseThrow();
        return store.place(term)
                .thenApply(stored -> stored.compareTo(checkpoint) >= 0 ? stored : checkpoint);
    }

    private Optional<RuntimeException> refusal(int term, Optional<TopicMetadata> known) {
        Optional<Reply.Err> lost = known.flatMap(reader::lostWithItsCursor);
        if (lost.isPresent()) {
            return Optional.of(new RefusedException(lost.get()));
        }
        int now = known.map(this::termIn).orElse(NONE);
        return now == term && now != NONE
                ? Optional.empty()
                : Optional.of(
                        new NotOwnerException(topic, known.map(TopicEntries::missed).orElse("")));
    }

    /** The node that must return before entries can be given out. */
    private static String missed(TopicMetadata known) {
        return firstUncounted(known)
                .map(
                        segment ->
                                (segment.isReplicated()
                                                ? " (segment %d is sealing: its replicas on nodes %s are still agreeing on its entry count)"
                                                : " (segment %d is sealing: waiting for its leader, node %s, to return)")
                                        .formatted(
                                                segment.number(),
                                                segment.isReplicated()
                                                        ? segment.replicas()
                                                        : segment.leaderNode()))
                .orElse("");
    }

    @Override
    public CompletionStage<Void> moveCursor(int term, CursorPosition place) {
        return term != NONE && term() == term
                ? store.move(term, place)
                : CompletableFuture.failedFuture(new NotOwnerException(topic, ""));
    }

    @Override
    public CompletionStage<SharedCursor.ReadResult> read(
            int term, CursorPosition place, int entriesMax, int bytesMax) {
        Optional<RuntimeException> refusal = refusal(term, view.get());
        return refusal.isPresent()
                ? CompletableFuture.failedFuture(refusal.get())
                : readAt(place, entriesMax, bytesMax).thenCompose(found -> ifOwned(term, found));
    }

    /**
     * An empty read is valid only if this node still owns the cursor: another node may have
     * appended while this process was suspended.
     */
    private CompletionStage<SharedCursor.ReadResult> ifOwned(
            int term, SharedCursor.ReadResult found) {
        return !found.entries().isEmpty() || term() == term
                ? CompletableFuture.completedFuture(found)
                : CompletableFuture.failedFuture(new NotOwnerException(topic, ""));
    }

    @Override
    public long removedBetween(CursorPosition from, CursorPosition next) {
        return view.get().map(known -> known.missedBetween(from, next)).orElse(0L);
    }

    /** Reads independently of the cursor, on any node. Fails with GONE at a lost segment. */
    public CompletionStage<SharedCursor.ReadResult> readAt(
            CursorPosition place, int entriesMax, int bytesMax) {
        CursorPosition from = view.get().map(known -> startOfRead(known, place)).orElse(place);
        return reader.read(
                        new SegmentId(topic, from.segment()), from.offset(), entriesMax, bytesMax)
                .thenApply(entries -> new SharedCursor.ReadResult(from, entries));
    }

    /** The first segment that ended without recording the position of the cursor. */
    static Optional<SegmentMetadata> firstUncounted(TopicMetadata known) {
        int from = known.cursor().segment();
        for (SegmentMetadata segment : known.segments()) {
            if ((segment.state() == SegmentState.SEALING || isGivenUpUnsealed(segment))
                    && segment.number() >= from) {
                return Optional.of(segment);
            }
        }
        return Optional.empty();
    }

    /** Such a segment counts as empty, but it had entries whose loss GET and READ must report. */
    static boolean isGivenUpUnsealed(SegmentMetadata segment) {
        return segment.loss() == Loss.GIVEN_UP && segment.isSealedEmpty();
    }

    /** Like {@link #skipSealedEnds}, but stops at a segment that was given up before its seal. */
    private static CursorPosition startOfRead(TopicMetadata known, CursorPosition place) {
        CursorPosition next = skipSealedEnds(known, place);
        int first = Math.max(place.segment(), known.beginning().segment());
        for (int number = first; number < next.segment(); number++) {
            if (known.segment(number).filter(TopicEntries::isGivenUpUnsealed).isPresent()) {
                return new CursorPosition(number, 0);
            }
        }
        return next;
    }

    /**
     * The end of a sealed segment is the start of the next one; removed, trimmed and {@linkplain
     * Loss#SKIPPED skipped} entries are passed over.
     */
    public static CursorPosition skipSealedEnds(TopicMetadata known, CursorPosition place) {
        CursorPosition at = place.compareTo(known.beginning()) < 0 ? known.beginning() : place;
        while (isSealedEnd(known, at)) {
            at = new CursorPosition(at.segment() + 1, 0);
        }
        return at;
    }

    private static boolean isSealedEnd(TopicMetadata known, CursorPosition at) {
        Optional<SegmentMetadata> segment = known.segment(at.segment());
        return segment.isPresent()
                && segment.get().count().isPresent()
                && (at.offset() >= segment.get().count().getAsLong()
                        || segment.get().loss() == Loss.SKIPPED)
                && known.segment(at.segment() + 1).isPresent();
    }

    /** This node does not own the cursor now; the request may be retried. */
    static final class NotOwnerException extends RefusedException {
        private static final long serialVersionUID = 1L;

        NotOwnerException(String topic, String why) {
            super(
                    ErrorCode.NO_LEADER,
                    "no node may move the shared cursor of %s at the moment%s; try again"
                            .formatted(topic, why));
        }
    }
}
