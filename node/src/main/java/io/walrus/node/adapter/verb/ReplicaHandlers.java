package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.segment.replica.ReplicaRequests;
import io.walrus.node.segment.replica.SegmentPacker;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.AskPacking;
import io.walrus.protocol.internal.HashEntries;
import io.walrus.protocol.internal.KnownFields;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Answers the verbs between the replicas of a segment. Their senders retry them. */
public final class ReplicaHandlers implements VerbTable.Feature {

    private final ReplicaRequests replicas;
    private final SegmentPacker packer;
    private final Waiters waiters;
    private final Watches watches;

    public ReplicaHandlers(
            ReplicaRequests replicas, SegmentPacker packer, Waiters waiters, Watches watches) {
        this.packer = packer;
        this.replicas = replicas;
        this.waiters = waiters;
        this.watches = watches;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.routed(Command.Store.class, this::store);
        verbs.routed(Command.StoreCursor.class, this::moveCursor);
        verbs.routed(Command.Fence.class, this::fence);
        verbs.routed(Command.Copy.class, this::copy);
        verbs.routed(GenerationCommand.Copy.class, this::copyGeneration);
        verbs.routed(GenerationCommand.Blocks.class, this::blocks);
        verbs.routed(Command.Raw.class, this::raw);
        verbs.routed(HashEntries.class, this::hash);
        verbs.routed(AskPacking.class, this::packing);
        verbs.routed(RecordCommand.Producers.class, this::producers);
    }

    private void store(TopicMetadata topic, Command.Store store, Call<Reply> call) {
        StoredSegment held = segment(topic, store.segment());
        answer(
                call,
                held,
                () -> replicas.store(held, store.epoch(), store.offset(), store.entries()),
                count -> new Reply.Place(store.segment(), count));
        if (waiters.isAwaited(Waiters.Event.WORK, store.topic())) {
            watches.watch(
                    topic.lastSegment().leaderNode(),
                    store.topic(),
                    store.segment(),
                    store.offset());
        }
    }

    private void moveCursor(TopicMetadata topic, Command.StoreCursor move, Call<Reply> call) {
        StoredSegment held = segment(topic, move.segment());
        var place = new CursorPosition(move.cursorSegment(), move.cursorOffset());
        answer(
                call,
                held,
                () -> replicas.moveCursor(held, move.epoch(), place),
                moved -> Reply.ok());
    }

    private void fence(TopicMetadata topic, Command.Fence fence, Call<Reply> call) {
        StoredSegment held = segment(topic, fence.segment());
        answer(
                call,
                held,
                () -> replicas.fence(held, fence.epoch()),
                fenced -> ReplyCodecs.json(fenced.toJson()));
    }

    private void copy(TopicMetadata topic, Command.Copy copy, Call<Reply> call) {
        StoredSegment held = segment(topic, copy.segment());
        answer(
                call,
                held,
                () -> replicas.copy(held, copy.count(), copy.node()),
                copied -> Reply.ok());
    }

    private void copyGeneration(
            TopicMetadata topic, GenerationCommand.Copy copy, Call<Reply> call) {
        StoredSegment held = segment(topic, copy.segment()).withGeneration(copy.generation());
        answer(
                call,
                held,
                () -> replicas.copy(held, copy.count(), copy.node()),
                copied -> Reply.ok());
    }

    private void blocks(TopicMetadata topic, GenerationCommand.Blocks read, Call<Reply> call) {
        StoredSegment held = segment(topic, read.segment()).withGeneration(read.generation());
        boolean hasZstd = read.codec() == GenerationCommand.Blocks.ZSTD;
        answer(
                call,
                held,
                () -> replicas.blocks(held, read.block(), hasZstd),
                batchOf(read.segment()));
    }

    private void raw(TopicMetadata topic, Command.Raw read, Call<Reply> call) {
        int number = read.segment();
        answer(
                call,
                segment(topic, number),
                () -> replicas.raw(topic, number, read.offset(), read.maxBytes()),
                batchOf(number));
    }

    private void hash(TopicMetadata topic, HashEntries asked, Call<Reply> call) {
        StoredSegment held = segment(topic, asked.segment()).withGeneration(asked.generation());
        answer(
                call,
                held,
                () -> replicas.hash(held, asked.from(), asked.end()),
                ReplyCodecs::report);
    }

    private void packing(TopicMetadata topic, AskPacking asked, Call<Reply> call) {
        StoredSegment held = segment(topic, asked.segment());
        answer(call, held, () -> replicas.ifSealed(held, packer::status), ReplyCodecs::report);
    }

    private void producers(TopicMetadata topic, RecordCommand.Producers asked, Call<Reply> call) {
        StoredSegment held = segment(topic, asked.segment());
        answer(
                call,
                held,
                () -> replicas.producers(held),
                bytes -> new Reply.OkPayload(Buffer.buffer(bytes)));
    }

    /** A request that names no generation is about generation 0. */
    private static StoredSegment segment(TopicMetadata topic, int number) {
        return StoredTopic.of(topic).segment(number);
    }

    private static Function<ReplicaRequests.Chunk, Reply> batchOf(int segment) {
        return chunk ->
                chunk.items().isEmpty()
                        ? Reply.empty()
                        : new Reply.Batch(segment, chunk.end(), chunk.items());
    }

    /** Answers at once, also with a refusal that would otherwise be retried here. */
    private <T> void answer(
            Call<Reply> call,
            StoredSegment segment,
            Supplier<CompletionStage<T>> request,
            Function<T, Reply> encoder) {
        Optional<Long> identity = call.fields().get(KnownFields.SEGMENT_IDENTITY);
        call.finishWith(replicas.ifSame(segment, identity, request).thenApply(encoder));
    }
}
