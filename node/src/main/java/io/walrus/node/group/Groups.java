package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.append.AppendListener;
import io.walrus.node.append.AppendResult;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.storage.Payloads;
import io.walrus.node.storage.ProducerSequence;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The groups whose coordinator this node is: those whose own topic has its open segment here.
 *
 * <p>A coordinator lasts as long as that segment is open. The next one, here or on another node,
 * reads the state back. Any thread; nothing blocks.
 */
public final class Groups {

    /** What groups use of their node. */
    public interface Node {
        void append(String topic, AppendRequest request, AppendListener listener);

        void register(String topic, Consumer<Reply> answer);

        /** Sends a request to whichever node can answer it. The stage never fails. */
        CompletionStage<Reply> ask(Command.OnTopic request);

        CompletionStage<Void> rollOver(SegmentId segment);

        /** Whether this node holds the lease of an open segment at this moment. */
        boolean leads(StoredSegment own);

        /** Reads plain payloads. */
        EntrySource entries(StoredTopic topic);

        /** Reads encoded stored records. */
        EntrySource records(StoredTopic topic);

        /** How many entries a segment has. */
        CompletionStage<Long> endOf(SegmentId segment);

        /** When an entry was appended, in milliseconds since 1970. */
        CompletionStage<Long> timeOf(SegmentId segment, long offset);
    }

    /** A state is written anew after so many bytes of changes, or three times its own size. */
    private static final long CHANGED_BYTES_MIN = 16 << 20;

    private static final int TIMES_SNAPSHOT = 3;

    /** More would make a page that nobody can read. */
    private static final int REPORTS_MAX = 1_000;

    /** Limits the inherited states that one round of the monitor creates for each group. */
    private static final int INHERITED_MAX = 16;

    /** The coordinator while that segment is open. */
    private record Term(int segment, CompletableFuture<GroupCoordinator> coordinator) {
        Optional<GroupCoordinator> loaded() {
            return coordinator.isDone() && !coordinator.isCompletedExceptionally()
                    ? Optional.of(coordinator.join())
                    : Optional.empty();
        }
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final Node node;
    private final Scheduler scheduler;
    private final LongSupplier clockMillis;
    private final GroupMemory memory;
    private final Map<StoredTopic, Term> terms = new ConcurrentHashMap<>();
    private final Map<StoredTopic, FailureLog> failedLoads = new ConcurrentHashMap<>();

    /**
     * @param clockMillis a wall clock, which may step in either direction
     */
    public Groups(
            LeaseHolder self,
            MetadataService metadata,
            Node node,
            GroupMemory memory,
            Scheduler scheduler,
            LongSupplier clockMillis) {
        this.self = self;
        this.metadata = metadata;
        this.node = node;
        this.memory = memory;
        this.scheduler = scheduler;
        this.clockMillis = clockMillis;
    }

    /**
     * The coordinator of a group; fails with {@code NO_LEADER} if this node is not, or not yet.
     *
     * @param own the group's own topic
     * @param topic the one whose entries are shared
     */
    private CompletionStage<GroupCoordinator> coordinator(TopicMetadata own, StoredTopic topic) {
        SegmentMetadata last = own.lastSegment();
        if (last.state() != SegmentState.OPEN || !self.opened(last)) {
            return CompletableFuture.failedStage(
                    new RefusedException(
                            ErrorCode.NO_LEADER,
                            "this node is not the group's coordinator; try again"));
        }
        var mine = new Term(last.number(), new CompletableFuture<>());
        Term term =
                terms.compute(
                        StoredTopic.of(own),
                        (key, known) ->
                                known == null || known.segment() < mine.segment() ? mine : known);
        if (term == mine) {
            load(own, topic)
                    .whenComplete(
                            (loaded, failure) -> {
                                if (failure == null) {
                                    mine.coordinator().complete(loaded);
                                } else {
                                    terms.remove(StoredTopic.of(own), mine);
                                    mine.coordinator().completeExceptionally(failure);
                                }
                            });
        }
        return term.coordinator();
    }

