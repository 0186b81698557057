package io.walrus.node.routing;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.SerialTask;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Answers a client's request that names a topic with several partitions, by asking each of them. It
 * refuses requests that take or return a place, since a place belongs to one partition. Any thread
 * may call; nothing blocks.
 */
final class WholeTopics {

    /** The fields of the reply to EXCESS that add up. */
    private static final List<String> EXCESS_SUMS =
            List.of("segments", "entries", "bytes", "kept_entries", "kept_bytes");

    /** The number of partitions that a ROLL or EXCESS asks at a time. */
    private static final int IN_FLIGHT_MAX = 32;

    private final Router router;
    private final MetadataService metadata;
    private final WholeTopicGroups groups;
    private final PartitionTurns readTurns = new PartitionTurns();

    WholeTopics(Router router, MetadataService metadata) {
        this.router = router;
        this.metadata = metadata;
        this.groups = new WholeTopicGroups(router, metadata);
    }

    void answer(Command.OnTopic sent, BooleanSupplier isConnected, Consumer<Reply> answer) {
        var command = (Command.OnTopic) sent.unpinned();
        List<TopicMetadata> partitions = metadata.view().partitionsOf(sent.topic());
        if (partitions.isEmpty()) {
            answer.accept(Reply.Err.unknownTopic(sent.topic()));
        } else if (command instanceof Command.Get
                || command instanceof Command.GetBatch
                || command instanceof Command.GetCounted) {
            take(command, partitions, isConnected, answer);
        } else if (command instanceof RecordCommand.WaitAny
                || (command instanceof Command.Wait wait && wait.isAtSharedCursor())) {
            router.waitForAny(command, partitions, isConnected, answer);
        } else if (WholeTopicGroups.covers(command)) {
            groups.answer(sent, answer);
        } else if (command instanceof Command.Roll
                || command instanceof RecordCommand.DeleteCursor) {
            askAll(command, partitions, replies -> Reply.ok(), answer);
        } else if (command instanceof Command.Excess) {
            askAll(command, partitions, WholeTopics::totalExcess, answer);
        } else {
            answer.accept(Partition.refusal(command.verb(), sent.topic(), partitions.size()));
        }
    }

    /** Answers a long poll that has ended because its topic grew, without waiting any longer. */
    void answerGrown(Command.OnTopic sent, BooleanSupplier isConnected, Consumer<Reply> answer) {
        if (sent.unpinned() instanceof Command.Wait wait && wait.isAtSharedCursor()) {
            answer.accept(Reply.ok());
        } else {
            answer(sent, isConnected, answer);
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
            BooleanSupplier isConnected,
            Consumer<Reply> answer) {
        var inTurn = new ArrayList<>(partitions);
        Collections.rotate(inTurn, -readTurns.next(get.topic(), partitions.size()));
        new Take(get, inTurn.iterator(), isConnected, answer).rounds.request();
    }

    /** Replies with the first error, if there is one, and then asks no further partitions. */
    private void askAll(
            Command.OnTopic command,
            List<TopicMetadata> partitions,
            Function<List<Reply>, Reply> combine,
            Consumer<Reply> answer) {
        var replies = new ArrayList<Reply>();
        CompletionStage<Void> asked = CompletableFuture.completedStage(null);
        for (int from = 0; from < partitions.size(); from += IN_FLIGHT_MAX) {
            List<TopicMetadata> some =
                    partitions.subList(from, Math.min(partitions.size(), from + IN_FLIGHT_MAX));
            asked =
                    asked.thenCompose(earlier -> askTogether(command, some))
                            .thenAccept(replies::addAll);
        }
        var unused =
                asked.thenApply(all -> combine.apply(replies))
                        .exceptionally(Refusals::of)
                        .thenAccept(answer);
    }

    private CompletionStage<List<Reply>> askTogether(
            Command.OnTopic command, List<TopicMetadata> partitions) {
        List<CompletableFuture<Reply>> asked =
                partitions.stream().map(partition -> ask(command, partition, () -> true)).toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                .thenApply(
                        all -> asked.stream().map(reply -> unlessRefused(reply.join())).toList());
    }

    private static Reply unlessRefused(Reply reply) {
        if (reply instanceof Reply.Err err) {
            throw new RefusedException(err);
        }
        return reply;
    }

    private static Reply totalExcess(List<Reply> replies) {
        List<JsonObject> each =
                replies.stream().map(reply -> new JsonObject(((Reply.Json) reply).text())).toList();
        JsonObject total = each.get(0).copy();
        for (String field : EXCESS_SUMS) {
            total.put(field, each.stream().mapToLong(one -> one.getLong(field)).sum());
        }
        return new Reply.Json(total.encode());
    }

    private CompletableFuture<Reply> ask(
            Command.OnTopic command, TopicMetadata partition, BooleanSupplier isConnected) {
        var reply = new CompletableFuture<Reply>();
        router.ask(pinned(command, partition), false, isConnected, reply::complete);
        return reply;
    }

    private static Command.OnTopic pinned(Command.OnTopic command, TopicMetadata partition) {
        return new PinnedCommand(
                partition.id(), 0, CommandParser.withTopic(command, partition.name()));
    }

    /** One GET, GETB or GETM. Each round asks one partition. */
    private final class Take {
        private final Command.OnTopic get;
        private final Iterator<TopicMetadata> partitions;
        private final BooleanSupplier isConnected;
        private final Consumer<Reply> answer;
        private final SerialTask rounds = new SerialTask(this::askNext);

        Take(
                Command.OnTopic get,
                Iterator<TopicMetadata> partitions,
                BooleanSupplier isConnected,
                Consumer<Reply> answer) {
            this.get = get;
            this.partitions = partitions;
            this.isConnected = isConnected;
            this.answer = answer;
        }

        private CompletionStage<Void> askNext() {
            return ask(get, partitions.next(), isConnected)
                    .thenAccept(
                            reply -> {
                                if (reply instanceof Reply.Empty && partitions.hasNext()) {
                                    rounds.request();
                                } else {
                                    answer.accept(reply);
                                }
                            });
        }
    }
}
