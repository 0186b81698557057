package io.walrus.node.adapter.verb;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.GroupStatus;
import io.walrus.node.operation.group.InheritedGroups;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Answers requests about the group of a whole topic, which is one group of that name in each
 * partition. A request that fails may have reached some partitions, and is safe to repeat. Any
 * thread; nothing blocks.
 *
 * <p>Partition 0 is always first, because partitions that are added during the request inherit its
 * groups ({@link io.walrus.node.operation.group.InheritedGroups}). The others are listed
 * afterwards.
 */
final class WholeTopicGroups {

    private final Router router;
    private final MetadataService metadata;

    WholeTopicGroups(Router router, MetadataService metadata) {
        this.router = router;
        this.metadata = metadata;
    }

    /** Returns whether {@link #answer} accepts this request, which must have no prefix. */
    static boolean covers(Command command) {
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
    void answer(Command.OnTopic sent, Consumer<Reply> replies) {
        Answer answer = Answer.of(replies);
        Command command = sent.unpinned();
        if (command instanceof GroupCommand.State) {
            answer.completeWith(
                    ReplyCodecs.GROUP,
                    askAll(sent, ReplyCodecs.GROUP)
                            .map(each -> GroupStatus.total(sent.topic(), each)));
        } else if (command instanceof GroupCommand.Redrive) {
            answer.completeWith(
                    ReplyCodecs.REDRIVEN,
                    askAll(sent, ReplyCodecs.REDRIVEN)
                            .map(counts -> counts.stream().reduce(0L, Long::sum)));
        } else if (command instanceof GroupCommand.Names) {
            answer.completeWith(
                    ReplyCodecs.NAMES,
                    pin(sent)
                            .compose(
                                    first ->
                                            Future.fromCompletionStage(
                                                            router.call(first, ReplyCodecs.NAMES))
                                                    .map(own -> names(partitionsOf(first)))));
        } else {
            answer.completeWith(ReplyCodecs.DONE, askAll(sent, ReplyCodecs.VERBATIM).mapEmpty());
        }
    }

    /** Returns the request for partition 0, after catching up with the metadata. */
    private Future<PinnedCommand> pin(Command.OnTopic sent) {
        return Future.fromCompletionStage(Refusals.caughtUp(metadata))
                .map(
                        current -> {
                            List<TopicMetadata> partitions =
                                    metadata.view().partitionsOf(sent.topic());
                            if (partitions.isEmpty()) {
                                throw new RefusedException(Reply.Err.unknownTopic(sent.topic()));
                            }
                            if (sent.unpinned() instanceof GroupCommand.OfSettings set) {
                                checkStart(set.settings(), partitions);
                            }
                            long topicId = partitions.get(0).id();
                            return sent instanceof PinnedCommand given
                                    ? new PinnedCommand(
                                            given.topicId() == 0 ? topicId : given.topicId(),
                                            given.groupId(),
                                            given.request())
                                    : new PinnedCommand(topicId, 0, sent);
                        });
    }

    /** Returns the results of the partitions that have the group, and fails if none has it. */
    private <T> Future<List<T>> askAll(Command.OnTopic sent, ReplyCodec<T> codec) {
        return pin(sent)
                .compose(
                        pinned ->
                                Future.fromCompletionStage(router.call(pinned, codec))
                                        .transform(first -> askOthers(pinned, codec, first)));
    }

    /** Partition 0 may lack the group, unless the request names the group's id there. */
    private <T> Future<List<T>> askOthers(
            PinnedCommand pinned, ReplyCodec<T> codec, AsyncResult<T> first) {
        if (first.failed() && (pinned.groupId() != 0 || !isNoGroup(first.cause()))) {
            return Future.failedFuture(first.cause());
        }
        List<TopicMetadata> partitions = partitionsOf(pinned);
        return Future.fromCompletionStage(
                        new ConcurrencyLimit(WholeTopics.IN_FLIGHT_MAX)
                                .each(
                                        partitions.subList(1, partitions.size()),
                                        partition ->
                                                askOne(
                                                                WholeTopics.pinned(
                                                                        pinned.request(),
                                                                        partition),
                                                                codec)
                                                        .toCompletionStage()))
                .compose(others -> combine(first, others));
    }

    private <T> Future<Optional<T>> askOne(Command.OnTopic command, ReplyCodec<T> codec) {
        return Future.fromCompletionStage(router.call(command, codec))
                .map(Optional::of)
                .recover(
                        failure ->
                                isNoGroup(failure)
                                        ? Future.succeededFuture(Optional.empty())
                                        : Future.failedFuture(failure));
    }

    private static <T> Future<List<T>> combine(AsyncResult<T> first, List<Optional<T>> others) {
        List<T> found =
                Stream.concat(
                                Stream.ofNullable(first.result()),
                                others.stream().flatMap(Optional::stream))
                        .toList();
        return found.isEmpty() ? Future.failedFuture(first.cause()) : Future.succeededFuture(found);
    }

    private static boolean isNoGroup(Throwable failure) {
        return Refusals.from(failure).code() == ErrorCode.NO_GROUP;
    }

    private List<TopicMetadata> partitionsOf(PinnedCommand first) {
        List<TopicMetadata> partitions = metadata.view().partitionsOf(first.topic());
        if (partitions.isEmpty() || partitions.get(0).id() != first.topicId()) {
            throw new RefusedException(Reply.Err.unknownTopic(first.topic()));
        }
        return partitions;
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

    private List<String> names(List<TopicMetadata> partitions) {
        ClusterMetadata view = metadata.view();
        return partitions.stream()
                .flatMap(partition -> GroupTopic.namesIn(view, partition.id()))
                .distinct()
                .sorted()
                .toList();
    }
}
