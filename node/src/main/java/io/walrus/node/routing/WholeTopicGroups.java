package io.walrus.node.routing;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.group.InheritedGroups;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Answers requests about the group of a whole topic, which is one group of that name in each
 * partition. A request that fails may have reached some partitions, and is safe to repeat. Any
 * thread; nothing blocks.
 *
 * <p>Partition 0 is always first, because partitions that are added during the request inherit its
 * groups ({@link io.walrus.node.group.InheritedGroups}). The others are listed afterwards.
 */
public final class WholeTopicGroups {

    /** The number of partitions that one request asks at a time. */
    private static final int IN_FLIGHT_MAX = 32;

    /** The fields of GROUP that add up. */
    private static final List<String> SUMS =
            List.of(
                    "waiting",
                    "blocked",
                    "delayed",
                    "taken",
                    "overdue",
                    "redelivered",
                    "dead_letters",
                    "missed");

    private final Router router;
    private final MetadataService metadata;

    public WholeTopicGroups(Router router, MetadataService metadata) {
        this.router = router;
        this.metadata = metadata;
    }

    /** Returns whether {@link #answer} accepts this request, which must have no prefix. */
    public static boolean covers(Command command) {
        return command instanceof GroupCommand.OfSettings
                || command instanceof GroupCommand.Delete
                || command instanceof GroupCommand.State
                || command instanceof GroupCommand.Names
                || command instanceof GroupCommand.Redrive;
    }

    /**
     * Answers a request for all partitions of its topic.
     *
     * @param sent may be pinned to the ids of the topic and the group in partition 0
     */
    public void answer(Command.OnTopic sent, Consumer<Reply> answer) {
        var unused =
                metadata.catchUp()
                        .thenCompose(
                                isUpToDate ->
                                        isUpToDate
                                                ? answer(sent)
                                                : CompletableFuture.completedStage(
                                                        Refusals.unreachable()))
                        .exceptionally(Refusals::of)
                        .thenAccept(answer);
    }

    private CompletionStage<Reply> answer(Command.OnTopic sent) {
        List<TopicMetadata> partitions = metadata.view().partitionsOf(sent.topic());
        if (partitions.isEmpty()) {
            throw new RefusedException(Reply.Err.unknownTopic(sent.topic()));
        }
        if (sent.unpinned() instanceof GroupCommand.OfSettings set) {
            checkStart(set.settings(), partitions);
        }
        long topicId = partitions.get(0).id();
        PinnedCommand pinned =
                sent instanceof PinnedCommand given
                        ? new PinnedCommand(
                                given.topicId() == 0 ? topicId : given.topicId(),
                                given.groupId(),
                                given.request())
                        : new PinnedCommand(topicId, 0, sent);
        return ask(pinned)
                .thenCompose(
                        first -> {
                            if (first instanceof Reply.Err err
                                    && (err.code() != ErrorCode.NO_GROUP
                                            || pinned.groupId() != 0)) {
                                throw new RefusedException(err);
                            }
                            List<TopicMetadata> now = metadata.view().partitionsOf(sent.topic());
                            if (now.isEmpty() || now.get(0).id() != topicId) {
                                throw new RefusedException(Reply.Err.unknownTopic(sent.topic()));
                            }
                            return pinned.request() instanceof GroupCommand command
                                    ? askEach(command, now.subList(1, now.size()))
                                            .thenApply(others -> combine(command, first, others))
                                    : CompletableFuture.completedStage(names(now));
                        });
    }

