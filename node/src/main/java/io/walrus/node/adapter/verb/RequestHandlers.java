package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.append.PartitionTransactions;
import io.walrus.node.operation.backup.BackupPauses;
import io.walrus.node.operation.backup.BackupReads;
import io.walrus.node.operation.backup.Restores;
import io.walrus.node.operation.cursor.CursorBounds;
import io.walrus.node.operation.cursor.CursorSkip;
import io.walrus.node.operation.cursor.Delegations;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.kafkagroup.CommittedOffsets;
import io.walrus.node.operation.read.EntryCounter;
import io.walrus.node.operation.read.SegmentReader;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.operation.transaction.TransactionLinks;
import io.walrus.node.operation.wait.Waiters;
import io.walrus.node.operation.wait.Watches;
import io.walrus.node.plane.Consequences;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.peer.PeerLinks;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.replica.ReplicaRequests;
import io.walrus.node.segment.retention.RetentionMonitor;
import io.walrus.node.segment.retention.TopicSizes;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TimestampCommand;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.UsageCommand;
import io.walrus.protocol.Verb;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Calls the handler of each kind of request other than appends. A request that no node can answer
 * now is retried when the metadata changes, up to its deadline. Any thread; nothing blocks.
 */
public final class RequestHandlers {

    /** Handles requests of one kind for a topic that exists. */
    @FunctionalInterface
    private interface Step<C extends Command.OnTopic> {
        void take(TopicMetadata topic, C command, RoutedRequest request);
    }

    private final MetadataService metadata;
    private final TopicChanges changes;
    private final RequestForwarder forwarder;
    private final Rollover rollover;
    private final LongTakes longTakes;
    private final LongPolls longPolls;
    private final Waiters waiters;
    private final Watches watches;
    private final ReplyMemory replyMemory;
    private final Restores restores;
    private final NamedCursors named;
    private final TransactionHandlers transactions;
    private final Map<Class<?>, Step<Command.OnTopic>> steps = new HashMap<>();

