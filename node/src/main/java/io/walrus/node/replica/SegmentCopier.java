package io.walrus.node.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.ReplicaStore;
import io.walrus.node.storage.SegmentCopy;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.wal.Entry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Copies segments that take no more entries from other nodes to this one, and seals them. A segment
 * has one writer, so any replica that can read an entry has the right bytes, and a copy may take
 * them from several. Any thread; nothing blocks.
 */
final class SegmentCopier {

    private static final int READ_BYTES = 1 << 20;
    private static final long REPAIR_BYTES_PER_SECOND = 40 << 20;

    /** The total {@link #weightOf weight} of the background copies that may run at once. */
    static final long WEIGHT_MAX = 4 << 20;

    private static final long SMALL_WEIGHT = WEIGHT_MAX / 512;
    private static final long LARGE_WEIGHT = WEIGHT_MAX / 2;

    /** Longer than a node that has a copy made tries to have the cluster agree to it. */
    private static final long AGREED_MILLIS_MAX = 60_000;

    /**
     * How fast to copy.
     *
     * @param throttle the limit that the copy shares, if any
     * @param progressed called after each read; it may throw to abandon the copy
     */
    record Pace(Optional<Throttle> throttle, Runnable progressed) {
        static final Pace FULL = new Pace(Optional.empty(), () -> {});
    }

    /** One copy, which several may wait for, and how many entries are here. */
    private record Copying(long count, AtomicLong here, CompletableFuture<Void> done) {}

    private final SegmentStore store;
    private final ReplicaLinks links;
    private final Throttle throttle;
    private final Map<StoredSegment, Copying> running = new ConcurrentHashMap<>();
    private final Set<StoredSegment> removed = ConcurrentHashMap.newKeySet();

    /** Each with its last request. */
    private final Map<StoredSegment, Object> wanted = new ConcurrentHashMap<>();

    SegmentCopier(SegmentStore store, ReplicaLinks links) {
        this.store = store;
        this.links = links;
        this.throttle = new Throttle(links.scheduler(), REPAIR_BYTES_PER_SECOND);
    }

    /** The pace that all repairs on this node share. */
    Pace repairPace(Runnable progressed) {
        return new Pace(Optional.of(throttle), progressed);
    }

    /**
     * Estimates the memory that a copy of a sealed segment needs, so that 512 small ones or two
     * large ones run at once. A segment without a recorded size counts as large.
     */
    static long weightOf(SegmentMetadata segment) {
        return Math.max(SMALL_WEIGHT, Math.min(LARGE_WEIGHT, bytesOf(segment)));
    }

    private static long bytesOf(SegmentMetadata segment) {
        return segment.size().map(SegmentSize::bytes).orElse(Long.MAX_VALUE);
    }

    /**
     * Completes when this node has {@code count} entries of the segment or more, on disk and
     * sealed. What it has already is not copied again, and stays: whoever looks for the count at
     * the same time may have counted on it.
     *
     * @param from a node that has them
     * @param mayReplace whether the cluster does not count on what is here, so that it can be
     *     deleted if it is damaged, or sealed with too few entries
     */
    CompletionStage<Void> copy(
            StoredSegment segment, long count, int from, Pace pace, boolean mayReplace) {
        if (removed.contains(segment)) {
            return CompletableFuture.failedStage(
                    notNow("the damaged copy of " + segment + " is being removed"));
        }
        var mine = new Copying(count, new AtomicLong(), new CompletableFuture<>());
        Copying first = running.putIfAbsent(segment, mine);
        if (first != null) {
            return first.count() == count
                    ? first.done()
                    : CompletableFuture.failedStage(
                            notNow(segment + " is being copied up to " + first.count()));
        }
        store.writers()
                .fence(segment)
                .thenCompose(
                        has ->
                                mayReplace
                                        ? keepIfWhole(segment, has, count, pace)
                                        : keep(segment, has, count, from))
                .thenCompose(has -> copyFrom(segment, has, count, sources(segment, from), pace))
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
        links.scheduler().schedule(AGREED_MILLIS_MAX, () -> wanted.remove(segment, request));
    }

    /** Whether the cluster may agree at any moment to count on this node's copy. */
    boolean isWanted(StoredSegment segment) {
        return wanted.containsKey(segment);
    }

    /** The segments for which {@link #isWanted} is true. */
    List<StoredSegment> wanted() {
        return List.copyOf(wanted.keySet());
    }

