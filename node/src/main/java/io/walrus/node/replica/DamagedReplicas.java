package io.walrus.node.replica;

import io.walrus.metadata.MetadataCommand.ChangeReplica;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.ReplicaStore;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stalls;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Removes this node's copy of a sealed segment if a part of it is unreadable or missing, so that it
 * is copied anew; one segment at a time. Before that another node has to read all of its own copy:
 * two copies may be damaged in different places. Any thread; nothing blocks.
 */
final class DamagedReplicas {

    private static final System.Logger LOG = System.getLogger(DamagedReplicas.class.getName());

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final SegmentCopier copier;
    private final Stalls stalls;
    private final SerialTask replacing = new SerialTask(this::replaceNext);
    private final Queue<StoredSegment> due = new ConcurrentLinkedQueue<>();

    /** Queued or tried in this period. Every read of a damaged entry reports it again. */
    private final Set<StoredSegment> seen = ConcurrentHashMap.newKeySet();

    DamagedReplicas(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            SegmentCopier copier,
            Stalls stalls) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.copier = copier;
        this.stalls = stalls;
    }

    /** Periodically: tries again to replace the copies that are known to be damaged or short. */
    void monitor() {
        if (replacing.isIdle()) {
            PendingSets.takeAll(seen).forEach(this::replace);
        }
        store.replicas().damaged().forEach(this::replace);
    }

    /** Compares each sealed segment of a topic that this node should hold with its log. */
    void examine(TopicMetadata topic) {
        for (SegmentMetadata segment : topic.segments()) {
            if (isHeld(segment)) {
                replace(StoredSegment.of(topic, segment.number()));
            }
        }
    }

    /** Replaces this node's copy of the segment if that is sealed and damaged. */
    void replace(StoredSegment segment) {
        if (damaged(segment).isPresent() && seen.add(segment)) {
            due.add(segment);
            replacing.request();
        }
    }

    private boolean isHeld(SegmentMetadata segment) {
        return segment.count().orElse(0) > 0 && segment.isAt(self.nodeId(), self.storeId());
    }

    private Optional<SegmentMetadata> damaged(StoredSegment segment) {
        ReplicaStore here = store.replicas();
        return segment.knownIn(metadata.view())
                .filter(this::isHeld)
                .filter(
                        known ->
                                here.isDamaged(segment)
                                        || here.count(segment) < known.count().getAsLong());
    }

    private CompletionStage<?> replaceNext() {
        StoredSegment segment = due.poll();
        if (!due.isEmpty()) {
            replacing.request();
        }
        Optional<SegmentMetadata> known = Optional.ofNullable(segment).flatMap(this::damaged);
        if (known.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        Stalls.Work work =
                segment.track(stalls, Stalls.Kind.COPY, () -> damaged(segment).isPresent());
        List<Integer> others =
                known.get().holders(metadata.view()).stream()
                        .filter(node -> node != self.nodeId())
                        .toList();
        return copier.findWhole(segment, known.get().count().getAsLong(), others, work::progressed)
                .thenCompose(
                        other ->
                                copier.remove(segment, () -> remove(segment))
                                        .thenApply(removed -> other))
                .whenComplete(
                        (other, failure) -> {
                            if (failure == null) {
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "{0} was damaged on this node and will be copied again; node {1} has a complete replica",
                                        segment,
                                        Integer.toString(other));
                            } else {
                                work.failed(
                                        "the replica on this node is damaged, but is kept until another node has verified its own: "
                                                + Refusals.of(failure).message());
                            }
                        });
    }

    private CompletionStage<Void> remove(StoredSegment segment) {
        var here = new Replica(self.nodeId(), self.storeId());
        return metadata.propose(new ChangeReplica(segment.id(), segment.topic().id(), here, false))
                .thenCompose(
                        outcome ->
                                outcome.isApplied()
                                        ? store.replicas().drop(segment)
                                        : CompletableFuture.failedStage(
                                                new RefusedException(
                                                        Refusals.of(
                                                                outcome,
                                                                "the change will be proposed again"))));
    }
}
