package io.walrus.node.storage;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.copy.CursorLogs;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.copy.SegmentSizes;
import io.walrus.node.storage.engine.DamageRecord;
import io.walrus.node.storage.engine.DiskWatch;
import io.walrus.node.storage.engine.GradualSync;
import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.engine.ObservedEngine;
import io.walrus.node.storage.engine.Saturation;
import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.engine.SyncTimes;
import io.walrus.node.storage.engine.UnsureSegments;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.keys.KeyIndex;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.node.storage.read.RemoteReads;
import io.walrus.node.storage.read.SegmentReads;
import io.walrus.node.storage.read.WarmRanges;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.storage.write.SegmentWriter;
import io.walrus.node.storage.write.SegmentWriters;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.storage.write.WriteGate;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SickNodes;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.WalStats;
import io.walrus.wal.health.DiskErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The segments and shared cursors that this node stores, on the log engine.
 *
 * <p>The fsync policy of {@link StorageOptions} decides how durable an ack is. All methods may be
 * called from any thread and do not block, except {@link #open}, {@link #delete} and {@link
 * #close}, which do file I/O and belong on a worker thread.
 */
public final class SegmentStore {

    /** The largest request, and room for the header that the entry's dead letter gets. */
    private static final int ENTRY_BYTES_MAX = WalOptions.ENTRY_BYTES_MAX_DEFAULT + (32 << 10);

    /** Kept on the disk so that consumers can drain it when it is full. */
    private static final long CURSOR_RESERVE_BYTES = 4 << 20;

    private final StorageOptions options;
    private final WriteGate gate;

    /** The same gate, without counting refusals as fenced writes. */
    private final Consumer<StoredSegment> whenFull;

    private final StorageObserver observer;
    private final Scheduler scheduler;
    private final ClusterClock clock;
    private final DiskWatch disk;
    private final SyncTimes syncTimes;
    private final Saturation saturation;
    private final SickNodes sickNodes = new SickNodes();
    private final ProducerMemory producerMemory = new ProducerMemory();
    private final RemoteStore remote = new RemoteStore();
    private final FailingWork failingWork = new FailingWork();

    private volatile Consumer<StoredSegment> whenDamaged = segment -> {};

    private Wal wal;
    private ObservedEngine events;
    private Executor workers;
    private SegmentWriters writers;
    private CursorLogs cursors;
    private PackedSegments packed;
    private ReplicaStore replicas;
    private SegmentSizes sizes;
    private SegmentReads reads;
    private KeyIndex keys;
    private volatile RemoteReads remoteReads;
    private SetAsideCopies setAside;
    private ScrubStore scrubs;

    /**
     * @param gate asked at each write and before each ack
     * @param whenFull called once, on a storage thread, when a segment has reached its limit and
     *     stopped
     * @param observer receives the events of the store
     */
    public SegmentStore(
            StorageOptions options,
            WriteGate gate,
            Consumer<StoredSegment> whenFull,
            StorageObserver observer,
            Scheduler scheduler) {
        this.options = options;
        this.scheduler = scheduler;
        this.clock = new ClusterClock(scheduler);
        this.disk = new DiskWatch(scheduler, bytes -> wal.probe(bytes), DiskErrors::isOutOfFiles);
        this.syncTimes = new SyncTimes(scheduler::nanoTime, () -> wal.probeSync());
        this.saturation = new Saturation(scheduler, syncTimes);
        this.gate = gate.observed(observer);
        this.whenFull = whenFull;
        this.observer = observer;
    }

    /** The clock that dates the entries of this node's segments. */
    public ClusterClock clock() {
        return clock;
    }

    /**
     * Sets the listener for segments of which an entry could not be read because its bytes changed
     * on the disk. Called on storage workers; must not block.
     */
    public void whenDamaged(Consumer<StoredSegment> listener) {
        whenDamaged = listener;
    }

    /**
     * Opens the log engine and recovers it; blocks for as long as that takes.
     *
     * @param engine opens a log with the given options, as {@link Wal#open} does
     */
    public void open(Executor workers, Function<WalOptions, Wal> engine) {
        open(workers, engine, UnaryOperator.identity());
    }

    /**
     * Like the method above.
     *
     * @param entries determines which of the log's entries readers and copies get
     */
    public void open(
            Executor workers, Function<WalOptions, Wal> engine, UnaryOperator<SegmentLog> entries) {
        this.workers = workers;
        LongConsumer written =
                options.fsync() instanceof FsyncPolicy.None
                        ? new GradualSync(() -> wal.sync(), workers)::written
                        : bytes -> {};
        Optional<SyncTimes> awaited = syncsEachAppend() ? Optional.of(syncTimes) : Optional.empty();
        this.events = new ObservedEngine(observer, disk, awaited, written);
        this.wal =
                engine.apply(
                        WalOptions.in(options.dir())
                                .replica(true)
                                .fsync(options.fsync())
                                .backend(options.backend())
                                .reserve(CURSOR_RESERVE_BYTES, SegmentStreams.CURSOR_PREFIX)
                                .observer(events)
                                .entryBytesMax(ENTRY_BYTES_MAX + EntryHeader.BYTES_MAX)
                                .topicNameLengthMax(SegmentStreams.NAME_LENGTH_MAX));

        try {
            openParts(entries);
        } catch (RuntimeException refused) {
            closeAfter(refused);
            throw refused;
        }
    }

    /** Releases the directory of a store that cannot be used. */
    private void closeAfter(RuntimeException refused) {
        Wal opened = wal;
        wal = null;
        try {
            opened.close();
        } catch (WalException alsoRefused) {
            refused.addSuppressed(alsoRefused);
        }
    }

    private void openParts(UnaryOperator<SegmentLog> entries) {
        Consumer<StoredSegment> damaged = segment -> whenDamaged.accept(segment);
        var damage = new DamageRecord(wal);
        this.packed =
                new PackedSegments(wal, workers, scheduler, damage, damaged, options.packing());
        var stored = new StoredLog(wal, packed);
        SegmentLog log = entries.apply(stored);
        this.cursors = new CursorLogs(wal, workers);
        var unsure = new UnsureSegments(wal, events.lossMark());
        this.replicas =
                new ReplicaStore(
                        wal,
                        log,
                        packed,
                        damage,
                        unsure,
                        workers,
                        cursors,
                        producerMemory,
                        damaged);

        this.writers =
                new SegmentWriters(
                        wal, workers, replicas, this::newWriter, gate, disk, observer, scheduler);
        this.reads =
                new SegmentReads(
                        wal,
                        log,
                        packed,
                        replicas,
                        writers,
                        workers,
                        options.readsMemory(),
                        new WarmRanges(scheduler::nanoTime),
                        damaged);
        this.keys =
                new KeyIndex(
                        wal,
                        packed.descriptions().cache(),
                        options.packing().blockBytes(),
                        new KeyIndex.Host(
                                workers, scheduler, clock, failingWork, disk::fault, saturation));
        this.sizes = new SegmentSizes(wal, stored, replicas);
        this.scrubs = new ScrubStore(wal, packed, replicas);
        this.setAside = new SetAsideCopies(wal, events.naming(), stored, this);
    }

    private SegmentWriter newWriter(
            StoredSegment segment,
            long epoch,
            DurableQuorum quorum,
            ReplicaFeed feed,
            Runnable whenAcked) {
        return new SegmentWriter(
                segment,
                packed.originals().appenderOf(segment),
                epoch,
                producerMemory,
                wal,
                gate,
                quorum,
                (offset, entries, appendedAt) -> {
                    replicas.savings().written(segment, offset, entries);
                    feed.written(offset, entries, appendedAt);
                },
                packed.descriptions().growing().feedOf(segment),
                options,
                workers,
                scheduler,
                clock,
                () -> whenFull.accept(segment),
                whenAcked);
    }

    /** Stops all writers, waits for what is in flight, closes the engine; blocks. */
    public void close() {
        disk.stop();
        if (wal == null) {
            return;
        }
        writers.abandon(topic -> true).join();
        if (remoteReads != null) {
            remoteReads.close();
        }
        if (writeFault().isEmpty()) {
            packed.saveIndexes(replicas.savings()::counted);
        }
        packed.close();
        wal.close();
    }

    public ProducerMemory producerMemory() {
        return producerMemory;
    }

    /** The segments that this node leads. */
    public SegmentWriters writers() {
        return writers;
    }

    /** Returns whether an append is on the disk before it is acknowledged. */
    public boolean syncsEachAppend() {
        return options.fsync() instanceof FsyncPolicy.Each;
    }

    /** Completes when all acknowledged appends are on disk, whatever the fsync policy. */
    public CompletionStage<Void> syncAcknowledged() {
        return syncsEachAppend() ? CompletableFuture.completedStage(null) : replicas().sync();
    }

    public RemoteStore remote() {
        return remote;
    }

    public KeyIndex keys() {
        return keys;
    }

    public SegmentReads reads() {
        return reads;
    }

    /** Makes the caches, buffers and producers follow the node's memory plan. */
    public void chargeTo(NodeMemory memory) {
        producerMemory.chargeTo(memory.producers());
        packed.chargeTo(memory);
    }

    /** Enables {@link #remoteReads}, whose downloads are charged to the budget. */
    public void openRemoteReads(MetadataService metadata, MemoryBudget budget) {
        remoteReads = new RemoteReads(metadata, remote, packed, this::offload, budget, scheduler);
    }

    public RemoteReads remoteReads() {
        return remoteReads;
    }

    /** The segments that are compressed or compacted. */
    public PackedSegments packed() {
        return packed;
    }

    public int workerCount() {
        return options.workers();
    }

    public PackOptions packOptions() {
        return options.packing();
    }

    /** Whether a {@link #packJob} has anything to do for a segment that is sealed at this count. */
    public boolean mayPack(StoredSegment segment, long count) {
        if (!packed.hasOriginal(segment)) {
            return false;
        }
        return packed.isPacked(segment)
                || (!packed.isLeftAlone(segment)
                        && packed.storedBytes(segment) >= options.packing().segmentBytesMin()
                        && replicas.count(segment) >= count
                        && !replicas.isDamaged(segment));
    }

    /**
     * Prepares to pack the first {@code count} entries of a segment that is sealed here.
     *
     * @param memory the job resizes it, and the caller closes it
     */
    public PackJob packJob(StoredSegment segment, long count, Reservation memory) {
        return new PackJob(wal, packed, replicas, options.packing(), segment, count, memory);
    }

    /** The bytes that this store has appended as a leader or a replica, without rewrites. */
    public long appendedBytes() {
        return events.appendedBytes();
    }

    /** The stored positions of the shared cursors. */
    public CursorLogs cursors() {
        return cursors;
    }

    /** The segments that other nodes lead. */
    public ReplicaStore replicas() {
        return replicas;
    }

    /** The copies with entries that the cluster has lost. */
    public SetAsideCopies setAside() {
        return setAside;
    }

    public ScrubStore scrubs() {
        return scrubs;
    }

    /** What opening the engine found and cut. */
    public RecoveryReport recovery() {
        return wal.recovery();
    }

    public WalStats stats() {
        return wal.stats();
    }

    /** Topics that have a segment or a cursor here. */
    public Set<StoredTopic> topics() {
        return HeldStreams.topics(wal, replicas.damaged());
    }

    /** The segments of which anything is here, if only a record of damage. */
    public Set<StoredSegment> segments() {
        return HeldStreams.segments(wal, replicas.damaged());
    }

    /** The sizes of those of the segments that have a whole copy here. */
    public CompletionStage<Map<Integer, SegmentSize>> sizes(
            TopicMetadata topic, List<SegmentMetadata> segments) {
        return onWorker(() -> sizes.of(topic, segments, reads::readableCount, writers::isTopicEnd));
    }

    /** How much more disk space the segments here would use without compression. It may block. */
    public long savedBytes(ClusterMetadata view) {
        long saved = 0;
        for (TopicMetadata topic : view.topics().values()) {
            for (SegmentMetadata known : topic.segments()) {
                StoredSegment segment = StoredSegment.of(topic, known.number());
                if (packed().isPacked(segment)) {
                    saved +=
                            known.size()
                                    .or(() -> sizes.of(segment, known.count().orElse(0)))
                                    .map(size -> size.bytes() - packed().storedBytes(segment))
                                    .orElse(0L);
                } else if (replicas.isHeld(segment)) {
                    saved += Math.max(0, replicas.savings().known(segment).orElse(0));
                }
            }
        }
        return saved;
    }

    /**
     * The size to record with a seal at that count; empty if the cluster records none, or the
     * segment cannot be measured here.
     */
    public CompletionStage<Optional<SegmentSize>> sizeForSeal(
            ClusterMetadata view, StoredSegment segment, long count) {
        return view.featureLevel() < FeatureLevel.SIZES
                ? CompletableFuture.completedStage(Optional.empty())
                : onWorker(() -> sizes.of(segment, count))
                        .exceptionally(failure -> Optional.empty());
    }

    /** Why this node cannot write now; empty if it can. */
    public Optional<WriteFault> writeFault() {
        return disk.fault();
    }

    /** The failures of the background jobs that have no health code of their own. */
    public FailingWork failingWork() {
        return failingWork;
    }

    public DiskWatch disk() {
        return disk;
    }

    public SickNodes sickNodes() {
        return sickNodes;
    }

    public SyncTimes syncTimes() {
        return syncTimes;
    }

    public Saturation saturation() {
        return saturation;
    }

    /**
     * Removes one generation of a sealed segment from this node. If this node wrote it and has not
     * heard of the seal, its appends in flight get their outcome first. Idempotent.
     *
     * @param count how many entries it was sealed with, if that is known
     */
    public CompletionStage<Void> deleteSegment(StoredSegment segment, OptionalLong count) {
        return writers.remove(segment, count)
                .thenRunAsync(() -> delete(List.of(segment), Set.of()), workers);
    }

    /**
     * Removes segments, and everything else of some topics, after their writers have stopped. It
     * blocks, normally for one sync, and is idempotent.
     */
    public void delete(List<StoredSegment> segments, Set<StoredTopic> topics) {
        forget(topics);
        var streams = new ArrayList<String>();
        for (StoredSegment segment : segments) {
            if (packed.hasOriginal(segment)) {
                streams.add(streamOf(segment));
            }
            if (packed.descriptions().isComplete(segment)) {
                streams.add(SegmentStreams.descriptionOf(segment));
            }
            // An unfinished stream is deleted below, once its writer has stopped.
            if (packed.isPacked(segment)) {
                streams.add(SegmentStreams.packedStreamOf(segment));
            }
        }
        topics.forEach(topic -> streams.addAll(SegmentStreams.cursorStreamsOf(topic)));
        packed.originals().remove(segments, () -> HeldStreams.delete(wal, streams));
        for (StoredSegment segment : segments) {
            sizes.forget(segment);
            replicas.dropNow(segment);
        }
    }

    private void forget(Set<StoredTopic> topics) {
        if (topics.isEmpty()) {
            return;
        }
        writers.forget(topics);
        for (StoredTopic topic : topics) {
            cursors.forget(topic);
            replicas.forget(topic);
        }
        sizes.forget(topics);
        packed.descriptions().cache().forget(topics);
    }

    /** Runs work that may block or take long, such as listing {@link #topics}. */
    public <T> CompletionStage<T> onWorker(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, workers);
    }

    /** Runs work that needs no disk on a worker, unless a hung disk may be holding all of them. */
    public void offload(Runnable work) {
        if (writeFault().equals(Optional.of(WriteFault.DISK_HANGS))) {
            work.run();
        } else {
            workers.execute(work);
        }
    }

    /** See {@link Wal#shareFilesAbove}. No files are shared until this is called. */
    public void shareFilesAbove(int count) {
        wal.shareFilesAbove(count);
    }

    /** See {@link Wal#closeIdleFiles}. May block. */
    public void closeIdleFiles() {
        wal.closeIdleFiles();
    }
}
