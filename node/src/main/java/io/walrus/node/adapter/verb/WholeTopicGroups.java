package io.walrus.node.adapter.verb;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.InheritedGroups;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Requester;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.GroupReport;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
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
    private final Requester requester;

    WholeTopicGroups(Router router, MetadataService metadata, String user) {
        this.requester = Requester.chargedTo(user);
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
        switch (command) {
            case GroupCommand.State _ ->
                    answer.completeWith(
                            ReplyCodecs.GROUP,
                            askAll(sent, ReplyCodecs.GROUP)
                                    .thenApply(each -> GroupReport.total(sent.topic(), each)));
            case GroupCommand.Redrive _ ->
                    answer.completeWith(
                            ReplyCodecs.REDRIVEN,
                            askAll(sent, ReplyCodecs.REDRIVEN)
                                    .thenApply(counts -> counts.stream().reduce(0L, Long::sum)));
            case GroupCommand.Names _ ->
                    answer.completeWith(ReplyCodecs.NAMES, pin(sent).thenCompose(this::names));
            default ->
                    answer.completeWith(
                            ReplyCodecs.DONE,
                            askAll(sent, ReplyCodecs.VERBATIM).thenAccept(done -> {}));
        }
    }

    /** Returns the request for partition 0, after catching up with the metadata. */
    private CompletionStage<PinnedCommand> pin(Command.OnTopic sent) {
        return Refusals.caughtUp(metadata).thenApply(current -> pinNow(sent));
    }

    private PinnedCommand pinNow(Command.OnTopic sent) {
        List<TopicMetadata> partitions = metadata.view().partitionsOf(sent.topic());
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
    }

    /** Returns the results of the partitions that have the group, and fails if none has it. */
    private <T> CompletionStage<List<T>> askAll(Command.OnTopic sent, ReplyCodec<T> codec) {
        return pin(sent).thenCompose(pinned -> askPinned(pinned, codec));
    }

    /** Partition 0 may lack the group, unless the request names the group's id there. */
    private <T> CompletionStage<List<T>> askPinned(PinnedCommand pinned, ReplyCodec<T> codec) {
        CompletionStage<T> first = call(pinned, codec);
        return (pinned.groupId() == 0 ? ifExists(first) : first.thenApply(Optional::of))
                .thenCompose(own -> askOthers(pinned, codec, own))
                // If no partition has the group, the first call has failed, and its error applies.
                .thenCompose(
                        found ->
                                found.isEmpty()
                                        ? first.thenApply(List::of)
                                        : CompletableFuture.completedStage(found));
    }

    private <T> CompletionStage<List<T>> askOthers(
            PinnedCommand pinned, ReplyCodec<T> codec, Optional<T> first) {
        List<TopicMetadata> partitions = partitionsOf(pinned);
        Function<TopicMetadata, CompletionStage<Optional<T>>> ask =
                one -> ifExists(call(WholeTopics.pinned(pinned.request(), one), codec));
        return new ConcurrencyLimit(WholeTopics.IN_FLIGHT_MAX)
                .each(partitions.subList(1, partitions.size()), ask)
                .thenApply(others -> Stream.concat(Stream.of(first), others.stream()))
                .thenApply(all -> all.flatMap(Optional::stream).toList());
    }

    private <T> CompletionStage<T> call(Command.OnTopic command, ReplyCodec<T> codec) {
        return router.call(new PeerCall<>(command, codec), requester);
    }

    private static <T> CompletionStage<Optional<T>> ifExists(CompletionStage<T> call) {
        return call.thenApply(Optional::of)
                .exceptionallyCompose(
                        failure ->
                                isNoGroup(failure)
                                        ? CompletableFuture.completedStage(Optional.empty())
                                        : CompletableFuture.failedStage(failure));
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
        Predicate<TopicMetadata> hasGroup =
                partition ->
                        view.topic(new GroupTopic(partition.id(), set.group()).name()).isPresent()
                                || InheritedGroups.includes(view, partition, set.group());
        boolean exists = partitions.stream().allMatch(hasGroup);
        if (!exists && (set.segment() != 1 || set.offset() != 0)) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "topic %s has %s partitions, so a new group of the whole topic must start at 1:0, got %s:%s; to start elsewhere, create the group in each partition, beginning with %s@0"
                            .formatted(
                                    set.topic(),
                                    partitions.size(),
                                    set.segment(),
                                    set.offset(),
                                    set.topic()));
        }
    }

    private CompletionStage<List<String>> names(PinnedCommand first) {
        return call(first, ReplyCodecs.NAMES).thenApply(own -> namesIn(partitionsOf(first)));
    }

    private List<String> namesIn(List<TopicMetadata> partitions) {
        ClusterMetadata view = metadata.view();
        return partitions.stream()
                .flatMap(partition -> GroupTopic.namesIn(view, partition.id()))
                .distinct()
                .sorted()
                .toList();
    }
}
