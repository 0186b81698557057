package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Stages;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which sealed segments this node uploads, and when. The partitions take turns, each with
 * its oldest segment. The holders of a segment have an order, and each gives those before it some
 * time to begin. If two begin together, the metadata refuses one.
 *
 * <p>Any thread may call; nothing blocks. Only the turns use {@link #waiting}.
 */
final class Uploader extends JobRunner {

    private static final int RUNNING_MAX = 4;

    /** An upload holds one part, and a copy while that buffer grows. */
    private static final long BUFFER_BYTES = 16 << 20;

    /** The number of a partition's oldest waiting segments that are considered. */
    private static final int CANDIDATES_MAX = 16;

    private static final long TAKEOVER_MILLIS = 10_000;

    /** Nodes go down, and segments are packed, without a change of the partition. */
    private static final long POLL_MILLIS = 2_000;

    /** A large segment waits this long for the packer, so that it is not compressed twice. */
    private static final long PACKING_MILLIS = 10_000;

    private static final long BUSY_PACKING_MILLIS = 60_000;
    private static final long PACKING_BYTES_MIN = 4 << 20;

    private static final long MARKER_POLL_MILLIS = 500;

    private record Candidate(StoredSegment segment, long sinceMillis, Backoff pause) {}

    private final TieringNode node;
    private final SegmentStore store;
    private final Uploads uploads;
    private final Transfers transfers;
    private final Map<String, Map<StoredSegment, Candidate>> waiting = new HashMap<>();

    /** The running uploads, each with the memory for its buffers. */
    private final Map<StoredSegment, Reservation> running = new ConcurrentHashMap<>();

    /** Completes when the next upload has ended. */
    private final AtomicReference<CompletableFuture<Void>> nextEnd =
            new AtomicReference<>(new CompletableFuture<>());

    Uploader(TieringNode node, Uploads uploads, Transfers transfers) {
        super(outcomesOn(node), node::newBackoff);
        this.node = node;
        this.store = node.store();
        this.uploads = uploads;
        this.transfers = transfers;
    }

    @Override
    protected boolean concerns(String partition) {
        return node.hasStore() && !pendingIn(node.view(), partition).isEmpty();
    }

    @Override
    protected void forget(String partition) {
        waiting.remove(partition);
    }

    private List<StoredSegment> pendingIn(ClusterMetadata view, String partition) {
        // Other topics are skipped without a look at their segments.
        TopicMetadata topic = view.topic(partition).filter(TopicMetadata::isTiered).orElse(null);
        return topic == null
                ? List.of()
                : topic.segments().stream()
                        .filter(row -> isPending(topic, row))
                        .limit(CANDIDATES_MAX)
                        .map(row -> StoredSegment.of(topic, row.number()))
                        .toList();
    }

    /** Returns whether a segment needs an upload that any of its holders may begin. */
    private static boolean awaitsUpload(TopicMetadata topic, SegmentMetadata row) {
        return !row.isUploaded()
                && row.endOffset().isPresent()
                && !row.isSealedEmpty()
                && topic.isTiered()
                && topic.isStable(row.number());
    }

    private boolean isHeldHere(SegmentMetadata row) {
        return row.isAt(node.self().nodeId(), node.self().storeId());
    }

    private boolean isPending(TopicMetadata topic, SegmentMetadata row) {
        if (!awaitsUpload(topic, row) || !isHeldHere(row)) {
            return false;
        }
        StoredSegment segment = StoredSegment.of(topic, row.number());
        return !store.replicas().isDamaged(segment)
                && store.replicas().count(segment) >= row.count().orElseThrow();
    }

    /** The end of each upload starts another round. */
    @Override
    protected long pauseMillis() {
        Backoff pause = uploads.pause();
        if (running.size() >= (pause.isFailing() ? 1 : RUNNING_MAX)) {
            return NEVER;
        }
        return uploads.mayWrite(node.view()) ? pause.remainingMillis() : MARKER_POLL_MILLIS;
    }

    /** Starts an upload. A partition that has to wait for memory keeps its turn. */
    @Override
    protected CompletionStage<Long> takeTurn(String partition) {
        ClusterMetadata view = node.view();
        Map<StoredSegment, Candidate> known = waiting.getOrDefault(partition, Map.of());
        var candidates = new LinkedHashMap<StoredSegment, Candidate>();
        for (StoredSegment segment : pendingIn(view, partition)) {
            candidates.put(
                    segment,
                    known.getOrDefault(
                            segment,
                            new Candidate(segment, node.monotonicMillis(), node.newBackoff())));
        }
        waiting.put(partition, candidates);
        // After a failure the segments take turns too, so that one cannot block the later ones.
        boolean isFailing = uploads.pause().isFailing();
        Optional<Candidate> first =
                candidates.values().stream()
                        .filter(one -> isDue(view, one))
                        .min(
                                Comparator.comparingLong(
                                                (Candidate one) ->
                                                        isFailing ? one.pause().endMillis() : 0)
                                        .thenComparingInt(one -> one.segment().number()));
        if (first.isEmpty()) {
            return after(POLL_MILLIS);
        }
        CompletionStage<Void> freed = Objects.requireNonNull(nextEnd.get());
        return tryStart(view.topic(partition).orElseThrow(), first.get())
                ? after(0)
                : node.progress()
                        .during(freed)
                        .thenCompose(
                                ended ->
                                        isStopped() || pauseMillis() > 0
                                                ? after(0)
                                                : takeTurn(partition));
    }

    private boolean isDue(ClusterMetadata view, Candidate candidate) {
        StoredSegment segment = candidate.segment();
        TopicMetadata topic = segment.topic().knownIn(view).orElseThrow();
        SegmentMetadata row = segment.knownIn(view).orElseThrow();
        return !running.containsKey(segment)
                && candidate.pause().remainingMillis() == 0
                && view.tiering().orElseThrow().uploads().values().stream()
                        .noneMatch(
                                other ->
                                        other.topicId() == topic.id()
                                                && other.segment().equals(segment.id()))
                && node.monotonicMillis() - candidate.sinceMillis()
                        >= TAKEOVER_MILLIS * rankOf(view, row)
                && !awaitsPacker(topic, row);
    }

    /**
     * The segment's leader is usually first. A draining node comes last, but still uploads, since
     * that may free its disk.
     */
    private int rankOf(ClusterMetadata view, SegmentMetadata row) {
        List<Integer> holders = row.liveHolders(view, node.liveNodes().get());
        int rank = holders.indexOf(node.self().nodeId());
        return rank < 0 ? holders.size() : rank;
    }

    private boolean awaitsPacker(TopicMetadata topic, SegmentMetadata row) {
        SegmentSize size = row.size().orElse(SegmentSize.EMPTY);
        long ageMillis = Math.abs(store.clock().latestMillis() - size.newestMillis());
        return size.bytes() >= PACKING_BYTES_MIN
                && ageMillis < (node.load().isIdle() ? PACKING_MILLIS : BUSY_PACKING_MILLIS)
                && store.packOptions().bytesPerSecond() > 0
                && TopicSettings.isCompressionEnabled(topic.settings())
                && store.mayPack(StoredSegment.of(topic, row.number()), size.entries());
    }

    private boolean tryStart(TopicMetadata topic, Candidate candidate) {
        StoredSegment segment = candidate.segment();
        long bytes =
                Math.min(
                        BUFFER_BYTES,
                        segment.knownIn(node.view())
                                .flatMap(SegmentMetadata::size)
                                .map(SegmentSize::bytes)
                                .orElse(BUFFER_BYTES));
        long reservedBytes = running.values().stream().mapToLong(Reservation::bytes).sum();
        Reservation memory = node.memory().newReservation();
        if (running.isEmpty()) {
            memory.add(bytes);
        } else if (reservedBytes + bytes > Fraction.UPLOADS.of(node.memory())
                || !memory.tryAdd(bytes)) {
            memory.close();
            return false;
        }
        running.put(segment, memory);
        Stages.onComplete(
                upload(topic, segment),
                (isPublished, failure) -> {
                    memory.close();
                    ended(candidate, failure == null && isPublished, failure);
                });
        return true;
    }

    /** Uploads outlast their turns and run side by side, so each is watched separately. */
    private CompletionStage<Boolean> upload(TopicMetadata topic, StoredSegment segment) {
        TieringNode job = node.forJob();
        int number = segment.number();
        Function<String, CompletionStage<MetadataCommand>> write =
                key -> transfers.of(job).write(topic, number, key);
        return outcomesOn(job)
                .watch(segment.toString(), topic.name(), () -> uploads.run(segment, number, write));
    }

    private static JobOutcomes outcomesOn(TieringNode job) {
        return job.outcomesOf("uploading", "a sealed segment");
    }

    private void ended(Candidate candidate, boolean isPublished, @Nullable Throwable failure) {
        StoredSegment segment = candidate.segment();
        String partition = segment.topic().name();
        if (isPublished) {
            outcomes.succeeded(segment.toString(), partition);
        } else {
            candidate.pause().failed();
        }
        if (failure != null) {
            outcomes.failed(segment.toString(), partition, () -> needsUpload(segment), failure);
        }
        running.remove(segment);
        wake(partition);
        nextEnd.getAndSet(new CompletableFuture<>()).complete(null);
        startRound();
    }

    private boolean needsUpload(StoredSegment segment) {
        ClusterMetadata view = node.view();
        return !isStopped()
                && (pendingIn(view, segment.topic().name()).contains(segment)
                        || waitsElsewhere(view, segment));
    }

    /** A failure outlasts a move of this node's replica, because the others may not try at once. */
    private boolean waitsElsewhere(ClusterMetadata view, StoredSegment segment) {
        SegmentMetadata row = segment.knownIn(view).orElse(null);
        return row != null
                && awaitsUpload(segment.topic().knownIn(view).orElseThrow(), row)
                && !isHeldHere(row)
                && !row.liveHolders(view, node.liveNodes().get()).isEmpty();
    }
}
