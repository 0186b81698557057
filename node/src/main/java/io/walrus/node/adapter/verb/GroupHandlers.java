package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.Takes;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.operation.routed.RoutedGroups;
import io.walrus.node.operation.routed.RoutedQueues;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.Router;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/** Answers the verbs of work-queue groups. */
public final class GroupHandlers implements VerbTable.Feature {

    private final Groups groups;
    private final RoutedGroups routed;
    private final RoutedQueues queues;
    private final Router router;

    private final LongSupplier clockNanos;

    public GroupHandlers(
            Groups groups,
            RoutedGroups routed,
            RoutedQueues queues,
            Router router,
            LongSupplier clockNanos) {
        this.groups = groups;
        this.routed = routed;
        this.queues = queues;
        this.router = router;

        this.clockNanos = clockNanos;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.reads(
                GroupCommand.Take.class,
                (topic, it, call) -> take(topic, it, it, call),
                GroupCommand.Take::maxBytes,
                Takes::withBytes);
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
                        new GroupCommand.TakeAny(Takes.withBytes(it.take(), bytes), it.first()));
        verbs.routed(GroupCommand.Acknowledge.class, this::settle);
        verbs.routed(GroupCommand.AcknowledgeInTransaction.class, this::settle);
        verbs.routed(GroupCommand.GiveBack.class, this::settle);
        verbs.routed(GroupCommand.Excuse.class, this::settle);
        verbs.routed(GroupCommand.Reject.class, this::settle);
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
