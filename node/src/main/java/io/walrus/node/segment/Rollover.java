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
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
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
        CompletionStage<Void> freeze(StoredTopic topic);

        void thaw(StoredTopic topic);
    }

    private static final System.Logger LOG = System.getLogger(Rollover.class.getName());

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Cursors cursors;
    private final Replicas replicas;
    private final Supplier<Set<Integer>> liveNodes;
    private final Map<SegmentId, CompletableFuture<Void>> running = new ConcurrentHashMap<>();
    private final Set<SegmentId> failed = ConcurrentHashMap.newKeySet();

    /** Topics whose cursor is frozen, by the segment whose seal may still be applied. */
    private final Map<SegmentId, StoredTopic> frozen = new ConcurrentHashMap<>();

    public Rollover(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Cursors cursors,
            Replicas replicas,
            Supplier<Set<Integer>> liveNodes) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.cursors = cursors;
        this.replicas = replicas;
        this.liveNodes = liveNodes;
    }

    /**
     * Starts or joins the rollover of a segment that this node leads; completes when the metadata
     * on this node shows the segment sealed.
     */
    public CompletionStage<Void> start(SegmentId segment) {
        var mine = new CompletableFuture<Void>();
        CompletableFuture<Void> first = running.putIfAbsent(segment, mine);
        if (first != null) {
            return first;
        }
        attempt(segment)
                .whenComplete(
                        (done, failure) -> {
                            running.remove(segment);
                            if (failure == null) {
                                mine.complete(null);
                            } else {
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "rollover of {0} not done yet, it is tried again: {1}",
                                        segment,
                                        Refusals.of(failure).message());
                                failed.add(segment);
                                mine.completeExceptionally(failure);
                            }
                        });
        return mine;
    }

    /** Retries failed rollovers. */
    public void retry() {
        for (SegmentId segment : failed) {
            if (failed.remove(segment)) {
                start(segment);
            }
        }
    }

    private CompletionStage<Void> attempt(SegmentId segment) {
        Optional<SegmentMetadata> ours = unsealedHere(segment);
        Optional<StoredSegment> held = StoredSegment.find(metadata.view(), segment);
        if (ours.isEmpty() || held.isEmpty()) {
            thaw(segment);
            return CompletableFuture.completedFuture(null);
        }
        if (ours.get().isReplicated() && !self.opened(ours.get())) {
            return giveUp(segment);
        }
        StoredTopic topic = held.get().topic();
        return store.seal(held.get())
                .thenCompose(count -> freeze(segment, topic).thenApply(still -> count))
                .thenCompose(count -> sealEverywhere(held.get(), ours.get(), count))
                .thenCompose(
                        end ->
                                replicas.cursor(topic, segment.number())
                                        .thenCompose(
                                                place -> propose(segment, ours.get(), end, place)))
                .thenAccept(outcome -> requireSealed(segment, outcome))
                .whenComplete((done, failure) -> thawIfSealed(segment));
    }

    /** The count, and the other stores that have all entries too; none if there is one replica. */
    private record Sealed(long count, List<Replica> holders) {}

    private CompletionStage<Sealed> sealEverywhere(
            StoredSegment segment, SegmentMetadata ours, long count) {
        return ours.isReplicated()
                ? replicas.seal(segment, ours, count).thenApply(have -> new Sealed(count, have))
                : CompletableFuture.completedStage(new Sealed(count, List.of()));
    }

    /**
     * Ends the leadership of this node without a count, which the replicas find together: after a
     * restart its log may have less than was acknowledged, or when too few replicas answer.
     */
    public CompletionStage<Void> giveUp(SegmentId segment) {
        return giveUp(segment, Set.of());
    }

    /** Likewise, and places the next segment on other nodes than {@code avoided} if it can. */
    public CompletionStage<Void> giveUp(SegmentId segment, Set<Integer> avoided) {
        return NextLeader.chosen(metadata, () -> beginSeal(segment, avoided))
                .thenAccept(
                        outcome -> {
                            boolean isOpen =
                                    unsealedHere(segment)
                                            .filter(one -> one.state() == SegmentState.OPEN)
                                            .isPresent();
                            if (isOpen) {
                                throw unsealed(segment, outcome);
                            }
                        });
    }

    private CompletionStage<Outcome> beginSeal(SegmentId segment, Set<Integer> avoided) {
        Optional<SegmentMetadata> ours = unsealedHere(segment);
        return ours.isEmpty()
                ? CompletableFuture.completedStage(new Outcome.Applied(0, false))
                : metadata.propose(
                        new MetadataCommand.BeginSeal(
                                segment, ours.get().epoch(), Optional.of(next(segment, avoided))));
    }

    private CompletionStage<Void> freeze(SegmentId segment, StoredTopic topic) {
        frozen.put(segment, topic);
        return cursors.freeze(topic);
    }

    /**
     * Thaws the cursor only when the metadata shows the seal. Until then a proposal without an
     * answer may still be applied, and the next owner would hand out again what is handed out here.
     */
    private void thawIfSealed(SegmentId segment) {
        if (unsealedHere(segment).isEmpty()) {
            thaw(segment);
        }
    }

    private void thaw(SegmentId segment) {
        StoredTopic topic = frozen.remove(segment);
        if (topic != null) {
            cursors.thaw(topic);
        }
    }

    private CompletionStage<Outcome> propose(
            SegmentId segment, SegmentMetadata ours, Sealed end, CursorPosition place) {
        return NextLeader.chosen(metadata, () -> proposeOnce(segment, ours, end, place));
    }

    private CompletionStage<Outcome> proposeOnce(
            SegmentId segment, SegmentMetadata ours, Sealed end, CursorPosition place) {
        return metadata.propose(
                ours.isReplicated()
                        ? new MetadataCommand.SealReplicated(
                                segment,
                                ours.epoch(),
                                self.storeId(),
                                end.count(),
                                place,
                                Optional.of(next(segment)),
                                end.holders())
                        : sealOnlyReplica(segment, ours, end.count(), place));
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
    private void requireSealed(SegmentId segment, Outcome outcome) {
        if (unsealedHere(segment).isPresent()) {
            throw unsealed(segment, outcome);
        }
    }

    private Optional<SegmentMetadata> unsealedHere(SegmentId segment) {
        return metadata.view()
                .segment(segment)
                .filter(known -> known.state() != SegmentState.SEALED)
                .filter(known -> known.leaderNode() == self.nodeId())
                .filter(known -> known.leaderStore().equals(self.storeId()));
    }

    /** The segment takes nothing more, and will be sealed as soon as the cluster can be asked. */
    private static RefusedException unsealed(SegmentId segment, Outcome outcome) {
        return new RefusedException(
                ErrorCode.UNKNOWN,
                ("segment %d of %s takes nothing more, and the cluster has not opened the next one"
                                + " yet (%s); this node goes on asking for it, STATE shows when it"
                                + " is there")
                        .formatted(segment.number(), segment.topic(), why(outcome)));
    }

    private static String why(Outcome outcome) {
        if (outcome instanceof Outcome.Refused refused) {
            return refused.message();
        }
        return outcome instanceof Outcome.Unknown unknown
                ? unknown.detail()
                : "it was agreed to, and this node does not see it yet";
    }
}
