package io.walrus.node.segment.tiering;

import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.node.storage.packed.ObjectSalvage;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.Failures;
import io.walrus.node.task.JobRunner;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Checks the objects that are marked as missing again, and records those that are back or whose
 * damage was trimmed, even if their segments were given up. It divides a merged segment around its
 * damage, and records when a manifest or such a segment is bad as a whole, which lets an operator
 * give it up. A partition's leader does this, one object at a time.
 *
 * <p>Any thread may call; nothing blocks. Only the turns use {@link #checks}.
 */
final class MissingObjects extends JobRunner {
    private static final System.Logger LOG = System.getLogger(MissingObjects.class.getName());
    private static final long PAUSE_MILLIS_MIN = 1_000;

    /** Each check of a damaged object reads all of it. */
    private static final long PAUSE_MILLIS_MAX = 600_000;

    private record Check(SegmentMetadata row, int featureLevel, Backoff pause, long damagedEnd) {}

    private final TieringNode node;
    private final Transfers transfers;

    /** By partition and key. */
    private final Map<String, Map<String, Check>> checks = new HashMap<>();

    MissingObjects(TieringNode node, Transfers transfers) {
        super(node.outcomesOf("checking the missing objects of", "a topic"), node::newBackoff);
        this.node = node;
        this.transfers = transfers.of(node);
    }

    @Override
    protected boolean concerns(String partition) {
        return !missingIn(partition).isEmpty();
    }

    @Override
    protected void forget(String partition) {
        checks.remove(partition);
    }

    private List<SegmentMetadata> missingIn(String partition) {
        return node.withObjects(partition).filter(node::isResponsibleFor).stream()
                .flatMap(topic -> topic.segments().stream())
                .filter(row -> row.remote().isPresent() && !row.isUploaded())
                .toList();
    }

    @Override
    protected CompletionStage<Long> takeTurn(String partition) {
        Map<String, Check> pending = refresh(partition);
        Check first =
                pending.values().stream()
                        .min(Comparator.comparingLong(one -> one.pause().endMillis()))
                        .orElse(null);
        if (first == null || first.pause().remainingMillis() > 0) {
            return after(first == null ? NEVER : first.pause().remainingMillis());
        }
        SegmentMetadata row = first.row();
        var id = new SegmentId(partition, row.number());
        return check(id, row)
                .whenComplete((damagedEnd, failure) -> report(id, failure))
                .exceptionally(undecided -> ObjectSalvage.UNREADABLE)
                .thenApply(
                        damagedEnd -> {
                            first.pause().failed();
                            pending.put(
                                    row.remote().orElseThrow().key(),
                                    new Check(
                                            row, first.featureLevel(), first.pause(), damagedEnd));
                            return 0L;
                        });
    }

    /** Health already reports an outage of the object store. */
    private void report(SegmentId id, @Nullable Throwable failure) {
        if (failure == null || Failures.causeOf(failure) instanceof IOException) {
            outcomes.succeeded(id.toString(), id.topic());
        } else {
            outcomes.failed(id.toString(), id.topic(), () -> isStillMissing(id), failure);
        }
    }

    private boolean isStillMissing(SegmentId id) {
        return !isStopped()
                && missingIn(id.topic()).stream().anyMatch(row -> row.number() == id.number());
    }

    /** A segment is due at once after a change, an upgrade, or a trim past its damage. */
    private Map<String, Check> refresh(String partition) {
        Map<String, Check> known = checks.getOrDefault(partition, Map.of());
        var pending = new HashMap<String, Check>();
        int level = node.view().featureLevel();
        for (SegmentMetadata row : missingIn(partition)) {
            String key = row.remote().orElseThrow().key();
            Check check = known.get(key);
            var pause = new Backoff(node.store().clock(), PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX);
            pending.put(
                    key,
                    check != null
                                    && check.row().equals(row)
                                    && check.featureLevel() == level
                                    && node.trimmedOffsets(partition, row, 0) < check.damagedEnd()
                            ? check
                            : new Check(row, level, pause, ObjectSalvage.UNREADABLE));
        }
        checks.put(partition, pending);
        return pending;
    }

    /** Returns how many offsets must be trimmed before another check is worthwhile. */
    private CompletionStage<Long> check(SegmentId id, SegmentMetadata row) {
        RemoteCopy copy = row.remote().orElseThrow();
        if (copy.isManifest() && !row.isOffloaded()) {
            // It is not unfolded, so it stays marked until all its objects are back or replaced.
            return transfers
                    .isIntact(row, true)
                    .thenCompose(
                            isIntact ->
                                    isIntact
                                            ? unmark(id, copy)
                                            : CompletableFuture.<Void>completedStage(null))
                    .thenApply(done -> ObjectSalvage.UNREADABLE);
        }
        if (copy.isManifest()) {
            return ManifestSearch.readOrRebuild(node, row)
                    .thenCompose(found -> record(id, copy, found.isPresent()))
                    .thenApply(done -> ObjectSalvage.UNREADABLE);
        }
        return transfers.examine(row).thenCompose(found -> afterReading(id, row, found));
    }

    private CompletionStage<Long> afterReading(
            SegmentId id, SegmentMetadata row, ObjectSalvage.Findings found) {
        long damagedEnd = found.damagedEnd();
        RemoteCopy copy = row.remote().orElseThrow();
        if (damagedEnd == ObjectSalvage.UNREADABLE) {
            return confirmLoss(id, row).thenApply(done -> damagedEnd);
        }
        if (damagedEnd > node.trimmedOffsets(id.topic(), row, 0)) {
            return divide(id, row, found.slices()).thenApply(done -> damagedEnd);
        }
        // The records and times of a damaged slice were estimates, so they are measured now.
        return (copy.isSlice() && damagedEnd == 0
                        ? divide(id, row, found.slices())
                        : record(id, copy, true))
                .thenApply(done -> ObjectSalvage.UNREADABLE);
    }

    private CompletionStage<Void> divide(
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
        return isIntact && !copy.awaitsUnfolding()
                ? unmark(id, copy)
                : CompletableFuture.completedStage(null);
    }

    private CompletionStage<Void> unmark(SegmentId id, RemoteCopy copy) {
        LOG.log(
                System.Logger.Level.INFO,
                "The object {0} of {1} is readable again",
                copy.key(),
                id.topic());
        return node.apply(new TieringCommand.MarkCopy(id, copy.key(), false));
    }
}
