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
import io.walrus.node.segment.replica.PackingStatus.State;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.HashJob;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.copy.SegmentJob;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.packed.PackReport;
import io.walrus.node.storage.packed.PackedProof;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.PackedSegments;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Compresses this node's copies of sealed segments, at a limited total rate. A segment that stays
 * as it is gets a description instead, even if compression is off. It learns of them from the
 * changes of the metadata, the first of which names all topics.
 *
 * <p>Usually one replica compresses a segment, and the others copy its blocks ({@link PackingPlan},
 * {@link PackedReplacement}). A segment that waits for another node does not hold up the others.
 *
 * <p>Any thread may call; nothing blocks. The lock guards the counters.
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

    /**
     * A replica that copies the blocks needs a fraction of the CPU time. Counting only half of what
     * it hashes leaves time for the blocks, so that it frees its disk as fast as one that packs.
     */
    private static final int HASHING_SPEEDUP = 2;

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
    private final PackingPeers peers;
    private final MemoryBudget memory;
    private final boolean isEnabled;
    private final Pace pace;
    private final ChangedSegments changed = new ChangedSegments();

    private final PackingQueue queue = new PackingQueue();

    /** The segments for which this node has asked the other replicas. */
    private final Map<StoredSegment, PackedReplacement> replacements = new ConcurrentHashMap<>();

    private final Map<StoredSegment, PackJob> packing = new ConcurrentHashMap<>();

    /** No other replica should wait for a segment whose last attempt here has failed. */
    private final Set<StoredSegment> failed = ConcurrentHashMap.newKeySet();

    private long packedSegments;
    private long logicalBytes;
    private long storedBytes;
    private long copiedBytes;
    private long incompressibleSegments;
    private long failures;

    public SegmentPacker(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PackingPeers peers,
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
        this.peers = peers;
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
                queue.size(),
                packedSegments,
                logicalBytes,
                storedBytes,
                copiedBytes,
                incompressibleSegments,
                failures);
    }

    /** Tells another replica whether this node has blocks for it, or will have. */
    public PackingStatus status(StoredSegment segment) {
        PackedSegments packed = store.packed();
        // In this order, a segment that is being finished cannot seem to be abandoned.
        PackJob job = packing.get(segment);
        boolean isQueued = willPack(segment);
        Optional<PackedProof> proof =
                Optional.ofNullable(packed.find(segment)).flatMap(PackedSegment::proof);
        if (store.replicas().isDamaged(segment)) {
            return PackingStatus.NONE;
        }
        if (proof.isPresent()) {
            return new PackingStatus(
                    State.PACKED,
                    true,
                    proof.get().blockBytes(),
                    packed.hasZstd(),
                    proof.get().value());
        }
        return new PackingStatus(
                job != null ? State.PACKING : isQueued ? State.QUEUED : State.NONE,
                job != null && job.isCompressible(),
                packed.blockBytesOf(segment),
                packed.hasZstd(),
                0);
    }

    private boolean willPack(StoredSegment segment) {
        return !failed.contains(segment)
                && store.writeFault().isEmpty()
                && taskFor(segment).filter(task -> task.work() == Work.PACK).isPresent();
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
                    queue.add(segment);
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
        return report().pendingSegments() > 0;
    }

    /** Each segment reports its own attempts, so that another's success cannot hide its failure. */
    @Override
    protected boolean isWanted(String all) {
        return false;
    }

    @Override
    protected CompletionStage<Long> takeTurn(String all) {
        long nextAskMillis = queue.resumeWaiting(nowMillis()).orElse(NEVER);
        StoredSegment segment = queue.firstDue(1).stream().findFirst().orElse(null);
        if (segment == null) {
            return postpone(until(nextAskMillis));
        }
        Optional<Task> task = taskFor(segment);
        if (task.isEmpty()) {
            queue.remove(segment);
            forgetAttempts(segment);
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
        for (StoredSegment segment : queue.firstDue(jobs).stream().skip(1).toList()) {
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
                .handle(
                        (isWaiting, failure) ->
                                afterAttempt(segment, failure == null && isWaiting, failure));
    }

    /**
     * Completes with whether the segment waits for another node. A follower may not have heard of
     * the seal, and must not store further entries.
     */
    private CompletionStage<Boolean> run(Task task, boolean isFirst) {
        StoredSegment segment = task.segment();
        long count = task.count();
        CompletionStage<Void> sealed =
                store.replicas().isSealed(segment)
                        ? CompletableFuture.completedStage(null)
                        : store.writers()
                                .fence(segment)
                                .thenCompose(fenced -> store.replicas().seal(segment, count));
        return sealed.thenCompose(done -> requireRoom(task))
                .thenCompose(
                        done ->
                                isShared(task)
                                        ? share(task, isFirst)
                                        : runHere(task, isFirst).thenApply(ended -> false));
    }

    private boolean isShared(Task task) {
        return task.work() == Work.PACK
                && !store.packed().isPacked(task.segment())
                && peers.isShared(task.segment());
    }

    private CompletionStage<Boolean> share(Task task, boolean isFirst) {
        PackedReplacement replacement = replacementFor(task);
        PackingPlan.Waited waited = replacement.waitedAt(nowMillis());
        return peers.plan(task.segment(), replacement.triedSources(), waited)
                .thenCompose(plan -> follow(plan, task, replacement, isFirst));
    }

    /** What is known about an original that has since been replaced no longer counts. */
    private PackedReplacement replacementFor(Task task) {
        return replacements.compute(
                task.segment(),
                (segment, known) ->
                        known == null || known.isClosed()
                                ? new PackedReplacement(
                                        store, peers, segment, task.count(), nowMillis())
                                : known);
    }

    private CompletionStage<Boolean> follow(
            PackingPlan plan, Task task, PackedReplacement replacement, boolean isFirst) {
        if (plan instanceof PackingPlan.Copy copy) {
            return runSteps(task, replacement.hashing())
                    .thenCompose(hashed -> copy(task, replacement, copy))
                    .thenApply(ended -> false);
        }
        if (plan instanceof PackingPlan.Wait wait) {
            if (wait.hasBegun()) {
                replacement.onBegun(nowMillis());
            }
            return wait.expectsBlocks()
                    ? runSteps(task, replacement.hashing()).thenApply(hashed -> true)
                    : CompletableFuture.completedStage(true);
        }
        return runHere(task, isFirst).thenApply(ended -> false);
    }

    /** If the blocks cannot be used, the next attempt chooses another plan. */
    private CompletionStage<Void> copy(
            Task task, PackedReplacement replacement, PackingPlan.Copy plan) {
        if (replacement.hashing().isRunning()) {
            return CompletableFuture.completedStage(null);
        }
        Reservation reserved = memory.newReservation();
        reserved.resize(Math.min(MEMORY_BYTES_PER_JOB, store.packed().storedBytes(task.segment())));
        return replacement
                .copy(plan, () -> requireCurrent(task), this::afterCopying)
                .thenAccept(
                        logical -> logical.ifPresent(bytes -> countPacked(task.segment(), bytes)))
                .whenComplete((done, failure) -> reserved.close());
    }

    private void requireCurrent(Task task) {
        if (!isCurrent(task)) {
            throw new IllegalStateException(task.segment() + " no longer needs to be compressed");
        }
        requireRoomFor(0);
    }

    private boolean isCurrent(Task task) {
        return taskFor(task.segment()).equals(Optional.of(task));
    }

    private CompletionStage<Void> afterCopying(long bytes) {
        synchronized (this) {
            copiedBytes += bytes;
        }
        return outcomes.progress().during(pace.after(bytes));
    }

    private CompletionStage<Void> runHere(Task task, boolean isFirst) {
        StoredSegment segment = task.segment();
        Reservation reserved = memory.newReservation();
        SegmentJob job =
                task.work() == Work.PACK
                        ? packJob(task, reserved).mayExceedBudget(isFirst)
                        : store.replicas().describeJob(segment, task.count());
        return runSteps(task, job)
                .exceptionallyCompose(
                        failure ->
                                close(job)
                                        .thenCompose(
                                                done -> CompletableFuture.failedStage(failure)))
                .thenCompose(done -> close(job))
                .thenRun(() -> record(segment, job))
                .whenComplete(
                        (done, failure) -> {
                            packing.remove(segment);
                            reserved.close();
                        });
    }

    private PackJob packJob(Task task, Reservation reserved) {
        PackJob job = store.packJob(task.segment(), task.count(), reserved).share(isShared(task));
        packing.put(task.segment(), job);
        return job;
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
        if (!job.isRunning() || !isCurrent(task)) {
            return CompletableFuture.completedStage(false);
        }
        requireRoomFor(0);
        long readBytes = job.step();
        long countedBytes = job instanceof HashJob ? readBytes / HASHING_SPEEDUP : readBytes;
        long syncBytes = (long) BLOCKS_PER_SYNC * store.packOptions().blockBytes();
        return outcomes.progress()
                .during(pace.after(readBytes > 0 ? countedBytes : syncBytes))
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
        if (job.state() == PackJob.State.LEFT_ALONE) {
            synchronized (this) {
                incompressibleSegments++;
            }
        } else if (job.state() == PackJob.State.PACKED && job.logicalBytes() > 0) {
            countPacked(segment, job.logicalBytes());
        }
    }

    private void countPacked(StoredSegment segment, long logical) {
        long stored = store.packed().storedBytes(segment);
        synchronized (this) {
            packedSegments++;
            logicalBytes += logical;
            storedBytes += stored;
            if (packedSegments == 1 && !ZstdLibrary.isUsable()) {
                LOG.log(
                        System.Logger.Level.INFO,
                        "sealed segments are compressed with the slower Deflater; to use zstd, {0}",
                        ZstdLibrary.ADVICE);
            }
        }
    }

    /** A segment that has failed goes to the end, and fails the turn. */
    private long afterAttempt(
            StoredSegment segment, boolean isWaiting, @Nullable Throwable failure) {
        queue.remove(segment);

        // A deletion or damage also ends an attempt, and is handled elsewhere.
        if (taskFor(segment).isEmpty()) {
            forgetAttempts(segment);
            return 0;
        }
        if (isWaiting) {
            queue.askLater(segment, nowMillis());
        } else {
            queue.add(segment);
        }
        if (failure == null) {
            failed.remove(segment);
            return 0;
        }
        failed.add(segment);
        synchronized (this) {
            failures++;
        }
        throw new CompletionException(failure);
    }

    private void forgetAttempts(StoredSegment segment) {
        failed.remove(segment);
        PackedReplacement replacement = replacements.remove(segment);
        if (replacement != null) {
            replacement.close();
        }
    }
}
