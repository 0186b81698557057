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
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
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
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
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

    /** More would make a page that nobody can read. */
    private static final int REPORTS_MAX = 1_000;

    /** Limits the inherited states that one round of the monitor creates for each group. */
    private static final int INHERITED_MAX = 16;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final Node node;
    private final Scheduler scheduler;
    private final LongSupplier clockMillis;
    private final GroupMemory memory;

    /** By the name of the group's own topic. */
    private final Map<String, GroupTerm> terms = new ConcurrentHashMap<>();

    /** The keys of {@link #terms}, by the name of the topic that each group reads. */
    private final Map<String, Set<String>> groupsByTopic = new ConcurrentHashMap<>();

    /** The own topics that the next round of the monitor checks. */
    private final Set<String> changed = new ConcurrentSkipListSet<>();

    private final FailedLoads failedLoads;

    /** The wall clock minus the monotonic clock, when the groups last compared theirs with it. */
    private volatile long wallOffsetMillis;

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
        this.failedLoads = new FailedLoads(self);
        this.metadata = metadata;
        this.node = node;
        this.memory = memory;
        this.scheduler = scheduler;
        this.clockMillis = clockMillis;
        this.wallOffsetMillis = wallOffsetMillis();
        memory.ticker().start(scheduler, GroupTerm.TICK_MILLIS);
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
        StoredSegment segment = StoredSegment.of(own, last.number());
        GroupTerm known = terms.get(own.name());
        if (known != null && known.segment().equals(segment)) {
            return known.coordinator();
        }
        if (known != null && isLater(known.segment(), segment)) {
            return CompletableFuture.failedStage(
                    new RefusedException(
                            ErrorCode.NO_LEADER, "the group has a new coordinator; try again"));
        }
        var mine = new GroupTerm(segment, topic, metadata, node, memory, scheduler);
        if (known == null
                ? terms.putIfAbsent(own.name(), mine) != null
                : !terms.replace(own.name(), known, mine)) {
            return coordinator(own, topic);
        }
        if (known != null) {
            known.end();
        }
        index(mine);
        load(own, topic)
                .whenComplete(
                        (loaded, failure) -> {
                            if (failure == null) {
                                mine.begin(loaded);
                            } else {
                                forget(mine);
                                mine.coordinator().completeExceptionally(failure);
                            }
                            changed.add(own.name());
                        });
        return mine.coordinator();
    }

    private static boolean isLater(StoredSegment one, StoredSegment other) {
        return one.topic().id() == other.topic().id()
                ? one.number() > other.number()
                : one.topic().id() > other.topic().id();
    }

    private void forget(GroupTerm term) {
        terms.remove(term.segment().topic().name(), term);
        index(term);
        term.end();
    }

    /** Brings {@link #groupsByTopic} in line with {@link #terms} for the group of that term. */
    private void index(GroupTerm term) {
        String own = term.segment().topic().name();
        groupsByTopic.compute(
                term.topic().name(),
                (topic, known) -> {
                    Set<String> groups = known == null ? new ConcurrentSkipListSet<>() : known;
                    if (terms.containsKey(own)) {
                        groups.add(own);
                    } else {
                        groups.remove(own);
                    }
                    return groups.isEmpty() ? null : groups;
                });
    }

    private void wake(String own) {
        GroupTerm term = terms.get(own);
        if (term != null) {
            term.wake();
        }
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
                .whenComplete(
                        (state, failure) -> failedLoads.record(own, group.toString(), failure))
                .thenCompose(
                        state -> {
                            if (state.isPresent()) {
                                return resume(own, group, state.get(), loader.source());
                            }
                            var clock = new GroupClock(scheduler, clockMillis);
                            return loader.hasPassedLoss()
                                    ? GroupRestart.stateOf(metadata.view(), group, node)
                                            .thenApply(fresh -> start(own, group, fresh, clock))
                                    : CompletableFuture.completedStage(
                                            start(own, group, null, clock));
                        });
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
        var log = new GroupLog(records -> append(segment, records), () -> wake(own.name()));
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

    /** The groups that this node coordinates but cannot load. */
    public List<TopicFailure> failedLoads() {
        return failedLoads.lasting(metadata.view());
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

    /** Wakes the groups whose topics have changed, and notes them for the monitor. */
    public void onChange(ViewChange change) {
        if (change.topics().isEmpty()) {
            terms.keySet().forEach(this::onChange);
            GroupTopic.allIn(change.view()).forEach(this::onChange);
            return;
        }
        for (String name : change.topics().get()) {
            if (TopicKind.of(name) == TopicKind.GROUP_STATE) {
                onChange(name);
            } else {
                groupsByTopic.getOrDefault(name, Set.of()).forEach(this::onChange);
            }
        }
    }

    private void onChange(String own) {
        changed.add(own);
        wake(own);
    }

    /**
     * Checks the groups that have changed since the last call. It loads those that no request has
     * loaded yet, forgets those that have moved, and removes the groups of deleted topics.
     */
    public void monitor() {
        wakeIfClockHasStepped();
        List<String> names = PendingSets.takeAll(changed);
        failedLoads.forgetMoved(metadata.view());
        var unloaded = new ArrayList<TopicMetadata>();
        for (String name : names) {
            GroupTerm term = terms.get(name);
            // Read after the term, so that a term is never judged by a view that is older than it.
            Optional<TopicMetadata> own =
                    metadata.view()
                            .topic(name)
                            .filter(topic -> isLedHere(Optional.of(topic), StoredTopic.of(topic)));
            if (term != null && own.isPresent()) {
                watch(own.get(), term.topic().knownIn(metadata.view()));
            } else if (term != null) {
                forget(term);
            } else {
                own.ifPresent(unloaded::add);
            }
        }
        if (!unloaded.isEmpty()) {
            Map<Long, TopicMetadata> byId = new HashMap<>();
            metadata.view().topics().values().forEach(topic -> byId.put(topic.id(), topic));
            for (TopicMetadata own : unloaded) {
                watch(
                        own,
                        Optional.ofNullable(
                                byId.get(GroupTopic.of(own.name()).orElseThrow().topicId())));
            }
        }
    }

    private void wakeIfClockHasStepped() {
        long offset = wallOffsetMillis();
        if (Math.abs(offset - wallOffsetMillis) > ClusterClock.TOLERANCE_MILLIS) {
            wallOffsetMillis = offset;
            terms.values().forEach(GroupTerm::wake);
        }
    }

    private long wallOffsetMillis() {
        return clockMillis.getAsLong() - TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime());
    }

    /** Ends the background work of all groups. */
    public void stop() {
        terms.values().forEach(GroupTerm::end);
    }

    /**
     * Completes when a TAKE of the group may find an entry, or after about that time. It completes
     * at once if this node has not loaded the group.
     *
     * @param own the name of the group's own topic
     */
    public CompletionStage<Void> awaitWork(String own, int millisMax) {
        GroupTerm term = terms.get(own);
        return term == null ? CompletableFuture.completedStage(null) : term.awaitWork(millisMax);
    }

    private boolean isLedHere(Optional<TopicMetadata> now, StoredTopic own) {
        return now.filter(topic -> topic.id() == own.id())
                .map(TopicMetadata::lastSegment)
                .filter(last -> last.state() == SegmentState.OPEN && self.opened(last))
                .isPresent();
    }

    private void watch(TopicMetadata own, Optional<TopicMetadata> topic) {
        if (topic.isEmpty()) {
            metadata.propose(new MetadataCommand.DeleteTopic(own.name(), own.id()));
            changed.add(own.name());
        } else {
            coordinator(own, StoredTopic.of(topic.get()));
            if (topic.get().partition() == 0
                    && createInherited(
                            topic.get(), GroupTopic.of(own.name()).orElseThrow().group())) {
                changed.add(own.name());
            }
        }
    }

    /**
     * Creates a group's state in added partitions, so that it is reported before workers ask.
     *
     * @return whether any partition lacked it
     */
    private boolean createInherited(TopicMetadata topic, String group) {
        ClusterMetadata view = metadata.view();
        List<TopicMetadata> lacking =
                view.partitionsOf(topic.name()).stream()
                        .filter(partition -> InheritedGroups.includes(view, partition, group))
                        .filter(
                                partition ->
                                        view.topic(new GroupTopic(partition.id(), group).name())
                                                .isEmpty())
                        .limit(INHERITED_MAX)
                        .toList();
        lacking.forEach(partition -> node.ask(new GroupCommand.State(partition.name(), group)));
        return !lacking.isEmpty();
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
            return group.store().inherit(GroupSettings.of(state), state.getBoolean("by_key"));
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
