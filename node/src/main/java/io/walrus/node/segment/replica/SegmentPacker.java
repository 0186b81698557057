package io.walrus.node.segment.replica;

import io.walrus.internal.ZstdLibrary;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.copy.SegmentJob;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.packed.PackReport;
import io.walrus.node.task.AppendLoad;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Pace;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Stages;
import io.walrus.wal.WalOptions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Compresses this node's copies of sealed segments, at a limited total rate. A segment that stays
 * as it is gets a description instead, even if compression is off. It learns of them from the
 * changes of the metadata, the first of which names all topics.
 *
 * <p>Any thread may call; nothing blocks. The lock guards the queue and the counters.
 */
public final class SegmentPacker extends JobRunner {

    private static final System.Logger LOG = System.getLogger(SegmentPacker.class.getName());

    /** The steps before and after the blocks sync the disk, which slows appends too. */
    private static final int BLOCKS_PER_SYNC = 4;

    private static final long RETRY_MILLIS_MIN = 5_000;
    private static final long RETRY_MILLIS_MAX = 10_000;

    /** Room for a description, which is usually much smaller. */
    private static final long DESCRIPTION_BYTES = 1 << 20;

    /** Most workers stay free for requests. */
    private static final int WORKERS_PER_JOB = 4;

    /** About twice what a job needs for its blocks and its output. */
    private static final long MEMORY_BYTES_PER_JOB = 2 << 20;

    private enum Work {
        PACK,
        DESCRIBE,
        NONE
    }

    /** What a segment with this agreed count needs. */
    private record Task(StoredSegment segment, long count, Work work) {}

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final MemoryBudget memory;
    private final boolean isEnabled;
    private final Pace pace;
    private final ChangedSegments changed = new ChangedSegments();

    /** The first ones are being packed. */
    private final Set<StoredSegment> pending = new LinkedHashSet<>();

    private long packedSegments;
    private long logicalBytes;
    private long storedBytes;
    private long incompressibleSegments;
    private long failures;

    public SegmentPacker(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            MemoryBudget memory,
            AppendLoad load) {
        super(
                new JobOutcomes(
                        store.failingWork(),
                        store.clock(),
                        "compressing or indexing",
                        "a sealed segment"),
                () -> new Backoff(store.clock(), RETRY_MILLIS_MIN, RETRY_MILLIS_MAX));
        long bytesPerSecond = store.packOptions().bytesPerSecond();
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.memory = memory;
        this.isEnabled = bytesPerSecond > 0;
        this.pace =
                new Pace(
                        Pace.Kind.COMPRESSION,
                        isEnabled ? bytesPerSecond : PackOptions.DEFAULTS.bytesPerSecond(),
                        load);
    }

