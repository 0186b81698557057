package io.walrus.node.storage.copy;

import io.walrus.node.storage.engine.OriginalStreams;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.GrowingIndexes;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.node.storage.producer.QueuedAppend;
import io.walrus.node.task.Stages;
import io.walrus.wal.Entry;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the entries of a segment that another node leads or has, in order and without a gap.
 *
 * <p>Any thread may call. Work waits in a queue and is done by one storage worker at a time, so
 * that what comes behind a fence is refused, whenever it was sent.
 */
final class ReplicaWriter {

    private static final int AT_ONCE_ENTRIES_MAX = 16;
    private static final int AT_ONCE_OFFSETS_MAX = 2_000;
    private static final int COMPARED_BYTES = 256 << 10;

    private final StoredSegment segment;
    private final BatchSavings savings;
    private final GrowingIndexes.Feed index;
    private final String stream;
    private final Wal wal;
    private final OriginalStreams originals;
    private final Executor workers;
    private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean draining = new AtomicBoolean();

    /**
     * Kept up to date, so that this node can take over the topic without reading the segment. Null
     * once it has been dropped.
     */
    private volatile @Nullable ProducerScan producers = new ProducerScan();

    private final ProducerMemory.Account memory;

    /** The rest is used by the thread that drains the queue. */
    private boolean isFenced;

    private OriginalStreams.Appender appender;

    /** The end of what was handed to the log; negative until it is known. */
    private long next = -1;

    private CompletionStage<Long> lastWrite;
    private CompletionStage<Void> lastMove = CompletableFuture.completedStage(null);

    ReplicaWriter(
            StoredSegment segment,
            Wal wal,
            OriginalStreams originals,
            BatchSavings savings,
            GrowingIndexes.Feed index,
            ProducerMemory budget,
            Executor workers,
            boolean isFenced) {
        this.isFenced = isFenced;
        this.segment = segment;
        this.savings = savings;
        this.index = index;
        this.stream = SegmentStreams.streamOf(segment);
        this.wal = wal;
        this.originals = originals;
        this.appender = originals.appenderOf(segment);
        this.workers = workers;
        this.memory = budget.newFollowerAccount(() -> producers = null);
    }

    /**
     * Stores entries from the segment's leader; those that are here already are left out, and
     * nothing is stored behind a gap.
     *
     * @param appendedAt the time that the leader's log has for them
     * @return how many entries of the segment are stored as the fsync policy promises, the last of
     *     these included if there was no gap; fails if the segment is fenced, or has other bytes at
     *     one of these offsets
     */
    CompletionStage<Long> store(long offset, List<ByteBuffer> entries, Instant appendedAt) {
        CompletionStage<Long> stored = storeAtOnce(offset, entries, appendedAt);
        return stored != null
                ? stored
                : inTurn(
                        () -> {
                            requireNotFenced();
                            requireSame(offset, entries);
                            return append(offset, entries, appendedAt);
                        });
    }

    /**
     * Stores a few entries on this thread if they are the next ones, nobody else is at work and the
     * log only copies them into memory; else null. It saves two changes of threads.
     */
    private CompletionStage<Long> storeAtOnce(
            long offset, List<ByteBuffer> entries, Instant appendedAt) {
        if (!areFew(entries) || !draining.compareAndSet(false, true)) {
            return null;
        }
        try {
            StoredBatch.requireUndivided(offset, entries);
            boolean isNext = queue.isEmpty() && !isFenced && offset == next;
            return isNext && QueuedAppend.bytesOf(entries) <= QueuedAppend.AT_ONCE_BYTES_MAX
                    ? appender.tryAppend(entries, appendedAt)
                            .map(appended -> appended(entries, appendedAt, appended))
                            .orElse(null)
                    : null;
        } catch (RuntimeException | Error refused) {
            return CompletableFuture.failedStage(refused);
        } finally {
            draining.set(false);
            if (!queue.isEmpty()) {
                schedule();
            }
        }
    }

    /** A batch with its placeholders counts as one entry. */
    private static boolean areFew(List<ByteBuffer> entries) {
        return entries.size() <= AT_ONCE_ENTRIES_MAX
                || (entries.size() <= AT_ONCE_OFFSETS_MAX
                        && entries.stream()
                                .filter(entry -> !EntryHeader.isPlaceholder(entry))
                                .skip(AT_ONCE_ENTRIES_MAX)
                                .findAny()
                                .isEmpty());
    }

    /** The same for entries that another node has; also behind a fence. */
    CompletionStage<Long> copy(
            long offset, List<ByteBuffer> entries, Instant appendedAt, long end) {
        return inTurn(() -> append(offset, before(end, offset, entries), appendedAt));
    }

    /** A recovery that meets damage can end a segment within a batch, which is then expanded. */
    private static List<ByteBuffer> before(long end, long offset, List<ByteBuffer> entries) {
        if (end - offset >= entries.size()) {
            return entries;
        }
        int count = (int) (end - offset);
        int from = count;
        while (from > 0 && EntryHeader.isPlaceholder(entries.get(from - 1))) {
            from--;
        }
        int to = count;
        while (from < count
                && to < entries.size()
                && EntryHeader.isPlaceholder(entries.get(to - 1))) {
            to++;
        }
        var kept = new ArrayList<>(entries.subList(0, from));
        kept.addAll(StoredBatch.expandAll(offset + from, entries.subList(from, to)));
        return kept.subList(0, count);
    }

