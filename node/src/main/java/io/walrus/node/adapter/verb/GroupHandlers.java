package io.walrus.node.adapter.verb;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.routed.RoutedGroups;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Answers the verbs of work-queue groups. */
public final class GroupHandlers implements VerbTable.Feature {

    private final MetadataService metadata;
    private final Groups groups;
    private final RoutedGroups routed;
    private final Waiters waiters;
    private final Watches watches;
    private final LongTakes waiting;

    public GroupHandlers(
            MetadataService metadata,
            Groups groups,
            RoutedGroups routed,
            Waiters waiters,
            Watches watches,
            RequestHandlers handlers,
            LongSupplier clockNanos) {
        this.metadata = metadata;
        this.groups = groups;
        this.routed = routed;
        this.waiters = waiters;
        this.watches = watches;
        LongTakes.Coordinator atOnce =
                (take, request, answer) ->
                        handlers.run(request.atOnce(take, answer, clockNanos.getAsLong()));
        this.waiting = new LongTakes(atOnce, this::watchCoordinator, waiters, clockNanos);
    }

    /** Has the number of waiting workers watched. */
    public GroupHandlers watchedBy(Limits limits) {
        limits.watch(Limit.WAITING_TAKES, waiting::usedRatio);
        return this;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.reads(
                GroupCommand.Take.class,
                (topic, it, call) -> take(topic, it, it, call),
                GroupCommand.Take::maxBytes,
                GroupHandlers::limited);
        verbs.reads(
                GroupCommand.TakeRecords.class,
                (topic, it, call) -> take(topic, it, it.take(), call),
                it -> it.take().maxBytes(),
                (it, bytes) -> new GroupCommand.TakeRecords(limited(it.take(), bytes)));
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

    /** Answers TAKE and TAKER. One that waits for entries does so on its client's node. */
    private void take(
            TopicMetadata topic, GroupCommand command, GroupCommand.Take take, Call<Reply> call) {
        if (take.waitMillis() > 0 && !call.isForwarded()) {
            waiting.add(take, call.request());
        } else {
            ask(topic, command, call);
        }
    }

    /** Wakes waiting TAKEs, since an ACK may unblock entries. */
    private void settle(TopicMetadata topic, GroupCommand command, Call<Reply> call) {
        String state = new GroupTopic(topic.id(), command.group()).name();
        ask(topic, command, call.andThen(() -> waiters.signal(Waiters.Event.WORK, state)));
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

    private boolean watchCoordinator(String state) {
        Optional<TopicMetadata> known = metadata.view().topic(state);
        known.ifPresent(topic -> watches.watchGroup(topic.lastSegment().leaderNode(), state));
        return known.isPresent();
    }

    private static GroupCommand.Take limited(GroupCommand.Take take, int bytes) {
        return new GroupCommand.Take(
                take.topic(),
                take.group(),
                take.maxEntries(),
                bytes,
                take.holdMillis(),
                take.waitMillis());
    }
}
