package io.walrus.node.storage;

import static io.walrus.node.storage.SegmentStreams.streamOf;

import io.vertx.core.buffer.Buffer;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/** The reads of a {@link SegmentStore}: how far a segment may be read, and on which thread. */
final class SegmentReads {

    private final Wal wal;
    private final ReplicaStore replicas;
    private final Map<StoredSegment, SegmentWriter> writers;
    private final Executor workers;
    private final boolean readsMemory;
    private final WarmRanges warm;
    private final Function<StoredSegment, OptionalLong> agreedCount;
    private final Consumer<StoredSegment> whenDamaged;

    SegmentReads(
            Wal wal,
            ReplicaStore replicas,
            Map<StoredSegment, SegmentWriter> writers,
            Executor workers,
            boolean readsMemory,
            WarmRanges warm,
            Function<StoredSegment, OptionalLong> agreedCount,
            Consumer<StoredSegment> whenDamaged) {
        this.wal = wal;
        this.replicas = replicas;
        this.writers = writers;
        this.workers = workers;
        this.readsMemory = readsMemory;
        this.warm = warm;
        this.agreedCount = agreedCount;
        this.whenDamaged = whenDamaged;
    }

    long readableCount(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null && !writer.isStopped()) {
            return writer.ackedCount();
        }
        long stored = replicas.count(segment);
        // A writer that was opened meanwhile may have stored entries that are not acknowledged.
        writer = writer == null ? writers.get(segment) : writer;
        long unsealed = writer == null ? Long.MAX_VALUE : writer.ackedCount();
        return Math.min(stored, agreedCount.apply(segment).orElse(unsealed));
    }

    /**
     * The readable entries, for an answer that depends on where the segment ends. A copy with fewer
     * entries than the sealed count is damaged, and must not pass for a shorter segment.
     */
    long wholeCount(StoredSegment segment) {
        OptionalLong agreed = agreedCount.apply(segment);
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

    long offsetAtTime(StoredSegment segment, long epochMillis) {
        long readable = wholeCount(segment);
        if (readable == 0) {
            return 0;
        }
        return Math.min(
                readable,
                wal.offsetAtTime(streamOf(segment), Instant.ofEpochMilli(epochMillis))
                        .orElse(readable));
    }

    CompletionStage<List<Buffer>> read(
            StoredSegment segment,
            long offset,
            int entriesMax,
            int bytesMax,
            PayloadCollector.Form form) {
        try {
            long end = endFor(segment, offset);
            int count = (int) Math.min(Math.max(0, end - offset), entriesMax);
            if (count <= 0) {
                return CompletableFuture.completedFuture(List.of());
            }
            if (isInMemory(segment, offset, count)) {
                return CompletableFuture.completedFuture(
                        collect(segment, offset, count, bytesMax, form));
            }
        } catch (RuntimeException | Error refused) {
            return CompletableFuture.failedFuture(new CompletionException(refused));
        }
        return CompletableFuture.supplyAsync(
                () -> readOnWorker(segment, offset, entriesMax, bytesMax, form), workers);
    }

    private List<Buffer> readOnWorker(
            StoredSegment segment,
            long offset,
            int entriesMax,
            int bytesMax,
            PayloadCollector.Form form) {
        long end = endFor(segment, offset);
        if (end <= offset) {
            return List.of();
        }
        List<Buffer> entries =
                collect(segment, offset, (int) Math.min(end - offset, entriesMax), bytesMax, form);
        if (readsMemory && entries.size() == entriesMax) {
            warm.afterRead(
                    segment,
                    offset,
                    entriesMax,
                    end,
                    ahead -> readAhead(segment, offset + entriesMax, ahead));
        }
        return entries;
    }

    private List<Buffer> collect(
            StoredSegment segment,
            long offset,
            int count,
            int bytesMax,
            PayloadCollector.Form form) {
        var collector = new PayloadCollector(count, bytesMax, form);
        visit(segment, offset, collector);
        return collector.payloads();
    }

    private void readAhead(StoredSegment segment, long offset, EntryVisitor visitor) {
        try {
            wal.visit(streamOf(segment), offset, visitor);
        } catch (WalException unreadable) {
            // The read that asks for these entries reports it.
        }
    }

    CompletionStage<Void> readInto(StoredSegment segment, long offset, RecordSink sink) {
        return CompletableFuture.runAsync(
                () -> {
                    long end = endFor(segment, offset);
                    if (offset < end) {
                        visit(segment, offset, sink.before(end));
                    }
                },
                isInMemory(segment, offset, Integer.MAX_VALUE) ? Runnable::run : workers);
    }

    private void visit(StoredSegment segment, long offset, EntryVisitor visitor) {
        replicas.read(segment, offset, () -> wal.visit(streamOf(segment), offset, visitor));
    }

    private long endFor(StoredSegment segment, long offset) {
        long readable = readableCount(segment);
        return offset < readable ? readable : wholeCount(segment);
    }

    /** Whether the entries are few and in memory, so that the calling thread may read them. */
    private boolean isInMemory(StoredSegment segment, long offset, int entriesMax) {
        SegmentWriter writer = writers.get(segment);
        boolean isTail =
                writer != null
                        && writer.isReadAtOnce(
                                offset, Math.min(writer.ackedCount() - offset, entriesMax));
        return readsMemory && (isTail || warm.isWarm(segment, offset, entriesMax));
    }
}
