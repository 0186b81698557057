package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Stages;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Copies to others what they have too little of, before this node leaves its cluster: many small
 * segments at a time, or two large ones. Any thread; nothing blocks.
 */
final class Decommission {

    /** On so many other nodes each entry is to be; the rest is copied when the node has left. */
    private static final int OTHERS = 2;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SpareCopies spares;
    private CompletableFuture<Void> running;

    Decommission(LeaseHolder self, MetadataService metadata, SpareCopies spares) {
        this.self = self;
        this.metadata = metadata;
        this.spares = spares;
    }

    /**
     * Starts or joins it; completes when nothing is left to copy, fails where that is impossible.
     */
    synchronized CompletionStage<Void> begin() {
        if (running == null || running.isDone()) {
            running = copyNext().toCompletableFuture();
        }
        return running;
    }

    /** How many segments are still to be copied. */
    long left() {
        ClusterMetadata view = metadata.view();
        return view.topics().values().stream()
                .flatMap(topic -> topic.segments().stream().filter(one -> isDue(view, topic, one)))
                .count();
    }

    private CompletionStage<Void> copyNext() {
        ClusterMetadata view = metadata.view();
        var copies = new ArrayList<CompletableFuture<Void>>();
        long weight = 0;
        for (TopicMetadata topic : view.topics().values()) {
            for (SegmentMetadata segment : topic.segments()) {
                if (weight < SegmentCopier.WEIGHT_MAX && isDue(view, topic, segment)) {
                    weight += SegmentCopier.weightOf(segment);
                    copies.add(copy(view, topic, segment).toCompletableFuture());
                }
            }
        }
        return copies.isEmpty()
                ? CompletableFuture.completedStage(null)
                : Stages.all(copies).thenCompose(copied -> copyNext());
    }

    private boolean isDue(ClusterMetadata view, TopicMetadata topic, SegmentMetadata segment) {
        if (segment.state() != SegmentState.SEALED
                || segment.isSealedEmpty()
                || !segment.isAt(self.nodeId(), self.storeId())) {
            return false;
        }
        long others = segment.holders(view).stream().filter(node -> node != self.nodeId()).count();
        int possible = Math.min(view.replicasOf(topic), view.nodes().size() - 1);
        return others < Math.min(OTHERS, possible);
    }

    private boolean isGone(StoredSegment segment) {
        return segment.knownIn(metadata.view()).filter(known -> !known.isOffloaded()).isEmpty();
    }

    /**
     * If the segment is compacted, offloaded or removed in the meantime, the next round sees what
     * is left.
     */
    private CompletionStage<Void> copy(
            ClusterMetadata view, TopicMetadata topic, SegmentMetadata segment) {
        Optional<Replica> target = spares.choose(view, segment);
        if (target.isEmpty()) {
            return CompletableFuture.failedStage(
                    new IllegalStateException(
                            "no other live node can take segment %d of %s"
                                    .formatted(segment.number(), topic.name())));
        }
        StoredSegment stored = StoredSegment.of(topic, segment.number());
        return spares.add(stored, segment.count().getAsLong(), target.get())
                .exceptionallyCompose(
                        failure ->
                                isGone(stored)
                                        ? CompletableFuture.completedStage(null)
                                        : CompletableFuture.failedStage(failure));
    }
}
