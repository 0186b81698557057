package io.walrus.node.segment.read;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.Zones;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.ObjectSalvage;
import io.walrus.node.storage.read.CopyReads;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the replica that answers a read or any other question about a segment.
 *
 * <p>An open segment is read only at its leader, which knows what was acknowledged. A sealed one is
 * read on this node if possible, and otherwise at the first replica that answers. The object store
 * is the last choice; see {@link RemoteReads}. A request that another node has forwarded is
 * answered here or refused. Segments and offsets are the stored ones, and only the generation in
 * the view is read; {@link TopicReads} translates places. Any thread may call; nothing blocks.
 */
public final class SegmentReader {

    private static final CompletionStage<Void> CONFIRMED = CompletableFuture.completedStage(null);

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final PeerReads peerReads;

    public SegmentReader(
            LeaseHolder self, MetadataService metadata, SegmentStore store, PeerLinks peers) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.peerReads = new PeerReads(peers, metadata, store);
    }

    /**
     * Offers the entries of a segment from an offset on to a sink.
     *
     * @return fails only if the sink has taken nothing. The error is {@code GONE} if the segment is
     *     missing, and {@code NO_LEADER} if it was removed or compacted, so that the retry uses a
     *     newer view
     */
    public CompletionStage<ReadResult> read(
            StoredSegment segment, long offset, boolean isForwarded, RecordSink sink) {
        ClusterMetadata view = metadata.view();
        Optional<SegmentMetadata> known = segment.knownIn(view);
        if (known.isPresent()) {
            return read(view, segment, known.get(), offset, isForwarded, sink);
        }
        // A reader may know a new segment before this node does.
        return Refusals.caughtUp(metadata)
                .thenCompose(current -> readAfterCatchUp(segment, offset, isForwarded, sink));
    }

    private CompletionStage<ReadResult> readAfterCatchUp(
            StoredSegment segment, long offset, boolean isForwarded, RecordSink sink) {
        ClusterMetadata view = metadata.view();
        if (!segment.topic().isIn(view)) {
            throw new RefusedException(Reply.Err.unknownTopic(segment.topic().name()));
        }
        if (segment.isRemovedIn(view)) {
            throw ReadErrors.notNow(segment.id());
        }
        if (isCompactedIn(view, segment)) {
            throw ReadErrors.compacted(segment.id());
        }
        return segment.knownIn(view)
                .map(known -> read(view, segment, known, offset, isForwarded, sink))
                .orElseGet(() -> nothing(segment.number(), offset, Stop.END_OF_TOPIC));
    }

    private CompletionStage<ReadResult> read(
            ClusterMetadata view,
            StoredSegment segment,
            SegmentMetadata known,
            long offset,
            boolean isForwarded,
            RecordSink sink) {
        sink.startSegment(known);
        if (known.isGivenUp()) {
            return nothing(numberAfter(view, segment), 0, Stop.LOST);
        }
        if (known.isSealedEmpty()) {
            return nothing(segment.number(), offset, Stop.END_OF_SEGMENT);
        }
        return atFirstCopy(
                view,
                segment,
                known,
                isForwarded,
                () -> readHere(segment, known, offset, sink),
                (node, isLast) -> peerReads.read(node, segment, known, offset, sink),
                () -> store.remoteReads().read(segment, offset, sink));
    }

    private static int numberAfter(ClusterMetadata view, StoredSegment segment) {
        return following(view, segment).map(SegmentMetadata::number).orElse(segment.number() + 1);
    }

    private static Optional<SegmentMetadata> following(
            ClusterMetadata view, StoredSegment segment) {
        return segment.topic().knownIn(view).flatMap(topic -> topic.segmentAfter(segment.number()));
    }

    /** Whether the view has these offsets in another generation, or in a merged segment. */
    private static boolean isCompactedIn(ClusterMetadata view, StoredSegment segment) {
        return segment.knownIn(view).isEmpty()
                && segment.topic()
                        .knownIn(view)
                        .filter(topic -> topic.partFrom(segment.number()).isPresent())
                        .isPresent();
    }

    /**
     * Completes once it is certain that a view's place has not been affected by compaction, and
     * otherwise fails with a retryable error.
     *
     * <p>A node that is behind must not serve a value whose tombstone the others have removed, or
     * misread a place that they have given out. The lease protects the open segment from that.
     */
    public CompletionStage<Void> confirm(TopicMetadata topic, CursorPosition place) {
        return confirm(topic, place, true);
    }

    /**
     * @param keepsPlace whether the reader continues from a place rather than a topic offset, so
     *     that it must wait while places are renumbered
     */
    CompletionStage<Void> confirm(TopicMetadata topic, CursorPosition place, boolean keepsPlace) {
        boolean isOpen =
                topic.openSegment().isPresent() && place.segment() >= topic.lastSegment().number();
        if (isOpen || !topic.mayBeCompacted()) {
            return CONFIRMED;
        }
        return Refusals.caughtUp(metadata)
                .thenAccept(
                        current -> {
                            TopicMetadata now =
                                    StoredTopic.of(topic).knownIn(metadata.view()).orElse(topic);
                            if (!compactionAt(topic, place).equals(compactionAt(now, place))
                                    || (keepsPlace && isRenumbering(now))) {
                                throw ReadErrors.compacted(
                                        new SegmentId(topic.name(), place.segment()));
                            }
                        });
    }

    /**
     * Updates the view if a segment has no topic offsets in it, because the cluster may already
     * have sealed the earlier segments. Without a quorum, the read continues without offsets.
     */
    CompletionStage<?> learnOffsets(TopicMetadata topic, int segment) {
        boolean isUnknown =
                topic.lastSegment().baseOffset().isEmpty()
                        && topic.segment(segment)
                                .filter(it -> it.baseOffset().isEmpty())
                                .isPresent();
        return isUnknown ? metadata.catchUp() : CONFIRMED;
    }

    private static boolean isRenumbering(TopicMetadata topic) {
        return topic.compaction().filter(CompactionState::isRenumbering).isPresent();
    }

    private static Optional<Compacted> compactionAt(TopicMetadata topic, CursorPosition place) {
        return topic.partFrom(Math.max(place.segment(), topic.firstSegment().number()))
                .flatMap(part -> part.segment().compacted());
    }

    private static CompletionStage<ReadResult> nothing(int segment, long offset, Stop stop) {
        return CompletableFuture.completedFuture(
                new ReadResult(new CursorPosition(segment, offset), stop, 0));
    }

    private CompletionStage<ReadResult> readHere(
            StoredSegment segment, SegmentMetadata known, long offset, RecordSink sink) {
        // A former leader may have values whose tombstones the others have removed.
        boolean needsLease =
                known.state() == SegmentState.OPEN
                        && segment.topic()
                                .knownIn(metadata.view())
                                .filter(TopicMetadata::mayBeCompacted)
                                .isPresent();
        Runnable requireHeld = () -> requireCurrent(segment, known, needsLease);
        Supplier<CompletionStage<ReadResult>> read =
                () -> store.reads().read(segment, offset, sink, requireHeld);
        CompletionStage<ReadResult> found = here(segment, known, read);
        if (known.state() == SegmentState.SEALED) {
            found = found.thenCompose(result -> againIfHeldBack(result, read));
        }
        return found.thenApply(result -> confirmed(segment, known, result));
    }

    /** A sealed segment's transaction ends in the metadata, where this node may be behind. */
    private CompletionStage<ReadResult> againIfHeldBack(
            ReadResult result, Supplier<CompletionStage<ReadResult>> read) {
        return result.stop() == Stop.END_OF_TOPIC && result.count() == 0
                ? Refusals.caughtUp(metadata).thenCompose(current -> read.get())
                : CompletableFuture.completedFuture(result);
    }

    /** The end of this node's copy is not always the end of the segment, or of the topic. */
    private ReadResult confirmed(StoredSegment segment, SegmentMetadata known, ReadResult result) {
        if (result.stop() == Stop.LIMIT) {
            return result;
        }
        if (result.count() == 0) {
            requireCurrent(segment, known, true);
        }
        if (result.stop() == Stop.END_OF_TOPIC) {
            return result.count() == 0 ? result : result.stoppedAt(Stop.LIMIT);
        }
        if (known.state() == SegmentState.SEALED) {
            // A damaged copy may be too short. The next read finds that out, and asks another node.
            boolean isShort = result.next().offset() < known.count().orElseThrow();
            return isShort ? result.stoppedAt(Stop.LIMIT) : result;
        }
        boolean isTopicEnd =
                result.count() == 0 || store.writers().isTopicEnd(segment, known.epoch());
        return result.stoppedAt(isTopicEnd ? Stop.END_OF_TOPIC : Stop.LIMIT);
    }

    /**
     * Has a replica answer a request about a segment. The last one that is tried gets the full RPC
     * timeout, because the request may have to read the whole segment.
     *
     * @param ifEmpty the answer for a segment that was sealed without entries; its leader may have
     *     left the cluster and is not asked
     * @param here answers from this node's copy, or from the object store
     */
    public <T> CompletionStage<T> ask(
            StoredSegment segment,
            PeerQuestion<T> question,
            boolean isForwarded,
            T ifEmpty,
            Function<CopyReads, CompletionStage<T>> here) {
        ClusterMetadata view = metadata.view();
        Optional<SegmentMetadata> known = segment.knownIn(view);
        if (known.isEmpty()) {
            return CompletableFuture.failedFuture(ReadErrors.notNow(segment.id()));
        }
        if (known.get().isSealedEmpty() && !known.get().isGivenUp()) {
            return CompletableFuture.completedFuture(ifEmpty);
        }
        return atFirstCopy(
                view,
                segment,
                known.get(),
                isForwarded,
                () ->
                        answerHere(
                                segment,
                                known.get(),
                                () -> here.apply(store.reads()),
                                question.isEnd()),
                (node, isLast) -> question.ask(peers, node, segment, isLast),
                () -> here.apply(store.remoteReads()));
    }

    /**
     * Passes a whole request to the replica that a read would use first, if that is another node.
     *
     * @param otherwise answers in every other case, and after any failure of that node
     */
    <T> CompletionStage<T> delegate(
            StoredSegment segment,
            Supplier<PeerQuestion<T>> question,
            Supplier<CompletionStage<T>> otherwise) {
        return firstPeerFor(segment)
                .map(node -> question.get().ask(peers, node, segment, false))
                .map(answer -> answer.exceptionallyCompose(failure -> otherwise.get()))
                .orElseGet(otherwise);
    }

    /** Whether this node holds the lease of a partition's open segment. */
    boolean leads(TopicMetadata topic) {
        return topic.openSegment()
                .filter(self::opened)
                .filter(
                        open ->
                                store.writers()
                                        .isTopicEnd(
                                                StoredSegment.of(topic, open.number()),
                                                open.epoch()))
                .isPresent();
    }

    /** The replica that a read would use first, if that is another node. */
    Optional<NodeMetadata> firstPeerFor(StoredSegment segment) {
        ClusterMetadata view = metadata.view();
        return segment.knownIn(view)
                .flatMap(known -> replicasOf(view, known).stream().findFirst())
                .filter(first -> first != self.nodeId())
                .flatMap(view::node);
    }

    /**
     * The offset from which a segment's entries were appended at or after a time, or its end if
     * none was.
     */
    public CompletionStage<Long> offsetAt(SegmentId id, long epochMillis, boolean isForwarded) {
        ClusterMetadata view = metadata.view();
        Optional<SegmentMetadata> known = view.segment(id);
        if (known.isEmpty()) {
            return CompletableFuture.failedFuture(ReadErrors.notNow(id));
        }
        if (known.get().isSealedEmpty()) {
            return CompletableFuture.completedFuture(0L);
        }
        StoredSegment segment = StoredSegment.find(view, id).orElseThrow();
        // A node with a newer view may have merged later segments into this one.
        long end = known.get().count().orElse(Long.MAX_VALUE);
        PeerQuestion<Long> question = PeerQuestion.offsetAt(id, epochMillis);
        return atFirstCopy(
                view,
                segment,
                known.get(),
                isForwarded,
                () -> offsetHere(segment, known.get(), epochMillis),
                (node, isLast) ->
                        question.ask(peers, node, segment, false)
                                .thenApply(offset -> Math.min(end, offset)),
                () -> store.remoteReads().offsetAtTime(segment, epochMillis));
    }

    private CompletionStage<Long> offsetHere(
            StoredSegment segment, SegmentMetadata known, long epochMillis) {
        // A COMMIT asks for the end of the open segment, which needs no search.
        return epochMillis == Long.MAX_VALUE && known.state() != SegmentState.SEALED
                ? endHere(segment, known)
                : answerHere(
                        segment,
                        known,
                        () -> store.reads().offsetAtTime(segment, epochMillis),
                        offset -> true);
    }

    /** The end of a segment: its sealed count, or what its leader has acknowledged. */
    public CompletionStage<Long> endOf(SegmentId id) {
        OptionalLong count =
                metadata.view()
                        .segment(id)
                        .map(SegmentMetadata::count)
                        .orElse(OptionalLong.empty());
        return count.isPresent()
                ? CompletableFuture.completedFuture(count.getAsLong())
                : offsetAt(id, Long.MAX_VALUE, false);
    }

    /** The end of an unsealed segment; fails unless this node holds its lease. */
    public CompletionStage<Long> endHere(StoredSegment segment, SegmentMetadata known) {
        return answerHere(
                segment,
                known,
                () -> CompletableFuture.completedFuture(store.reads().readableCount(segment)),
                count -> true);
    }

    /**
     * When a segment's first committed entry at or after an offset was appended, in milliseconds
     * since 1970. Fails if there is no such entry. For an offloaded segment, it is an estimate.
     */
    public CompletionStage<Long> timeOf(SegmentId id, long offset) {
        Optional<StoredSegment> segment = StoredSegment.find(metadata.view(), id);
        if (segment.isEmpty()) {
            return CompletableFuture.failedFuture(ReadErrors.notNow(id));
        }
        Optional<SegmentMetadata> offloaded =
                segment.get().knownIn(metadata.view()).filter(SegmentReader::isOnlyInStore);
        if (offloaded.isPresent()) {
            return estimatedTimeOf(segment.get(), offloaded.get(), offset);
        }
        var first = new FirstAppendTime(RecordSink.Isolation.COMMITTED);
        return read(segment.get(), offset, false, first)
                .thenApply(result -> first.millis().orElseThrow(() -> ReadErrors.notNow(id)));
    }

    private CompletionStage<Long> estimatedTimeOf(
            StoredSegment segment, SegmentMetadata known, long offset) {
        SegmentSize size = known.size().orElseThrow();
        if (afterKnownHoles(segment, known, offset) >= size.entries()) {
            return CompletableFuture.failedStage(ReadErrors.notNow(segment.id()));
        }
        double share = (double) offset / Math.max(1, size.entries() - 1);
        return CompletableFuture.completedStage(
                size.oldestMillis() + (long) (share * (size.newestMillis() - size.oldestMillis())));
    }

    static boolean isOnlyInStore(SegmentMetadata segment) {
        return segment.isOffloaded() && segment.isUploaded();
    }

    /**
     * Holes in an offloaded segment are worth a download only if nothing else may be left of it.
     */
    long afterKnownHoles(StoredSegment segment, SegmentMetadata known, long offset) {
        return offset < known.remote().orElseThrow().records()
                ? offset
                : store.remoteReads().afterKnownHoles(segment, offset);
    }

    /**
     * Throws if the topic continues after a segment. A reader that missed the rollover would
     * otherwise take the segment's end for that of the topic.
     */
    void requireLast(StoredSegment segment) {
        if (following(metadata.view(), segment).isPresent()) {
            throw Reason.STALE_VIEW.refusal(
                    "%s was sealed during the read; try again".formatted(segment));
        }
    }

    /** A request to one other replica. */
    @FunctionalInterface
    private interface AtPeer<T> {
        CompletionStage<T> at(NodeMetadata node, boolean isLast);
    }

    private <T> CompletionStage<T> atFirstCopy(
            ClusterMetadata view,
            StoredSegment segment,
            SegmentMetadata known,
            boolean isForwarded,
            Supplier<CompletionStage<T>> here,
            AtPeer<T> there,
            Supplier<CompletionStage<T>> inStore) {
        if (ObjectSalvage.appliesTo(known) && known.isMissing(view) && !isForwarded) {
            return inStore.get()
                    .exceptionallyCompose(
                            failure ->
                                    CompletableFuture.failedStage(
                                            ReadErrors.ofSalvage(segment.id(), known, failure)));
        }
        if (known.isLost(view)) {
            return CompletableFuture.failedFuture(
                    new RefusedException(ReadErrors.lost(segment.id(), known)));
        }
        List<Integer> replicas = replicasOf(view, known);
        if (replicas.isEmpty() && known.isUploaded()) {
            return isForwarded
                    ? retryLater(Reason.STALE_VIEW, segment + " is only in the object store")
                    : inStore.get();
        }
        if (replicas.isEmpty()) {
            return retryLater(
                    Reason.RECOVERING,
                    "the replicas of %s are still agreeing on its entry count".formatted(segment));
        }
        if (isForwarded && replicas.get(0) != self.nodeId()) {
            return retryLater(
                    Reason.STALE_VIEW,
                    "this request must be answered by one of the nodes " + replicas);
        }
        CompletionStage<T> answer =
                tryInTurn(
                        view,
                        segment,
                        isForwarded ? replicas.subList(0, 1) : replicas,
                        here,
                        there);
        return isForwarded || view.tiering().isEmpty()
                ? answer
                : answer.exceptionallyCompose(failure -> afterReplicas(segment, failure, inStore));
    }

    /** Uses the latest view, because the replicas may have been dropped during the request. */
    private <T> CompletionStage<T> afterReplicas(
            StoredSegment segment, Throwable failure, Supplier<CompletionStage<T>> inStore) {
        if (failure.getCause() instanceof Error
                || segment.knownIn(metadata.view()).filter(SegmentMetadata::isUploaded).isEmpty()) {
            return CompletableFuture.failedStage(failure);
        }
        // During an outage of the store, the request still waits for a replica.
        return inStore.get()
                .exceptionallyCompose(
                        cold ->
                                CompletableFuture.failedStage(
                                        Refusals.from(cold).is(Reason.STORE_UNAVAILABLE)
                                                ? ReadErrors.notNow(segment.id())
                                                : cold));
    }

    /**
     * The nodes to ask, in order: this one, the live ones in its zone, the other live ones in turn
     * from segment to segment, and the rest. There are none until the replicas of an interrupted
     * segment have agreed on its count.
     */
    private List<Integer> replicasOf(ClusterMetadata view, SegmentMetadata segment) {
        if (segment.state() != SegmentState.SEALED) {
            return segment.state() == SegmentState.OPEN || !segment.isReplicated()
                    ? List.of(segment.leaderNode())
                    : List.of();
        }
        List<Integer> holders = new ArrayList<>(segment.holders(view));
        Collections.rotate(holders, segment.number());
        holders.sort(
                peers.liveFirst().thenComparing(node -> !Zones.areSame(view, self.nodeId(), node)));
        if (holders.remove(Integer.valueOf(self.nodeId()))) {
            holders.add(0, self.nodeId());
        }
        return holders;
    }

    /** The next replica is asked if a node is slow or down, or cannot read its disk. */
    private <T> CompletionStage<T> tryInTurn(
            ClusterMetadata view,
            StoredSegment segment,
            List<Integer> replicas,
            Supplier<CompletionStage<T>> here,
            AtPeer<T> there) {
        boolean isLast = replicas.size() == 1;
        CompletionStage<T> answer =
                replicas.get(0) == self.nodeId()
                        ? here.get()
                        : view.node(replicas.get(0))
                                .map(node -> there.at(node, isLast))
                                .orElseGet(
                                        () ->
                                                CompletableFuture.failedStage(
                                                        ReadErrors.notNow(segment.id())));
        return answer.exceptionallyCompose(
                failure -> {
                    if (segment.isRemovedIn(metadata.view())) {
                        return CompletableFuture.failedStage(ReadErrors.notNow(segment.id()));
                    }
                    if (isCompactedIn(metadata.view(), segment)) {
                        return CompletableFuture.failedStage(ReadErrors.compacted(segment.id()));
                    }
                    // After an Error, a sink may already have some entries.
                    return isLast || failure.getCause() instanceof Error
                            ? CompletableFuture.failedStage(failure)
                            : tryInTurn(
                                    view,
                                    segment,
                                    replicas.subList(1, replicas.size()),
                                    here,
                                    there);
                });
    }

    /**
     * @param isEnd whether an answer depends on where the segment ends
     */
    private <T> CompletionStage<T> answerHere(
            StoredSegment segment,
            SegmentMetadata known,
            Supplier<CompletionStage<T>> read,
            Predicate<T> isEnd) {
        return here(segment, known, read)
                .thenApply(
                        answer -> {
                            requireCurrent(segment, known, isEnd.test(answer));
                            return answer;
                        });
    }

    /** Reads this node's copy, unless it is known to be unfit for that. */
    private <T> CompletionStage<T> here(
            StoredSegment segment, SegmentMetadata known, Supplier<CompletionStage<T>> read) {
        if (known.state() == SegmentState.OPEN && known.isReplicated()) {
            // After a restart the log may end with entries that the recovery will discard.
            return self.opened(known)
                    ? read.get().exceptionallyCompose(SegmentReader::retryAfterDamage)
                    : CompletableFuture.failedStage(notLeading(segment));
        }
        if (store.writeFault().equals(Optional.of(WriteFault.DISK_HANGS))
                && known.state() == SegmentState.SEALED
                && known.holders(metadata.view()).size() > 1) {
            // The read might never end, whereas a refusal sends the caller to another replica.
            return CompletableFuture.failedStage(ReadErrors.notNow(segment.id()));
        }
        return read.get();
    }

    /** A leader that finds damage seals its segment, so that the other replicas can serve it. */
    private static <T> CompletionStage<T> retryAfterDamage(Throwable failure) {
        Reply.Err err = Refusals.of(failure);
        return CompletableFuture.failedStage(
                err.code() == ErrorCode.DAMAGED
                        ? Reason.RECOVERING.refusal(
                                err.message() + "; try again once another replica has taken over")
                        : failure);
    }

    /**
     * Throws if what was just read from this node's copy may be outdated. A copy that was removed
     * during the read looks as if it ended there. The end of an unsealed segment also needs the
     * lease, since another node may have continued the topic.
     */
    private void requireCurrent(StoredSegment segment, SegmentMetadata known, boolean isEnd) {
        requireHeld(segment);
        if (isEnd
                && known.state() != SegmentState.SEALED
                && !store.writers().isTopicEnd(segment, known.epoch())) {
            throw notLeading(segment);
        }
    }

    private void requireHeld(StoredSegment segment) {
        if (!segment.isAt(self.nodeId(), self.storeId(), metadata.view())) {
            throw ReadErrors.notNow(segment.id());
        }
    }

    private RefusedException notLeading(StoredSegment segment) {
        return Reason.NOT_LEADER.refusal(
                "node %d does not hold the lease of %s, so it cannot determine where the topic ends; try again"
                        .formatted(self.nodeId(), segment));
    }

    private static <T> CompletionStage<T> retryLater(Reason reason, String cause) {
        return CompletableFuture.failedFuture(reason.refusal(cause + "; try again"));
    }
}
