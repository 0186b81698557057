package io.walrus.node.adapter.verb;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.PartitionTurns;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Fields;
import io.walrus.report.Excess;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Answers a client's request that names a topic with several partitions, by asking each of them. It
 * refuses requests that take or return a place, since a place belongs to one partition. Any thread
 * may call; nothing blocks.
 */
final class WholeTopics {

    /** The number of partitions that one request asks at a time. */
    static final int IN_FLIGHT_MAX = 32;

    private final Router router;

    private final WaitHandlers waits;
    private final WholeTopicTakes takes;
    private final MetadataService metadata;

    private final PartitionTurns readTurns = new PartitionTurns();

    WholeTopics(
            Router router, WaitHandlers waits, WholeTopicTakes takes, MetadataService metadata) {
        this.router = router;
        this.waits = waits;
        this.takes = takes;
        this.metadata = metadata;
    }

    void answer(Command.OnTopic sent, Requester requester, Consumer<Reply> answer) {
        var command = (Command.OnTopic) sent.unpinned();
        Command.OnTopic toEach = Fields.of(sent).on(command);
        List<TopicMetadata> partitions = metadata.view().partitionsOf(sent.topic());
        if (partitions.isEmpty()) {
            answer.accept(Reply.Err.unknownTopic(sent.topic()));
        } else if (command instanceof Command.Get
                || command instanceof Command.GetBatch
                || command instanceof Command.GetCounted) {
            take(toEach, partitions, requester, answer);
        } else if (command instanceof RecordCommand.WaitAny
                || (command instanceof Command.Wait wait && wait.isAtSharedCursor())) {
            waits.awaitAny(partitions, router.request(toEach, requester, answer));
        } else if (command instanceof GroupCommand.TakeAny any) {
            Answer.of(answer)
                    .completeWith(PeerCalls.TAKEN, takes.answer(any, Fields.of(sent), requester));
        } else if (WholeTopicGroups.covers(command)) {
            new WholeTopicGroups(router, metadata, requester.chargedUser()).answer(sent, answer);
        } else if (command instanceof Command.Roll
                || command instanceof RecordCommand.DeleteCursor) {
            Answer.of(answer)
                    .completeWith(
                            ReplyCodecs.DONE,
                            askAll(toEach, partitions, ReplyCodecs.DONE).thenAccept(done -> {}));
        } else if (command instanceof Command.Excess) {
            Answer.of(answer)
                    .completeWith(
                            ReplyCodecs.EXCESS,
                            askAll(toEach, partitions, ReplyCodecs.EXCESS)
                                    .thenApply(
                                            each ->
                                                    each.stream()
                                                            .reduce(Excess::plus)
                                                            .orElseThrow()));
        } else {
            answer.accept(Partition.refusal(command.verb(), sent.topic(), partitions.size()));
        }
    }

    /** Answers a long poll that has ended because its topic grew, without waiting any longer. */
    void answerGrown(Command.OnTopic sent, Requester requester, Consumer<Reply> answer) {
        if (sent.unpinned() instanceof Command.Wait wait && wait.isAtSharedCursor()) {
            answer.accept(Reply.ok());
        } else {
            answer(sent, requester, answer);
        }
    }

    /**
     * Takes entries from the first partition that has any. Each request starts at the next
     * partition, so that a busy one cannot starve the others. An error ends the request, because
     * EMPTY must mean that all partitions are empty.
     */
    private void take(
            Command.OnTopic get,
            List<TopicMetadata> partitions,
            Requester requester,
            Consumer<Reply> answer) {
        var inTurn = new ArrayList<>(partitions);
        Collections.rotate(inTurn, -readTurns.next(get.topic(), partitions.size()));
        Iterator<TopicMetadata> left = inTurn.iterator();
        var last = new AtomicReference<Reply>();
        Supplier<CompletionStage<Boolean>> askNext =
                () ->
                        ask(get, left.next(), requester)
                                .thenAccept(last::set)
                                .thenApply(
                                        set -> last.get() instanceof Reply.Empty && left.hasNext());
        Stages.onComplete(
                Stages.repeat(askNext),
                ended -> answer.accept(last.get()),
                failure -> answer.accept(Refusals.of(failure)));
    }

    /** Fails with the first error, if there is one, and then asks no further partitions. */
    private <T> CompletionStage<List<T>> askAll(
            Command.OnTopic command, List<TopicMetadata> partitions, ReplyCodec<T> codec) {
        return new ConcurrencyLimit(IN_FLIGHT_MAX)
                .each(
                        partitions,
                        partition ->
                                router.call(
                                        new PeerCall<>(pinned(command, partition), codec),
                                        () -> true));
    }

    private CompletableFuture<Reply> ask(
            Command.OnTopic command, TopicMetadata partition, Requester requester) {
        var reply = new CompletableFuture<Reply>();
        router.ask(pinned(command, partition), false, requester, reply::complete);
        return reply;
    }

    static Command.OnTopic pinned(Command.OnTopic command, TopicMetadata partition) {
        return new PinnedCommand(
                partition.id(), 0, CommandParser.withTopic(command, partition.name()));
    }
}
