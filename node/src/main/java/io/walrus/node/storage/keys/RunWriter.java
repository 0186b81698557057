package io.walrus.node.storage.keys;

import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.Stages;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Stores, merges, seals and deletes runs in the background. Flushes have a job of their own,
 * because scans would wait behind a long merge. Any thread may call; nothing blocks.
 */
final class RunWriter {
    private static final long RETRY_MILLIS_MIN = 1_000;
    private static final long RETRY_MILLIS_MAX = 30_000;

    /** A slower disk only costs another scan, so it must not make a read time out. */
    private static final long FLUSH_WAIT_MILLIS_MAX = 1_000;

    private final RunStore store;
    private final KeyIndex.Host host;
    private final Set<String> garbage = ConcurrentHashMap.newKeySet();
    private final Writes flushes;
    private final Writes merges;
    private final Deletions deletions;

    RunWriter(RunStore store, KeyIndex.Host host) {
        this.store = store;
        this.host = host;
        this.flushes = new Writes("storing", PartitionRuns::beginFlush);
        this.merges = new Writes("merging", PartitionRuns::beginMerge);
        this.deletions = new Deletions();
    }

    List<JobRunner> jobs() {
        return List.of(flushes, merges, deletions);
    }

    /** Starts no work on this thread, so the caller may hold a lock. */
    void deleteLater(String stream) {
        garbage.add(stream);
        deletions.request();
    }

    /** Starts whatever a change of the partition's runs has made due. */
    void check(PartitionRuns partition) {
        flushes.add(partition);
        merges.add(partition);
    }

    /**
     * Completes with true when the next run has been stored, or with false if the disk is too slow
     * for that.
     */
    CompletionStage<Boolean> afterFlush() {
        return host.fault().get().isPresent()
                ? CompletableFuture.completedStage(false)
                : host.scheduler()
                        .within(FLUSH_WAIT_MILLIS_MAX, flushes.nextEnd, TimeoutException::new)
                        .handle((flushed, late) -> late == null);
    }

    /** Writes a run that has no inputs in the index, and adds it. */
    CompletionStage<Void> add(PartitionRuns partition, RunMerge copy) {
        return Stages.repeat(() -> merges.takeStep(copy))
                .whenComplete(
                        (done, failure) -> {
                            copy.output()
                                    .ifPresentOrElse(
                                            partition::addStored, () -> deleteLater(copy.stream));
                            check(partition);
                        });
    }

    private abstract class Job extends JobRunner {
        Job(String action) {
            super(
                    new JobOutcomes(host.failing(), host.clock(), action, "a part of a key index"),
                    () -> new Backoff(host.clock(), RETRY_MILLIS_MIN, RETRY_MILLIS_MAX));
        }

        @Override
        protected boolean concerns(String all) {
            return true;
        }

        void request() {
            wake(ALL);
        }
    }

    /** Writes one run in each turn. The lock guards the waiting partitions. */
    private final class Writes extends Job {
        private final Function<PartitionRuns, Optional<RunMerge>> begin;
        private final Set<PartitionRuns> waiting = new LinkedHashSet<>();

        /** Completes when the current or next write has ended. */
        private volatile CompletableFuture<Void> nextEnd = new CompletableFuture<>();

        Writes(String action, Function<PartitionRuns, Optional<RunMerge>> begin) {
            super(action);
            this.begin = begin;
        }

        void add(PartitionRuns partition) {
            synchronized (this) {
                waiting.add(partition);
            }
            request();
            startRound();
        }

        private synchronized Optional<PartitionRuns> poll() {
            Optional<PartitionRuns> first = waiting.stream().findFirst();
            first.ifPresent(waiting::remove);
            return first;
        }

        @Override
        protected CompletionStage<Long> takeTurn(String all) {
            if (host.fault().get().isPresent()) {
                return postpone(RETRY_MILLIS_MIN);
            }
            return poll().map(partition -> work(partition).thenApply(done -> 0L))
                    .orElseGet(() -> after(NEVER));
        }

        private CompletionStage<?> work(PartitionRuns partition) {
            RunMerge merge = begin.apply(partition).orElse(null);
            if (merge == null) {
                return seal(partition);
            }
            return Stages.repeat(() -> takeStep(merge))
                    .exceptionallyCompose(failure -> afterFailure(partition, merge, failure))
                    .whenComplete((done, failure) -> ended(partition, merge));
        }

        private CompletionStage<Boolean> takeStep(RunMerge merge) {
            return isStopped()
                    ? CompletableFuture.failedStage(new CancellationException())
                    : CompletableFuture.supplyAsync(merge::step, host.workers())
                            .thenApply(host.saturation()::afterCopying)
                            .thenCompose(outcomes.progress()::during)
                            .thenApply(paced -> merge.output().isEmpty());
        }

        /** The next read rebuilds an unreadable input, so only the output can fail the job. */
        private CompletionStage<Void> afterFailure(
                PartitionRuns partition, RunMerge merge, Throwable failure) {
            merge.unreadableInput().ifPresent(partition::drop);
            return merge.unreadableInput().isPresent()
                    ? CompletableFuture.completedStage(null)
                    : CompletableFuture.failedStage(failure);
        }

        private void ended(PartitionRuns partition, RunMerge merge) {
            partition.end(merge);
            check(partition);
            CompletableFuture<Void> ended = nextEnd;
            nextEnd = new CompletableFuture<>();
            ended.complete(null);
        }

        /** A run whose seal fails is still valid until the next restart. */
        private CompletionStage<?> seal(PartitionRuns partition) {
            return Stages.inOrder(
                    partition.takeUnsealed(),
                    run ->
                            CompletableFuture.runAsync(() -> store.seal(run), host.workers())
                                    .exceptionally(failure -> null));
        }
    }

    /** It also runs on a full disk. */
    private final class Deletions extends Job {
        Deletions() {
            super("deleting");
        }

        @Override
        protected CompletionStage<Long> takeTurn(String all) {
            List<String> streams = garbage.stream().sorted().toList();
            return CompletableFuture.runAsync(() -> store.delete(streams), host.workers())
                    .thenRun(() -> streams.forEach(garbage::remove))
                    .thenApply(done -> NEVER);
        }
    }
}
