package io.walrus.node.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.ReplicaStore;
import io.walrus.node.storage.SegmentCopy;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Copies segments that take no more entries from other nodes to this one, and seals them. Any
 * thread; nothing blocks.
 */
final class SegmentCopier {

    private static final int READ_BYTES = 1 << 20;
    private static final long CHECK_PAUSE_MILLIS = 25;

    /** Longer than a node that has a copy made tries to have the cluster agree to it. */
    private static final long AGREED_MILLIS_MAX = 60_000;

    /** One copy, which several may wait for, and how many entries are here. */
    private record Copying(long count, AtomicLong here, CompletableFuture<Void> done) {}

    private final SegmentStore store;
    private final ReplicaLinks links;
    private final Map<StoredSegment, Copying> running = new ConcurrentHashMap<>();
    private final Set<StoredSegment> removed = ConcurrentHashMap.newKeySet();

    /** Each with its last request. */
    private final Map<StoredSegment, Object> wanted = new ConcurrentHashMap<>();

    SegmentCopier(SegmentStore store, ReplicaLinks links) {
        this.store = store;
        this.links = links;
    }

    /**
     * Completes when this node has {@code count} entries of the segment or more, on disk and
     * sealed. What it has already is not copied again, and stays: whoever looks for the count at
     * the same time may have counted on it.
     *
     * @param from a node that has them
     * @param pauseMillis how long to wait after each mebibyte
     * @param mayReplace whether a sealed copy that has too few entries is removed first, which
     *     needs that nobody counts on it; it is refused otherwise
     */
    CompletionStage<Void> copy(
            StoredSegment segment, long count, int from, long pauseMillis, boolean mayReplace) {
        if (removed.contains(segment)) {
            return CompletableFuture.failedStage(
                    new IllegalStateException("the damaged copy of " + segment + " is removed"));
        }
        var mine = new Copying(count, new AtomicLong(), new CompletableFuture<>());
        Copying first = running.putIfAbsent(segment, mine);
        if (first != null) {
            return first.count() == count
                    ? first.done()
                    : CompletableFuture.failedStage(
                            new IllegalStateException(
                                    segment + " is being copied up to " + first.count()));
        }
        store.fence(segment)
                .thenCompose(has -> fitting(segment, has, count, mayReplace))
                .thenCompose(has -> copyFrom(segment, has, count, from, pauseMillis))
                .thenCompose(has -> store.replicas().seal(segment, count))
                .whenComplete(
                        (done, failure) -> {
                            running.remove(segment);
                            if (failure == null) {
                                mine.done().complete(null);
                            } else {
                                mine.done().completeExceptionally(failure);
                            }
                        });
        return mine.done();
    }

    /**
     * Removes this node's copy of a segment, which is not copied meanwhile: what is left of the old
     * copy would count as the new one.
     */
    CompletionStage<Void> remove(StoredSegment segment, Supplier<CompletionStage<Void>> removal) {
        removed.add(segment);
        return removal.get().whenComplete((done, failure) -> removed.remove(segment));
    }

    /** Another node has a copy made here, and the cluster will agree to it or not. */
    void want(StoredSegment segment) {
        var request = new Object();
        wanted.put(segment, request);
        links.later(AGREED_MILLIS_MAX, () -> wanted.remove(segment, request));
    }

    /** Whether the cluster may agree at any moment to count on this node's copy. */
    boolean isWanted(StoredSegment segment) {
        return wanted.containsKey(segment);
    }

    /** What is being copied at this moment. */
    List<SegmentCopy> running() {
        return running.entrySet().stream()
                .map(
                        one ->
                                new SegmentCopy(
                                        one.getKey(),
                                        one.getValue().here().get(),
                                        one.getValue().count()))
                .toList();
    }

    /** How many of the entries here can stay. */
    private CompletionStage<Long> fitting(
            StoredSegment segment, long has, long count, boolean mayReplace) {
        if (has >= count || !store.replicas().isSealed(segment)) {
            return CompletableFuture.completedStage(has);
        }
        return mayReplace
                ? store.replicas().drop(segment).thenApply(dropped -> 0L)
                : CompletableFuture.failedStage(
                        new IllegalStateException(
                                "expected %d entries in %s, which is sealed with %d"
                                        .formatted(count, segment, has)));
    }

    private CompletionStage<Long> copyFrom(
            StoredSegment segment, long has, long count, int from, long pauseMillis) {
        Copying mine = running.get(segment);
        if (mine != null) {
            mine.here().set(has);
        }
        if (has >= count) {
            return CompletableFuture.completedStage(has);
        }
        return entries(segment, has, count, from)
                .thenCompose(entries -> append(segment, has, count, entries))
                .thenCompose(next -> paused(next, pauseMillis))
                .thenCompose(next -> copyFrom(segment, next, count, from, pauseMillis));
    }

    /** Completes when that node has read all entries of a segment, which are not kept here. */
    CompletionStage<Void> check(StoredSegment segment, long count, int from) {
        return checkFrom(segment, 0, count, from);
    }

    private CompletionStage<Void> checkFrom(
            StoredSegment segment, long offset, long count, int from) {
        return offset >= count
                ? CompletableFuture.completedStage(null)
                : entries(segment, offset, count, from)
                        .thenCompose(entries -> paused(offset + entries.size(), CHECK_PAUSE_MILLIS))
                        .thenCompose(next -> checkFrom(segment, next, count, from));
    }

    private CompletionStage<List<Buffer>> entries(
            StoredSegment segment, long offset, long count, int from) {
        return links.ask(
                        from,
                        new Command.Raw(
                                segment.topic().name(), segment.number(), offset, READ_BYTES))
                .toCompletionStage()
                .thenApply(
                        reply -> {
                            if (reply instanceof Reply.Batch batch && !batch.entries().isEmpty()) {
                                return batch.entries();
                            }
                            throw new IllegalStateException(
                                    "expected entries %d to %d of %s from node %d, found %s"
                                            .formatted(offset, count, segment, from, reply));
                        });
    }

    private CompletionStage<Long> paused(long next, long millis) {
        var over = new CompletableFuture<Long>();
        if (millis == 0) {
            over.complete(next);
        } else {
            links.later(millis, () -> over.complete(next));
        }
        return over;
    }

    private CompletionStage<Long> append(
            StoredSegment segment, long has, long count, List<Buffer> entries) {
        ReplicaStore here = store.replicas();
        CompletionStage<Long> last = CompletableFuture.completedStage(has);
        long offset = has;
        int most = (int) Math.min(entries.size(), count - has);
        for (TimedEntry.Run run : TimedEntry.byTime(entries.subList(0, most))) {
            last = here.copy(segment, offset, run.entries(), run.appendedAt());
            offset += run.entries().size();
        }
        return last;
    }
}
