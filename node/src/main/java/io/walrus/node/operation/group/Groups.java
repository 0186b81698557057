package io.walrus.node.operation.group;

import io.walrus.internal.RenamedGroup;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.ViewChange;
import io.walrus.node.operation.coordinator.CoordinatorNode;
import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.coordinator.StateLog;
import io.walrus.node.operation.coordinator.StateMachine;
import io.walrus.node.operation.coordinator.Terms;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.node.task.StateMemory;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.ReadableEntries;
import io.walrus.report.GroupReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The groups whose coordinator this node is: those whose own topic has its open segment here. Any
 * thread may call; nothing blocks.
 */
public final class Groups implements MaintainedPart {

    /** What groups use of their node. */
    public interface Node extends CoordinatorNode {

        CompletionStage<Void> register(String topic, String user);

        /** Asks the coordinator of a group in another partition for its state. */
        CompletionStage<GroupReport> report(StoredTopic partition, String group);

        /** Waits until a place has an entry, and returns false if the time runs out first. */
        CompletionStage<Boolean> awaitEntry(
                StoredTopic partition, CursorPosition place, int millisMax);

        /** Reads encoded stored records. */
        EntrySource records(StoredTopic topic);

        /** How many entries a segment has. */
        CompletionStage<Long> endOf(SegmentId segment);

        /** Counts the entries from a topic offset on, without the holes. */
        CompletionStage<Long> lag(TopicMetadata topic, ReadableEntries entries, long topicOffset);

        /** When an entry was appended, in milliseconds since 1970. */
        CompletionStage<Long> timeOf(SegmentId segment, long offset);
    }

    /** More would make a page that nobody can read. */
    private static final int REPORTS_MAX = 1_000;

    /** Limits the inherited states that one round of the monitor creates for each group. */
    private static final int INHERITED_MAX = 16;

    /** Workers wait while a log is broken, so a term ends as soon as it has to. */
    private static final Terms.Limits LIMITS = new Terms.Limits(16 << 20, 0, 0);

    private final CoordinatorRuntime runtime;
    private final Participants participants;
    private final MetadataService metadata;
    private final Node node;
    private final Scheduler scheduler;
    private final LongSupplier clockMillis;
    private final GroupMemory memory;
    private final StateMemory states;

    private final Terms<GroupCoordinator> terms;

    /** The own topics that the next round of the monitor checks. */
    private final Set<String> changed = new ConcurrentSkipListSet<>();

    /** The view of the previous change, which still has the ids of deleted topics. */
    private volatile ClusterMetadata previous = ClusterMetadata.EMPTY;

    /** The wall clock minus the monotonic clock, when the groups last compared theirs with it. */
    private volatile long wallOffsetMillis;

    /**
     * @param readAhead pays for entries that are read before a worker asks for them
     * @param states limits the memory that tracks unfinished entries
     * @param clockMillis a wall clock, which may step in either direction
     */
    public Groups(
            CoordinatorRuntime runtime,
            Participants participants,
            MetadataService metadata,
            Node node,
            MemoryBudget readAhead,
            StateMemory states,
            Scheduler scheduler,
            LongSupplier clockMillis) {
        this.runtime = runtime;
        this.terms = runtime.newTerms(LIMITS, states);
        this.states = states;
        states.whenBelowLimit(terms::wakeAll);
        this.metadata = metadata;
        this.node = node;
        this.memory = new GroupMemory(readAhead, states, scheduler);
        this.scheduler = scheduler;
        this.clockMillis = clockMillis;
        this.wallOffsetMillis = wallOffsetMillis();
        this.participants = participants;
        participants.register(TopicKind.GROUP_STATE, new AsParticipants());
    }

    /**
     * The coordinator of a group; fails with {@code NO_LEADER} if this node is not, or not yet.
     *
     * @param own the group's own topic
     * @param topic the one whose entries are shared
     */
    private CompletionStage<GroupCoordinator> coordinator(TopicMetadata own, StoredTopic topic) {
        String name = GroupTopic.of(own.name()).orElseThrow().group();
        return terms.coordinator(own, new Machine(new GroupOfTopic(topic, name, own.id())));
    }

    /**
     * Returns why no group can start at this offset of a segment. Ask before creating its topic.
     */
    public static Optional<RefusedException> refusalOfStart(long offset) {
        return offset > PackedPlace.OFFSET_MAX
                ? Optional.of(PackedPlace.tooLarge(offset))
                : Optional.empty();
    }

