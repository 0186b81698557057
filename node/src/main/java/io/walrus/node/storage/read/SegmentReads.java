package io.walrus.node.storage.read;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.node.storage.copy.EntryFinder;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.GrowingIndexes;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.packed.TimestampIndex;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.node.storage.write.SegmentWriter;
import io.walrus.node.storage.write.SegmentWriters;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads this node's copies of segments. It decides how far a segment may be read, and on which
 * thread. Any thread may call; nothing blocks.
 */
public final class SegmentReads implements CopyReads {

    /** A read that has to skip more entries than this leaves the calling thread. */
    private static final int SKIPPED_AT_ONCE_MAX = 64;

    /** So does a read that has to decompress more bytes than this. */
    private static final int EXPANDED_AT_ONCE_BYTES_MAX = 64 << 10;

    /** The sink whose read this worker is completing. */
    private static final ThreadLocal<RecordSink> COMPLETING = new ThreadLocal<>();

    private final Wal wal;
    private final SegmentLog log;
    private final PackedSegments packed;
    private final StoredLog forms;
    private final ReplicaStore replicas;
    private final SegmentWriters writers;
    private final EntryFinder finder;
    private final Executor workers;
    private final boolean readsMemory;
    private final WarmRanges warm;
    private final Consumer<StoredSegment> whenDamaged;
    private final LongAdder readCount = new LongAdder();
    private volatile Function<StoredSegment, OptionalLong> agreedCount =
            segment -> OptionalLong.empty();
    private volatile Function<StoredSegment, Optional<TransactionCheckpoint>> checkpoints =
            segment -> Optional.empty();

    public SegmentReads(
            Wal wal,
            SegmentLog log,
            PackedSegments packed,
            ReplicaStore replicas,
            SegmentWriters writers,
            Executor workers,
            boolean readsMemory,
            WarmRanges warm,
            Consumer<StoredSegment> whenDamaged) {
        this.wal = wal;
        this.log = log;
        this.packed = packed;
        this.forms = new StoredLog(wal, packed);
        this.replicas = replicas;
        this.writers = writers;
        this.finder = new EntryFinder(forms, replicas);
        this.workers = workers;
        this.readsMemory = readsMemory;
        this.warm = warm;
        this.whenDamaged = whenDamaged;
    }

    /** The reads so far, including those that have found nothing. */
    public long readCount() {
        return readCount.sum();
    }

    /**
     * Sets who knows the final counts of sealed segments. A replica may have more entries than
     * that, which must not be read: their writers were told that they are not stored.
     */
    public void agreedCount(Function<StoredSegment, OptionalLong> counts) {
        agreedCount = counts;
    }

    /**
     * Sets who knows the outcomes of transactions that cross segments. It must return none for a
     * segment that was removed or compacted, whose aborted transactions are forgotten.
     */
    public void checkpoints(Function<StoredSegment, Optional<TransactionCheckpoint>> source) {
        checkpoints = source;
    }

    @Override
    public CompletionStage<ReadResult> read(StoredSegment segment, long offset, RecordSink sink) {
        return read(segment, offset, sink, () -> {});
    }

    /**
     * Like the method above, for a segment that may leave the metadata while the read is queued.
     * Its agreed count leaves with it, so that entries beyond that count would become readable.
     *
     * @param requireHeld runs after the end was determined and before any entry is offered. It
     *     throws to refuse the read
     */
    public CompletionStage<ReadResult> read(
            StoredSegment segment, long offset, RecordSink sink, Runnable requireHeld) {
        readCount.increment();
        try {
            long end = endFor(segment, offset);
            if (offset >= end
                    || isInMemory(segment, offset, Math.min(end - offset, sink.entriesMax()))) {
                requireHeld.run();
                ReadPass pass = pass(segment, offset, end, sink);
                pass.limit(
                        SKIPPED_AT_ONCE_MAX + Math.min(end - offset, sink.entriesMax()),
                        EXPANDED_AT_ONCE_BYTES_MAX);
                ReadResult result = pass.run();
                if (pass.needsWorker()) {
                    if (result.count() > 0) {
                        return CompletableFuture.supplyAsync(pass::resume, workers);
                    }
                } else if (result.count() > 0 || (pass.maySkip() && !pass.needsScan())) {
                    return CompletableFuture.completedFuture(result);
                }
            }
        } catch (RuntimeException | Error refused) {
            return CompletableFuture.failedFuture(new CompletionException(refused));
        }
        return CompletableFuture.supplyAsync(
                        () -> readOnWorker(segment, offset, sink, requireHeld), workerFor(sink))
                .thenCompose(Function.identity());
    }

