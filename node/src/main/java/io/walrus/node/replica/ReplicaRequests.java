package io.walrus.node.replica;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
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

    ReplicaRequests(
            LeaseHolder self, MetadataService metadata, SegmentStore store, SegmentCopier copier) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.copier = copier;
    }

    /** Answers any of the requests below; refuses other ones. */
    void answer(Command.OnTopic request, Consumer<Reply> answer) {
        Optional<TopicMetadata> topic = metadata.view().topic(request.topic());
        if (topic.isEmpty()) {
            answer.accept(Reply.Err.unknownTopic(request.topic()));
        } else if (request instanceof Command.Fence fence) {
            fence(topic.get(), fence, answer);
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
            last = store.replicas().store(held, offset, run.entries(), run.appendedAt());
            offset += run.entries().size();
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
        answer(
                answer,
                ifSegment(
                        topic,
                        request.segment(),
                        known ->
                                known.state() != SegmentState.OPEN
                                        && known.epoch() >= request.epoch()
                                        && known.isAt(self.nodeId(), self.storeId()),
                        this::fence));
    }

    /**
     * Whether it was sealed is asked before the count, which is final only then; where the cursor
     * is, when its leader can move it no more.
     */
    private CompletionStage<Reply> fence(StoredSegment held) {
        boolean isSealed = store.replicas().isSealed(held);
        return store.fence(held)
                .thenCompose(count -> store.replicas().sync().thenApply(synced -> count))
                .thenCompose(
                        count ->
                                store.cursor(held.topic(), held.number())
                                        .thenApply(cursor -> fenced(count, isSealed, cursor)));
    }

    private static Reply fenced(long count, boolean isSealed, CursorPosition cursor) {
        return new Reply.Json(
                new JsonObject()
                        .put("count", count)
                        .put("isSealed", isSealed)
                        .put("cursorSegment", cursor.segment())
                        .put("cursorOffset", cursor.offset())
                        .encode());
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
                        held -> copy(held, request)));
    }

    private CompletionStage<Reply> copy(StoredSegment held, Command.Copy request) {
        boolean isNew = isNoReplica(held);
        if (isNew) {
            copier.want(held);
        }
        return copier.copy(held, request.count(), request.node(), 0, isNew)
                .<Reply>thenApply(copied -> Reply.ok())
                .toCompletableFuture()
                .copy()
                .completeOnTimeout(copying(held), COPY_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Nobody counts on what is here: others have the sealed segment. */
    private boolean isNoReplica(StoredSegment held) {
        return known(held)
                .filter(known -> known.state() == SegmentState.SEALED)
                .filter(known -> !known.isAt(self.nodeId(), self.storeId()))
                .isPresent();
    }

    private Reply copying(StoredSegment held) {
        return new Reply.Err(
                ErrorCode.NO_LEADER,
                "node %d is copying %s; ask again".formatted(self.nodeId(), held));
    }

    public void raw(TopicMetadata topic, Command.Raw request, Consumer<Reply> answer) {
        StoredSegment held = StoredSegment.of(topic, request.segment());
        answer(
                answer,
                store.replicas()
                        .raw(held, request.offset(), request.maxBytes())
                        .thenApply(
                                entries ->
                                        entries.isEmpty()
                                                ? Reply.empty()
                                                : new Reply.Batch(
                                                        request.segment(),
                                                        request.offset() + entries.size(),
                                                        entries.stream()
                                                                .map(TimedEntry::write)
                                                                .toList())));
    }

    private boolean isOpenReplica(SegmentMetadata known, long epoch) {
        return known.state() == SegmentState.OPEN
                && known.epoch() == epoch
                && known.isAt(self.nodeId(), self.storeId());
    }

    /** Catches up before it refuses, because the sender may have newer metadata. */
    private CompletionStage<Reply> ifSegment(
            TopicMetadata topic,
            int number,
            Predicate<SegmentMetadata> isFine,
            Function<StoredSegment, CompletionStage<Reply>> work) {
        StoredSegment held = StoredSegment.of(topic, number);
        Supplier<Boolean> isKnown = () -> known(held).filter(isFine).isPresent();
        if (isKnown.get()) {
            return work.apply(held);
        }
        return metadata.catchUp()
                .thenCompose(
                        isUpToDate ->
                                isKnown.get()
                                        ? work.apply(held)
                                        : CompletableFuture.failedStage(
                                                new RefusedException(
                                                        ErrorCode.NO_LEADER,
                                                        "node %d does not do that for %s, which is %s"
                                                                .formatted(
                                                                        self.nodeId(),
                                                                        held,
                                                                        known(held)))));
    }

    private Optional<SegmentMetadata> known(StoredSegment held) {
        return held.knownIn(metadata.view());
    }

    private static void answer(Consumer<Reply> answer, CompletionStage<Reply> reply) {
        reply.whenComplete(
                (done, failure) -> answer.accept(failure == null ? done : Refusals.of(failure)));
    }
}