    public RequestHandlers(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            SegmentReader reads,
            EntryCounter counter,
            SharedCursors cursors,
            Delegations delegations,
            Rollover rollover,
            TopicChanges changes,
            Waiters waiters,
            LongPolls longPolls,
            Watches watches,
            Groups groups,
            CommittedOffsets committedOffsets,
            ReplicaRequests replicas,
            TopicSizes sizes,
            RetentionMonitor retention,
            Previews previews,
            BackupPauses pauses,
            PartitionTransactions partitions,
            TransactionHandlers transactions,
            ReplyMemory replyMemory,
            LongSupplier clockNanos) {
        this.replyMemory = replyMemory;
        this.transactions = transactions;
        this.metadata = metadata;
        this.changes = changes;
        this.longPolls = longPolls;
        this.waiters = waiters;
        this.watches = watches;
        this.rollover = rollover;
        this.restores =
                new Restores(self, metadata, store, peers, changes::liveNodes, changes.topicsMax());
        this.forwarder =
                new RequestForwarder(self, metadata, peers, waiters, this::run, clockNanos);

        var places = new ReadHandlers(forwarder, metadata, store.reads(), reads, transactions);
        on(Command.Fetch.class, places::fetch);
        on(Command.Read.class, places::read);
        on(Command.ReadTimed.class, places::readTimed);
        on(Command.Find.class, places::find);
        on(Command.PlaceAt.class, places::placeAt);
        on(Command.PlaceIn.class, places::placeIn);
        on(TimestampCommand.class, new TimestampHandler(store.reads(), reads)::lookUp);
        on(RecordCommand.Read.class, places::readRecords);
        on(PlacedRead.class, places::readPlaced);
        on(TransactionCommand.ReadPast.class, places::readPast);
        on(GenerationCommand.Read.class, places::readGeneration);

        var offsets = new OffsetHandlers(forwarder, metadata, reads, counter);
        on(RecordCommand.Count.class, offsets::count);
        on(RecordCommand.Locate.class, offsets::locate);
        on(RecordCommand.OffsetOf.class, offsets::offsetOf);
        on(RecordCommand.Offsets.class, offsets::offsets);

        var bounds = new CursorBounds(reads::endOf);
        this.named = new NamedCursors(metadata, bounds, delegations);
        var backups =
                new BackupHandlers(
                        forwarder,
                        new BackupReads(metadata, reads, cursors, named, store.reads(), partitions),
                        pauses);
        on(BackupCommand.Snapshot.class, backups::snapshot);
        on(BackupCommand.SnapshotExtended.class, backups::snapshot);
        on(BackupCommand.Pause.class, backups::pause);
        on(BackupCommand.OwnedPause.class, backups::pauseOwned);
        on(BackupCommand.Dump.class, backups::dump);
        on(BackupCommand.DumpCompacted.class, backups::dumpCompacted);
        on(BackupCommand.Digest.class, backups::digest);
        var commits = new CommitHandlers(forwarder, metadata, committedOffsets, this::run);
        on(KafkaCommand.KafkaConfigs.class, commits::configs);
        on(RecordCommand.Commits.class, commits::commits);
        on(KafkaCommand.KafkaReaders.class, commits::readers);
        on(RecordCommand.KafkaGroups.class, commits::groups);
        on(KafkaCommand.KafkaGroup.class, commits::group);

        var shared =
                new SharedCursorHandlers(
                        forwarder, cursors, new CursorSkip(metadata, cursors, reads, bounds));
        on(Command.Get.class, shared::get);
        on(Command.GetBatch.class, shared::getBatch);
        on(Command.GetCounted.class, shared::getCounted);
        on(Command.Peek.class, shared::peek);
        on(RecordCommand.Get.class, shared::getRecords);
        on(Command.Skip.class, shared::skip);
        on(RecordCommand.SharedCursor.class, shared::position);
        on(Command.Wait.class, (topic, wait, request) -> longPolls.add(topic, wait, request));

        on(
                RecordCommand.WaitAny.class,
                (topic, it, request) -> request.answer().accept(LongPolls.refusal(it)));

        onAnyNode(Command.Cursor.class, ReplyCodecs.VERBATIM, named::position);
        onAnyNode(Command.Cursors.class, ReplyCodecs.VERBATIM, (topic, it) -> named.all(topic));
        onAnyNode(Command.Commit.class, ReplyCodecs.VERBATIM, named::commit);
        onAnyNode(Command.Seek.class, ReplyCodecs.VERBATIM, named::seek);
        onAnyNode(RecordCommand.DeleteCursor.class, ReplyCodecs.DONE, named::delete);
        onLeader(RecordCommand.CursorCall.class, ReplyCodecs.VERBATIM, delegations::answer);

        var topics = new TopicHandlers(forwarder, metadata, store, rollover, changes, clockNanos);
        on(RecordCommand.Partitions.class, (topic, it, request) -> setPartitions(it, request));
        on(Command.Roll.class, topics::roll);
        on(Command.Reads.class, topics::setReads);
        on(ConfigCommand.class, topics::configure);
        on(Command.Delete.class, topics::delete);
        on(Command.Replicas.class, topics::setReplicas);

        var keeping = new RetentionHandlers(forwarder, metadata, changes, retention, offsets);
        on(RecordCommand.Trim.class, keeping::trim);
        on(Command.Keep.class, keeping::keep);
        on(Command.Excess.class, keeping::excess);
        onAnyNode(
                PreviewCommand.class,
                Consequences.CODEC,
                (topic, it) -> Future.fromCompletionStage(previews.answer(topic, it)));
        on(Command.Sizes.class, (topic, it, request) -> sizes.answer(topic, plain(request)));
        on(
                UsageCommand.class,
                (topic, it, request) ->
                        forwarder.complete(
                                request,
                                ReplyCodecs.USAGE,
                                Future.fromCompletionStage(sizes.usage(topic))));
        var workers = new GroupHandlers(forwarder, metadata, changes, groups, bounds);
        this.longTakes =
                new LongTakes(
                        (take, request, answer) ->
                                run(request.atOnce(take, answer, clockNanos.getAsLong())),
                        this::watchCoordinator,
                        waiters,
                        clockNanos);
        on(
                GroupCommand.Take.class,
                (topic, it, request) -> workers.take(longTakes, topic, it, request));
        on(
                GroupCommand.TakeRecords.class,
                (topic, it, request) -> workers.take(longTakes, topic, it, request));
        on(
                GroupCommand.Acknowledge.class,
                (topic, it, request) -> settle(workers, topic, it, request));
        on(
                GroupCommand.AcknowledgeInTransaction.class,
                (topic, it, request) -> settle(workers, topic, it, request));
        on(
                GroupCommand.GiveBack.class,
                (topic, it, request) -> settle(workers, topic, it, request));
        on(GroupCommand.Extend.class, workers::ask);
        on(GroupCommand.State.class, workers::ask);
        on(GroupCommand.Redrive.class, workers::ask);
        on(GroupCommand.Move.class, workers::move);
        on(GroupCommand.Set.class, workers::set);
        on(GroupCommand.SetByKey.class, workers::set);
        on(GroupCommand.Delete.class, workers::delete);
        on(GroupCommand.Names.class, workers::names);

        on(
                Command.Store.class,
                (topic, it, request) -> {
                    replicas.store(topic, it, plain(request));
                    if (waiters.isAwaited(Waiters.Event.WORK, it.topic())) {
                        watches.watch(
                                topic.lastSegment().leaderNode(),
                                it.topic(),
                                it.segment(),
                                it.offset());
                    }
                });
        on(
                Command.StoreCursor.class,
                (topic, it, request) -> replicas.moveCursor(topic, it, plain(request)));
        on(Command.Fence.class, (topic, it, request) -> replicas.fence(topic, it, plain(request)));
        on(Command.Copy.class, (topic, it, request) -> replicas.copy(topic, it, plain(request)));
        on(
                GenerationCommand.Copy.class,
                (topic, it, request) -> replicas.generation(topic, it, plain(request)));
        on(
                GenerationCommand.Blocks.class,
                (topic, it, request) -> replicas.generation(topic, it, plain(request)));
        on(Command.Raw.class, (topic, it, request) -> replicas.raw(topic, it, plain(request)));
        on(
                RecordCommand.Producers.class,
                (topic, it, request) -> replicas.producers(topic, it, plain(request)));
        onTransactions();
        requireAllHandled();
    }