    @SuppressWarnings("ReferenceEquality") // Only that very sink is being completed.
    private Executor workerFor(RecordSink sink) {
        if (!sink.staysOnWorker()) {
            return workers;
        }
        return sink == COMPLETING.get()
                ? Runnable::run
                : read -> workers.execute(() -> runFor(sink, read));
    }

    private static void runFor(RecordSink sink, Runnable read) {
        COMPLETING.set(sink);
        try {
            read.run();
        } finally {
            COMPLETING.remove();
        }
    }

    /**
     * The end of what may be read: the acknowledged entries of a writable segment, and all of a
     * recovered or sealed one. It is 0 if the segment is not held here.
     */
    public long readableCount(StoredSegment segment) {
        SegmentWriter writer = writers.find(segment);
        if (writer != null && !writer.isStopped()) {
            return writer.ackedCount();
        }
        long stored = replicas.count(segment);
        // A writer that was opened meanwhile may have stored entries that are not acknowledged.
        writer = writer == null ? writers.find(segment) : writer;
        long unsealed = writer == null ? Long.MAX_VALUE : writer.ackedCount();
        return Math.min(stored, agreedCount.apply(segment).orElse(unsealed));
    }

    @Override
    public CompletionStage<Long> offsetAtTime(StoredSegment segment, long epochMillis) {
        return CompletableFuture.supplyAsync(
                () -> {
                    long end = wholeCount(segment);
                    return end == 0 ? 0 : Math.min(end, searchTime(segment, epochMillis));
                },
                workers);
    }

    private long searchTime(StoredSegment segment, long epochMillis) {
        Instant time = Instant.ofEpochMilli(epochMillis);
        Supplier<Long> inOriginal =
                () -> wal.offsetAtTime(streamOf(segment), time).orElse(Long.MAX_VALUE);
        return replicas.read(
                segment,
                0,
                () ->
                        forms.inEitherForm(
                                segment, inOriginal, blocks -> blocks.offsetAtTime(epochMillis)));
    }

    @Override
    public CompletionStage<OptionalLong> offsetAtTimestamp(
            StoredSegment segment, long fromOffset, long timestampMillis) {
        return lookUp(segment, index -> index.offsetAt(fromOffset, timestampMillis))
                .thenApply(SegmentReads::unboxed);
    }

    @Override
    public CompletionStage<OptionalLong> maxTimestamp(StoredSegment segment, long fromOffset) {
        return lookUp(segment, index -> index.latest(fromOffset)).thenApply(SegmentReads::unboxed);
    }

    /** Needs only one worker, and one view of the index. */
    @Override
    public CompletionStage<Optional<TimestampIndex.Bounds>> timestampBounds(
            StoredSegment segment, long fromOffset, long timestampMillis) {
        return lookUp(segment, index -> index.bounds(fromOffset, timestampMillis));
    }

    @Override
    public CompletionStage<Optional<TimestampIndex.Peak>> peakTimestamp(
            StoredSegment segment, long fromOffset, long endOffset) {
        return lookUp(segment, index -> index.peak(fromOffset, endOffset));
    }

    private static OptionalLong unboxed(Optional<Long> value) {
        return value.map(OptionalLong::of).orElse(OptionalLong.empty());
    }

    private <T> CompletionStage<Optional<T>> lookUp(
            StoredSegment segment, Function<TimestampIndex, T> search) {
        return onWorker(
                () -> {
                    long count = agreedCount.apply(segment).orElseGet(() -> readableCount(segment));
                    return lookUpOnWorker(segment, count, search);
                });
    }

    /**
     * A growing index leaves any damage to the read that follows the failed search, which records
     * the right offset.
     */
    private <T> CompletionStage<Optional<T>> lookUpOnWorker(
            StoredSegment segment, long count, Function<TimestampIndex, T> search) {
        Optional<T> stored =
                replicas.read(
                        segment,
                        0,
                        () -> packed.descriptions().timestamps(segment, count).map(search));
        if (stored.isPresent()) {
            return CompletableFuture.completedStage(stored);
        }
        GrowingIndexes growing = packed.descriptions().growing();
        return growing.fillGap(segment, count)
                ? onWorker(() -> lookUpOnWorker(segment, count, search))
                : CompletableFuture.completedStage(growing.timestamps(segment, count).map(search));
    }

    private <T> CompletionStage<T> onWorker(Supplier<CompletionStage<T>> work) {
        return CompletableFuture.supplyAsync(work, workers).thenCompose(Function.identity());
    }

