package io.walrus.node.segment.tiering;

import io.walrus.internal.store.StoreException;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.storage.remote.RemoteStore.Lane;
import io.walrus.node.task.AppendLoad;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Progress;
import io.walrus.node.task.Scheduler;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The parts of a node that {@link TieringWork} uses.
 *
 * @param liveNodes leaves out the draining nodes, although they may be running
 * @param checkpoint tries to bring the producer checkpoint up to the open segment
 * @param memory the budget of which uploads take at most a quarter. One upload may always run
 * @param progress that of one job. Its calls to the store count, because the store watches them
 */
public record TieringNode(
        LeaseHolder self,
        MetadataService metadata,
        SegmentStore store,
        Supplier<Set<Integer>> liveNodes,
        Function<TopicMetadata, CompletionStage<Boolean>> checkpoint,
        AppendLoad load,
        MemoryBudget memory,
        Scheduler scheduler,
        Progress progress) {

    public TieringNode(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Supplier<Set<Integer>> liveNodes,
            Function<TopicMetadata, CompletionStage<Boolean>> checkpoint,
            AppendLoad load,
            MemoryBudget memory,
            Scheduler scheduler) {
        this(
                self,
                metadata,
                store,
                liveNodes,
                checkpoint,
                load,
                memory,
                scheduler,
                new Progress(store.clock()));
    }

    /**
     * Returns the same parts with their own progress, so that a busy job cannot hide a hung one.
     */
    TieringNode forJob() {
        return new TieringNode(
                self, metadata, store, liveNodes, checkpoint, load, memory, scheduler);
    }

    ClusterMetadata view() {
        return metadata.view();
    }

    Tiering tiering() {
        return view().tiering().orElseThrow();
    }

    /** Returns how many offsets of a segment, from {@code start} on, were trimmed. */
    long trimmedOffsets(String partition, SegmentMetadata row, long start) {
        return view().topic(partition).map(topic -> topic.trimmedOffsets(row, start)).orElse(0L);
    }

    /** Without a store, only a restored partition can have objects, which are attached. */
    Optional<TopicMetadata> withObjects(String partition) {
        return view().topic(partition)
                .filter(topic -> hasStore() || topic.firstSegment().isFromBackup());
    }

    boolean hasStore() {
        return view().tiering().isPresent();
    }

    Backoff newBackoff() {
        return new Backoff(store.clock(), 1_000, 16_000);
    }

    JobOutcomes outcomesOf(String action, String anySubject) {
        return new JobOutcomes(
                store.remote().failingWork(), store.clock(), progress, action, anySubject);
    }

    long monotonicMillis() {
        return store.clock().monotonicMillis();
    }

    /** Returns whether this node does the work that the whole cluster needs only once. */
    boolean isFirstLive() {
        Set<Integer> live = liveNodes.get();
        return self.nodeId()
                == (live.isEmpty() ? view().nodes().keySet() : live)
                        .stream().min(Integer::compare).orElse(0);
    }

    /** Returns whether this node leads the partition, or acts for a leader that is not live. */
    boolean isResponsibleFor(TopicMetadata topic) {
        int leader = topic.lastSegment().leaderNode();
        return leader == self.nodeId() || (!liveNodes.get().contains(leader) && isFirstLive());
    }

    /** Returns false while the claims in the store suggest that this cluster is a copy. */
    boolean mayWriteToStore() {
        return store.remote().ownership().mayWrite();
    }

    <T> CompletionStage<T> call(RemoteStore.Call<T> call) {
        return progress.during(store.remote().call(Lane.BACKGROUND, call));
    }

    /** Reads a range, which is empty if a working store lacks the object. */
    CompletionStage<byte[]> read(String key, long position, int length) {
        return readOr(new byte[0], objects -> objects.read(key, position, length));
    }

    /** Runs a read, and returns {@code absent} if a working store lacks the object. */
    <T> CompletionStage<T> readOr(T absent, RemoteStore.Call<T> read) {
        return call(read)
                .exceptionallyCompose(
                        failure ->
                                StoreException.is(StoreException.Kind.NOT_FOUND, failure)
                                        ? CompletableFuture.completedStage(absent)
                                        : CompletableFuture.failedStage(failure));
    }

    /**
     * Returns a folded segment's manifest, or empty if that is missing or damaged. A single
     * mismatch may be a fault of the network, so it is confirmed.
     */
    CompletionStage<Optional<Manifest>> manifestOf(SegmentMetadata row) {
        RemoteCopy copy = row.remote().orElseThrow();
        Supplier<CompletionStage<Optional<Manifest>>> attempt =
                () ->
                        read(copy.key(), 0, copy.tailBytes())
                                .thenApply(bytes -> Manifest.decode(bytes, row));
        return attempt.get()
                .thenCompose(
                        found ->
                                found.isPresent()
                                        ? CompletableFuture.completedStage(found)
                                        : attempt.get());
    }

    CompletionStage<Void> delete(String key) {
        return call(objects -> {
                    objects.delete(key);
                    return key;
                })
                .thenAccept(deleted -> {});
    }

    /** Fails unless the command is known to be applied. */
    CompletionStage<Void> apply(MetadataCommand command) {
        return Refusals.applied(metadata.propose(command), "the change will be proposed again");
    }
}
