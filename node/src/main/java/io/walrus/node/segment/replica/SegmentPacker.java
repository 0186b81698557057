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
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.copy.SegmentJob;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.packed.PackReport;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Throttle;
import io.walrus.node.task.Ticker;
import io.walrus.wal.WalOptions;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Compresses this node's copies of sealed segments, one at a time and at a limited rate. A segment
 * that stays as it is gets a description instead, even if compression is off. It learns of them
 * from the changes of the metadata, the first of which names all topics.
 *
 * <p>Any thread may call; nothing blocks. The lock guards the queue and the counters.
 */
public final class SegmentPacker implements MaintainedPart {

    private static final System.Logger LOG = System.getLogger(SegmentPacker.class.getName());

    /** How much faster the node works while nothing is being appended. */
    private static final int IDLE_SPEEDUP = 8;

    /** The steps before and after the blocks sync the disk, which slows appends too. */
    private static final int BLOCKS_PER_SYNC = 4;

    private static final long RETRY_MILLIS = 10_000;

    /** Room for a description, which is usually much smaller. */
    private static final long DESCRIPTION_BYTES = 1 << 20;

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
    private final Scheduler scheduler;
    private final MemoryBudget memory;
    private final boolean isEnabled;
    private final Throttle throttle;
    private final AppendLoad load;
    private final ChangedSegments changed = new ChangedSegments();
    private final Ticker ticker = new Ticker(this::tick);
    private final SerialTask packing = new SerialTask(this::packNext);
    private final FailureLog failureLog =
            new FailureLog(() -> "compressing or indexing a sealed segment");

    /** The first one is being packed. */
    private final Set<StoredSegment> due = new LinkedHashSet<>();

    private long packedSegments;
    private long logicalBytes;
    private long storedBytes;
    private long incompressibleSegments;
    private long failures;

    private volatile boolean isStopped;

    public SegmentPacker(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Scheduler scheduler,
            MemoryBudget memory,
            AppendLoad load) {
        long bytesPerSecond = store.packOptions().bytesPerSecond();
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.scheduler = scheduler;
        this.memory = memory;
        this.isEnabled = bytesPerSecond > 0;
        this.throttle =
                new Throttle(
                        scheduler,
                        isEnabled ? bytesPerSecond : PackOptions.DEFAULTS.bytesPerSecond());
        this.load = load;
    }

    /** Starts on the segments that have become due. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, ticker);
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

    /** Abandons the current segment after its next step. */
    @Override
    public void stop() {
        isStopped = true;
    }

    public synchronized PackReport report() {
        return new PackReport(
                due.size(),
                packedSegments,
                logicalBytes,
                storedBytes,
                incompressibleSegments,
                failures);
    }

    private boolean isAllowed(ClusterMetadata view, TopicMetadata topic) {
        return !isStopped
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
                    ticker.request();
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

    private boolean tick() {
        if (packing.isIdle()) {
            packing.request();
            return false;
        }
        // The last round may have just found the queue empty.
        return firstDue().isPresent();
    }

    private CompletionStage<?> packNext() {
        Optional<StoredSegment> next = firstDue();
        if (next.isEmpty() || isStopped) {
            return CompletableFuture.completedStage(null);
        }
        StoredSegment segment = next.get();
        Optional<Task> task = taskFor(segment);
        packing.request();
        if (task.isEmpty()) {
            dequeue(segment);
            return CompletableFuture.completedStage(null);
        }
        return run(task.get())
                .handle((done, failure) -> afterAttempt(segment, failure))
                .thenCompose(scheduler::delay);
    }

    /** A follower may not have heard of the seal, and must not store further entries. */
    private CompletionStage<Void> run(Task task) {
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
                        ? store.packJob(segment, count, reserved)
                        : store.replicas().describeJob(segment, count);
        var ended = new CompletableFuture<Void>();
        continueAfter(sealed.thenCompose(done -> requireRoom(task)), task, job, ended);
        return ended.exceptionallyCompose(
                        failure ->
                                close(job)
                                        .thenCompose(
                                                done -> CompletableFuture.failedStage(failure)))
                .thenCompose(done -> close(job))
                .thenRun(() -> record(segment, job))
                .whenComplete((done, failure) -> reserved.close());
    }

    /** Both forms and a preallocated file exist for a while, and appends must not lack space. */
    private CompletionStage<Void> requireRoom(Task task) {
        long written =
                task.work() == Work.PACK
                        ? store.packed().storedBytes(task.segment())
                        : DESCRIPTION_BYTES;
        long bytes = written + Math.min(2 * written, WalOptions.FILE_BYTES_DEFAULT);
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

    /**
     * Each step completes {@code ended} or starts the next one, so no chain of stages builds up.
     */
    private void continueAfter(
            CompletionStage<Void> pause, Task task, SegmentJob job, CompletableFuture<Void> ended) {
        var unused =
                pause.thenCompose(over -> store.onWorker(() -> step(task, job, ended)))
                        .exceptionally(ended::completeExceptionally);
    }

    private boolean step(Task task, SegmentJob job, CompletableFuture<Void> ended) {
        if (!job.isRunning() || !taskFor(task.segment()).equals(Optional.of(task))) {
            return ended.complete(null);
        }
        requireRoomFor(0);
        continueAfter(throttle.after(costOf(job.step())), task, job, ended);
        return false;
    }

    private long costOf(long readBytes) {
        long bytes =
                readBytes > 0
                        ? readBytes
                        : (long) BLOCKS_PER_SYNC * store.packOptions().blockBytes();
        return load.isIdle() ? bytes / IDLE_SPEEDUP : load.costOf(bytes, throttle.bytesPerSecond());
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

    /** Returns the pause before the next segment. One that has failed goes to the end. */
    private long afterAttempt(StoredSegment segment, @Nullable Throwable failure) {
        dequeue(segment);
        if (failure == null) {
            failureLog.succeeded();
        }
        // A deletion or damage also ends an attempt, and is handled elsewhere.
        if (isStopped || taskFor(segment).isEmpty()) {
            return 0;
        }
        enqueue(segment);
        if (failure == null) {
            return 0;
        }
        synchronized (this) {
            failures++;
        }
        failureLog.failed(segment + ": " + Refusals.of(failure).message());
        return RETRY_MILLIS;
    }

    private synchronized void enqueue(StoredSegment segment) {
        due.add(segment);
    }

    private synchronized void dequeue(StoredSegment segment) {
        due.remove(segment);
    }

    private synchronized Optional<StoredSegment> firstDue() {
        return due.isEmpty() ? Optional.empty() : Optional.of(due.iterator().next());
    }
}