    private CompletionStage<GroupCoordinator> load(TopicMetadata own, StoredTopic topic) {
        var group =
                new GroupOfTopic(topic, GroupTopic.of(own.name()).orElseThrow().group(), own.id());
        var records = new CheckedEntries(node, metadata, StoredTopic.of(own));
        var loader =
                new GroupLoader(
                        metadata.view(),
                        group,
                        own,
                        (from, count, bytes) ->
                                memory.stateReads().run(() -> records.read(from, count, bytes)));
        return loader.load()
                .whenComplete((state, failure) -> logLoad(own, group, failure))
                .thenCompose(
                        state ->
                                state.isEmpty()
                                        ? CompletableFuture.completedStage(
                                                start(
                                                        own,
                                                        group,
                                                        null,
                                                        new GroupClock(scheduler, clockMillis)))
                                        : resume(own, group, state.get(), loader.source()));
    }

    private CompletionStage<GroupCoordinator> resume(
            TopicMetadata own, GroupOfTopic group, GroupState state, int source) {
        return timeOf(state, own, source)
                .thenApply(
                        time -> {
                            var clock = new GroupClock(scheduler, clockMillis);
                            state.changeClock(time, clock.millis());
                            GroupCoordinator coordinator = start(own, group, state, clock);
                            removeBefore(own, source);
                            return coordinator;
                        });
    }

    /**
     * The time at which the deadlines of a loaded state resume. They pause while a group has no
     * coordinator, because a long pause cannot be distinguished from a clock that is ahead.
     *
     * <p>An earlier release writes no time marks, and may have been idle for long. Its deadlines
     * are compared with the wall clock, unless that is behind the time of its last record.
     */
    private CompletionStage<Long> timeOf(GroupState state, TopicMetadata own, int source) {
        if (state.markedMillis().isPresent()) {
            return CompletableFuture.completedStage(state.markedMillis().getAsLong());
        }
        long count = own.segment(source).orElseThrow().count().orElseThrow();
        return node.timeOf(new SegmentId(own.name(), source), count - 1)
                .exceptionally(unknown -> Long.MIN_VALUE)
                .thenApply(appended -> Math.max(appended, clockMillis.getAsLong()));
    }

    private GroupCoordinator start(
            TopicMetadata own, GroupOfTopic group, @Nullable GroupState state, GroupClock clock) {
        var segment = StoredSegment.of(own, own.lastSegment().number());
        var log = new GroupLog(records -> append(segment, records));
        var store =
                new StoredState(
                        log,
                        state,
                        clock::millis,
                        () -> node.leads(segment) && group.topic().isIn(metadata.view()));
        log.flush();
        return new GroupCoordinator(
                group,
                store,
                metadata::view,
                new CheckedEntries(node.records(group.topic()), metadata, group.topic()),
                new NodeDeadLetters(node, metadata, group.topic().name()),
                memory,
                clock);
    }

    /** Waiting for the replicas to seal a segment is part of every failover, and is not logged. */
    private void logLoad(TopicMetadata own, GroupOfTopic group, @Nullable Throwable failure) {
        if (failure == null) {
            Optional.ofNullable(failedLoads.remove(StoredTopic.of(own)))
                    .ifPresent(FailureLog::succeeded);
        } else if (!Refusals.of(failure).code().mayRetry()
                || own.segments().stream().noneMatch(one -> one.state() == SegmentState.SEALING)) {
            failedLoads
                    .computeIfAbsent(
                            StoredTopic.of(own), key -> new FailureLog(() -> "loading " + group))
                    .failed(Refusals.of(failure).message());
        }
    }

    /**
     * Keeps the sealed segment that has the state. The open one starts with the state too, but
     * unless each append is synced, a power cut may take it.
     */
    private void removeBefore(TopicMetadata own, int source) {
        if (own.firstSegment().number() < source) {
            metadata.propose(
                    new MetadataCommand.RemoveSegments(
                            own.name(), own.id(), source, metadata.view().retentionOf(own)));
        }
    }

    private CompletionStage<AppendResult> append(StoredSegment segment, List<Buffer> records) {
        var request =
                new AppendRequest(
                        records.stream().map(Payloads::copyOf).toList(),
                        true,
                        true,
                        segment.number(),
                        ProducerSequence.NONE,
                        segment.topic().id());
        return append(node, segment.topic().name(), request);
    }