    boolean isCopying(StoredSegment segment) {
        return running.containsKey(segment);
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

    /** How many entries of a running copy are here; 0 if none is running. */
    long copied(StoredSegment segment) {
        Copying copy = running.get(segment);
        return copy == null ? 0 : copy.here().get();
    }

    /**
     * Reads what an earlier attempt or an older run has left, and deletes it unless it can be used.
     */
    private CompletionStage<Long> keepIfWhole(
            StoredSegment segment, long has, long count, Pace pace) {
        return checkHere(segment, Math.min(has, count), pace)
                .handle(
                        (read, failure) -> {
                            boolean isStuck = has < count && store.replicas().isSealed(segment);
                            if (isStuck || store.replicas().isDamaged(segment)) {
                                return store.replicas().drop(segment).thenApply(dropped -> 0L);
                            }
                            return failure == null
                                    ? CompletableFuture.completedStage(has)
                                    : CompletableFuture.<Long>failedStage(failure);
                        })
                .thenCompose(kept -> kept);
    }

    /** How many of the entries here stay, if a recovery may count on them. */
    private CompletionStage<Long> keep(StoredSegment segment, long has, long count, int from) {
        if (!store.replicas().damagedOffsets(segment).isEmpty()) {
            return clearDamaged(segment, count, from).thenApply(cleared -> 0L);
        }
        return has >= count || !store.replicas().isSealed(segment)
                ? CompletableFuture.completedStage(has)
                : CompletableFuture.failedStage(
                        notNow(
                                "expected %d entries in %s, which is sealed with %d"
                                        .formatted(count, segment, has)));
    }

    /**
     * Deletes a damaged copy once one other node has read all entries. That is left to the recovery
     * if the segment is open, because its leader takes the count from its own log.
     */
    private CompletionStage<Void> clearDamaged(StoredSegment segment, long count, int from) {
        var damaged =
                new RefusedException(
                        ErrorCode.DAMAGED, "this node's copy of " + segment + " is damaged");
        if (links.known(segment).filter(known -> known.state() != SegmentState.OPEN).isEmpty()) {
            return CompletableFuture.failedStage(damaged);
        }
        return findWhole(segment, count, sources(segment, from), () -> {})
                .exceptionallyCompose(failure -> CompletableFuture.failedStage(damaged))
                .thenCompose(whole -> store.replicas().clear(segment));
    }

    /**
     * That node, and then the segment's other replicas. A reader's choice of replicas does not fit
     * here: it prefers this node, and finds none while the segment is being recovered.
     */
    private List<Integer> sources(StoredSegment segment, int from) {
        return Stream.concat(
                        Stream.of(from),
                        links.known(segment).stream().flatMap(known -> known.replicas().stream()))
                .filter(node -> node != links.self())
                .distinct()
                .toList();
    }

    private CompletionStage<Long> copyFrom(
            StoredSegment segment, long has, long count, List<Integer> sources, Pace pace) {
        Copying mine = running.get(segment);
        if (mine != null) {
            mine.here().set(has);
        }
        if (has >= count) {
            return CompletableFuture.completedStage(has);
        }
        return firstOf(sources, node -> entries(segment, has, node))
                .thenCompose(
                        found ->
                                append(segment, has, count, found.result().entries())
                                        .thenCompose(
                                                next ->
                                                        paused(
                                                                next,
                                                                bytesIn(found.result().entries()),
                                                                pace))
                                        .thenCompose(
                                                next ->
                                                        copyFrom(
                                                                segment,
                                                                next,
                                                                count,
                                                                found.firstAmong(sources),
                                                                pace)));
    }

    /** Completes with the first of those nodes that has read all entries of a segment. */
    CompletionStage<Integer> findWhole(
            StoredSegment segment, long count, List<Integer> nodes, Runnable progressed) {
        return findWhole(segment, count, nodes, repairPace(progressed));
    }

    CompletionStage<Integer> findWhole(
            StoredSegment segment, long count, List<Integer> nodes, Pace pace) {
        return firstOf(nodes, node -> check(segment, 0, count, node, pace)).thenApply(Found::node);
    }

    /** Completes when each of those nodes has read the last entry of a segment. */
    CompletionStage<Void> checkEnds(StoredSegment segment, long count, List<Integer> nodes) {
        return CompletableFuture.allOf(
                nodes.stream()
                        .map(
                                node ->
                                        check(segment, count - 1, count, node, Pace.FULL)
                                                .toCompletableFuture())
                        .toArray(CompletableFuture[]::new));
    }

    /** Completes when this node has read that many entries of its own copy. */
    CompletionStage<Void> checkHere(StoredSegment segment, long count, Pace pace) {
        return check(segment, 0, count, links.self(), pace);
    }

    private CompletionStage<Void> check(
            StoredSegment segment, long offset, long count, int node, Pace pace) {
        if (offset >= count) {
            return CompletableFuture.completedStage(null);
        }
        CompletionStage<Piece> read =
                node == links.self()
                        ? store.replicas()
                                .raw(segment, offset, READ_BYTES)
                                .thenApply(entries -> Piece.of(offset, entries))
                        : entries(segment, offset, node)
                                .thenApply(
                                        batch ->
                                                new Piece(
                                                        batch.nextOffset(),
                                                        bytesIn(batch.entries())));
        return read.thenCompose(
                        piece ->
                                piece.next() == offset
                                        ? CompletableFuture.failedStage(
                                                lacks(segment, offset, node))
                                        : paused(piece.next(), piece.bytes(), pace))
                .thenCompose(next -> check(segment, next, count, node, pace));
    }

    /** Where one read ended, and its size. */
    private record Piece(long next, long bytes) {

        static Piece of(long offset, List<Entry> entries) {
            return new Piece(
                    entries.isEmpty() ? offset : entries.get(entries.size() - 1).offset() + 1,
                    entries.stream().mapToLong(entry -> entry.payload().remaining()).sum());
        }
    }

    private static long bytesIn(List<Buffer> entries) {
        return entries.stream().mapToLong(Buffer::length).sum();
    }

    private record Found<T>(int node, T result) {
        /** The nodes before it have failed, and may take a time-out to fail again. */
        List<Integer> firstAmong(List<Integer> nodes) {
            return Stream.concat(Stream.of(node), nodes.stream()).distinct().toList();
        }
    }

    /**
     * Tries the nodes in turn. If all fail, a report of damage takes precedence over other causes.
     */
    private static <T> CompletionStage<Found<T>> firstOf(
            List<Integer> nodes, IntFunction<CompletionStage<T>> ask) {
        if (nodes.isEmpty()) {
            return CompletableFuture.failedStage(notNow("no other node has the segment"));
        }
        int node = nodes.get(0);
        return ask.apply(node)
                .thenApply(result -> new Found<>(node, result))
                .exceptionallyCompose(
                        first ->
                                firstOf(nodes.subList(1, nodes.size()), ask)
                                        .exceptionallyCompose(
                                                later ->
                                                        CompletableFuture.failedStage(
                                                                Refusals.of(later).code()
                                                                                == ErrorCode.DAMAGED
                                                                        ? later
                                                                        : first)));
    }

    private CompletionStage<Reply.Batch> entries(StoredSegment segment, long offset, int from) {
        boolean isSmall =
                links.known(segment)
                        .filter(known -> bytesOf(known) <= BulkSender.READ_BYTES_MAX)
                        .isPresent();
        int bytesMax = isSmall ? BulkSender.READ_BYTES_MAX : READ_BYTES;
        return links.ask(
                        from,
                        segment,
                        new Command.Raw(segment.topic().name(), segment.number(), offset, bytesMax))
                .thenApply(
                        reply -> {
                            if (reply instanceof Reply.Batch batch && !batch.entries().isEmpty()) {
                                return batch;
                            }
                            throw lacks(segment, offset, from);
                        });
    }

    private static RefusedException lacks(StoredSegment segment, long offset, int node) {
        return notNow("node %d does not have entry %d of %s".formatted(node, offset, segment));
    }

    private static RefusedException notNow(String why) {
        return Reason.PEER_UNAVAILABLE.refusal(why);
    }

    private CompletionStage<Long> paused(long next, long bytes, Pace pace) {
        pace.progressed().run();
        return pace.throttle()
                .map(limit -> limit.after(bytes).thenApply(over -> next))
                .orElseGet(() -> CompletableFuture.completedStage(next));
    }

    private CompletionStage<Long> append(
            StoredSegment segment, long has, long count, List<Buffer> entries) {
        ReplicaStore here = store.replicas();
        CompletionStage<Long> last = CompletableFuture.completedStage(has);
        long offset = has;
        int most = (int) Math.min(entries.size(), count - has);
        for (TimedEntry.Run run : TimedEntry.byTime(entries.subList(0, most))) {
            CompletionStage<Long> stored =
                    here.copy(segment, offset, run.entries(), run.appendedAt());
            last = last.thenCompose(before -> stored);
            offset += run.entries().size();
        }
        return last;
    }
}