    /** Apart from the beginning, a place means something different in each partition. */
    private void checkStart(GroupCommand.Set set, List<TopicMetadata> partitions) {
        ClusterMetadata view = metadata.view();
        boolean exists =
                partitions.stream()
                        .allMatch(
                                partition ->
                                        view.topic(
                                                                new GroupTopic(
                                                                                partition.id(),
                                                                                set.group())
                                                                        .name())
                                                        .isPresent()
                                                || InheritedGroups.includes(
                                                        view, partition, set.group()));
        if (!exists && (set.segment() != 1 || set.offset() != 0)) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "topic %s has %d partitions, so a new group of the whole topic must start at 1:0, got %d:%d; to start elsewhere, create the group in each partition, beginning with %s@0"
                            .formatted(
                                    set.topic(),
                                    partitions.size(),
                                    set.segment(),
                                    set.offset(),
                                    set.topic()));
        }
    }

    /** Fails at the first error other than a missing group, and then asks no further partitions. */
    private CompletionStage<List<Reply>> askEach(
            GroupCommand command, List<TopicMetadata> partitions) {
        var limit = new ConcurrencyLimit(IN_FLIGHT_MAX);
        var all = new CompletableFuture<List<Reply>>();
        var replies = new ArrayList<CompletableFuture<Reply>>();
        for (TopicMetadata partition : partitions) {
            var pinned =
                    new PinnedCommand(
                            partition.id(), 0, CommandParser.withTopic(command, partition.name()));
            replies.add(
                    limit.run(
                                    () ->
                                            all.isDone()
                                                    ? CompletableFuture.completedStage(
                                                            Reply.empty())
                                                    : ask(pinned)
                                                            .thenApply(
                                                                    reply -> {
                                                                        if (reply
                                                                                        instanceof
                                                                                        Reply.Err
                                                                                                err
                                                                                && err.code()
                                                                                        != ErrorCode
                                                                                                .NO_GROUP) {
                                                                            all
                                                                                    .completeExceptionally(
                                                                                            new RefusedException(
                                                                                                    err));
                                                                        }
                                                                        return reply;
                                                                    }))
                            .toCompletableFuture());
        }
        var unused =
                CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                        .whenComplete(
                                (done, failure) -> {
                                    if (failure == null) {
                                        all.complete(
                                                replies.stream()
                                                        .map(CompletableFuture::join)
                                                        .toList());
                                    } else {
                                        all.completeExceptionally(failure);
                                    }
                                });
        return all;
    }

    private CompletionStage<Reply> ask(Command.OnTopic request) {
        var reply = new CompletableFuture<Reply>();
        router.ask(request, false, () -> true, reply::complete);
        return reply;
    }

    /** Combines the replies of the partitions that have the group. */
    private static Reply combine(GroupCommand command, Reply first, List<Reply> others) {
        List<Reply> found =
                Stream.concat(Stream.of(first), others.stream())
                        .filter(reply -> !(reply instanceof Reply.Err))
                        .toList();
        if (found.isEmpty()) {
            return first;
        }
        if (!(found.get(0) instanceof Reply.Json)) {
            return Reply.ok();
        }
        List<JsonObject> objects =
                found.stream().map(reply -> new JsonObject(((Reply.Json) reply).text())).toList();
        JsonObject combined =
                command instanceof GroupCommand.State
                        ? state(command.topic(), objects)
                        : new JsonObject().put("returned", sum(objects, "returned"));
        return new Reply.Json(combined.encode());
    }

    private static JsonObject state(String topic, List<JsonObject> states) {
        JsonObject whole = states.get(0).copy();
        SUMS.forEach(field -> whole.put(field, sum(states, field)));
        for (String field : List.of("last_take_millis", "last_ack_millis")) {
            states.stream()
                    .filter(state -> state.containsKey(field))
                    .mapToLong(state -> state.getLong(field))
                    .min()
                    .ifPresent(millis -> whole.put(field, millis));
        }
        whole.remove("start_segment");
        whole.remove("start_offset");
        long oldest =
                states.stream().mapToLong(state -> state.getLong("oldest_millis")).max().orElse(0);
        return whole.put("topic", topic)
                .put("partitions", states.size())
                .put("oldest_millis", oldest)
                .put("segment", 0)
                .put("offset", 0);
    }

    private static long sum(List<JsonObject> objects, String field) {
        return objects.stream().mapToLong(object -> object.getLong(field)).sum();
    }

    private Reply names(List<TopicMetadata> partitions) {
        ClusterMetadata view = metadata.view();
        List<String> names =
                partitions.stream()
                        .flatMap(partition -> GroupTopic.namesIn(view, partition.id()))
                        .distinct()
                        .sorted()
                        .toList();
        return new Reply.Json(new JsonArray(names).encode());
    }
}