    /**
     * Takes nothing more from the segment's leader. Completes with the number of entries when the
     * log has all that it was given.
     */
    CompletionStage<Long> fence() {
        return inTurn(
                () -> {
                    isFenced = true;
                    return lastMove.exceptionally(refused -> null).thenCompose(moved -> written());
                });
    }

    /** Runs work that deletes the stream, after the writes before it; the segment stays fenced. */
    CompletionStage<Void> clear(Runnable delete) {
        return fence().exceptionally(unwritable -> 0L)
                .thenCompose(
                        count ->
                                inTurn(
                                        () -> {
                                            delete.run();
                                            forgetStream();
                                            return CompletableFuture.<Void>completedStage(null);
                                        }));
    }

    /**
     * Stops tracking producers, and returns those of the stored entries unless they were dropped.
     */
    Optional<ProducerScan> releaseProducers() {
        Optional<ProducerScan> known = Optional.ofNullable(producers);
        producers = null;
        memory.close();
        return known;
    }

    /**
     * Moves the shared cursor in the name of the segment's leader, unless that is fenced.
     *
     * @param tryMove moves it without blocking, or returns null; tried if no other work is queued
     * @param move moves it on a storage worker
     */
    CompletionStage<Void> moveCursor(
            Supplier<CompletionStage<Void>> tryMove, Supplier<CompletionStage<Void>> move) {
        if (draining.compareAndSet(false, true)) {
            try {
                CompletionStage<Void> moved = queue.isEmpty() && !isFenced ? tryMove.get() : null;
                if (moved != null) {
                    lastMove = moved;
                    return moved;
                }
            } finally {
                draining.set(false);
                if (!queue.isEmpty()) {
                    schedule();
                }
            }
        }
        return inTurn(
                () -> {
                    requireNotFenced();
                    lastMove = move.get();
                    return lastMove;
                });
    }

    private void requireNotFenced() {
        if (isFenced) {
            throw new SegmentStateException(stream + " no longer accepts writes from its leader");
        }
    }

    /**
     * Compares resent entries with those in the log. They differ only if two runs of a node have
     * written the same segment, so a difference also fences it. Entries that are not readable yet
     * came from the same leader a moment ago.
     */
    private void requireSame(long offset, List<ByteBuffer> entries) {
        if (offset >= end()) {
            return;
        }
        long readableEnd = Math.min(wal.endOffset(stream), offset + entries.size());
        // After a timeout, a leader repeats thousands of small writes.
        int bytes = (int) Math.min(COMPARED_BYTES, Math.max(1, QueuedAppend.bytesOf(entries)));
        long at = offset;
        while (at < readableEnd) {
            for (Entry stored : wal.readAt(stream, at, bytes)) {
                if (at < readableEnd
                        && !stored.payload().equals(entries.get((int) (at - offset)))) {
                    isFenced = true;
                    throw new SegmentStateException(
                            "%s already has a different entry at offset %d; its leader may be running on an old copy of its directory"
                                    .formatted(stream, at));
                }
                at++;
            }
        }
    }

    private CompletionStage<Long> append(
            long offset, List<ByteBuffer> entries, Instant appendedAt) {
        long end = end();
        int known = (int) Math.min(entries.size(), end - offset);
        if (offset > end || known == entries.size()) {
            return written();
        }
        List<ByteBuffer> fresh = entries.subList(known, entries.size());
        StoredBatch.requireUndivided(end, fresh);
        CompletionStage<Long> firstOffset = appender.append(fresh, appendedAt);
        next = end;
        return appended(fresh, appendedAt, firstOffset);
    }

    private CompletionStage<Long> appended(
            List<ByteBuffer> entries, Instant appendedAt, CompletionStage<Long> firstOffset) {
        int count = entries.size();
        ProducerScan scan = producers;
        if (scan != null) {
            scan.addAll(next, entries);
            memory.resize(0, scan.memoryBytes());
        }
        savings.written(segment, next, entries);
        index.written(next, entries, appendedAt.toEpochMilli(), GrowingIndexes.UNKNOWN);
        next += count;
        lastWrite = firstOffset.thenApply(first -> first + count);
        return lastWrite;
    }

    /** Only the first append creates the stream, so a fence alone leaves nothing on the disk. */
    private long end() {
        if (appender.isRevoked()
                && (lastWrite == null || lastWrite.toCompletableFuture().isDone())) {
            forgetStream();
        }
        if (next < 0 && wal.exists(stream)) {
            next = wal.endOffset(stream);
        }
        return Math.max(0, next);
    }

    private void forgetStream() {
        appender = originals.appenderOf(segment);
        next = -1;
        lastWrite = null;
    }

    private CompletionStage<Long> written() {
        long end = end();
        return lastWrite == null ? CompletableFuture.completedStage(end) : lastWrite;
    }

    private <T> CompletionStage<T> inTurn(Supplier<CompletionStage<T>> work) {
        var done = new CompletableFuture<T>();
        queue.add(
                () -> {
                    try {
                        Stages.relay(work.get(), done);
                    } catch (RuntimeException | Error refused) {
                        done.completeExceptionally(refused);
                    }
                });
        schedule();
        return done;
    }

    private void schedule() {
        if (draining.compareAndSet(false, true)) {
            workers.execute(this::drain);
        }
    }

    private void drain() {
        try {
            Runnable next;
            while ((next = queue.poll()) != null) {
                next.run();
            }
        } finally {
            draining.set(false);
        }
        if (!queue.isEmpty()) {
            schedule();
        }
    }
}
