package io.walrus.node.storage;

import static io.walrus.node.storage.SegmentStreams.streamOf;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.Scheduler;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import io.walrus.wal.WalStats;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * The segments and shared cursors that this node stores, on the log engine.
 *
 * <p>The fsync policy of {@link StorageOptions} decides how durable an ack is. Entries of one
 * segment keep the order of the appends. All methods may be called from any thread and do not
 * block, except {@link #open} and {@link #close}, which do file I/O and belong on a worker thread.
 * A segment is writable from {@link #openSegment} until {@link #seal}, and never again.
 */
public final class SegmentStore {

    /** The largest request, and room for the header that the entry's dead letter gets. */
    private static final int ENTRY_BYTES_MAX = WalOptions.ENTRY_BYTES_MAX_DEFAULT + (32 << 10);

    /** Kept on the disk so that consumers can drain it when it is full. */
    private static final long CURSOR_RESERVE_BYTES = 4 << 20;

    private final StorageOptions options;
    private final WriteGate gate;

    /** The same gate, without counting refusals as fenced writes. */
    private final WriteGate lease;

    private final Consumer<StoredSegment> whenFull;
    private final StorageObserver observer;
    private final Scheduler scheduler;
    private final ClusterClock clock;
    private final DiskWatch disk;
    private final Map<StoredSegment, SegmentWriter> writers = new ConcurrentHashMap<>();

    private final WriterHistory history = new WriterHistory();
    private volatile SegmentDemand demand = SegmentDemand.NONE;
    private volatile Consumer<StoredTopic> whenAcked = topic -> {};
    private volatile Consumer<StoredSegment> whenDamaged = segment -> {};
    private volatile Function<StoredSegment, OptionalLong> agreedCount =
            segment -> OptionalLong.empty();

    private Wal wal;
    private Executor workers;
    private EntryFinder finder;
    private CursorLogs cursors;
    private ReplicaStore replicas;
    private SegmentSizes sizes;
    private SegmentReads reads;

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
        this.disk = new DiskWatch(scheduler, bytes -> wal.probe(bytes));
        this.gate = gate.observed(observer);
        this.lease = gate;
        this.whenFull = whenFull;
        this.observer = observer;
    }

    /** The clock that dates the entries of this node's segments. */
    public ClusterClock clock() {
        return clock;
    }

    /**
     * Sets the listener for topics with newly acknowledged entries. Called on engine threads after
     * the entries can be read; must not block.
     */
    public void whenAcked(Consumer<StoredTopic> listener) {
        whenAcked = listener;
    }

    /**
     * Sets the listener for segments of which an entry could not be read because its bytes changed
     * on the disk. Called on storage workers; must not block.
     */
    public void whenDamaged(Consumer<StoredSegment> listener) {
        whenDamaged = listener;
    }

    /**
     * Sets who knows the final counts of sealed segments. A replica may have more entries than
     * that, which nobody may read: their writers were told that they are not stored.
     */
    public void agreedCount(Function<StoredSegment, OptionalLong> counts) {
        agreedCount = counts;
    }

    /**
     * Opens the log engine and recovers it; blocks for as long as that takes.
     *
     * @param engine opens a log with the given options, as {@link Wal#open} does
     */
    public void open(Executor workers, Function<WalOptions, Wal> engine) {
        this.workers = workers;
        LongConsumer written =
                options.fsync() instanceof FsyncPolicy.None
                        ? new GradualSync(() -> wal.sync(), workers)::written
                        : bytes -> {};
        this.wal =
                engine.apply(
                        WalOptions.in(options.dir())
                                .fsync(options.fsync())
                                .backend(options.backend())
                                .reserve(CURSOR_RESERVE_BYTES, SegmentStreams.CURSOR_PREFIX)
                                .observer(new ObservedEngine(observer, disk, written))
                                .entryBytesMax(ENTRY_BYTES_MAX + EntryHeader.BYTES_MAX)
                                .topicNameLengthMax(SegmentStreams.NAME_LENGTH_MAX));

        this.finder = new EntryFinder(wal, workers);
        this.cursors = new CursorLogs(wal, workers);

        this.replicas =
                new ReplicaStore(wal, workers, cursors, segment -> whenDamaged.accept(segment));
        this.reads =
                new SegmentReads(
                        wal,
                        replicas,
                        writers,
                        workers,
                        options.readsMemory(),
                        new WarmRanges(scheduler::nanoTime),
                        segment -> agreedCount.apply(segment),
                        segment -> whenDamaged.accept(segment));
        this.sizes = new SegmentSizes(wal, replicas);
    }

    /** Stops all writers, waits for what is in flight, closes the engine; blocks. */
    void close() {
        disk.stop();
        if (wal == null) {
            return;
        }
        CompletableFuture.allOf(
                        writers.values().stream()
                                .map(SegmentWriter::abandon)
                                .toArray(CompletableFuture[]::new))
                .join();
        wal.close();
    }

    /** The segments that other nodes lead. */
    public ReplicaStore replicas() {
        return replicas;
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
        return HeldStreams.topics(wal, replicas);
    }

    /** The segments of which anything is here, if only a record of damage. */
    public Set<StoredSegment> segments() {
        return HeldStreams.segments(wal, replicas);
    }

    /** The sizes of those of the segments that have a whole copy here. */
    public CompletionStage<Map<Integer, SegmentSize>> sizes(
            TopicMetadata topic, List<SegmentMetadata> segments) {
        return onWorker(() -> sizes.of(topic, segments, this::readableCount, this::isTopicEnd));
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

    public DiskWatch disk() {
        return disk;
    }

    /**
     * Removes a sealed segment from this node. If this node wrote it and has not heard of the seal,
     * its appends in flight get their outcome first. Idempotent.
     *
     * @param count how many entries it was sealed with, if that is known
     */
    public CompletionStage<Void> deleteSegment(StoredSegment segment, OptionalLong count) {
        SegmentWriter writer = writers.get(segment);
        CompletionStage<Void> quiet = CompletableFuture.completedStage(null);
        if (writer != null) {
            count.ifPresent(writer::sealedAt);
            quiet = count.isPresent() ? writer.stop() : writer.abandon();
        }
        return quiet.thenCompose(
                done -> {
                    writers.remove(segment);
                    sizes.forget(segment);
                    return replicas.drop(segment);
                });
    }

    /** Opens the writer of a segment that has no other replicas. */
    public CompletionStage<Void> openSegment(
            StoredSegment segment, long epoch, DurableQuorum quorum) {
        return openSegment(segment, epoch, quorum, ReplicaFeed.NONE);
    }

    /**
     * Makes a segment writable under {@code epoch}, and fails if that epoch is retired. The first
     * append creates the stream, so this works on a full disk too. Idempotent.
     *
     * @param quorum decides when an entry is durable on enough copies
     * @param feed gets what is written
     */
    public CompletionStage<Void> openSegment(
            StoredSegment segment, long epoch, DurableQuorum quorum, ReplicaFeed feed) {
        Runnable open =
                () -> writers.computeIfAbsent(segment, s -> newWriter(s, epoch, quorum, feed));
        return CompletableFuture.runAsync(() -> history.open(segment, epoch, open), Runnable::run);
    }

    /** Ensures that no writer is opened under that epoch from now on. */
    public void retire(StoredSegment segment, long epoch) {
        history.retire(segment.topic(), epoch);
    }

    /** A leader never resumes a segment, so that an empty one is all there can be. */
    private SegmentWriter newWriter(
            StoredSegment segment, long epoch, DurableQuorum quorum, ReplicaFeed feed) {
        if (replicas.count(segment) > 0) {
            throw new IllegalStateException(
                    "expected an empty segment, found entries in " + segment);
        }
        return new SegmentWriter(
                segment,
                streamOf(segment),
                epoch,
                new ProducerTable(),
                wal,
                gate,
                quorum,
                feed,
                options,
                workers,
                scheduler,
                clock,
                () -> whenFull.accept(segment),
                () -> whenAcked.accept(segment.topic()));
    }

    /** Sets who opens writers on demand. */
    public void onDemand(SegmentDemand node) {
        demand = node;
    }

    /**
     * Has the segment's writer opened, unless that has already happened. An append or a move of the
     * shared cursor must wait for this.
     */
    public CompletionStage<Void> ensureWritable(StoredSegment segment) {
        return wasOpened(segment) ? CompletableFuture.completedStage(null) : demand.open(segment);
    }

    /** Whether this process has opened the segment's writer, which may have stopped since. */
    public boolean wasOpened(StoredSegment segment) {
        return history.wasOpened(segment);
    }

    /** Whether appends or other requests are waiting for the topic on this node. */
    public boolean isAwaited(String topic) {
        return demand.isAwaited(topic);
    }

    /** Whether the segment is open for writing on this node. */
    public boolean isWritable(StoredSegment segment) {
        return writers.containsKey(segment);
    }

    /**
     * Whether this node wrote the segment and takes no more entries for it: its writer has stopped,
     * or it is sealed.
     */
    public boolean isStopped(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            return writer.isStopped();
        }
        return isSealed(segment);
    }

    /** Whether this node holds the segment and its log is sealed. */
    public boolean isSealed(StoredSegment segment) {
        return replicas.isSealed(segment);
    }

    /**
     * Queues entries for the segment's writer. Outcomes come in the order of the calls.
     *
     * @param pipeline keeps the order of appends whose sender does not wait for each outcome
     * @param whenDone called exactly once, on a storage or engine thread; must not block or throw
     * @return starts the write. The caller runs it once, after it has released its locks: the
     *     outcome may come before it returns
     */
    public Runnable append(
            StoredSegment segment,
            AppendRequest request,
            AppendPipeline pipeline,
            Consumer<AppendOutcome> whenDone) {
        return append(segment, request, ProducerHistory.NONE, pipeline, whenDone);
    }

    /** Queues entries like the method above, unless an earlier segment already has them. */
    public Runnable append(
            StoredSegment segment,
            AppendRequest request,
            ProducerHistory earlier,
            AppendPipeline pipeline,
            Consumer<AppendOutcome> whenDone) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            disk.writing();
            return writer.offer(
                    new QueuedAppend(request, earlier, pipeline, whenDone, observer, scheduler));
        }
        pipeline.abort();
        return () ->
                whenDone.accept(
                        new AppendOutcome.NotHere(
                                segment.id(), "the segment is not open on this node"));
    }

    /**
     * Stops the segment's writer, waits for writes in flight, freezes the stream.
     *
     * @return the exact count of entries; the same answer however often it is asked
     */
    public CompletionStage<Long> seal(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        CompletionStage<Void> quiet =
                writer == null ? CompletableFuture.completedFuture(null) : writer.stop();
        return quiet.thenCompose(
                done ->
                        onWorker(
                                () -> {
                                    String stream = streamOf(segment);
                                    wal.create(stream);
                                    long count = wal.seal(stream);
                                    if (writer != null) {
                                        finder.remember(stream, writer.producers());
                                        replicas.producers()
                                                .remember(segment, count, writer.producers());
                                    }
                                    writers.remove(segment);
                                    return count;
                                }));
    }

    /** Stops the segment's writer, if any. Its appends in flight get their outcome later. */
    public void stopWriting(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            writer.stop();
        }
    }

    /**
     * Whether no entry can have been acknowledged after the end of this segment as it is here: this
     * node holds its lease, and has not begun to hand it over. Ask after reading the end.
     */
    public boolean isTopicEnd(StoredSegment segment, long epoch) {
        return !isStopped(segment)
                && !history.isRetired(segment.topic(), epoch)
                && lease.mayWrite(segment.id(), epoch);
    }

    /**
     * Has this replica of a segment take nothing more from the segment's leader, which may be this
     * node; completes with its number of entries.
     */
    public CompletionStage<Long> fence(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        return writer == null
                ? replicas.fence(segment)
                : writer.halt().thenCompose(halted -> replicas.fence(segment));
    }

    /**
     * Others have sealed a segment that this node wrote. Its appends in flight are stored if they
     * are within the count, and certainly not if they are behind it.
     */
    public void sealedByOthers(StoredSegment segment, long count) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            writer.sealedAt(count);
            writer.stop().thenRun(() -> writers.remove(segment, writer));
        }
    }

    /**
     * Entries that may be read: acked ones of a writable segment, all of a recovered or sealed one;
     * 0 if not held.
     */
    public long readableCount(StoredSegment segment) {
        return reads.readableCount(segment);
    }

    /** The numbers of readable entries of the segments that are open here. */
    public LongSummaryStatistics openCounts() {
        LongStream idle =
                LongStream.generate(() -> 0).limit(Math.max(0, demand.ledCount() - writers.size()));
        return LongStream.concat(
                        writers.values().stream().mapToLong(SegmentWriter::ackedCount), idle)
                .summaryStatistics();
    }

    /**
     * Reads acked entries from {@code offset} on: at least one if there is one, whatever its size.
     *
     * @return empty at the end of the segment; fails with the engine's exception where an entry is
     *     damaged
     */
    public CompletionStage<List<Buffer>> read(
            StoredSegment segment, long offset, int entriesMax, int bytesMax) {
        return reads.read(segment, offset, entriesMax, bytesMax, PayloadCollector::plain);
    }

    /**
     * As {@link #read}, each entry behind the time of its append: i64, big-endian, milliseconds
     * since 1970.
     */
    public CompletionStage<List<Buffer>> readTimed(
            StoredSegment segment, long offset, int entriesMax, int bytesMax) {
        return reads.read(segment, offset, entriesMax, bytesMax, PayloadCollector::timed);
    }

    /** As {@link #read}, each entry as a stored record; topic offsets count from {@code base}. */
    public CompletionStage<List<Buffer>> readRecords(
            StoredSegment segment, OptionalLong base, long offset, int entriesMax, int bytesMax) {
        return reads.read(segment, offset, entriesMax, bytesMax, PayloadCollector.records(base));
    }

    /** Offers the readable entries from {@code offset} on to a sink, until it refuses one. */
    public CompletionStage<Void> readInto(StoredSegment segment, long offset, RecordSink sink) {
        return reads.readInto(segment, offset, sink);
    }

    /** When an acked entry was appended, in milliseconds since 1970; fails if there is none. */
    public CompletionStage<Long> timeOf(StoredSegment segment, long offset) {
        return readTimed(segment, offset, 1, 1)
                .thenApply(
                        entries -> {
                            if (entries.isEmpty()) {
                                throw new SegmentStateException(
                                        "%s has no entry at offset %d on this node"
                                                .formatted(segment, offset));
                            }
                            return entries.get(0).getLong(0);
                        });
    }

    /**
     * The offset of the first acked entry that was appended at or after a time, in milliseconds
     * since 1970; the end of what may be read if there is none.
     */
    public CompletionStage<Long> offsetAtTime(StoredSegment segment, long epochMillis) {
        return onWorker(() -> reads.offsetAtTime(segment, epochMillis));
    }

    /**
     * Where a sealed segment that is held here has a numbered entry; empty if it has it not. Reads
     * the segment, on storage workers, unless it was sealed here not long ago.
     *
     * @return fails with an {@link IllegalStateException} while that cannot be told
     */
    public CompletionStage<OptionalLong> find(StoredSegment segment, ProducerSequence mark) {
        return finder.find(streamOf(segment), mark)
                .thenApply(
                        offset ->
                                offset.orElse(Long.MAX_VALUE) < reads.wholeCount(segment)
                                        ? offset
                                        : OptionalLong.empty());
    }

    /** The stored position of a topic's shared cursor; the start if this node never owned it. */
    public CompletionStage<CursorPosition> cursor(StoredTopic topic) {
        return cursors.read(topic, CursorLog::place);
    }

    /**
     * Stores the position of a topic's shared cursor as the fsync policy promises. Fails for an
     * earlier position than the stored one, because a cursor never goes back.
     */
    public CompletionStage<Void> moveCursor(StoredTopic topic, CursorPosition place) {
        return cursors.move(topic, CursorLog.NO_TERM, place);
    }

    /** The position that the leader of that segment has stored here; the start if it has none. */
    public CompletionStage<CursorPosition> cursor(StoredTopic topic, int term) {
        return cursors.read(topic, log -> log.place(term));
    }

    /** As {@link #moveCursor(StoredTopic, CursorPosition)}, for the leader of that segment. */
    public CompletionStage<Void> moveCursor(StoredTopic topic, int term, CursorPosition place) {
        return cursors.move(topic, term, place);
    }

    /**
     * Removes all segments and cursors of these topics from this node, after the writes in flight
     * have their outcome. Idempotent.
     */
    public CompletionStage<Void> deleteTopics(Set<StoredTopic> topics) {
        return CompletableFuture.allOf(
                        writers.entrySet().stream()
                                .filter(open -> topics.contains(open.getKey().topic()))
                                .map(open -> open.getValue().abandon())
                                .toArray(CompletableFuture[]::new))
                .thenRunAsync(() -> deleteStreams(topics), workers);
    }

    private void deleteStreams(Set<StoredTopic> topics) {
        writers.keySet().removeIf(segment -> topics.contains(segment.topic()));
        for (StoredTopic topic : topics) {
            cursors.forget(topic);
            history.forget(topic);
            replicas.forget(topic);
        }
        sizes.forget(topics);
        HeldStreams.delete(wal, topics);
    }

    /** Runs work that may block or take long, such as listing {@link #topics}. */
    public <T> CompletionStage<T> onWorker(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, workers);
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