    private void onTransactions() {
        on(
                TransactionCommand.CommitCursor.class,
                (topic, it, request) ->
                        forwarder.complete(
                                request,
                                ReplyCodecs.DONE,
                                Future.fromCompletionStage(
                                        transactions.commitCursor(named, topic, it))));
        on(
                TransactionCommand.Unfinished.class,
                (topic, it, request) ->
                        forwarder.answer(
                                request, transactions.unfinished(topic, it), reply -> reply));
        onLeader(
                TransactionCommand.Status.class,
                TransactionLinks.STATUS,
                (topic, it) -> Future.fromCompletionStage(transactions.status(topic)));
        onLeader(
                TransactionCommand.Check.class,
                TransactionLinks.STATUS,
                (topic, it) -> Future.fromCompletionStage(transactions.check(topic)));
        onLeader(
                TransactionCommand.Call.class,
                ReplyCodecs.VERBATIM,
                (topic, it) -> Future.fromCompletionStage(transactions.call(topic, it)));
        onLeader(
                TransactionCommand.Mark.class,
                ReplyCodecs.DONE,
                (topic, it) -> Future.fromCompletionStage(transactions.mark(topic, it)));
    }

    private <C extends Command.OnTopic, T> void onLeader(
            Class<C> kind, ReplyCodec<T> codec, BiFunction<TopicMetadata, C, Future<T>> here) {
        on(
                kind,
                (topic, it, request) ->
                        forwarder.toLeader(
                                request,
                                topic,
                                () -> forwarder.complete(request, codec, here.apply(topic, it))));
    }

    private <C extends Command.OnTopic, T> void onAnyNode(
            Class<C> kind, ReplyCodec<T> codec, BiFunction<TopicMetadata, C, Future<T>> here) {
        on(kind, (topic, it, request) -> forwarder.complete(request, codec, here.apply(topic, it)));
    }

    public NamedCursors namedCursors() {
        return named;
    }

    TransactionHandlers transactions() {
        return transactions;
    }

    /** Fails every test of a node if a new verb lacks its line above. */
    private void requireAllHandled() {
        for (Verb verb : Verb.values()) {
            boolean isElsewhere =
                    verb.group() == Verb.Group.APPEND
                            || verb == Verb.REGISTER
                            || verb == Verb.STATE;
            if (Command.OnTopic.class.isAssignableFrom(verb.kind())
                    && !isElsewhere
                    && !steps.containsKey(verb.kind())) {
                throw new IllegalStateException(
                        "expected a handler for " + verb + " in RequestHandlers, found none");
            }
        }
    }

    /** Wakes waiting TAKEs, since an ACK may unblock entries. */
    private void settle(
            GroupHandlers workers,
            TopicMetadata topic,
            GroupCommand.OfReceipts command,
            RoutedRequest request) {
        String state = new GroupTopic(topic.id(), command.group()).name();
        workers.ask(
                topic, command, request.andThen(() -> waiters.signal(Waiters.Event.WORK, state)));
    }

