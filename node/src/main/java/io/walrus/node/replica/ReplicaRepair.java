package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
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
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stalls;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Copies sealed segments to this node that have too few replicas, one at a time and slowly, so that
 * clients do not notice; and removes those that others have enough of. A copy that was interrupted
 * resumes where it was. A lost segment is restored if this node finds all of it in its log. Any
 * thread; nothing blocks.
 */
final class ReplicaRepair {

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

    private final Stalls stalls;
    private final SerialTask copying = new SerialTask(this::copyNext);

    /** When each node was seen last; touched by the periodic caller only. */
    private final Map<Integer, Long> seenNanos = new HashMap<>();

    private volatile Set<Integer> absent = Set.of();

    /** Used by one round of {@link #copying} at a time. */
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
            LongSupplier clockNanos,
            Stalls stalls) {
        this.stalls = stalls;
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
        copying.request();
    }

    private CompletionStage<?> copyNext() {
        Optional<Task> next = next(metadata.view());
        if (next.isEmpty()) {
            failed.clear();
            pass++;
            return CompletableFuture.completedStage(null);
        }
        StoredSegment segment = next.get().segment();
        Stalls.Work work = segment.track(stalls, Stalls.Kind.COPY, () -> isMissingHere(segment));
        return copy(next.get(), new SegmentCopier.Pace(PAUSE_MILLIS, work::progressed))
                .whenComplete((outcome, failure) -> ended(segment, work, outcome, failure));
    }

    private boolean isMissingHere(StoredSegment segment) {
        ClusterMetadata view = metadata.view();
        return segment.knownIn(view)
                .flatMap(
                        known ->
                                taskOf(
                                        view,
                                        view.topic(segment.topic().name()).orElseThrow(),
                                        known,
                                        0))
                .isPresent();
    }

    private void ended(
            StoredSegment segment, Stalls.Work work, Outcome outcome, Throwable failure) {
        if (segment.isRemovedIn(metadata.view())) {
            dropIfHeld(segment);
        } else if (failure != null || !outcome.isApplied()) {
            failed.add(segment);
            work.failed(Refusals.ofProposal(outcome, failure).message());
            if (failed.size() % FAILURES_PER_PERIOD == 0) {
                return;
            }
        }
        copying.request();
    }

    /** A segment to copy, and a node that has it; this node itself if the segment is lost. */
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

            for (SegmentMetadata segment : topic.segments()) {
                if (segment.state() != SegmentState.SEALED
                        || segment.isAt(self.nodeId(), self.storeId())) {
                    continue;
                }
                Optional<Task> task =
                        taskOf(view, topic, segment, pass)
                                .filter(one -> !failed.contains(one.segment()));
                if (task.isPresent()) {
                    return task;
                }
                StoredSegment stored = StoredSegment.of(topic, segment.number());
                if ((segment.isSealedEmpty()
                                || present(view, segment).size() >= view.replicasOf(topic))
                        && !copier.isWanted(stored)) {
                    dropIfHeld(stored);
                }
            }
        }
        return Optional.empty();
    }

    private Optional<Task> taskOf(
            ClusterMetadata view, TopicMetadata topic, SegmentMetadata segment, int attempt) {
        if (segment.isSealedEmpty() || segment.isAt(self.nodeId(), self.storeId())) {
            return Optional.empty();
        }
        StoredSegment stored = StoredSegment.of(topic, segment.number());
        long count = segment.count().getAsLong();
        if (segment.isLost(view)) {
            boolean isHere =
                    store.replicas().count(stored) >= count && !store.replicas().isDamaged(stored);
            return isHere ? Optional.of(new Task(stored, count, self.nodeId())) : Optional.empty();
        }
        List<Integer> there = present(view, segment);
        return !there.isEmpty()
                        && there.size() < view.replicasOf(topic)
                        && isNext(view, segment, there)
                ? Optional.of(
                        new Task(
                                stored,
                                count,
                                there.get(Math.floorMod(attempt + segment.number(), there.size()))))
                : Optional.empty();
    }

    private List<Integer> present(ClusterMetadata view, SegmentMetadata segment) {
        return segment.holders(view).stream().filter(node -> !absent.contains(node)).toList();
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
        if (store.replicas().isHeld(segment) || store.replicas().isDamaged(segment)) {
            store.replicas().drop(segment);
        }
    }

    private CompletionStage<Outcome> copy(Task task, SegmentCopier.Pace pace) {
        StoredSegment segment = task.segment();
        var here = new Replica(self.nodeId(), self.storeId());
        if (task.from() == self.nodeId()) {
            return copier.checkHere(segment, task.count(), pace)
                    .thenCompose(whole -> store.replicas().seal(segment, task.count()))
                    .thenCompose(
                            durable ->
                                    metadata.propose(
                                            new MetadataCommand.RestoreSegment(
                                                    segment.id(), segment.topic().id(), here)));
        }
        return copier.copy(segment, task.count(), task.from(), pace, true)
                .thenCompose(
                        copied ->
                                metadata.propose(
                                        new ChangeReplica(
                                                segment.id(), segment.topic().id(), here, true)));
    }
}