    /** Wakes the groups whose topics have changed, and notes them for the monitor. */
    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata before = previous;
        previous = change.view();
        if (change.topics().isEmpty()) {
            GroupTopic.allIn(change.view()).forEach(changed::add);
            return;
        }
        for (String name : change.topics().get()) {
            if (TopicKind.of(name) == TopicKind.GROUP_STATE) {
                changed.add(name);
            } else {
                Stream.concat(before.topic(name).stream(), change.view().topic(name).stream())
                        .map(TopicMetadata::id)
                        .distinct()
                        .forEach(id -> wakeGroupsOf(id, change.view()));
            }
        }
    }

    private void wakeGroupsOf(long topicId, ClusterMetadata view) {
        GroupTopic.namesIn(view, topicId)
                .map(group -> new GroupTopic(topicId, group).name())
                .forEach(
                        own -> {
                            changed.add(own);
                            terms.wake(own);
                        });
    }

    /**
     * Checks the groups that have changed since the last call. It loads those that no request has
     * loaded yet, and removes the groups of deleted topics.
     */
    @Override
    public void monitor() {
        states.checkLimit();
        wakeIfClockHasStepped();
        var unloaded = new ArrayList<TopicMetadata>();
        for (String name : PendingSets.takeAll(changed)) {
            TopicMetadata own = metadata.view().topic(name).filter(runtime::isLedHere).orElse(null);
            if (own == null) {
                continue;
            }
            Optional<GroupOfTopic> loaded =
                    terms.loaded(name)
                            .map(GroupCoordinator::group)
                            .filter(group -> group.id() == own.id());
            if (loaded.isPresent()) {
                watch(own, loaded.get().topic().knownIn(metadata.view()));
            } else {
                unloaded.add(own);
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
            terms.wakeAll();
        }
    }

    private long wallOffsetMillis() {
        return clockMillis.getAsLong() - TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime());
    }

    /**
     * Completes when a TAKE of the group may find an entry, and at once if this node has not loaded
     * the group. The caller needs a time-out of its own.
     *
     * @param own the name of the group's own topic
     * @param millisMax limits the WAIT for the topic's next entry, which all callers share
     */
    public CompletionStage<Void> awaitWork(String own, int millisMax) {
        return terms.loaded(own)
                .map(group -> group.awaitWork(millisMax))
                .orElseGet(() -> CompletableFuture.completedStage(null));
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
        lacking.forEach(partition -> node.report(StoredTopic.of(partition), group));
        return !lacking.isEmpty();
    }

    /** Answers a request about a group whose own topic has its open segment here. */
    public <T> CompletionStage<T> onCoordinator(
            TopicMetadata own,
            TopicMetadata topic,
            Function<GroupCoordinator, CompletionStage<T>> step) {
        return coordinator(own, StoredTopic.of(topic))
                .thenCompose(
                        group ->
                                inherit(group, topic)
                                        .thenCompose(ready -> step.apply(group))
                                        .exceptionallyCompose(failure -> refuse(group, failure)));
    }

    /** Likewise, returns the group's state. */
    public CompletionStage<GroupReport> status(TopicMetadata own, TopicMetadata topic) {
        return onCoordinator(own, topic, this::status);
    }

    /** Likewise, sends the group's dead letters back and returns their number. */
    public CompletionStage<Integer> redrive(TopicMetadata own, TopicMetadata topic) {
        return onCoordinator(own, topic, GroupCoordinator::redrive);
    }

    /** Gives an inherited group that has no state yet the settings that it has in partition 0. */
    private CompletionStage<Void> inherit(GroupCoordinator group, TopicMetadata partition) {
        String name = group.group().name();
        if (group.store().isCreated()
                || !InheritedGroups.includes(metadata.view(), partition, name)) {
            return CompletableFuture.completedFuture(null);
        }
        return node.report(new StoredTopic(partition.topicName(), 0), name)
                .handle(
                        (first, failure) ->
                                failure == null
                                        ? group.store()
                                                .inherit(GroupSettings.of(first), first.byKey())
                                        : notInherited(group, Refusals.from(failure)))
                .thenCompose(inherited -> inherited);
    }

    private static CompletionStage<Void> notInherited(
            GroupCoordinator group, RefusedException first) {
        return first.code() == ErrorCode.NO_GROUP
                ? CompletableFuture.completedStage(null)
                : CompletableFuture.failedStage(
                        Reason.PEER_UNAVAILABLE.refusal(
                                "%s could not get its settings from partition 0 (%s); try again"
                                        .formatted(group.group(), first.message())));
    }

    private CompletionStage<GroupReport> status(GroupCoordinator group) {
        StoredState store = group.store();
        return report(group)
                .thenCompose(
                        status ->
                                store.confirmed()
                                        .exceptionallyCompose(Groups::unlessDiskIsFull)
                                        .thenApply(current -> status));
    }

    /** Retention asks for the positions of groups before it frees space, so GROUP must work. */
    private static CompletionStage<Void> unlessDiskIsFull(Throwable failure) {
        return Refusals.of(failure).code() == ErrorCode.STORAGE_FULL
                ? CompletableFuture.completedStage(null)
                : CompletableFuture.failedStage(failure);
    }

    /** A final refusal, such as NO_GROUP, depends on the state just as a reply does. */
    private static <T> CompletionStage<T> refuse(GroupCoordinator group, Throwable failure) {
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
                terms.loaded()
                        .filter(group -> group.store().isCreated())
                        .limit(REPORTS_MAX)
                        .map(this::reportIfKnown)
                        .toList();
        return Stages.all(asked).thenApply(all -> all.stream().flatMap(Optional::stream).toList());
    }

    /** A topic that was just deleted is unknown. */
    private CompletableFuture<Optional<GroupReport>> reportIfKnown(GroupCoordinator group) {
        return CompletableFuture.completedFuture(group)
                .thenCompose(this::report)
                .thenApply(Optional::of)
                .exceptionally(unknown -> Optional.empty());
    }

    private CompletionStage<GroupReport> report(GroupCoordinator group) {
        return group.skipHoles(group.group().topicIn(metadata.view()))
                .thenCompose(
                        skipped ->
                                new GroupReporter(metadata.view(), node, clockMillis)
                                        .report(group));
    }

    /** Passes the markers of transactions to the groups. */
    private final class AsParticipants implements Participants.Kind {

        /** The group of a deleted topic has nothing to store. */
        @Override
        public CompletionStage<?> end(TopicMetadata own, InTransaction.Marker marker) {
            return terms.loaded(own.name())
                    .map(group -> group.group().topic())
                    .or(() -> metadata.view().topicOfGroup(own.name()).map(StoredTopic::of))
                    .map(
                            topic ->
                                    coordinator(own, topic)
                                            .thenCompose(group -> group.transactions().end(marker)))
                    .orElseGet(() -> CompletableFuture.completedStage(null));
        }

        @Override
        public Stream<Participants.Pending> pending() {
            return terms.loaded().flatMap(group -> group.transactions().pending());
        }
    }

    /** Loads one group. */
    private final class Machine implements StateMachine<GroupState, GroupCoordinator> {

        private final GroupOfTopic group;

        Machine(GroupOfTopic group) {
            this.group = group;
        }

        @Override
        public String owner() {
            return group.toString();
        }

        @Override
        public String acceptLoss() {
            return ReadErrors.acceptLoss(group.topic().name());
        }

        @Override
        public String resetAdvice() {
            String names = group.topic().name() + " " + group.name();
            return ("The topic's entries are not affected. To choose the group's position and settings yourself, run"
                            + " 'walrus group delete %s --yes', then 'walrus group create %s'"
                            + " with --from set to where the workers should resume")
                    .formatted(names, names);
        }

        @Override
        public Replay<GroupState> newReplay() {
            return new GroupReplay();
        }

        @Override
        public CompletionStage<GroupCoordinator> start(Loaded<GroupState> loaded, StateLog log) {
            if (loaded.state().isPresent()) {
                GroupState state = loaded.state().get();
                if (loaded.source()
                        <= TopicSettings.number(
                                loaded.topic().settings(), RenamedGroup.LAST_SEGMENT, 0)) {
                    state.set(afterRenaming(state.settings()));
                }
                return timeOf(state, loaded.topic(), loaded.source())
                        .thenApply(
                                time -> {
                                    var clock = new GroupClock(scheduler, clockMillis);
                                    state.changeClock(time, clock.millis());
                                    return start(state, log, clock);
                                });
            }
            var clock = new GroupClock(scheduler, clockMillis);
            return loaded.hasPassedLoss()
                    ? GroupRestart.stateOf(metadata.view(), group, node)
                            .thenApply(fresh -> start(fresh, log, clock))
                    : CompletableFuture.completedStage(start(null, log, clock));
        }

        /** Only topics from before the restore count as taken, so that all partitions agree. */
        private GroupSettings afterRenaming(GroupSettings old) {
            ClusterMetadata view = metadata.view();
            TopicMetadata partition = group.topicIn(view);
            Predicate<String> isTaken =
                    name -> view.topic(name).filter(it -> it.id() <= partition.id()).isPresent();
            return new GroupSettings(
                    old.maxDeliveries(),
                    RenamedGroup.deadLetters(
                            old.deadLetters(), partition.topicName(), group.name(), isTaken));
        }

        private GroupCoordinator start(@Nullable GroupState state, StateLog log, GroupClock clock) {
            StoredTopic topic = group.topic();
            String own = new GroupTopic(topic.id(), group.name()).name();
            var work = new WorkSignal(node, topic);
            var store =
                    new StoredState(log, state, clock::millis, () -> topic.isIn(metadata.view()));
            store.whenDueEarlier(
                    dueMillis -> {
                        terms.wake(own);
                        if (work.isAwaited() && dueMillis <= clock.millis()) {
                            work.signal();
                        }
                    });
            log.ended().thenRun(work::signal);
            if (state != null && state.reserved().size() > 0) {
                participants.checkLater();
            }
            return new GroupCoordinator(
                    group,
                    store,
                    metadata::view,
                    new CheckedEntries(node.records(topic), metadata, topic),
                    new NodeDeadLetters(node, metadata, runtime.replicas(), topic.name(), own),
                    memory,
                    work,
                    new LastDeliveryTurns(group, store, metadata::view, node, clock),
                    participants,
                    clock);
        }

        /**
         * The time at which the deadlines of a loaded state resume. They pause while a group has no
         * coordinator, because a long pause cannot be distinguished from a clock that is ahead.
         *
         * <p>An earlier release writes no time marks, and may have been idle for long. Its
         * deadlines are compared with the wall clock, unless that is behind the time of its last
         * record.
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
    }
}
