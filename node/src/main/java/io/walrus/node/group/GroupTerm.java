package io.walrus.node.group;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.cursor.TopicEntries;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * This node's time as the coordinator of a group, which lasts for one segment of the group's own
 * topic. It runs the coordinator's background work after changes and at deadlines, so an idle group
 * has no timer. Any thread may call; nothing blocks.
 */
final class GroupTerm {

    static final long TICK_MILLIS = 100;

    /** A state is written again after this many bytes of changes, or three times its own size. */
    private static final long CHANGED_BYTES_MIN = 16 << 20;

    private static final int TIMES_SNAPSHOT = 3;
    private static final long CLOCK_CHECK_MILLIS = 1_000;

    /** A WAIT for the group's next new entry. */
    private record EntryWait(CursorPosition place, CompletableFuture<?> ended) {}

    private final StoredSegment segment;
    private final StoredTopic topic;
    private final MetadataService metadata;
    private final Groups.Node node;
    private final GroupMemory memory;
    private final Ticker ticker;
    private final CompletableFuture<GroupCoordinator> coordinator = new CompletableFuture<>();

    /** The size of the state, as last reported to {@link #memory}. */
    private long stateBytes;

    /** Shared by all callers of {@link #awaitWork}; null while there are none. */
    private final AtomicReference<@Nullable CompletableFuture<Void>> work = new AtomicReference<>();

    private volatile @Nullable EntryWait entryWait;
    private volatile boolean isEnded;

    /**
     * @param segment the open segment of the group's own topic
     * @param topic the topic whose entries the group shares
     */
    GroupTerm(
            StoredSegment segment,
            StoredTopic topic,
            MetadataService metadata,
            Groups.Node node,
            GroupMemory memory,
            Scheduler scheduler) {
        this.segment = segment;
        this.topic = topic;
        this.metadata = metadata;
        this.node = node;
        this.memory = memory;
        this.ticker = Ticker.started(scheduler, TICK_MILLIS, this::tick);
    }

    StoredSegment segment() {
        return segment;
    }

    StoredTopic topic() {
        return topic;
    }

    /** Completes when the state is loaded. */
    CompletableFuture<GroupCoordinator> coordinator() {
        return coordinator;
    }

    Optional<GroupCoordinator> loaded() {
        return coordinator.isDone() && !coordinator.isCompletedExceptionally()
                ? Optional.of(coordinator.join())
                : Optional.empty();
    }

    void begin(GroupCoordinator group) {
        group.store()
                .whenDueEarlier(
                        dueMillis -> {
                            ticker.request();
                            if (work.get() != null && dueMillis <= group.clock().millis()) {
                                reportWork();
                            }
                        });
        group.whenMoved(this::reportWork);
        coordinator.complete(group);
        ticker.request();
    }

    /** Asks for a tick, because the group's log or the metadata of its topics has changed. */
    void wake() {
        ticker.request();
    }

    /**
     * Completes when a TAKE may find an entry, when the term ends, or after about that time. It may
     * complete although nothing can be delivered.
     */
    CompletionStage<Void> awaitWork(int millisMax) {
        var first = new CompletableFuture<Void>();
        CompletableFuture<Void> shared = work.compareAndExchange(null, first);
        // The state is read after that, so that no change falls between the two.
        Optional<GroupCoordinator> group =
                loaded().filter(one -> one.store().isCreated() && !one.store().log().isBroken());
        Optional<TopicMetadata> known = topic.knownIn(metadata.view());
        if (!isOpen()
                || group.isEmpty()
                || known.isEmpty()
                || group.get().firstDueMillis() <= group.get().clock().millis()) {
            reportWork();
        } else {
            long next = group.get().store().with(GroupState::next);
            awaitEntry(
                    TopicEntries.skipSealedEnds(known.get(), PackedPlace.position(next)),
                    millisMax);
        }
        return (shared == null ? first : shared).minimalCompletionStage();
    }

    private void awaitEntry(CursorPosition place, int millisMax) {
        EntryWait running = entryWait;
        if (running != null && running.place().equals(place) && !running.ended().isDone()) {
            return;
        }
        var started = new EntryWait(place, new CompletableFuture<>());
        entryWait = started;
        var wait = new Command.Wait(topic.name(), place.segment(), place.offset(), millisMax);
        node.ask(new PinnedCommand(topic.id(), 0, wait))
                .thenRun(
                        () -> {
                            started.ended().complete(null);
                            reportWork();
                        });
    }

    private void reportWork() {
        CompletableFuture<Void> awaited = work.getAndSet(null);
        if (awaited != null) {
            awaited.complete(null);
        }
    }

    /** Returns whether a rollover is pending, which may have to be started again. */
    private boolean tick() {
        if (!isOpen()) {
            end();
            return false;
        }
        GroupCoordinator group = loaded().orElse(null);
        if (group == null) {
            return false;
        }
        long nextMillis = group.tick();
        long now = group.clock().millis();
        countState(group.store().bytes());
        GroupLog log = group.store().log();
        if (log.isBroken() || group.firstDueMillis() <= now) {
            reportWork();
        }
        if (log.isBroken() || isLong(log) || group.clock().hasLeftWallClock()) {
            node.rollOver(segment.id());
            return true;
        }
        if (group.clock().differsFromWallClock()) {
            nextMillis = Math.min(nextMillis, now + CLOCK_CHECK_MILLIS);
        }
        // Claimed and blocked entries have due times that never come.
        if (nextMillis < Long.MAX_VALUE / 2) {
            ticker.requestAfter(nextMillis - now);
        }
        return false;
    }

    private static boolean isLong(GroupLog log) {
        return log.bytes() > Math.max(CHANGED_BYTES_MIN, TIMES_SNAPSHOT * log.snapshotBytes());
    }

    private boolean isOpen() {
        return !isEnded
                && segment.knownIn(metadata.view())
                        .filter(known -> known.state() == SegmentState.OPEN)
                        .isPresent();
    }

    /** The lock keeps a tick from counting the state again after the end. */
    private synchronized void countState(long bytes) {
        long counted = isEnded ? 0 : bytes;
        memory.addStateBytes(counted - stateBytes);
        stateBytes = counted;
    }

    /** Stops the background work permanently. */
    void end() {
        isEnded = true;
        ticker.stop();
        countState(0);
        reportWork();
    }
}
