package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.operation.routed.RoutedGroups;
import io.walrus.node.operation.routed.RoutedQueues;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.Requester;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Answers the verbs of work-queue groups. */
public final class GroupHandlers implements VerbTable.Feature {

    private final Groups groups;
    private final RoutedGroups routed;
    private final RoutedQueues queues;
    private final Router router;
    private final DataPlane plane;
    private final MetadataService metadata;
    private final LongSupplier clockNanos;

    public GroupHandlers(
            Groups groups,
            RoutedGroups routed,
            RoutedQueues queues,
            Router router,
            DataPlane plane,
            MetadataService metadata,
            LongSupplier clockNanos) {
        this.groups = groups;
        this.routed = routed;
        this.queues = queues;
        this.router = router;
        this.plane = plane;
        this.metadata = metadata;
        this.clockNanos = clockNanos;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.reads(
                GroupCommand.Take.class,
                (topic, it, call) -> take(topic, it, it, call),
                GroupCommand.Take::maxBytes,
                PeerCalls::limited);
        verbs.reads(
                GroupCommand.OfRecords.class,
                (topic, it, call) -> take(topic, it, it.take(), call),
                it -> it.take().maxBytes(),
                PeerCalls::limited);
        verbs.reads(
                GroupCommand.TakeAny.class,
                GroupHandlers::refuseSinglePartition,
                it -> it.take().maxBytes(),
                (it, bytes) ->
                        new GroupCommand.TakeAny(PeerCalls.limited(it.take(), bytes), it.first()));
        verbs.routed(GroupCommand.Acknowledge.class, this::settle);
        verbs.routed(GroupCommand.AcknowledgeInTransaction.class, this::settle);
        verbs.routed(GroupCommand.GiveBack.class, this::settle);
        verbs.routed(GroupCommand.Extend.class, this::ask);
        verbs.routed(GroupCommand.Move.class, this::move);
        verbs.routed(GroupCommand.OfSettings.class, this::set);
        verbs.routed(GroupCommand.Redrive.class, ReplyCodecs.REDRIVEN, this::redrive);
        verbs.routed(
                GroupCommand.State.class,
                ReplyCodecs.GROUP,
                (topic, it, call) -> routed.status(topic, it.group(), call));
        verbs.routed(
                GroupCommand.Delete.class,
                ReplyCodecs.DONE,
                (topic, it, call) -> routed.delete(topic, it.group(), call));
        verbs.onAnyNode(
                GroupCommand.Names.class, ReplyCodecs.NAMES, (topic, it) -> routed.names(topic));
    }

    /** Answers TAKE, TAKER and TAKEZ. One that waits for entries does so on its client's node. */
    private void take(
            TopicMetadata topic, GroupCommand command, GroupCommand.Take take, Call<Reply> call) {
        if (take.waitMillis() > 0 && !call.isForwarded()) {
            GroupCommand once =
                    command instanceof GroupCommand.TakeRecords
                            ? new GroupCommand.TakeRecords(take.withoutWaiting())
                            : take.withoutWaiting();
            queues.waitInLine(
                    topic,
                    take.group(),
                    call.as(PeerCalls.TAKEN),
                    () -> attempt(once, call.request()));
        } else {
            ask(topic, command, call);
        }
    }

    private static void refuseSinglePartition(
            TopicMetadata topic, GroupCommand.TakeAny any, Call<Reply> call) {
        call.refuse(
                ErrorCode.BAD_REQUEST,
                "TAKEANY must name a topic with several partitions, got %s; use TAKER for a single partition"
                        .formatted(any.topic()));
    }

