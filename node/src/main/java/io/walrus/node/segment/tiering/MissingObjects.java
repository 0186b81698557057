package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.node.storage.packed.ObjectSalvage;
import io.walrus.node.task.Retry;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Ticker;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Checks the objects that are marked as missing again, and records those that are back or whose
 * damage was trimmed, even if their segments were given up. It divides a merged segment around its
 * damage, and records when a manifest or such a segment is bad as a whole, which lets an operator
 * give it up. A partition's leader does this, one object at a time.
 *
 * <p>Any thread may call; nothing blocks. Only the rounds use {@link #checks}.
 */
final class MissingObjects {
    private static final System.Logger LOG = System.getLogger(MissingObjects.class.getName());
    private static final long PAUSE_MILLIS_MIN = 1_000;

    /** Each check of a damaged object reads all of it. */
    private static final long PAUSE_MILLIS_MAX = 600_000;

    private record Check(
            SegmentMetadata row,
            int featureLevel,
            long dueMillis,
            long pauseMillis,
            long damagedEnd) {}

    private final TieringNode node;
    private final Transfers transfers;
    private final PartitionTurns turns;
    private final Retry retry;
    private final SerialTask rounds = new SerialTask(this::checkNext);

    /** By partition and key. */
    private final Map<String, Map<String, Check>> checks = new HashMap<>();

    MissingObjects(TieringNode node, Transfers transfers) {
        this.node = node;
        this.transfers = transfers;
        this.turns = new PartitionTurns(node, rounds::request);
        this.retry = new Retry(node.scheduler(), PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX);
    }

    Ticker ticker() {
        return turns.ticker();
    }

    void onChange(ClusterMetadata view, String partition) {
        if (!missingIn(view, partition).isEmpty()) {
            turns.after(partition, 0);
        }
    }

    private List<SegmentMetadata> missingIn(ClusterMetadata view, String partition) {
        return view.topic(partition).filter(node::isResponsibleFor).stream()
                .flatMap(topic -> topic.segments().stream())
                .filter(row -> row.remote().isPresent() && !row.isUploaded())
                .toList();
    }

    private CompletionStage<?> checkNext() {
        String partition = transfers.isStopped() ? null : turns.next().orElse(null);
        if (partition == null) {
            return CompletableFuture.completedStage(null);
        }
        rounds.request();
        Map<String, Check> pending = refresh(partition);
        Check first =
                pending.values().stream()
                        .min(Comparator.comparingLong(Check::dueMillis))
                        .orElse(null);
        long now = node.monotonicMillis();
        if (first == null || first.dueMillis() > now) {
            turns.after(partition, first == null ? PartitionTurns.NEVER : first.dueMillis() - now);
            return CompletableFuture.completedStage(null);
        }
        SegmentMetadata row = first.row();
        // An outage decides nothing, and health already reports it.
        return check(new SegmentId(partition, row.number()), row)
                .whenComplete(
                        (damagedEnd, failure) -> {
                            long end = failure == null ? damagedEnd : ObjectSalvage.UNREADABLE;
                            pending.put(row.remote().orElseThrow().key(), postponed(first, end));
                            turns.after(partition, 0);
                        });
    }

    private Check postponed(Check check, long damagedEnd) {
        return new Check(
                check.row(),
                check.featureLevel(),
                node.monotonicMillis() + check.pauseMillis(),
                retry.after(check.pauseMillis()),
                damagedEnd);
    }

    /** A segment is due at once after a change, an upgrade, or a trim past its damage. */
    private Map<String, Check> refresh(String partition) {
        Map<String, Check> known = checks.getOrDefault(partition, Map.of());
        var pending = new HashMap<String, Check>();
        int level = node.view().featureLevel();
        for (SegmentMetadata row : missingIn(node.view(), partition)) {
            String key = row.remote().orElseThrow().key();
            Check check = known.get(key);
            pending.put(
                    key,
                    check != null
                                    && check.row().equals(row)
                                    && check.featureLevel() == level
                                    && node.trimmedOffsets(partition, row, 0) < check.damagedEnd()
                            ? check
                            : new Check(
                                    row,
                                    level,
                                    node.monotonicMillis(),
                                    PAUSE_MILLIS_MIN,
                                    ObjectSalvage.UNREADABLE));
        }
        checks.compute(partition, (same, old) -> pending.isEmpty() ? null : pending);
        return pending;
    }

    /** Returns how many offsets must be trimmed before another check is worthwhile. */
    private CompletionStage<Long> check(SegmentId id, SegmentMetadata row) {
        RemoteCopy copy = row.remote().orElseThrow();
        if (copy.isManifest()) {
            return ManifestSearch.readOrRebuild(node, row)
                    .thenCompose(found -> record(id, copy, found.isPresent()))
                    .thenApply(done -> ObjectSalvage.UNREADABLE);
        }
        return transfers
                .damagedEnd(row, copy, row.count().orElseThrow(), true)
                .thenCompose(end -> afterReading(id, row, end));
    }

    private CompletionStage<Long> afterReading(SegmentId id, SegmentMetadata row, long damagedEnd) {
        RemoteCopy copy = row.remote().orElseThrow();
        if (damagedEnd == ObjectSalvage.UNREADABLE) {
            return confirmLoss(id, row).thenApply(done -> damagedEnd);
        }
        if (damagedEnd > node.trimmedOffsets(id.topic(), row, 0)) {
            return divide(id, row).thenApply(done -> damagedEnd);
        }
        // The records and times of a damaged slice were estimates, so they are measured now.
        return (copy.isSlice() && damagedEnd == 0 ? divide(id, row) : record(id, copy, true))
                .thenApply(done -> ObjectSalvage.UNREADABLE);
    }

    private CompletionStage<Void> divide(SegmentId id, SegmentMetadata row) {
        return transfers.slicesOf(row).thenCompose(slices -> replace(id, row, slices));
    }

    private CompletionStage<Void> replace(
            SegmentId id, SegmentMetadata row, List<FoldCommand.Output> slices) {
        RemoteCopy copy = row.remote().orElseThrow();
        if (slices.stream().allMatch(slice -> slice.copy().isMissing())) {
            return confirmLoss(id, row);
        }
        if (slices.size() == 1 && !copy.isSlice()) {
            return record(id, copy, true);
        }
        LOG.log(
                System.Logger.Level.INFO,
                "Found intact segments of {0} in the object {1}",
                id.topic(),
                copy.object().key());
        return node.apply(new FoldCommand.Unfold(id, copy.key(), slices));
    }

    private CompletionStage<Void> confirmLoss(SegmentId id, SegmentMetadata row) {
        return row.awaitsDivision(node.view())
                ? node.apply(
                        new TieringCommand.MarkManifestLost(id, row.remote().orElseThrow().key()))
                : CompletableFuture.completedStage(null);
    }

    /**
     * A manifest that was intact all along has a bad piece, and stays marked so that it is
     * unfolded.
     */
    private CompletionStage<Void> record(SegmentId id, RemoteCopy copy, boolean isIntact) {
        if (!isIntact && copy.awaitsUnfolding()) {
            return node.apply(new TieringCommand.MarkManifestLost(id, copy.key()));
        }
        if (isIntact && !copy.awaitsUnfolding()) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "The object {0} of {1} is readable again",
                    copy.key(),
                    id.topic());
            return node.apply(new TieringCommand.MarkCopy(id, copy.key(), false));
        }
        return CompletableFuture.completedStage(null);
    }
}
