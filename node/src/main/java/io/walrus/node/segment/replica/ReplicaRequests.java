package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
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
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SharedRounds;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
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
public final class ReplicaRequests {

    /** A copy that takes longer goes on behind its answer. */
    private static final long COPY_MILLIS = 500;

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

    /** Answers any of the requests below; refuses other ones. */
    void answer(PinnedCommand pinned, Consumer<Reply> answer) {
        Command.OnTopic request = pinned.request();
        Optional<TopicMetadata> topic =
                new StoredTopic(request.topic(), pinned.topicId()).knownIn(metadata.view());
        if (topic.isEmpty()) {
            answer.accept(Reply.Err.unknownTopic(request.topic()));
        } else if (request instanceof GenerationCommand command) {
            generation(topic.get(), command, answer);
        } else if (request instanceof Command.Copy copy) {
            copy(topic.get(), copy, answer);
        } else if (request instanceof Command.Raw raw) {
            raw(topic.get(), raw, answer);
        } else {
            answer.accept(new Reply.Err(ErrorCode.UNSUPPORTED, request.verb() + " to itself"));
        }
    }

    public void store(TopicMetadata topic, Command.Store request, Consumer<Reply> answer) {
        answer(
                answer,
                ifSegment(
                        topic,
                        request.segment(),
                        known -> isOpenReplica(known, request.epoch()),
                        held ->
                                store(held, request)
                                        .thenApply(
                                                count ->
                                                        new Reply.Place(
                                                                request.segment(), count))));
    }