    /**
     * Answers a TAKEANY. It starts again when the topic grows, since it would miss the entries of
     * new partitions.
     */
    CompletionStage<List<Buffer>> takeAny(GroupCommand.TakeAny any, Requester requester) {
        GroupCommand.Take take = any.take();
        var partitions = new ArrayList<>(metadata.view().partitionsOf(take.topic()));
        if (partitions.isEmpty()) {
            return Refusals.failed(Reply.Err.unknownTopic(take.topic()));
        }
        if (take.waitMillis() > 0 && !queues.hasRoomToWaitIn(partitions.size())) {
            return Refusals.failed(
                    ErrorCode.BUSY,
                    "this node has too many waiting workers for one in %d partitions; use TAKER in each of them"
                            .formatted(partitions.size()));
        }
        Collections.rotate(partitions, -(any.first() % partitions.size()));
        long startNanos = clockNanos.getAsLong();
        BooleanSupplier hasGrown =
                () ->
                        metadata.view()
                                .topic(take.topic())
                                .filter(now -> now.partitions() > partitions.size())
                                .isPresent();
        var untilGrown =
                Requester.of(
                        () -> requester.isConnected() && !hasGrown.getAsBoolean(),
                        requester::chargedUser,
                        requester::awaitStore);
        return new WholeTopicTake(plane, metadata, take, partitions, untilGrown)
                .start()
                .thenCompose(
                        reply ->
                                reply.isEmpty() && hasGrown.getAsBoolean()
                                        ? takeAny(restOf(any, startNanos), requester)
                                        : CompletableFuture.completedStage(reply));
    }

    private GroupCommand.TakeAny restOf(GroupCommand.TakeAny any, long startNanos) {
        GroupCommand.Take take = any.take();
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong() - startNanos);
        int millisLeft = (int) Math.max(0, take.waitMillis() - waitedMillis);
        return new GroupCommand.TakeAny(
                new GroupCommand.Take(
                        take.topic(),
                        take.group(),
                        take.maxEntries(),
                        take.maxBytes(),
                        take.holdMillis(),
                        millisLeft),
                any.first());
    }

    private CompletionStage<List<Buffer>> attempt(GroupCommand take, RoutedRequest request) {
        var entries = new CompletableFuture<List<Buffer>>();
        router.attempt(
                request.atOnce(take, Answer.to(entries, PeerCalls.TAKEN), clockNanos.getAsLong()));
        return entries;
    }

    private void settle(TopicMetadata topic, GroupCommand command, Call<Reply> call) {
        ask(topic, command, call.andThen(() -> queues.wakeWorkers(topic.id(), command.group())));
    }

    private void ask(TopicMetadata topic, GroupCommand command, Call<Reply> call) {
        routed.onCoordinator(topic, command.group(), call, stepOf(topic, command, call));
    }

    private void move(TopicMetadata topic, GroupCommand.Move move, Call<Reply> call) {
        var place = new CursorPosition(move.segment(), move.offset());
        routed.move(topic, move.group(), place, call, stepOf(topic, move, call));
    }

    private void set(TopicMetadata topic, GroupCommand.OfSettings set, Call<Reply> call) {
        String letters = set.settings().deadLetters();
        if (letters.equals(topic.topicName())
                || !Partition.of(letters).topic().equals(letters)
                || TopicKind.of(letters).isInternal()) {
            call.refuse(
                    ErrorCode.BAD_REQUEST,
                    "the dead-letter topic must not be the source topic, a single partition or an internal topic, got "
                            + letters);
            return;
        }
        Groups.refusalOfStart(set.settings().offset())
                .ifPresentOrElse(
                        call::refuse,
                        () -> routed.configure(topic, set.group(), call, stepOf(topic, set, call)));
    }

    private void redrive(TopicMetadata topic, GroupCommand.Redrive redrive, Call<Long> call) {
        routed.onCoordinator(
                topic,
                redrive.group(),
                call,
                own -> groups.redrive(own, topic).thenApply(Integer::longValue));
    }

    private RoutedGroups.Step<Reply> stepOf(
            TopicMetadata topic, GroupCommand command, Call<Reply> call) {
        return own ->
                GroupRequests.answer(
                        groups, own, topic, command, () -> !call.request().isAbandoned());
    }
}
