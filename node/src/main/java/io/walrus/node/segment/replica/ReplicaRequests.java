package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Identities;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.RemovedSegments;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.format.EntryHashes;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SharedRounds;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Answers what other nodes ask about the replicas on this one.
 *
 * <p>Whether a leader may still write is read from the metadata, which this node has on disk: a
 * segment that it once saw being sealed is never open for it again, also after a restart. Any
 * thread; nothing blocks.
 */
public final class ReplicaRequests implements ReplicaLinks.Local {

    /**
     * Entries or blocks in their stored form.
     *
     * @param end the offset after these entries, or the number of all blocks
     */
    public record Chunk(List<Buffer> items, long end) {
        static final Chunk EMPTY = new Chunk(List.of(), 0);
    }

    /** A copy that takes longer goes on behind its answer. */
    private static final long COPY_MILLIS = 500;

    /** A recovery repeats an unanswered request within this time. */
    private static final long REPEAT_MILLIS = 2_000;

    /** What a copy was before its entries were counted. */
    private record BeforeFence(boolean isSealed, boolean isDamaged, boolean isUnsure) {}

    private record Fenced(StoredSegment segment, long count) {}

    private final Map<Fenced, CompletionStage<Void>> fenceSyncs = new ConcurrentHashMap<>();
    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final SegmentCopier copier;
    private final Scheduler scheduler;

    /** Hundreds of seals may find this node behind at once. */
    private final SharedRounds<Boolean> catchUps;

    ReplicaRequests(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            SegmentCopier copier,
            Scheduler scheduler) {
        this.scheduler = scheduler;
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.copier = copier;
        this.catchUps = new SharedRounds<>(metadata::catchUp);
    }

    /**
     * Runs a request only if its sender means the same segment as this node. The two differ if one
     * of them still runs on a history that the metadata has lost, or merely if an unused segment
     * has moved.
     *
     * @param identity empty if the segment has none, or the sender runs an earlier release
     */
    public <T> CompletionStage<T> ifSame(
            StoredSegment segment, Optional<Long> identity, Supplier<CompletionStage<T>> request) {
        if (identity.isEmpty()) {
            return request.get();
        }
        Supplier<Boolean> isSame =
                () -> {
                    ClusterMetadata view = metadata.view();
                    return Identities.haveSameWriter(segment.identityIn(view), identity.get())
                            || RemovedSegments.isObsolete(segment, view);
                };
        return ifKnown(segment, isSame, same -> request.get(), metadata::catchUp);
    }

    /** Returns the number of entries that this replica has stored in a row. */
    public CompletionStage<Long> store(
            StoredSegment segment, long epoch, long offset, List<Buffer> entries) {
        return ifSegment(
                segment,
                known -> isOpenReplica(known, epoch),
                held -> store(held, offset, entries));
    }

    /** What was appended together has one time, and so it is stored together here too. */
    private CompletionStage<Long> store(StoredSegment held, long first, List<Buffer> entries) {
        CompletionStage<Long> last = null;
        long offset = first;
        for (TimedEntry.Run run : TimedEntry.byTime(entries)) {
            CompletionStage<Long> stored =
                    store.replicas().store(held, offset, run.entries(), run.appendedAt());
            last = last == null ? stored : last.thenCompose(before -> stored);
            offset += run.entries().size();
        }
        if (!store.syncsEachAppend() && TopicKind.of(held.topic().name()) == TopicKind.CURSORS) {
            // A commit must survive a power cut, even if this follower has another fsync policy.
            return last.thenCompose(count -> store.replicas().sync().thenApply(synced -> count));
        }
        return last;
    }

    public CompletionStage<?> moveCursor(StoredSegment segment, long epoch, CursorPosition place) {
        return ifSegment(
                segment,
                known -> isOpenReplica(known, epoch),
                held -> store.replicas().moveCursor(held, place));
    }

