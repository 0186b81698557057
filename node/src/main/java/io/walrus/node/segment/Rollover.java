package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.LeaderRotation;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Replica;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.ErrorCode;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Seals an open segment and opens the next one, in the one order that is safe: stop appends, wait
 * for those in flight, seal the log at its exact count, propose the seal together with the next
 * leader.
 *
 * <p>Every step may be repeated: sealing gives the same count again, and the proposal names the
 * segment and epoch that it expects. Before a proposal without an answer is made again, the
 * metadata is checked for its effect.
 */
public final class Rollover {

    /** Stops a topic's shared cursor while the next leader takes it over. */
    public interface Cursors {
        CompletionStage<Void> freeze(StoredSegment segment);

        /** Has no effect if the cursor was frozen for a later segment in the meantime. */
        void thaw(StoredSegment segment);
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Cursors cursors;
    private final Replicas replicas;
    private final Supplier<Set<Integer>> liveNodes;
    private final Stalls stalls;
    private final Map<StoredSegment, CompletableFuture<Void>> running = new ConcurrentHashMap<>();
    private final Set<StoredSegment> failed = ConcurrentHashMap.newKeySet();

    /** Segments whose seal may still be applied, and whose topic's cursor is frozen for that. */
    private final Set<StoredSegment> frozen = ConcurrentHashMap.newKeySet();

    private final RolloverQueue queue = new RolloverQueue(led -> start(led.segment()));

    public Rollover(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Cursors cursors,
            Replicas replicas,
            Supplier<Set<Integer>> liveNodes,
            Stalls stalls) {
        this.stalls = stalls;
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.cursors = cursors;
        this.replicas = replicas;
        this.liveNodes = liveNodes;
    }

    /** As {@link #start(StoredSegment)}, for the topic that has this name now. */
    public CompletionStage<Void> start(SegmentId segment) {
        return StoredSegment.find(metadata.view(), segment)
                .map(this::start)
                .orElseGet(() -> CompletableFuture.completedStage(null));
    }

    /**
     * Starts or joins the rollover of a segment that this node leads; completes when the metadata
     * on this node shows that the segment is no longer open.
     */
    public CompletionStage<Void> start(StoredSegment segment) {
        var mine = new CompletableFuture<Void>();
        CompletableFuture<Void> first = running.putIfAbsent(segment, mine);
        if (first != null) {
            return first;
        }
        Stalls.Work work = track(segment);
        attempt(segment, work)
                .whenComplete(
                        (done, failure) -> {
                            running.remove(segment);
                            if (failure == null) {
                                mine.complete(null);
                            } else {
                                retryLater(segment, work, failure);
                                mine.completeExceptionally(failure);
                            }
                        });
        return mine;
    }

    /** Queues a rollover that no client is waiting for. */
    public void startInBackground(StoredSegment segment) {
        toSeal(segment).ifPresent(ours -> queue.add(new Leadership(segment, ours.epoch())));
    }

    private Stalls.Work track(StoredSegment segment) {
        return segment.track(stalls, Stalls.Kind.ROLLOVER, () -> toSeal(segment).isPresent());
    }

    private void retryLater(StoredSegment segment, Stalls.Work work, Throwable failure) {
        if (toSeal(segment).isPresent()) {
            work.failed(Refusals.of(failure).message());
        }
        failed.add(segment);
    }

    /** Retries failed rollovers. */
    public void retry() {
        for (StoredSegment segment : List.copyOf(failed)) {
            if (failed.remove(segment)) {
                start(segment);
            }
        }
    }

    private CompletionStage<Void> attempt(StoredSegment segment, Stalls.Work work) {
        Optional<SegmentMetadata> ours = toSeal(segment);
        if (ours.isEmpty()) {
            thaw(segment);
            return CompletableFuture.completedFuture(null);
        }
        if (!ours.get().isReplicated()) {
            return seal(segment, ours.get(), work);
        }
        if (!self.opened(ours.get()) || store.replicas().isDamaged(segment)) {
            return giveUp(segment, Set.of()).thenRun(() -> thaw(segment));
        }
        // The replicas can seal it without this node, whose log may be what failed.
        return seal(segment, ours.get(), work)
                .exceptionallyCompose(
                        failure ->
                                isOfStorage(failure)
                                        ? giveUp(segment, Set.of()).thenRun(() -> thaw(segment))
                                        : CompletableFuture.failedStage(failure));
    }

    private static boolean isOfStorage(Throwable failure) {
        ErrorCode code = Refusals.of(failure).code();
        return code == ErrorCode.DAMAGED
                || code == ErrorCode.STORAGE_FAILED
                || code == ErrorCode.STORAGE_FULL;
    }

    private CompletionStage<Void> seal(
            StoredSegment segment, SegmentMetadata ours, Stalls.Work work) {
        return store.seal(segment)
                .thenCompose(count -> freeze(segment).thenApply(still -> count))
                .thenCompose(count -> sealEverywhere(segment, ours, count, work))
                .thenCompose(
                        end ->
                                replicas.cursor(segment.topic(), segment.number())
                                        .thenCompose(
                                                place ->
                                                        propose(
                                                                segment.id(),
                                                                ours,
                                                                end,
                                                                place.within(
                                                                        segment.number(),
                                                                        end.count()))))
                .thenAccept(outcome -> requireSealed(segment, outcome))
                .whenComplete((done, failure) -> thawIfSealed(segment));
    }

    /** The count, the size, and the stores that have all entries; none if there is one replica. */
    private record Sealed(long count, Optional<SegmentSize> size, List<Replica> holders) {}

