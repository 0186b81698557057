package io.walrus.node.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.Payloads;
import io.walrus.node.storage.ReplicaStore;
import io.walrus.node.storage.StoredSegment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Stores the entries of a backup in this node's log, in the same way as a copy from another
 * replica. Any thread may call; nothing blocks.
 */
public final class RestoredSegments {

    private final ReplicaStore store;

    public RestoredSegments(ReplicaStore store) {
        this.store = store;
    }

    /**
     * Stores entries with their original times, and seals the segment once it has all of them.
     * Entries that are already here are skipped, and nothing is stored after a gap.
     *
     * @return the number of entries that this node has; if that is {@code total}, they are on disk
     * @throws IllegalArgumentException if an entry is not in the format of RAW, or is beyond the
     *     total
     */
    public CompletionStage<Long> load(
            StoredSegment segment, long total, long offset, List<Buffer> entries) {
        if (store.isSealed(segment)) {
            return CompletableFuture.completedStage(store.count(segment));
        }
        if (offset > total - entries.size()) {
            throw new IllegalArgumentException(
                    "the entries must end within the total of %d, got %d from offset %d"
                            .formatted(total, entries.size(), offset));
        }
        check(entries);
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

    private static void check(List<Buffer> entries) {
        for (Buffer entry : entries) {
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
        return store.isSealed(segment)
                ? CompletableFuture.completedStage(store.count(segment))
                : store.drop(segment)
                        .thenCompose(dropped -> CompletableFuture.failedStage(failure));
    }
}