    /** The count that the description of a sealed segment must have. */
    private long sealedCount(StoredSegment segment) {
        return agreedCount.apply(segment).orElseGet(() -> replicas.count(segment));
    }

    @Override
    public CompletionStage<OptionalLong> find(StoredSegment segment, ProducerSequence mark) {
        return finder.find(segment, mark, () -> sealedCount(segment))
                .thenApply(
                        offset ->
                                offset.orElse(Long.MAX_VALUE) < wholeCount(segment)
                                        ? offset
                                        : OptionalLong.empty());
    }

    private CompletionStage<ReadResult> readOnWorker(
            StoredSegment segment, long offset, RecordSink sink, Runnable requireHeld) {
        long end = endFor(segment, offset);
        requireHeld.run();
        ReadPass pass = pass(segment, offset, end, sink);
        ReadResult result = pass.run();
        if (result.count() == 0 && pass.needsScan()) {
            return replicas.producers()
                    .transactionsOf(segment, end)
                    .thenApplyAsync(
                            scanned -> pass(segment, offset, end, sink, scanned).run(), workers);
        }
        PackedSegment blocks = packed.find(segment);
        if (blocks != null) {
            if (sink.wantsReadAhead()) {
                blocks.readAhead(offset, result.next().offset(), workers);
            }
        } else if (readsMemory && result.count() == sink.entriesMax()) {
            long next = result.next().offset();
            warm.afterRead(
                    segment, offset, next - offset, end, ahead -> readAhead(segment, next, ahead));
        }
        return CompletableFuture.completedFuture(result);
    }

    private @Nullable SegmentTransactions transactionsUpTo(StoredSegment segment, long end) {
        SegmentWriter writer = writers.find(segment);
        return writer != null && end <= writer.ackedCount()
                ? writer.producers().transactions()
                : replicas.producers().knownTransactions(segment, end);
    }

    private void readAhead(StoredSegment segment, long offset, EntryVisitor visitor) {
        try {
            log.visit(segment, offset, visitor);
        } catch (WalException unreadable) {
            // The read that asks for these entries reports it.
        }
    }

    private long endFor(StoredSegment segment, long offset) {
        long readable = readableCount(segment);
        return offset < readable ? readable : wholeCount(segment);
    }

    /**
     * The readable entries, for an answer that depends on where the segment ends. A copy with fewer
     * entries than the sealed count is damaged, and must not pass for a shorter segment.
     */
    private long wholeCount(StoredSegment segment) {
        OptionalLong agreed = agreedCount.apply(segment);
        if (agreed.isEmpty() && segment.generation() > 0 && !packed.isPacked(segment)) {
            throw new SegmentStateException(segment + " is no longer on this node");
        }
        if (agreed.isEmpty()) {
            return readableCount(segment);
        }
        long count = replicas.count(segment);
        if (count < agreed.getAsLong()) {
            whenDamaged.accept(segment);
            throw new WalException(
                    WalException.Kind.DAMAGED,
                    "expected %d entries in %s, found %d on this node"
                            .formatted(agreed.getAsLong(), segment, count));
        }
        return agreed.getAsLong();
    }

    /** Whether the entries are few and in memory, so that the calling thread may read them. */
    private boolean isInMemory(StoredSegment segment, long offset, long count) {
        PackedSegment blocks = packed.find(segment);
        if (blocks != null) {
            return count <= WarmRanges.READ_ENTRIES_MAX && blocks.isDecoded(offset, count);
        }
        SegmentWriter writer = writers.find(segment);
        return readsMemory
                && ((writer != null && writer.isReadAtOnce(offset, count))
                        || warm.isWarm(segment, offset, count));
    }

    private ReadPass pass(StoredSegment segment, long from, long end, RecordSink sink) {
        return pass(segment, from, end, sink, null);
    }

    private ReadPass pass(
            StoredSegment segment,
            long from,
            long end,
            RecordSink sink,
            @Nullable SegmentTransactions scanned) {
        var source =
                new ReadPass.Source() {
                    @Override
                    public long visit(long offset, EntryVisitor visitor) {
                        return replicas.read(
                                segment, offset, () -> log.visit(segment, offset, visitor));
                    }

                    @Override
                    public void served(long bytes) {
                        replicas.served(bytes);
                    }

                    @Override
                    public TransactionFilter filter() {
                        return TransactionFilter.of(
                                segment,
                                sink,
                                scanned != null ? scanned : transactionsUpTo(segment, end),
                                checkpoints.apply(segment));
                    }
                };
        return new ReadPass(segment, source, from, end, sink);
    }
}