    /** What was appended together has one time, and so it is stored together here too. */
    private CompletionStage<Long> store(StoredSegment held, Command.Store request) {
        CompletionStage<Long> last = null;
        long offset = request.offset();
        for (TimedEntry.Run run : TimedEntry.byTime(request.entries())) {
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

    public void moveCursor(
            TopicMetadata topic, Command.StoreCursor request, Consumer<Reply> answer) {
        var place = new CursorPosition(request.cursorSegment(), request.cursorOffset());
        answer(
                answer,
                ifSegment(
                        topic,
                        request.segment(),
                        known -> isOpenReplica(known, request.epoch()),
                        held ->
                                store.replicas()
                                        .moveCursor(held, place)
                                        .thenApply(moved -> Reply.ok())));
    }

    public void fence(TopicMetadata topic, Command.Fence request, Consumer<Reply> answer) {
        answer(answer, fence(topic, request).thenApply(SegmentRecovery.Answer::toReply));
    }

    /** Fences this node's replica for a recovery that this node runs. */
    CompletionStage<SegmentRecovery.Answer> fenceOwn(StoredTopic topic, Command.Fence request) {
        return topic.knownIn(metadata.view())
                .map(known -> fence(known, request))
                .orElseGet(
                        () ->
                                CompletableFuture.failedStage(
                                        new RefusedException(
                                                Reply.Err.unknownTopic(topic.name()))));
    }

    private CompletionStage<SegmentRecovery.Answer> fence(
            TopicMetadata topic, Command.Fence request) {
        return ifSegment(
                topic,
                request.segment(),
                known ->
                        known.state() != SegmentState.OPEN
                                && known.epoch() >= request.epoch()
                                && known.isAt(self.nodeId(), self.storeId()),
                this::fence,
                catchUps::next);
    }

    /**
     * Whether it was sealed is asked before the count, which is final only then; where the cursor
     * is, when its leader can move it no more.
     */
    private CompletionStage<SegmentRecovery.Answer> fence(StoredSegment held) {
        boolean isSealed = store.replicas().isSealed(held);
        boolean wasDamaged = store.replicas().isDamaged(held);
        return store.writers()
                .fence(held)
                .thenCompose(count -> store.replicas().sync().thenApply(synced -> count))
                .thenCompose(
                        count ->
                                store.cursors()
                                        .position(held.topic(), held.number())
                                        .thenApply(
                                                cursor ->
                                                        fenced(
                                                                held,
                                                                count,
                                                                isSealed,
                                                                wasDamaged,
                                                                cursor)));
    }

    private SegmentRecovery.Answer fenced(
            StoredSegment held,
            long count,
            boolean isSealed,
            boolean wasDamaged,
            CursorPosition cursor) {
        return new SegmentRecovery.Answer(
                new Replica(self.nodeId(), self.storeId()),
                count,
                isSealed,
                cursor,
                wasDamaged || store.replicas().isDamaged(held)
                        ? Optional.of(store.replicas().damagedOffsets(held))
                        : Optional.empty(),
                store.replicas().isCursorDamaged(held.topic()));
    }

    /**
     * A segment that its leader has sealed is open until the metadata says so. What was asked
     * before the cluster agreed on another count comes too late.
     */
    public void copy(TopicMetadata topic, Command.Copy request, Consumer<Reply> answer) {
        answer(
                answer,
                ifSegment(
                        topic,
                        request.segment(),
                        known ->
                                known.state() == SegmentState.OPEN
                                        ? known.leaderNode() == request.node()
                                        : known.count().orElse(request.count()) == request.count(),
                        held -> copy(held, request.count(), request.node()),
                        catchUps::next));
    }

    /** Answers COPYGEN and BLOCKS, also for a generation that is not published yet. */
    public void generation(TopicMetadata topic, GenerationCommand request, Consumer<Reply> answer) {
        StoredSegment held =
                StoredTopic.of(topic)
                        .segment(request.segment())
                        .withGeneration(request.generation());
        Supplier<Boolean> isKnown =
                () -> known(held).isPresent() || RemovedSegments.isPending(held, metadata.view());
        answer(
                answer,
                ifKnown(
                        held,
                        isKnown,
                        one ->
                                request instanceof GenerationCommand.Copy copy
                                        ? copy(one, copy.count(), copy.node())
                                        : blocks(one, (GenerationCommand.Blocks) request),
                        catchUps::next));
    }

    private CompletionStage<Reply> copy(StoredSegment held, long count, int from) {
        boolean isNew = isNoReplica(held);
        // The sender may already have seen this generation published without this node.
        if (isNew || known(held).isEmpty()) {
            copier.want(held);
        }
        var reply = new CompletableFuture<Reply>();
        answer(
                reply::complete,
                copier.copy(held, count, from, PieceReader.Pace.FULL, isNew)
                        .thenApply(copied -> Reply.ok()));
        Runnable cancel =
                scheduler.scheduleTimeout(COPY_MILLIS, () -> reply.complete(copying(held)));
        return reply.whenComplete((answered, failure) -> cancel.run());
    }

    /** Nobody counts on what is here: others have the sealed segment. */
    private boolean isNoReplica(StoredSegment held) {
        return known(held)
                .filter(known -> known.state() == SegmentState.SEALED)
                .filter(known -> !known.isAt(self.nodeId(), self.storeId()))
                .isPresent();
    }

    private Reply copying(StoredSegment held) {
        return Refusals.copying(self.nodeId(), held, copier.copied(held)).reply();
    }

    private CompletionStage<Reply> blocks(StoredSegment held, GenerationCommand.Blocks request) {
        return store.packed()
                .blocks(
                        held,
                        request.block(),
                        PieceReader.PIECE_BYTES,
                        request.codec() == GenerationCommand.Blocks.ZSTD)
                .thenApply(
                        blocks -> {
                            long total = store.packed().blockCount(held);
                            int count = Math.min(blocks.size(), Command.BATCH_ENTRIES_MAX);
                            if (count == 0 || total < request.block() + count) {
                                throw Reason.CHANGED.refusal(
                                        "expected block %d of %s, found %d blocks"
                                                .formatted(request.block(), held, total));
                            }
                            return new Reply.Batch(held.number(), total, blocks.subList(0, count));
                        });
    }

    /** RAW is for generation 0, and a node that asks for it after compaction has to catch up. */
    public void raw(TopicMetadata topic, Command.Raw request, Consumer<Reply> answer) {
        StoredSegment held = StoredTopic.of(topic).segment(request.segment());
        boolean isReplaced =
                !topic.isRemoved(held.number())
                        && RemovedSegments.isObsolete(held, metadata.view());
        answer(
                answer,
                isReplaced
                        ? CompletableFuture.failedStage(
                                Reason.CHANGED.refusal(held + " was compacted"))
                        : TimedEntry.read(
                                store.replicas(), held, request.offset(), request.maxBytes()));
    }

    /** Answers PRODS from this node's copy of a sealed segment. */
    public void producers(
            TopicMetadata topic, RecordCommand.Producers request, Consumer<Reply> answer) {
        answer(
                answer,
                ifSegment(
                        topic,
                        request.segment(),
                        known ->
                                known.state() == SegmentState.SEALED
                                        && known.isAt(self.nodeId(), self.storeId()),
                        this::producers));
    }

    private CompletionStage<Reply> producers(StoredSegment held) {
        OptionalLong count = known(held).map(SegmentMetadata::count).orElse(OptionalLong.empty());
        return count.isEmpty()
                ? CompletableFuture.failedStage(Reason.CHANGED.refusal(held + " was removed"))
                : store.replicas()
                        .producers()
                        .of(held, count.getAsLong())
                        .thenApply(bytes -> new Reply.OkPayload(Buffer.buffer(bytes)));
    }

    private boolean isOpenReplica(SegmentMetadata known, long epoch) {
        return known.state() == SegmentState.OPEN
                && known.epoch() == epoch
                && known.isAt(self.nodeId(), self.storeId());
    }

    private <T> CompletionStage<T> ifSegment(
            TopicMetadata topic,
            int number,
            Predicate<SegmentMetadata> isFine,
            Function<StoredSegment, CompletionStage<T>> work) {
        return ifSegment(topic, number, isFine, work, metadata::catchUp);
    }

    /** A request that names no generation is about generation 0. */
    private <T> CompletionStage<T> ifSegment(
            TopicMetadata topic,
            int number,
            Predicate<SegmentMetadata> isFine,
            Function<StoredSegment, CompletionStage<T>> work,
            Supplier<CompletionStage<Boolean>> catchUp) {
        StoredSegment held = StoredTopic.of(topic).segment(number);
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

    private static void answer(Consumer<Reply> answer, CompletionStage<Reply> reply) {
        reply.whenComplete(
                (done, failure) -> answer.accept(failure == null ? done : Refusals.of(failure)));
    }
}
