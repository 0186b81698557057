package io.walrus.node.storage.keys;

import io.walrus.node.task.Failures;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores, merges, seals and deletes runs in the background. Flushes have their own queue, because
 * the cache would overflow behind a long merge. A failure loses no data, so the work only pauses.
 * Any thread may call; nothing blocks.
 */
final class RunWriter {
    private static final System.Logger LOG = System.getLogger(RunWriter.class.getName());

    private final RunStore store;
    private final KeyIndex.Disk disk;
    private final Queue<String> garbage = new ConcurrentLinkedQueue<>();
    private final Jobs flushes = new Jobs(PartitionRuns::beginFlush);
    private final Jobs merges = new Jobs(PartitionRuns::beginMerge);
    private final SerialTask deletions = new SerialTask(this::deleteGarbage);
    private volatile boolean isPaused;
    private volatile boolean isStopped;

    RunWriter(RunStore store, KeyIndex.Disk disk) {
        this.store = store;
        this.disk = disk;
    }

    void deleteLater(String stream) {
        garbage.add(stream);
    }

    /** Starts whatever a change of the partition's runs has made due. */
    void check(PartitionRuns partition) {
        flushes.add(partition);
        merges.add(partition);
        deletions.request();
    }

    /** Tries again after a failure, or after a fault of the disk. */
    void resume() {
        isPaused = false;
        flushes.task.request();
        merges.task.request();
        deletions.request();
    }

    void stop() {
        isStopped = true;
    }

    private boolean mayWrite() {
        return !isStopped && !isPaused && disk.fault().get().isEmpty();
    }

    private CompletionStage<?> write(PartitionRuns partition, RunMerge merge) {
        return Stages.repeat(() -> takeStep(merge))
                .whenComplete((done, failure) -> ended(partition, merge, failure));
    }

    private CompletionStage<Boolean> takeStep(RunMerge merge) {
        return isStopped
                ? CompletableFuture.failedStage(new CancellationException())
                : CompletableFuture.supplyAsync(merge::step, disk.workers())
                        .thenCompose(disk.saturation()::afterCopying)
                        .thenApply(paced -> !merge.isDone());
    }

    private void ended(PartitionRuns partition, RunMerge merge, @Nullable Throwable failure) {
        partition.end(merge, failure == null);
        if (failure != null) {
            merge.unreadableInput().ifPresentOrElse(partition::drop, () -> pauseAfter(failure));
        }
        check(partition);
    }

    /** A run whose seal fails is still valid until the next restart. */
    private CompletionStage<?> seal(PartitionRuns partition) {
        return Stages.inOrder(
                partition.takeUnsealed(),
                run ->
                        CompletableFuture.runAsync(() -> store.seal(run), disk.workers())
                                .exceptionally(failure -> null));
    }

    private CompletionStage<?> deleteGarbage() {
        if (garbage.isEmpty() || isStopped || isPaused) {
            return CompletableFuture.completedStage(null);
        }
        List<String> streams = List.copyOf(garbage);
        return CompletableFuture.runAsync(() -> store.delete(streams), disk.workers())
                .thenRun(() -> garbage.removeAll(Set.copyOf(streams)))
                .whenComplete((done, failure) -> pauseAfter(failure));
    }

    private void pauseAfter(@Nullable Throwable failure) {
        if (failure != null && !isStopped) {
            isPaused = true;
            OutOfMemory.check(failure);
            LOG.log(
                    System.Logger.Level.WARNING,
                    "could not update the key index, so reads by key may be slower until a retry succeeds: "
                            + Failures.causeOf(failure));
        }
    }

    /**
     * Runs one kind of work for one partition at a time. The lock guards the waiting partitions.
     */
    private final class Jobs {
        private final Function<PartitionRuns, Optional<RunMerge>> begin;
        private final Set<PartitionRuns> waiting = new LinkedHashSet<>();
        private final SerialTask task = new SerialTask(this::runNext);

        Jobs(Function<PartitionRuns, Optional<RunMerge>> begin) {
            this.begin = begin;
        }

        void add(PartitionRuns partition) {
            synchronized (this) {
                waiting.add(partition);
            }
            task.request();
        }

        private synchronized Optional<PartitionRuns> poll() {
            Optional<PartitionRuns> first = waiting.stream().findFirst();
            first.ifPresent(waiting::remove);
            return first;
        }

        private CompletionStage<?> runNext() {
            PartitionRuns partition = mayWrite() ? poll().orElse(null) : null;
            if (partition == null) {
                return CompletableFuture.completedStage(null);
            }
            task.request();
            Optional<RunMerge> merge = begin.apply(partition);
            return merge.isPresent() ? write(partition, merge.get()) : seal(partition);
        }
    }
}