    /** Completes with the first failure, or with the last result if there is none. */
    public static CompletionStage<AppendResult> append(
            Node node, String topic, AppendRequest request) {
        var done = new CompletableFuture<AppendResult>();
        var left = new int[] {request.count()};
        node.append(
                topic,
                request,
                (count, result) -> {
                    left[0] -= count;
                    if (left[0] == 0 || result instanceof AppendResult.Failed) {
                        done.complete(result);
                    }
                });
        return done;
    }

    /** Runs some times a second: entries that nobody asks for, and states to be written anew. */
    public void tick() {
        memory.releaseIdle();
        memory.setStateBytes(
                terms.values().stream()
                        .flatMap(term -> term.loaded().stream())
                        .mapToLong(group -> group.store().bytes())
                        .sum());
        ClusterMetadata view = metadata.view();
        terms.forEach(
                (own, term) ->
                        term.loaded()
                                .filter(group -> isOpenHere(view, own, term.segment()))
                                .ifPresent(group -> tick(group, own, term.segment())));
    }

    private void tick(GroupCoordinator group, StoredTopic own, int segment) {
        group.tick();
        GroupLog log = group.store().log();
        if (log.isBroken() || isLong(log) || group.clock().hasLeftWallClock()) {
            node.rollOver(new SegmentId(own.name(), segment));
        }
    }

    private boolean isOpenHere(ClusterMetadata view, StoredTopic own, int segment) {
        return isLedHere(view.topic(own.name()), own)
                && view.topic(own.name()).orElseThrow().lastSegment().number() == segment;
    }

    private static boolean isLong(GroupLog log) {
        return log.bytes() > Math.max(CHANGED_BYTES_MIN, TIMES_SNAPSHOT * log.snapshotBytes());
    }

    /**
     * Runs rarely: takes over the groups of this node that nobody has asked for yet, so that they
     * are watched, forgets others, and removes the groups of deleted topics.
     */
    public void monitor() {
        ClusterMetadata view = metadata.view();
        terms.keySet().removeIf(own -> !isLedHere(view.topic(own.name()), own));
        failedLoads.keySet().removeIf(own -> !isLedHere(view.topic(own.name()), own));

        List<TopicMetadata> own =
                view.topics().values().stream()
                        .filter(topic -> GroupTopic.isOne(topic.name()))
                        .filter(topic -> isLedHere(Optional.of(topic), StoredTopic.of(topic)))
                        .toList();
        if (!own.isEmpty()) {
            Map<Long, TopicMetadata> byId = new ConcurrentHashMap<>();
            view.topics().values().forEach(topic -> byId.put(topic.id(), topic));
            own.forEach(group -> watch(group, byId));
        }
    }

    private boolean isLedHere(Optional<TopicMetadata> now, StoredTopic own) {
        return now.filter(topic -> topic.id() == own.id())
                .map(TopicMetadata::lastSegment)
                .filter(last -> last.state() == SegmentState.OPEN && self.opened(last))
                .isPresent();
    }

    private void watch(TopicMetadata own, Map<Long, TopicMetadata> byId) {
        TopicMetadata topic = byId.get(GroupTopic.of(own.name()).orElseThrow().topicId());
        if (topic == null) {
            metadata.propose(new MetadataCommand.DeleteTopic(own.name(), own.id()));
        } else {
            coordinator(own, StoredTopic.of(topic));
            createInherited(topic, GroupTopic.of(own.name()).orElseThrow().group());
        }
    }

    /** Creates a group's state in added partitions, so that it is reported before workers ask. */
    private void createInherited(TopicMetadata topic, String group) {
        ClusterMetadata view = metadata.view();
        view.partitionsOf(topic.name()).stream()
                .filter(partition -> InheritedGroups.includes(view, partition, group))
                .filter(
                        partition ->
                                view.topic(new GroupTopic(partition.id(), group).name()).isEmpty())
                .limit(INHERITED_MAX)
                .forEach(partition -> node.ask(new GroupCommand.State(partition.name(), group)));
    }

