package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.segment.replica.ReplicaRequests;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Answers the verbs between the replicas of a segment. Their senders retry them. */
public final class ReplicaHandlers implements VerbTable.Feature {

    private final ReplicaRequests replicas;
    private final Waiters waiters;
    private final Watches watches;

    public ReplicaHandlers(ReplicaRequests replicas, Waiters waiters, Watches watches) {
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
        verbs.routed(RecordCommand.Producers.class, this::producers);
    }

    private void store(TopicMetadata topic, Command.Store store, Call<Reply> call) {
        StoredSegment held = segment(topic, store.segment());
        answer(
                call,
                replicas.store(held, store.epoch(), store.offset(), store.entries()),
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
        var place = new CursorPosition(move.cursorSegment(), move.cursorOffset());
        confirm(call, replicas.moveCursor(segment(topic, move.segment()), move.epoch(), place));
    }

    private void fence(TopicMetadata topic, Command.Fence fence, Call<Reply> call) {
        answer(
                call,
                replicas.fence(segment(topic, fence.segment()), fence.epoch()),
                fenced -> ReplyCodecs.json(fenced.toJson()));
    }

    private void copy(TopicMetadata topic, Command.Copy copy, Call<Reply> call) {
        confirm(call, replicas.copy(segment(topic, copy.segment()), copy.count(), copy.node()));
    }

    private void copyGeneration(
            TopicMetadata topic, GenerationCommand.Copy copy, Call<Reply> call) {
        StoredSegment held = segment(topic, copy.segment()).withGeneration(copy.generation());
        confirm(call, replicas.copy(held, copy.count(), copy.node()));
    }

    private void blocks(TopicMetadata topic, GenerationCommand.Blocks read, Call<Reply> call) {
        StoredSegment held = segment(topic, read.segment()).withGeneration(read.generation());
        boolean hasZstd = read.codec() == GenerationCommand.Blocks.ZSTD;
        answer(call, replicas.blocks(held, read.block(), hasZstd), batchOf(read.segment()));
    }

    private void raw(TopicMetadata topic, Command.Raw read, Call<Reply> call) {
        int number = read.segment();
        answer(call, replicas.raw(topic, number, read.offset(), read.maxBytes()), batchOf(number));
    }

    private void producers(TopicMetadata topic, RecordCommand.Producers asked, Call<Reply> call) {
        answer(
                call,
                replicas.producers(segment(topic, asked.segment())),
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

    private static void confirm(Call<Reply> call, CompletionStage<?> change) {
        answer(call, change, done -> Reply.ok());
    }

    /** Answers at once, also with a refusal that would otherwise be retried here. */
    private static <T> void answer(
            Call<Reply> call, CompletionStage<T> result, Function<T, Reply> encoder) {
        call.finishWith(result.thenApply(encoder));
    }
}