    /** Queues the segments of the topics that have changed. */
    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        Map<String, TopicMetadata> all = view.topics();
        for (String name : change.topics().orElseGet(all::keySet)) {
            view.topic(name)
                    .filter(topic -> isAllowed(view, topic))
                    .ifPresent(topic -> examine(view, topic));
        }
    }

    public synchronized PackReport report() {
        return new PackReport(
                pending.size(),
                packedSegments,
                logicalBytes,
                storedBytes,
                incompressibleSegments,
                failures);
    }

    private boolean isAllowed(ClusterMetadata view, TopicMetadata topic) {
        return !isStopped()
                && view.featureLevel() >= FeatureLevel.RECOVERY
                && !TopicKind.of(topic.name()).isInternal();
    }

    private Work workFor(ClusterMetadata view, StoredSegment segment, long count) {
        if (isEnabled && store.mayPack(segment, count) && hasCompressionOn(view, segment)) {
            return Work.PACK;
        }
        return view.featureLevel() >= FeatureLevel.SAFEGUARDS
                        && store.replicas().mayDescribe(segment, count)
                ? Work.DESCRIBE
                : Work.NONE;
    }

    private static boolean hasCompressionOn(ClusterMetadata view, StoredSegment segment) {
        return TopicSettings.isCompressionEnabled(
                segment.topic().knownIn(view).orElseThrow().settings());
    }

    private void examine(ClusterMetadata view, TopicMetadata topic) {
        for (SegmentMetadata known : changed.in(topic)) {
            if (isSealedHere(known)) {
                StoredSegment segment = StoredSegment.of(topic, known.number());
                if (workFor(view, segment, known.count().getAsLong()) != Work.NONE) {
                    enqueue(segment);
                    wake(ALL);
                }
            }
        }
    }

    /** The count of a given-up segment says nothing about the entries that are here. */
    private boolean isSealedHere(SegmentMetadata known) {
        return known.count().orElse(0) > 0
                && !known.isGivenUp()
                && known.isAt(self.nodeId(), self.storeId());
    }

    /** Empty unless the segment needs work now. */
    private Optional<Task> taskFor(StoredSegment segment) {
        ClusterMetadata view = metadata.view();
        return segment.knownIn(view)
                .filter(known -> isAllowed(view, segment.topic().knownIn(view).orElseThrow()))
                .filter(this::isSealedHere)
                .filter(known -> !store.setAside().keeps(segment, view))
                .map(SegmentMetadata::count)
                .map(OptionalLong::getAsLong)
                .map(count -> new Task(segment, count, workFor(view, segment, count)))
                .filter(task -> task.work() != Work.NONE);
    }

    @Override
    protected boolean concerns(String all) {
        return firstDue().isPresent();
    }

    /** Each segment reports its own attempts, so that another's success cannot hide its failure. */
    @Override
    protected boolean isWanted(String all) {
        return false;
    }

    @Override
    protected CompletionStage<Long> takeTurn(String all) {
        StoredSegment segment = firstDue().orElseThrow();
        Optional<Task> task = taskFor(segment);
        if (task.isEmpty()) {
            dequeue(segment);
            return after(0);
        }
        List<Task> others = tasksBeside(task.get());
        var attempts = new ArrayList<CompletionStage<Long>>();
        attempts.add(attempt(task.get(), true));
        others.forEach(other -> attempts.add(attempt(other, false)));
        return Stages.all(attempts).thenApply(done -> 0L);
    }

    /** Returns the next tasks, as far as the workers, the memory and the disk allow. */
    private List<Task> tasksBeside(Task first) {
        long jobs =
                Math.min(
                        store.workerCount() / WORKERS_PER_JOB,
                        memory.limitBytes() / MEMORY_BYTES_PER_JOB);
        var tasks = new ArrayList<Task>();
        long roomBytes = 0;
        for (StoredSegment segment : dueAfterFirst(jobs)) {
            Task task = taskFor(segment).orElse(null);
            if (task != null) {
                roomBytes += roomFor(task);
                if (store.disk().hasProbed()
                        && store.disk().hasRoomFor(roomFor(first) + roomBytes)) {
                    tasks.add(task);
                }
            }
        }
        return tasks;
    }

    private CompletionStage<Long> attempt(Task task, boolean isFirst) {
        StoredSegment segment = task.segment();
        return outcomes.attempt(
                        segment.toString(),
                        segment.topic().name(),
                        () -> taskFor(segment).isPresent(),
                        () -> run(task, isFirst))
                .handle((done, failure) -> afterAttempt(segment, failure));
    }

    /** A follower may not have heard of the seal, and must not store further entries. */
    private CompletionStage<Void> run(Task task, boolean isFirst) {
        StoredSegment segment = task.segment();
        long count = task.count();
        CompletionStage<Void> sealed =
                store.replicas().isSealed(segment)
                        ? CompletableFuture.completedStage(null)
                        : store.writers()
                                .fence(segment)
                                .thenCompose(fenced -> store.replicas().seal(segment, count));
        Reservation reserved = memory.newReservation();
        SegmentJob job =
                task.work() == Work.PACK
                        ? store.packJob(segment, count, reserved).mayExceedBudget(isFirst)
                        : store.replicas().describeJob(segment, count);
        return sealed.thenCompose(done -> requireRoom(task))
                .thenCompose(done -> runSteps(task, job))
                .exceptionallyCompose(
                        failure ->
                                close(job)
                                        .thenCompose(
                                                done -> CompletableFuture.failedStage(failure)))
                .thenCompose(done -> close(job))
                .thenRun(() -> record(segment, job))
                .whenComplete((done, failure) -> reserved.close());
    }

    /** Both forms and a preallocated file exist for a while, and appends must not lack space. */
    private long roomFor(Task task) {
        long written =
                task.work() == Work.PACK
                        ? store.packed().storedBytes(task.segment())
                        : DESCRIPTION_BYTES;
        return written + Math.min(2 * written, WalOptions.FILE_BYTES_DEFAULT);
    }

    private CompletionStage<Void> requireRoom(Task task) {
        long bytes = roomFor(task);
        CompletionStage<Void> probed =
                store.disk().hasProbed() && store.disk().hasRoomFor(bytes)
                        ? CompletableFuture.completedStage(null)
                        : store.disk().check();
        return probed.thenRun(() -> requireRoomFor(bytes));
    }

    private void requireRoomFor(long bytes) {
        if (store.writeFault().isPresent() || !store.disk().hasRoomFor(bytes)) {
            throw new IllegalStateException(
                    "the disk is failing, or has too little free space for a second copy or an index");
        }
    }

    /** Returns the pause after the step, which completes with whether another step follows. */
    private CompletionStage<Boolean> step(Task task, SegmentJob job) {
        if (!job.isRunning() || !taskFor(task.segment()).equals(Optional.of(task))) {
            return CompletableFuture.completedStage(false);
        }
        requireRoomFor(0);
        long readBytes = job.step();
        long syncBytes = (long) BLOCKS_PER_SYNC * store.packOptions().blockBytes();
        return outcomes.progress()
                .during(pace.after(readBytes > 0 ? readBytes : syncBytes))
                .thenApply(over -> true);
    }

    private CompletionStage<Void> runSteps(Task task, SegmentJob job) {
        return Stages.repeat(
                () -> store.onWorker(() -> step(task, job)).thenCompose(pause -> pause));
    }

    private CompletionStage<Void> close(SegmentJob job) {
        return store.onWorker(
                () -> {
                    job.close();
                    return null;
                });
    }

    private void record(StoredSegment segment, SegmentJob ended) {
        if (!(ended instanceof PackJob job)) {
            return;
        }
        long stored = store.packed().storedBytes(segment);
        synchronized (this) {
            if (job.state() == PackJob.State.LEFT_ALONE) {
                incompressibleSegments++;
            } else if (job.state() == PackJob.State.PACKED && job.logicalBytes() > 0) {
                packedSegments++;
                logicalBytes += job.logicalBytes();
                storedBytes += stored;
                if (packedSegments == 1 && !ZstdLibrary.isUsable()) {
                    LOG.log(
                            System.Logger.Level.INFO,
                            "sealed segments are compressed with the slower Deflater; to use zstd, {0}",
                            ZstdLibrary.ADVICE);
                }
            }
        }
    }

    /** A segment that has failed goes to the end, and fails the turn. */
    private long afterAttempt(StoredSegment segment, @Nullable Throwable failure) {
        dequeue(segment);

        // A deletion or damage also ends an attempt, and is handled elsewhere.
        if (taskFor(segment).isEmpty()) {
            return 0;
        }
        enqueue(segment);
        if (failure == null) {
            return 0;
        }
        synchronized (this) {
            failures++;
        }
        throw new CompletionException(failure);
    }

    private synchronized void enqueue(StoredSegment segment) {
        pending.add(segment);
    }

    private synchronized void dequeue(StoredSegment segment) {
        pending.remove(segment);
    }

    private synchronized Optional<StoredSegment> firstDue() {
        return pending.isEmpty() ? Optional.empty() : Optional.of(pending.iterator().next());
    }

    private synchronized List<StoredSegment> dueAfterFirst(long total) {
        return pending.stream().limit(total).skip(1).toList();
    }
}