    /** Answers a request about a group whose own topic has its open segment here. */
    public CompletionStage<Reply> answer(
            TopicMetadata own,
            TopicMetadata topic,
            GroupCommand command,
            BooleanSupplier isConnected) {
        return coordinator(own, StoredTopic.of(topic))
                .thenCompose(
                        group ->
                                inherit(group, topic)
                                        .thenCompose(ready -> answer(group, command, isConnected))
                                        .exceptionallyCompose(failure -> refuse(group, failure)));
    }

    /** Gives an inherited group that has no state yet the settings that it has in partition 0. */
    private CompletionStage<Void> inherit(GroupCoordinator group, TopicMetadata partition) {
        String name = group.group().name();
        if (group.store().isCreated()
                || !InheritedGroups.includes(metadata.view(), partition, name)) {
            return CompletableFuture.completedFuture(null);
        }
        return node.ask(new GroupCommand.State(partition.topicName(), name))
                .thenCompose(reply -> inherit(group, reply));
    }

    private static CompletionStage<Void> inherit(GroupCoordinator group, Reply first) {
        if (first instanceof Reply.Json json) {
            var state = new JsonObject(json.text());
            return group.store()
                    .inherit(
                            new GroupSettings(
                                    state.getInteger("max_deliveries"),
                                    state.getString("dead_letter_topic")),
                            state.getBoolean("by_key"));
        }
        var err = (Reply.Err) first;
        return err.code() == ErrorCode.NO_GROUP
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedStage(
                        new RefusedException(
                                ErrorCode.NO_LEADER,
                                "%s could not get its settings from partition 0 (%s); try again"
                                        .formatted(group.group(), err.message())));
    }

    private CompletionStage<Reply> answer(
            GroupCoordinator group, GroupCommand command, BooleanSupplier isConnected) {
        if (!(command instanceof GroupCommand.State)) {
            return group.answer(command, isConnected);
        }
        return report(group)
                .thenCompose(
                        report ->
                                group.store()
                                        .confirmed()
                                        .exceptionallyCompose(Groups::unlessDiskIsFull)
                                        .thenApply(
                                                current ->
                                                        report.toReply(
                                                                group.group(),
                                                                group.store()
                                                                        .with(GroupState::start))));
    }

    /** Retention asks for the positions of groups before it frees space, so GROUP must work. */
    private static CompletionStage<Void> unlessDiskIsFull(Throwable failure) {
        return Refusals.of(failure).code() == ErrorCode.STORAGE_FULL
                ? CompletableFuture.completedStage(null)
                : CompletableFuture.failedStage(failure);
    }

    /** A final refusal, such as NO_GROUP, depends on the state just as a reply does. */
    private static CompletionStage<Reply> refuse(GroupCoordinator group, Throwable failure) {
        ErrorCode code = Refusals.of(failure).code();
        return code.mayRetry() || code.mayHaveHappened()
                ? CompletableFuture.failedStage(failure)
                : group.store()
                        .confirmed()
                        .thenCompose(current -> CompletableFuture.failedStage(failure));
    }

    /**
     * How the groups stand whose coordinator this node is; never fails, leaves out what it cannot
     * know.
     */
    public CompletionStage<List<GroupReport>> reports() {
        List<CompletableFuture<Optional<GroupReport>>> asked =
                terms.values().stream()
                        .flatMap(term -> term.loaded().stream())
                        .filter(group -> group.store().isCreated())
                        .limit(REPORTS_MAX)
                        .map(this::reportIfKnown)
                        .toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                .thenApply(
                        all ->
                                asked.stream()
                                        .map(CompletableFuture::join)
                                        .flatMap(Optional::stream)
                                        .toList());
    }

    /** A topic that was just deleted is unknown. */
    private CompletableFuture<Optional<GroupReport>> reportIfKnown(GroupCoordinator group) {
        return CompletableFuture.completedFuture(group)
                .thenCompose(this::report)
                .thenApply(Optional::of)
                .exceptionally(unknown -> Optional.empty());
    }

    private CompletionStage<GroupReport> report(GroupCoordinator group) {
        return new GroupReporter(metadata.view(), node, clockMillis).report(group);
    }
}
