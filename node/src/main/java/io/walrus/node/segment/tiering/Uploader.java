package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which sealed segments this node uploads, and when. The partitions take turns, each with
 * its oldest segment. The holders of a segment have an order, and each gives those before it some
 * time to begin. If two begin together, the metadata refuses one.
 *
 * <p>Any thread may call; nothing blocks. Only the rounds use {@link #waiting} and {@link #chosen}.
 */
final class Uploader {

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

    private record Candidate(StoredSegment segment, long sinceMillis, RetryPause pause) {}

    private final TieringNode node;
    private final SegmentStore store;
    private final Uploads uploads;
    private final Transfers transfers;
    private final PartitionTurns turns;
    private final SerialTask rounds = new SerialTask(this::startDue);
    private final JobOutcomes outcomes;
    private final Map<String, Map<StoredSegment, Candidate>> waiting = new HashMap<>();

    /** The running uploads, each with the memory for its buffers. */
    private final Map<StoredSegment, Reservation> running = new ConcurrentHashMap<>();

    /** A partition that keeps its turn until this node may write and has memory. */
    private Optional<String> chosen = Optional.empty();

    Uploader(TieringNode node, Uploads uploads, Transfers transfers) {
        this.node = node;
        this.store = node.store();
        this.uploads = uploads;
        this.transfers = transfers;
        this.outcomes = new JobOutcomes(node, "uploading", "a sealed segment");
        this.turns = new PartitionTurns(node, rounds::request);
    }

    Ticker ticker() {
        return turns.ticker();
    }

    void onChange(ClusterMetadata view, String partition) {
        if (!pendingIn(view, partition).isEmpty()) {
            turns.after(partition, 0);
        }
    }

    private List<StoredSegment> pendingIn(ClusterMetadata view, String partition) {
        TopicMetadata topic = view.topic(partition).filter(TopicMetadata::isTiered).orElse(null);
        return topic == null
                ? List.of()
                : topic.segments().stream()
                        .filter(row -> isPending(topic, row))
                        .limit(CANDIDATES_MAX)
                        .map(row -> StoredSegment.of(topic, row.number()))
                        .toList();
    }

    private boolean isPending(TopicMetadata topic, SegmentMetadata row) {
        if (row.isUploaded()
                || row.endOffset().isEmpty()
                || row.isSealedEmpty()
                || !topic.isStable(row.number())
                || !row.isAt(node.self().nodeId(), node.self().storeId())) {
            return false;
        }
        StoredSegment segment = StoredSegment.of(topic, row.number());
        return !store.replicas().isDamaged(segment)
                && store.replicas().count(segment) >= row.count().orElseThrow();
    }

    /** The end of each upload requests another round. */
    private CompletionStage<?> startDue() {
        RetryPause pause = uploads.pause();
        while (!transfers.isStopped() && running.size() < (pause.isFailing() ? 1 : RUNNING_MAX)) {
            if (pause.remainingMillis() > 0) {
                ticker().requestAfter(pause.remainingMillis());
                break;
            }
            chosen = chosen.or(turns::next);
            if (chosen.isPresent() && !uploads.mayWrite(node.view())) {
                ticker().request();
                break;
            }
            if (chosen.isEmpty() || !takeTurn(chosen.get())) {
                break;
            }
            chosen = Optional.empty();
        }
        return CompletableFuture.completedStage(null);
    }

    /** Returns false if the partition's upload has to wait for memory. */
    private boolean takeTurn(String partition) {
        ClusterMetadata view = node.view();
        Map<StoredSegment, Candidate> known = waiting.getOrDefault(partition, Map.of());
        var candidates = new LinkedHashMap<StoredSegment, Candidate>();
        for (StoredSegment segment : pendingIn(view, partition)) {
            candidates.put(
                    segment,
                    known.getOrDefault(
                            segment,
                            new Candidate(segment, node.monotonicMillis(), new RetryPause(node))));
        }
        if (candidates.isEmpty()) {
            waiting.remove(partition);
            return true;
        }
        waiting.put(partition, candidates);
        // After a failure the segments take turns too, so that one cannot block the later ones.
        boolean isFailing = uploads.pause().isFailing();
        Optional<Candidate> due =
                candidates.values().stream()
                        .filter(one -> isDue(view, one))
                        .min(
                                Comparator.comparingLong(
                                                (Candidate one) ->
                                                        isFailing ? one.pause().endMillis() : 0)
                                        .thenComparingInt(one -> one.segment().number()));
        turns.after(partition, due.isPresent() ? 0 : POLL_MILLIS);
        return due.isEmpty() || tryStart(view.topic(partition).orElseThrow(), due.get());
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
                uploads.run(
                        segment,
                        segment.number(),
                        key -> transfers.write(topic, segment.number(), key)),
                (isPublished, failure) -> {
                    memory.close();
                    ended(candidate, failure == null && isPublished, failure);
                });
        return true;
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
            outcomes.failed(segment.toString(), partition, () -> isWanted(segment), failure);
        }
        running.remove(segment);
        turns.after(partition, 0);
        rounds.request();
    }

    private boolean isWanted(StoredSegment segment) {
        return !transfers.isStopped()
                && pendingIn(node.view(), segment.topic().name()).contains(segment);
    }
}
