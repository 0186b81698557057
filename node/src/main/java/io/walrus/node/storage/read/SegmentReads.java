package io.walrus.node.storage.read;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.internal.WholeBatch;
import io.walrus.internal.WholeBatch.Form;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.node.storage.copy.EntryFinder;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.packed.TimestampIndex;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.TransactionFilter.Action;
import io.walrus.node.storage.write.SegmentWriter;
import io.walrus.node.storage.write.SegmentWriters;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads this node's copies of segments. It decides how far a segment may be read, and on which
 * thread. Any thread may call; nothing blocks.
 */
public final class SegmentReads {

    /** A read that has to skip more entries than this leaves the calling thread. */
    private static final int SKIPPED_AT_ONCE_MAX = 64;

    /** So does a read that has to decompress more bytes than this. */
    private static final int EXPANDED_AT_ONCE_BYTES_MAX = 64 << 10;

    /** The entries of such a batch are all in the same transaction, or all in none. */
    private static final Set<Form> FORMS_OF_ONE_APPEND =
            Set.of(Form.ENTRIES, Form.RECORDS, Form.KAFKA);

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

    /**
     * Offers the readable entries from an offset on to a sink.
     *
     * @return stops at {@link Stop#LIMIT} or {@link Stop#END_OF_SEGMENT}, or with {@link
     *     Stop#END_OF_TOPIC} before an open transaction. It fails only if the sink has taken
     *     nothing, so a damaged entry is reported by the read that starts at it
     */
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
        try {
            long end = endFor(segment, offset);
            if (offset >= end
                    || isInMemory(segment, offset, Math.min(end - offset, sink.entriesMax()))) {
                requireHeld.run();
                var pass = new Pass(segment, offset, end, sink);
                pass.skipsLeft = SKIPPED_AT_ONCE_MAX + Math.min(end - offset, sink.entriesMax());
                pass.expandedBytesLeft = EXPANDED_AT_ONCE_BYTES_MAX;
                ReadResult result = pass.run();
                if (pass.needsWorker()) {
                    if (result.count() > 0) {
                        return CompletableFuture.supplyAsync(pass::resume, workers);
                    }
                } else if (result.count() > 0 || (pass.skipsLeft > 0 && !pass.needsScan())) {
                    return CompletableFuture.completedFuture(result);
                }
            }
        } catch (RuntimeException | Error refused) {
            return CompletableFuture.failedFuture(new CompletionException(refused));
        }
        return CompletableFuture.supplyAsync(
                        () -> readOnWorker(segment, offset, sink, requireHeld), workers)
                .thenCompose(Function.identity());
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

    /**
     * The offset from which all entries were appended at or after a time, in milliseconds since
     * 1970. It is the end of what may be read if there are none.
     */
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

    /**
     * Looks up the first entry, from an offset on, whose timestamp is at least this. An entry
     * without a timestamp of its own counts with its append time.
     *
     * @return the entry's offset, or the segment's count if there is none; empty if the segment has
     *     no index here
     */
    public CompletionStage<OptionalLong> offsetAtTimestamp(
            StoredSegment segment, long fromOffset, long timestampMillis) {
        return lookUp(segment, index -> index.offsetAt(fromOffset, timestampMillis));
    }

    /**
     * Looks up the latest timestamp from an offset on, like {@link #offsetAtTimestamp}. It is -1 if
     * there are no such entries.
     */
    public CompletionStage<OptionalLong> maxTimestamp(StoredSegment segment, long fromOffset) {
        return lookUp(segment, index -> index.latest(fromOffset));
    }

    private CompletionStage<OptionalLong> lookUp(
            StoredSegment segment, ToLongFunction<TimestampIndex> search) {
        Supplier<OptionalLong> inIndex =
                () ->
                        packed.descriptions().timestamps(segment, sealedCount(segment)).stream()
                                .mapToLong(search)
                                .findAny();
        return CompletableFuture.supplyAsync(() -> replicas.read(segment, 0, inIndex), workers);
    }

    /** The count that the description of a sealed segment must have. */
    private long sealedCount(StoredSegment segment) {
        return agreedCount.apply(segment).orElseGet(() -> replicas.count(segment));
    }