    private CompletionStage<Sealed> sealEverywhere(
            StoredSegment segment, SegmentMetadata ours, long count, Stalls.Work work) {
        CompletionStage<List<Replica>> holders =
                ours.isReplicated()
                        ? replicas.seal(segment, ours, count, work)
                        : CompletableFuture.completedStage(List.of());
        return holders.thenCombine(
                store.sizeForSeal(metadata.view(), segment, count),
                (have, size) -> new Sealed(count, size, have));
    }

    /**
     * Ends the leadership of this node without a count, which the replicas find together: after a
     * restart or damage its log may have less than was acknowledged, or too few replicas answer.
     *
     * @param avoided nodes that the next segment is placed on only if there are no others
     */
    public CompletionStage<Void> giveUp(StoredSegment segment, Set<Integer> avoided) {
        Stalls.Work work = track(segment);
        // The next leader may acknowledge entries before this node sees that it has lost the
        // segment.
        store.stopWriting(segment);
        return NextLeader.chosen(metadata, () -> beginSeal(segment, avoided))
                .thenAccept(outcome -> requireSealed(segment, outcome))
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                retryLater(segment, work, failure);
                            }
                        });
    }

    private CompletionStage<Outcome> beginSeal(StoredSegment segment, Set<Integer> avoided) {
        Optional<SegmentMetadata> ours = toSeal(segment);
        return ours.isEmpty()
                ? CompletableFuture.completedStage(new Outcome.Applied(0, false))
                : metadata.propose(
                        new MetadataCommand.BeginSeal(
                                segment.id(),
                                ours.get().epoch(),
                                Optional.of(next(segment.id(), avoided))));
    }

    /**
     * The segment may have been taken over while its writes ended, and this node may lead a later
     * one.
     */
    private CompletionStage<Void> freeze(StoredSegment segment) {
        if (toSeal(segment).isEmpty()) {
            throw new RefusedException(
                    ErrorCode.NO_LEADER, "other nodes have taken over " + segment);
        }
        frozen.add(segment);
        return cursors.freeze(segment);
    }

    /**
     * Thaws the cursor only when the metadata shows the seal. Until then a proposal without an
     * answer may still be applied, and the next owner would hand out again what is handed out here.
     */
    private void thawIfSealed(StoredSegment segment) {
        if (toSeal(segment).isEmpty()) {
            thaw(segment);
        }
    }

    private void thaw(StoredSegment segment) {
        if (frozen.remove(segment)) {
            cursors.thaw(segment);
        }
    }

    private CompletionStage<Outcome> propose(
            SegmentId segment, SegmentMetadata ours, Sealed end, CursorPosition place) {
        return NextLeader.chosen(metadata, () -> proposeOnce(segment, ours, end, place));
    }

    private CompletionStage<Outcome> proposeOnce(
            SegmentId segment, SegmentMetadata ours, Sealed end, CursorPosition place) {
        MetadataCommand seal =
                ours.isReplicated()
                        ? new MetadataCommand.SealReplicated(
                                segment,
                                ours.epoch(),
                                self.storeId(),
                                end.count(),
                                place,
                                Optional.of(next(segment)),
                                end.holders())
                        : sealOnlyReplica(segment, ours, end.count(), place);
        return metadata.propose(MetadataCommand.SealWithSize.of(seal, segment, end.size()));
    }

    private MetadataCommand sealOnlyReplica(
            SegmentId segment, SegmentMetadata ours, long count, CursorPosition place) {
        Placement next = next(segment);
        return ours.state() == SegmentState.OPEN
                ? new MetadataCommand.RollOver(
                        segment, ours.epoch(), self.storeId(), count, place, next)
                : new MetadataCommand.CompleteSeal(
                        segment, ours.epoch(), self.storeId(), count, place, Optional.of(next));
    }

    /** The live node behind this one leads next, and those behind it have the other replicas. */
    private Placement next(SegmentId segment) {
        return next(segment, Set.of());
    }

    private Placement next(SegmentId segment, Set<Integer> avoided) {
        var live = new HashSet<Integer>(liveNodes.get());
        live.removeAll(avoided);
        int next = LeaderRotation.next(self.nodeId(), live).orElse(self.nodeId());
        ClusterMetadata view = metadata.view();
        return view.topic(segment.topic())
                .map(topic -> ReplicaPlacement.next(view, topic, next, live))
                .orElse(Placement.single(next));
    }

    /**
     * Fails unless the metadata on this node shows the seal, whatever the proposal returned: the
     * cursor may serve again only then.
     */
    private void requireSealed(StoredSegment segment, Outcome outcome) {
        if (toSeal(segment).isPresent()) {
            throw unsealed(segment.id(), outcome);
        }
    }

    /**
     * The segment, as long as only this node can end it. A sealing one with replicas is recovered
     * instead.
     */
    private Optional<SegmentMetadata> toSeal(StoredSegment segment) {
        return segment.knownIn(metadata.view())
                .filter(
                        known ->
                                known.isReplicated()
                                        ? known.state() == SegmentState.OPEN
                                        : known.state() != SegmentState.SEALED)
                .filter(known -> known.leaderNode() == self.nodeId())
                .filter(known -> known.leaderStore().equals(self.storeId()));
    }

    /** The segment takes nothing more, and will be sealed as soon as the cluster can be asked. */
    private static RefusedException unsealed(SegmentId segment, Outcome outcome) {
        return new RefusedException(
                ErrorCode.UNKNOWN,
                ("segment %d of %s no longer accepts entries, and the cluster has not opened the next one yet (%s); this node keeps retrying, so check later with 'walrus state' or STATE")
                        .formatted(segment.number(), segment.topic(), why(outcome)));
    }

    private static String why(Outcome outcome) {
        if (outcome instanceof Outcome.Refused refused) {
            return refused.message();
        }
        return outcome instanceof Outcome.Unknown unknown
                ? unknown.detail()
                : "the change was committed, but this node has not seen it yet";
    }
}
