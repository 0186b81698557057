package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand.ChangeReplica;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Copies sealed segments to this node that have too few replicas, one at a time and slowly, so that
 * clients do not notice; and removes those that others have enough of. A copy that was interrupted
 * goes on where it was. Any thread; nothing blocks.
 */
final class ReplicaRepair {

    private static final System.Logger LOG = System.getLogger(ReplicaRepair.class.getName());

    /** After each mebibyte: some 40 MiB a second. */
    private static final long PAUSE_MILLIS = 25;

    /** A node that is away for longer is not counted on. */
    private static final long ABSENT_NANOS = 300_000_000_000L;

    /** After so many failures the pass waits for the next period: this disk may be full. */
    private static final int FAILURES_PER_PERIOD = 8;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final SegmentCopier copier;
    private final Supplier<Set<Integer>> liveNodes;
    private final LongSupplier clockNanos;

    private final AtomicBoolean isCopying = new AtomicBoolean();

    /** When each node was seen last; touched by the periodic caller only. */
    private final Map<Integer, Long> seenNanos = new HashMap<>();

    private volatile Set<Integer> absent = Set.of();

    /** Used by whoever has set {@link #isCopying}. */
    private String lastTopic = "";

    /** Likewise. Each pass over all segments tries another source. */
    private int pass;

    /** Likewise. These segments are skipped until the next pass. */
    private final Set<StoredSegment> failed = new HashSet<>();

    ReplicaRepair(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            SegmentCopier copier,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier clockNanos) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.copier = copier;
        this.liveNodes = liveNodes;
        this.clockNanos = clockNanos;
    }

    /** Periodically. */
    void monitor() {
        long now = clockNanos.getAsLong();
        ClusterMetadata view = metadata.view();
        Set<Integer> live = liveNodes.get();
        for (int node : view.nodes().keySet()) {
            boolean isHere = live.contains(node) || view.isDraining(node);
            seenNanos.merge(node, now, (before, after) -> isHere ? after : before);
        }
        seenNanos.keySet().retainAll(view.nodes().keySet());
        absent =
                Set.copyOf(
                        seenNanos.entrySet().stream()
                                .filter(seen -> now - seen.getValue() > ABSENT_NANOS)
                                .map(Map.Entry::getKey)
                                .toList());
        copyNext();
    }

    private void copyNext() {
        if (!isCopying.compareAndSet(false, true)) {
            return;
        }
        Optional<Task> next = next(metadata.view());
        if (next.isEmpty()) {
            failed.clear();
            pass++;
            isCopying.set(false);
            return;
        }
        Task task = next.get();
        copy(task).whenComplete((outcome, failure) -> ended(task.segment(), outcome, failure));
    }

    private void ended(StoredSegment segment, Outcome outcome, Throwable failure) {
        boolean goesOn = true;
        if (segment.isRemovedIn(metadata.view())) {
            dropIfHeld(segment);
        } else if (failure != null || !outcome.isApplied()) {
            failed.add(segment);
            goesOn = failed.size() % FAILURES_PER_PERIOD != 0;
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} is not copied to this node yet, it is tried again: {1}",
                    segment,
                    failure == null ? outcome : Refusals.of(failure).message());
        }
        isCopying.set(false);
        if (goesOn) {
            copyNext();
        }
    }

    /** A segment to copy, and a node that has it. */
    private record Task(StoredSegment segment, long count, int from) {}

    /** Goes on with the topic of the last copy, and begins again at the end. */
    private Optional<Task> next(ClusterMetadata view) {
        Optional<Task> next = next(view, view.topics().tailMap(lastTopic).values());
        if (next.isEmpty()) {
            next = next(view, view.topics().headMap(lastTopic).values());
        }
        lastTopic = next.map(task -> task.segment().topic().name()).orElse("");
        return next;
    }

    private Optional<Task> next(ClusterMetadata view, Collection<TopicMetadata> topics) {
        for (TopicMetadata topic : topics) {
            int wanted = view.replicasOf(topic);
            for (SegmentMetadata segment : topic.segments()) {
                if (segment.state() == SegmentState.SEALED && !segment.isSealedEmpty()) {
                    Optional<Task> task = taskOf(view, topic, segment, wanted);
                    if (task.isPresent()) {
                        return task;
                    }
                }
            }
        }
        return Optional.empty();
    }

    private Optional<Task> taskOf(
            ClusterMetadata view, TopicMetadata topic, SegmentMetadata segment, int wanted) {
        if (segment.isAt(self.nodeId(), self.storeId())) {
            return Optional.empty();
        }
        StoredSegment stored = StoredSegment.of(topic, segment.number());
        List<Integer> there =
                segment.holders(view).stream().filter(node -> !absent.contains(node)).toList();
        if (there.size() >= wanted) {
            if (!copier.isWanted(stored)) {
                dropIfHeld(stored);
            }
            return Optional.empty();
        }
        return !there.isEmpty() && !failed.contains(stored) && isNext(view, segment, there)
                ? Optional.of(
                        new Task(
                                stored,
                                segment.count().getAsLong(),
                                there.get(Math.floorMod(pass + segment.number(), there.size()))))
                : Optional.empty();
    }

    /** Each live node without the segment is asked in its turn, so that two do not copy it. */
    private boolean isNext(ClusterMetadata view, SegmentMetadata segment, List<Integer> there) {
        List<Integer> others =
                liveNodes.get().stream()
                        .filter(node -> !there.contains(node) && !view.isDraining(node))
                        .sorted()
                        .toList();
        return !others.isEmpty() && others.get(segment.number() % others.size()) == self.nodeId();
    }

    private void dropIfHeld(StoredSegment segment) {
        if (store.replicas().isHeld(segment)) {
            store.replicas().drop(segment);
        }
    }

    private CompletionStage<Outcome> copy(Task task) {
        return copier.copy(task.segment(), task.count(), task.from(), PAUSE_MILLIS, true)
                .thenCompose(copied -> change(task.segment()));
    }

    private CompletionStage<Outcome> change(StoredSegment segment) {
        return metadata.propose(
                new ChangeReplica(
                        segment.id(),
                        segment.topic().id(),
                        new Replica(self.nodeId(), self.storeId()),
                        true));
    }
}