    @Override
    public CompletionStage<SegmentRecovery.Answer> fence(StoredSegment segment, long epoch) {
        return ifSegment(
                segment,
                known ->
                        known.state() != SegmentState.OPEN
                                && known.epoch() >= epoch
                                && known.isAt(self.nodeId(), self.storeId()),
                this::fence,
                catchUps::next);
    }

    /**
     * Whether it was sealed is asked before the count, which is final only then; where the cursor
     * is, when its leader can move it no more.
     */
    private CompletionStage<SegmentRecovery.Answer> fence(StoredSegment held) {
        ReplicaStore here = store.replicas();
        var before =
                new BeforeFence(
                        here.isSealed(held), here.isDamaged(held), here.unsure().contains(held));
        return store.writers()
                .fence(held)
                .thenCompose(count -> whenDurable(held, count))
                .thenCompose(count -> fenced(held, count, before));
    }

    /**
     * A log that syncs each append counts only durable entries, and a sync would write the files of
     * all other topics. A faulty log must still show that it can sync, since it will have to seal.
     */
    private CompletionStage<Long> whenDurable(StoredSegment held, long count) {
        return store.syncsEachAppend() && store.writeFault().isEmpty()
                ? CompletableFuture.completedStage(count)
                : syncOnce(new Fenced(held, count)).thenApply(synced -> count);
    }

    /**
     * On a slow disk, a request can time out before its sync ends, and so would each repetition.
     */
    private CompletionStage<Void> syncOnce(Fenced fenced) {
        CompletionStage<Void> earlier = fenceSyncs.get(fenced);
        if (earlier != null && store.writeFault().isEmpty()) {
            return earlier;
        }
        CompletionStage<Void> sync = store.replicas().sync();
        fenceSyncs.put(fenced, sync);
        Runnable forget = () -> fenceSyncs.remove(fenced, sync);
        Stages.onComplete(
                sync, done -> scheduler.schedule(REPEAT_MILLIS, forget), failure -> forget.run());
        return sync;
    }

    private CompletionStage<SegmentRecovery.Answer> fenced(
            StoredSegment held, long count, BeforeFence before) {
        return store.cursors()
                .position(held.topic(), held.number())
                .thenCompose(
                        cursor ->
                                before.isDamaged() || store.replicas().isDamaged(held)
                                        ? store.onWorker(() -> damaged(held, count, before, cursor))
                                        : CompletableFuture.completedStage(
                                                intact(held, count, before, cursor)));
    }

    /** A seal is durable with all its entries, whatever else the log has lost. */
    private SegmentRecovery.Answer intact(
            StoredSegment held, long count, BeforeFence before, CursorPosition cursor) {
        return new SegmentRecovery.Answer(
                new Replica(self.nodeId(), self.storeId()),
                count,
                before.isSealed(),
                cursor,
                Optional.empty(),
                before.isSealed() || !before.isUnsure(),
                isCursorSure(held, before));
    }

    /** The count is outdated if another recovery has replaced the copy in the meantime. */
    private SegmentRecovery.Answer damaged(
            StoredSegment held, long count, BeforeFence before, CursorPosition cursor) {
        ReplicaStore here = store.replicas();
        List<Long> offsets = here.damagedOffsets(held);
        boolean isEndSure =
                !before.isUnsure() && !here.damageHidesEnd(held) && here.isDamaged(held);
        return new SegmentRecovery.Answer(
                new Replica(self.nodeId(), self.storeId()),
                count,
                before.isSealed(),
                cursor,
                Optional.of(offsets),
                isEndSure,
                isCursorSure(held, before));
    }

    private boolean isCursorSure(StoredSegment held, BeforeFence before) {
        return !before.isUnsure() && !store.replicas().isCursorDamaged(held.topic());
    }

    /**
     * A segment that its leader has sealed is open until the metadata says so. What was asked
     * before the cluster agreed on another count comes too late.
     */
    @Override
    public CompletionStage<Void> copy(StoredSegment segment, long count, int source) {
        if (segment.generation() > 0) {
            return ifGeneration(segment, held -> copyBriefly(held, count, source));
        }
        return ifSegment(
                segment,
                known ->
                        known.state() == SegmentState.OPEN
                                ? known.leaderNode() == source
                                : known.count().orElse(count) == count,
                held -> knowingItsLoss(held).thenCompose(known -> copyBriefly(held, count, source)),
                catchUps::next);
    }

