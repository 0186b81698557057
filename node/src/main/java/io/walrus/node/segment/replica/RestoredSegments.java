package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.LoadBoundary;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.DumpedHoles;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Stores the entries of a backup in this node's log, in the same way as a copy from another
 * replica. A compacted or compressed segment is written directly in the packed form, so it never
 * needs its uncompressed size on the disk. Any thread may call; nothing blocks.
 */
public final class RestoredSegments {

    private final SegmentStore segments;
    private final Map<StoredSegment, PackedLoad> unfinished = new ConcurrentHashMap<>();

    public RestoredSegments(SegmentStore segments) {
        this.segments = segments;
    }

    /** Discards the packed segments that a restore has left unfinished. */
    public void forgetUnfinished() {
        unfinished.forEach(
                (segment, load) -> {
                    if (unfinished.remove(segment, load)) {
                        // If this fails, the next start deletes the stream.
                        var _ =
                                segments.onWorker(
                                        () -> {
                                            load.startOver();
                                            return null;
                                        });
                    }
                });
    }

    /**
     * Stores entries with their original times, and seals the segment once it has all of them.
     * Entries that are already here are skipped, and nothing is stored after a gap.
     *
     * @return the number of offsets that this node has; if that is {@code total}, they are on disk
     * @throws IllegalArgumentException if an entry is not in the format of RAW, or is beyond the
     *     total
     */
    public CompletionStage<Long> load(
            StoredSegment segment,
            boolean compresses,
            long total,
            long offset,
            List<Buffer> items) {
        long bytes = items.stream().mapToLong(Buffer::length).sum();
        return store(segment, compresses, total, offset, items)
                .thenCompose(
                        count ->
                                segments.saturation()
                                        .afterCopying(bytes)
                                        .thenApply(paused -> count));
    }

    private CompletionStage<Long> store(
            StoredSegment segment,
            boolean compresses,
            long total,
            long offset,
            List<Buffer> items) {
        List<Buffer> entries = items.stream().filter(item -> !LoadBoundary.is(item)).toList();
        ReplicaStore store = segments.replicas();
        if (store.isSealed(segment)) {
            return CompletableFuture.completedStage(store.count(segment));
        }
        check(segment, total, offset, entries);
        // Boundaries show that the original was compressed, so even a rate of 0 must not expand it.
        boolean wasCompressed = entries.size() < items.size() || unfinished.containsKey(segment);
        boolean shrinks =
                compresses && (wasCompressed || segments.packOptions().bytesPerSecond() > 0);
        if (segment.generation() > 0 || (shrinks && isWorthPacking(segment, total, entries))) {
            PackedLoad load =
                    unfinished.computeIfAbsent(
                            segment, none -> new PackedLoad(segments, segment, compresses));
            return segments.onWorker(
                    () -> {
                        long next = load.add(total, offset, items);
                        if (segments.packed().isPacked(segment)) {
                            unfinished.remove(segment, load);
                        }
                        return next;
                    });
        }
        CompletionStage<Long> last = CompletableFuture.completedStage(0L);
        long next = offset;
        for (TimedEntry.Run run : TimedEntry.byTime(entries)) {
            CompletionStage<Long> stored =
                    store.copy(segment, next, run.entries(), run.appendedAt());
            last = last.thenCompose(before -> stored);
            next += run.entries().size();
        }
        return last.exceptionallyCompose(failure -> startOver(segment, failure))
                .thenCompose(
                        count ->
                                count < total
                                        ? CompletableFuture.completedStage(count)
                                        : store.seal(segment, total).thenApply(durable -> count));
    }

    /** A segment that an earlier run began uncompressed is finished that way. */
    private boolean isWorthPacking(StoredSegment segment, long total, List<Buffer> entries) {
        return !segments.packed().hasOriginal(segment)
                && (entries.size() < total
                        || entries.stream().mapToLong(Buffer::length).sum()
                                >= segments.packOptions().segmentBytesMin());
    }

    private static void check(
            StoredSegment segment, long total, long offset, List<Buffer> entries) {
        long left = total - offset;
        for (Buffer entry : entries) {
            if (DumpedHoles.spanOf(entry) > left) {
                throw new IllegalArgumentException(
                        "the entries must end within the total of %d, got %d from offset %d"
                                .formatted(total, entries.size(), offset));
            }
            left -= DumpedHoles.spanOf(entry);
            if (segment.generation() > 0 && DumpedHoles.isHole(entry)) {
                continue;
            }
            if (entry.length() <= Long.BYTES
                    || !ReplicaStore.isStoredEntry(Payloads.viewOf(entry, Long.BYTES))) {
                throw new IllegalArgumentException(
                        "expected an entry as DUMP returns it, got %d bytes in another format"
                                .formatted(entry.length()));
            }
        }
    }

    /** A writer accepts nothing after a failed write, so the sender has to repeat the segment. */
    private CompletionStage<Long> startOver(StoredSegment segment, Throwable failure) {
        ReplicaStore store = segments.replicas();
        return store.isSealed(segment)
                ? CompletableFuture.completedStage(store.count(segment))
                : store.drop(segment)
                        .thenCompose(dropped -> CompletableFuture.failedStage(failure));
    }
}
