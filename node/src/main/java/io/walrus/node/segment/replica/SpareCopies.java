package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Stalls;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Gives a sealed segment one more replica on another node, so that this node can give up its own.
 * Any thread; nothing blocks.
 */
final class SpareCopies {

    private final MetadataService metadata;
    private final ReplicaLinks links;
    private final Supplier<Set<Integer>> liveNodes;
    private final Stalls stalls;

    SpareCopies(
            MetadataService metadata,
            ReplicaLinks links,
            Supplier<Set<Integer>> liveNodes,
            Stalls stalls) {
        this.metadata = metadata;
        this.links = links;
        this.liveNodes = liveNodes;
        this.stalls = stalls;
    }

    /** Returns the best live node that does not hold the segment, if there is one. */
    Optional<Replica> choose(ClusterMetadata view, SegmentMetadata segment) {
        List<Integer> staying =
                segment.holders(view).stream().filter(node -> node != links.self()).toList();
        List<Integer> others =
                liveNodes.get().stream()
                        .filter(node -> node != links.self() && !staying.contains(node))
                        .toList();
        return ReplicaPlacement.best(view, staying, others).stream()
                .flatMap(node -> view.node(node).stream())
                .map(node -> new Replica(node.id(), node.storeId()))
                .findFirst();
    }

    /** Completes when the target has the segment, and the cluster has recorded that. */
    CompletionStage<Void> add(StoredSegment segment, long count, Replica target) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Stalls.Work work = segment.track(stalls, Stalls.Kind.COPY, () -> !ended.isDone());
        var targets = new SealQuorum.Targets(List.of(target), List::of, 1, node -> true);
        return SealQuorum.of(
                        links, segment, SegmentState.SEALED, count, links.self(), targets, work)
                .whenComplete((copied, failure) -> ended.complete(null))
                .thenCompose(
                        copied -> metadata.propose(ReplicaRepair.change(segment, target, true)))
                .thenAccept(
                        outcome -> {
                            if (!outcome.isApplied()) {
                                throw new IllegalStateException(
                                        "%s was copied, but the cluster has not recorded the new replica: %s"
                                                .formatted(segment, outcome));
                            }
                        });
    }
}