    /** A damaged copy may be deleted, unless its recovery has just recorded a lost tail. */
    private CompletionStage<Void> knowingItsLoss(StoredSegment held) {
        if (!store.replicas().isDamaged(held)) {
            return CompletableFuture.completedStage(null);
        }
        return catchUps.next()
                .thenCompose(
                        isUpToDate ->
                                isUpToDate
                                        ? CompletableFuture.completedStage(null)
                                        : CompletableFuture.failedStage(
                                                Reason.STALE_VIEW.refusal(
                                                        "this node needs the latest metadata to replace its damaged copy of "
                                                                + held)));
    }

    @Override
    public CompletionStage<Chunk> blocks(StoredSegment segment, long first, boolean hasZstd) {
        return ifGeneration(segment, held -> readBlocks(held, first, hasZstd));
    }

    @Override
    public CompletionStage<EntryHashes> hash(StoredSegment segment, long from, long end) {
        return ifSegment(
                segment,
                known ->
                        from < end
                                && end <= known.count().orElse(0)
                                && known.isAt(self.nodeId(), self.storeId()),
                held -> store.onWorker(() -> store.scrubs().hash(held, from, end)));
    }

    /** Answers once this node knows of the seal, which the sender may have seen first. */
    public <T> CompletionStage<T> ifSealed(
            StoredSegment segment, Function<StoredSegment, T> answer) {
        return ifSegment(
                segment,
                known -> known.state() == SegmentState.SEALED,
                held -> CompletableFuture.completedStage(answer.apply(held)),
                catchUps::next);
    }

    /** Also accepts a generation that is not published yet. */
    private <T> CompletionStage<T> ifGeneration(
            StoredSegment held, Function<StoredSegment, CompletionStage<T>> work) {
        Supplier<Boolean> isKnown =
                () -> known(held).isPresent() || RemovedSegments.isPending(held, metadata.view());
        return ifKnown(held, isKnown, work, catchUps::next);
    }

    private CompletionStage<Void> copyBriefly(StoredSegment held, long count, int from) {
        boolean isNew = isNoReplica(held);
        // The sender may already have seen this generation published without this node.
        if (isNew || known(held).isEmpty()) {
            copier.want(held);
        }
        var reply = new CompletableFuture<Void>();
        Stages.onComplete(
                copier.copy(held, count, from, PieceReader.Pace.FULL, isNew),
                copied -> reply.complete(null),
                reply::completeExceptionally);
        Runnable cancel =
                scheduler.scheduleTimeout(
                        COPY_MILLIS, () -> reply.completeExceptionally(copying(held)));
        return reply.whenComplete((answered, failure) -> cancel.run());
    }

    /** Nobody counts on what is here: others have the sealed segment. */
    private boolean isNoReplica(StoredSegment held) {
        return known(held)
                .filter(known -> known.state() == SegmentState.SEALED)
                .filter(known -> !known.isAt(self.nodeId(), self.storeId()))
                .isPresent();
    }

    private RefusedException copying(StoredSegment held) {
        return Refusals.copying(self.nodeId(), held, copier.copied(held));
    }

    private CompletionStage<Chunk> readBlocks(StoredSegment held, long first, boolean hasZstd) {
        if (store.packed().hasOriginal(held)
                && store.replicas().isSealed(held)
                && !store.packed().isPacked(held)) {
            return Refusals.failed(
                    new Reply.Err(ErrorCode.UNSUPPORTED, held + " is not packed here; use RAW"));
        }
        return store.packed()
                .blocks(held, first, PieceReader.PIECE_BYTES, hasZstd)
                .thenApply(
                        blocks -> {
                            long total = store.packed().blockCount(held);
                            int count = Math.min(blocks.size(), Command.BATCH_ENTRIES_MAX);
                            if (count == 0 || total < first + count) {
                                throw Reason.CHANGED.refusal(
                                        "expected block %d of %s, found %d blocks"
                                                .formatted(first, held, total));
                            }
                            return new Chunk(blocks.subList(0, count), total);
                        });
    }