    private boolean watchCoordinator(String state) {
        Optional<TopicMetadata> known = metadata.view().topic(state);
        known.ifPresent(topic -> watches.watchGroup(topic.lastSegment().leaderNode(), state));
        return known.isPresent();
    }

    Restores restores() {
        return restores;
    }

    public LongPolls longPolls() {
        return longPolls;
    }

    Watches watches() {
        return watches;
    }

    private <C extends Command.OnTopic> void on(Class<C> kind, Step<C> step) {
        steps.put(kind, (topic, command, request) -> step.take(topic, kind.cast(command), request));
    }

    /** Another node asks again by itself. */
    private static Consumer<Reply> plain(RoutedRequest request) {
        return request.answer();
    }

    public void run(RoutedRequest request) {
        replyMemory.admit(request, this::runAdmitted);
    }

    private void runAdmitted(RoutedRequest request) {
        Command.OnTopic command = request.command();
        ClusterMetadata view = metadata.view();
        Optional<TopicMetadata> topic = view.topic(command.topic());
        if (request.isAbandoned()) {
            request.answer().accept(Reply.empty());
        } else if (command instanceof Command.Register) {
            forwarder.complete(
                    request,
                    ReplyCodecs.DONE,
                    Future.fromCompletionStage(changes.register(command.topic())));
        } else if (command instanceof RecordCommand.Partitions parts
                && request.pin().topicId() == 0) {
            setPartitions(parts, request);
        } else if (topic.isEmpty()) {
            request.answer().accept(Reply.Err.unknownTopic(command.topic()));
        } else if (view.mayAppearLater(
                Math.max(request.pin().topicId(), request.pin().groupId()))) {
            runAfterCatchingUp(request);
        } else if (request.pin().topicId() != 0 && request.pin().topicId() != topic.get().id()) {
            request.answer().accept(deletedTopic(request));
        } else if (isForDeletedGroup(topic.get(), request)) {
            request.answer().accept(deletedGroup(request));
        } else {
            rollover.hurry(command.topic());
            steps.getOrDefault(command.getClass(), RequestHandlers::refuse)
                    .take(topic.get(), command, request.forTopic(topic.get().id()));
        }
    }

    private void setPartitions(RecordCommand.Partitions parts, RoutedRequest request) {
        forwarder.complete(
                request,
                ReplyCodecs.DONE,
                Future.fromCompletionStage(
                        changes.admin().setPartitions(parts.topic(), parts.count())));
    }

    /** An id is the version of the metadata that created its topic, so this node is behind. */
    private void runAfterCatchingUp(RoutedRequest request) {
        metadata.catchUp()
                .thenAccept(
                        isUpToDate -> {
                            ClusterMetadata view = metadata.view();
                            if (!isUpToDate) {
                                forwarder.refuse(request, Refusals.noQuorum());
                            } else if (view.mayAppearLater(request.pin().topicId())) {
                                request.answer().accept(deletedTopic(request));
                            } else if (view.mayAppearLater(request.pin().groupId())) {
                                request.answer().accept(deletedGroup(request));
                            } else {
                                run(request);
                            }
                        });
    }

    private boolean isForDeletedGroup(TopicMetadata topic, RoutedRequest request) {
        return request.pin().groupId() != 0
                && request.command() instanceof GroupCommand command
                && !new StoredTopic(
                                new GroupTopic(topic.id(), command.group()).name(),
                                request.pin().groupId())
                        .isIn(metadata.view());
    }

    private static Reply deletedTopic(RoutedRequest request) {
        return new Reply.Err(
                ErrorCode.NO_TOPIC,
                "unknown topic %s with id %d: it was deleted, and the name now belongs to another topic"
                        .formatted(request.command().topic(), request.pin().topicId()));
    }

    private static Reply deletedGroup(RoutedRequest request) {
        return new Reply.Err(
                ErrorCode.NO_GROUP,
                "topic %s has no group with id %d: it was deleted"
                        .formatted(request.command().topic(), request.pin().groupId()));
    }

    private static void refuse(
            TopicMetadata topic, Command.OnTopic command, RoutedRequest request) {
        request.answer()
                .accept(
                        new Reply.Err(
                                ErrorCode.UNSUPPORTED,
                                "this server does not support " + command.verb()));
    }
}