    /**
     * The offset of a numbered entry in a sealed segment, if it has that entry.
     *
     * @return fails with an {@link IllegalStateException} while that cannot be determined
     */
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
        var pass = new Pass(segment, offset, end, sink);
        ReadResult result = pass.run();
        if (result.count() == 0 && pass.needsScan()) {
            return replicas.producers()
                    .transactionsOf(segment, end)
                    .thenApplyAsync(
                            scanned -> new Pass(segment, offset, end, sink).with(scanned).run(),
                            workers);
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

    /** One read of the offsets {@code [from, end)}. */
    private final class Pass implements BatchVisitor {

        private final StoredSegment segment;
        private final long end;
        private final RecordSink sink;
        private final int entriesMax;
        private long next;
        private int count;
        private boolean isRefused;
        private long skipsLeft = Long.MAX_VALUE;
        private long expandedBytesLeft = Long.MAX_VALUE;

        /** Null until the read meets a transactional entry. */
        private @Nullable TransactionFilter filter;

        private Action lastAction = Action.OFFER;

        Pass(StoredSegment segment, long from, long end, RecordSink sink) {
            this.segment = segment;
            this.end = end;
            this.sink = sink;
            this.entriesMax = sink.entriesMax();
            this.next = from;
        }

        Pass with(SegmentTransactions scanned) {
            filter = filterFor(scanned);
            return this;
        }

        boolean needsWorker() {
            return expandedBytesLeft < 0;
        }

        /** Continues on a worker, at the batch that was too large for the calling thread. */
        ReadResult resume() {
            expandedBytesLeft = Long.MAX_VALUE;
            isRefused = false;
            return run();
        }

        boolean needsScan() {
            return lastAction == Action.SCAN;
        }

        private TransactionFilter filterFor(@Nullable SegmentTransactions inSegment) {
            return new TransactionFilter(segment, sink, inSegment, checkpoints.apply(segment));
        }

        private TransactionFilter filter() {
            if (filter == null) {
                filter = filterFor(transactionsUpTo(segment, end));
            }
            return filter;
        }

        private Action actionFor(long offset, ByteBuffer stored) {
            lastAction = filter().actionFor(offset, stored);
            return lastAction;
        }

        ReadResult run() {
            try {
                if (next < end) {
                    visitLog();
                }
            } catch (RuntimeException unreadable) {
                if (count == 0) {
                    throw unreadable;
                }
            }
            Stop early = lastAction == Action.STOP ? Stop.END_OF_TOPIC : Stop.LIMIT;
            return new ReadResult(
                    new CursorPosition(segment.number(), next),
                    next < end ? early : Stop.END_OF_SEGMENT,
                    count);
        }

        private void visitLog() {
            long from = next;
            long resume = replicas.read(segment, from, () -> log.visit(segment, from, this));
            if (isRefused) {
                return;
            }
            next = Math.min(resume, end);
            if (next == from) {
                throw new SegmentStateException(
                        "%s was replaced on this node while it was read".formatted(segment));
            }
        }

        @Override
        public Choice visitBatch(
                long offset, long appendedMillis, long[] transactions, WholeBatch batch) {
            if (endsBefore(offset)) {
                return Choice.STOP;
            }
            next = offset;
            if (sink.isolation() == RecordSink.Isolation.STORED) {
                return Choice.EXPAND;
            }
            for (long transaction : transactions) {
                Action action = filter().actionFor(transaction);
                if (action != Action.OFFER) {
                    return FORMS_OF_ONE_APPEND.contains(batch.form())
                            ? withhold(batch, action)
                            : Choice.EXPAND;
                }
            }
            if (batch.offsetCount() > end - offset || batch.count() > entriesMax - count) {
                return Choice.EXPAND;
            }
            if (sink.decompresses(batch) && !mayExpand(batch)) {
                return Choice.STOP;
            }
            Choice choice = sink.offerBatch(offset, appendedMillis, batch);
            if (choice == Choice.TAKE) {
                next += batch.offsetCount();
                count += batch.count();
            }
            isRefused = choice == Choice.STOP;
            return choice;
        }

        private Choice withhold(WholeBatch batch, Action action) {
            lastAction = action;
            if (action != Action.SKIP) {
                isRefused = true;
                return Choice.STOP;
            }
            next = Math.min(end, next + batch.offsetCount());
            skipsLeft -= batch.count();
            return Choice.TAKE;
        }

        @Override
        public boolean wantsMore() {
            return count < entriesMax
                    && next < end
                    && skipsLeft > 0
                    && (count == 0 || sink.bytesWanted() > 0);
        }

        @Override
        public boolean mayExpand(WholeBatch batch) {
            expandedBytesLeft -= batch.plainBytes();
            isRefused = needsWorker();
            return !isRefused;
        }

        private boolean endsBefore(long offset) {
            isRefused = count > 0 && count >= entriesMax;
            return isRefused || offset >= end;
        }

        @Override
        public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
            if (endsBefore(offset)) {
                return false;
            }
            next = offset;
            Action action =
                    EntryHeader.isTransactional(stored) ? actionFor(offset, stored) : Action.OFFER;
            if (action == Action.SKIP) {
                return ++next < end && --skipsLeft > 0;
            }
            if (action != Action.OFFER || !sink.offer(offset, appendedMillis, stored)) {
                isRefused = true;
                return false;
            }
            next++;
            return ++count < entriesMax && next < end;
        }
    }
}