    /** RAW is for generation 0, and a node that asks for it after compaction has to catch up. */
    public CompletionStage<Chunk> raw(TopicMetadata topic, int number, long offset, int bytesMax) {
        StoredSegment held = StoredTopic.of(topic).segment(number);
        boolean isReplaced =
                !topic.isRemoved(held.number())
                        && RemovedSegments.isObsolete(held, metadata.view());
        return isReplaced
                ? CompletableFuture.failedStage(
                        Reason.CHANGED.refusal(held + " was compacted or offloaded"))
                : TimedEntry.read(store.replicas(), held, offset, bytesMax)
                        .thenApply(TimedEntry::packPlaceholders)
                        .thenApply(this::served);
    }

    private Chunk served(Chunk chunk) {
        chunk.items().forEach(entry -> store.replicas().served(entry.length()));
        return chunk;
    }

    /** Answers PRODS from this node's copy of a sealed segment. */
    public CompletionStage<byte[]> producers(StoredSegment segment) {
        return ifSegment(
                segment,
                known ->
                        known.state() == SegmentState.SEALED
                                && known.isAt(self.nodeId(), self.storeId()),
                this::readProducers);
    }

    private CompletionStage<byte[]> readProducers(StoredSegment held) {
        OptionalLong count = known(held).map(SegmentMetadata::count).orElse(OptionalLong.empty());
        return count.isEmpty()
                ? CompletableFuture.failedStage(Reason.CHANGED.refusal(held + " was removed"))
                : store.replicas().producers().of(held, count.getAsLong());
    }

    private boolean isOpenReplica(SegmentMetadata known, long epoch) {
        return known.state() == SegmentState.OPEN
                && known.epoch() == epoch
                && known.isAt(self.nodeId(), self.storeId());
    }

    private <T> CompletionStage<T> ifSegment(
            StoredSegment held,
            Predicate<SegmentMetadata> isFine,
            Function<StoredSegment, CompletionStage<T>> work) {
        return ifSegment(held, isFine, work, metadata::catchUp);
    }

    private <T> CompletionStage<T> ifSegment(
            StoredSegment held,
            Predicate<SegmentMetadata> isFine,
            Function<StoredSegment, CompletionStage<T>> work,
            Supplier<CompletionStage<Boolean>> catchUp) {
        return ifKnown(held, () -> known(held).filter(isFine).isPresent(), work, catchUp);
    }

    /** Catches up before it refuses, because the sender may have newer metadata. */
    private <T> CompletionStage<T> ifKnown(
            StoredSegment held,
            Supplier<Boolean> isKnown,
            Function<StoredSegment, CompletionStage<T>> work,
            Supplier<CompletionStage<Boolean>> catchUp) {
        if (isKnown.get()) {
            return work.apply(held);
        }
        return catchUp.get()
                .thenCompose(
                        isUpToDate ->
                                isKnown.get()
                                        ? work.apply(held)
                                        : CompletableFuture.failedStage(mismatch(held)));
    }

    private RefusedException mismatch(StoredSegment held) {
        String absence =
                RemovedSegments.isObsolete(held, metadata.view())
                        ? "removed or replaced"
                        : "unknown on this node";
        return Reason.STALE_VIEW.refusal(
                "the request does not match %s, which is %s"
                        .formatted(
                                held, known(held).map(ReplicaRequests::describe).orElse(absence)));
    }

    private static String describe(SegmentMetadata known) {
        return "%s in epoch %d on nodes %s"
                .formatted(
                        known.state().name().toLowerCase(Locale.ROOT),
                        known.epoch(),
                        known.replicas());
    }

    private Optional<SegmentMetadata> known(StoredSegment held) {
        return held.knownIn(metadata.view());
    }
}
