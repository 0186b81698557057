package io.walrus.node.verb;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.cursor.SharedCursor;
import io.walrus.node.cursor.SharedCursors;
import io.walrus.node.group.Groups;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.plane.FailingRequests;
import io.walrus.node.read.ReadErrors;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SerialTask;
import io.walrus.node.wait.Waiters;
import io.walrus.node.wait.Waiters.Event;
import io.walrus.node.wait.Watches;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * WAIT and WAITANY requests, which are answered once any of their places has an entry.
 *
 * <p>A place is checked when the request arrives, when {@link Waiters} wakes it, and at the
 * time-out. Another node is asked with a WAIT of no duration, so that it blocks no other replies
 * there. It is then {@linkplain Watches watched}, and not asked again before the watch ends or the
 * time is up.
 *
 * <p>Only the holder of the lease knows that nothing has arrived. If it cannot be asked at the
 * time-out, the request waits for a leader like any other, and then fails with {@code NO_LEADER}.
 * Any thread may call; nothing blocks.
 */
public final class LongPolls {

    private static final int PLACES_MAX = 20_000;

    /** How long a WAIT outlasts its time-out if that falls into a rollover or a failover. */
    private static final long LEADER_NANOS = 3_000_000_000L;

    /** A shared cursor moves back without a signal if its position could not be stored. */
    private static final long CURSOR_CHECK_NANOS = 5_000_000_000L;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final SharedCursors cursors;
    private final Rollover rollover;
    private final Groups groups;
    private final FailingRequests outcomes;
    private final Waiters waiters;
    private final Watches watches;
    private final Scheduler clock;
    private final AtomicInteger placeCount = new AtomicInteger();

    public LongPolls(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            SharedCursors cursors,
            Rollover rollover,
            Groups groups,
            FailingRequests outcomes,
            Waiters waiters,
            Watches watches,
            Scheduler clock) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.cursors = cursors;
        this.rollover = rollover;
        this.groups = groups;
        this.outcomes = outcomes;
        this.waiters = waiters;
        this.watches = watches;
        this.clock = clock;
    }

    /** Answers a WAIT in one partition: OK once there is an entry, EMPTY at the time-out. */
    void add(TopicMetadata topic, Command.Wait wait, RoutedRequest request) {
        if (request.isForwarded() && isForWork(wait)) {
            awaitWork(wait, request.answer());
            return;
        }
        var poll = pollOf(request, LongPolls::firstOf);
        poll.add(topic, wait, reply -> {});
        startWithinLimit(poll);
    }

    /**
     * Answers a WAITANY, or a WAIT at the shared cursors, in the partitions of a whole topic. The
     * WAIT also ends when the topic grows, since it would miss the entries of new partitions.
     */
    void addAny(List<TopicMetadata> partitions, RoutedRequest request) {
        if (request.command() instanceof RecordCommand.WaitAny any) {
            addAny(partitions, any, request);
            return;
        }
        int millis = request.command().waitMillis();
        BooleanSupplier hasGrown =
                () ->
                        metadata.view()
                                .topic(request.command().topic())
                                .filter(now -> now.partitions() > partitions.size())
                                .isPresent();
        var poll =
                pollOf(
                        request,
                        found ->
                                found.isEmpty() && hasGrown.getAsBoolean()
                                        ? Reply.ok()
                                        : firstOf(found));
        poll.endsWhen(hasGrown);
        for (TopicMetadata partition : partitions) {
            addPartition(poll, partition, new Command.Wait(partition.name(), 0, 0, millis));
        }
        startWithinLimit(poll);
    }

    /** A partition whose check has failed counts as ready, because reading it reports the error. */
    private void addAny(
            List<TopicMetadata> partitions, RecordCommand.WaitAny any, RoutedRequest request) {
        var poll = pollOf(request, LongPolls::indexesOf);
        for (int i = 0; i < any.entries().size(); i++) {
            int index = any.partition(i);
            if (index < 0 || index >= partitions.size()) {
                request.answer().accept(Reply.Err.unknownTopic(any.topic() + "@" + index));
                return;
            }
            TopicMetadata partition = partitions.get(index);
            addPartition(poll, partition, any.waitAt(i, partition.name()));
        }
        startWithinLimit(poll);
    }

    /** Does for a partition what the router does for a request that names it. */
    private void addPartition(LongPoll poll, TopicMetadata partition, Command.Wait wait) {
        rollover.hurry(partition.name());
        poll.add(partition, wait, outcomes.watch(wait, reply -> {}));
    }

    /** The reply to a WAITANY that names a single partition. */
    static Reply refusal(RecordCommand.WaitAny any) {
        return new Reply.Err(
                ErrorCode.BAD_REQUEST,
                "WAITANY must name a topic with several partitions, got "
                        + any.topic()
                        + "; use WAIT for a single partition");
    }

    /** Runs a watch, which ends as soon as this node cannot tell that nothing has arrived. */
    public Runnable serveWatch(Command.Wait wait, Consumer<Reply> ended) {
        Optional<TopicMetadata> topic = metadata.view().topic(wait.topic());
        if (topic.isEmpty()) {
            ended.accept(Reply.Err.unknownTopic(wait.topic()));
        } else if (isForWork(wait)) {
            awaitWork(wait, ended);
        } else {
            var request = new RoutedRequest(wait, true, clock.nanoTime(), () -> true, ended);
            var poll = new LongPoll(request, request.deadlineNanos(), LongPolls::firstOf);
            poll.add(topic.get(), wait, reply -> {});
            poll.start(() -> {});
            return poll.waiter::cancel;
        }
        return () -> {};
    }

    private static boolean isForWork(Command.Wait wait) {
        return wait.segment() == Watches.GROUP_SEGMENT && GroupTopic.isOne(wait.topic());
    }

    /** Always replies OK, from which an older node learns that it need not poll this one. */
    private void awaitWork(Command.Wait wait, Consumer<Reply> answer) {
        if (wait.timeoutMillis() == 0) {
            answer.accept(Reply.ok());
        } else {
            groups.awaitWork(wait.topic(), wait.timeoutMillis())
                    .thenRun(() -> answer.accept(Reply.ok()));
        }
    }

    private LongPoll pollOf(RoutedRequest request, Function<List<Found>, Reply> wording) {
        long now = clock.nanoTime();
        long nanos = TimeUnit.MILLISECONDS.toNanos(request.command().waitMillis());
        long leaderNanos =
                request.isForwarded()
                        ? nanos
                        : Math.max(request.deadlineNanos() - now, nanos + LEADER_NANOS);
        return new LongPoll(request, now + leaderNanos, wording);
    }

    private void startWithinLimit(LongPoll poll) {
        int places = poll.places.size();
        if (placeCount.addAndGet(places) <= PLACES_MAX) {
            poll.start(() -> placeCount.addAndGet(-places));
            return;
        }
        placeCount.addAndGet(-places);
        poll.request
                .answer()
                .accept(
                        new Reply.Err(
                                ErrorCode.BUSY,
                                "this node has reached its limit of %d waiting requests; try again later"
                                        .formatted(PLACES_MAX)));
    }

    /** The reply of a partition that has an entry or an error. */
    private record Found(int partition, Reply reply) {}

    private static Reply firstOf(List<Found> found) {
        return found.isEmpty() ? Reply.empty() : found.get(0).reply();
    }

    private static Reply indexesOf(List<Found> found) {
        List<Integer> indexes = found.stream().map(Found::partition).distinct().sorted().toList();
        return new Reply.Json(new JsonArray(indexes).encode());
    }

    private static CompletionStage<Reply> done(Reply reply) {
        return CompletableFuture.completedFuture(reply);
    }

    private static Reply unknown(String why) {
        return Reason.PEER_UNAVAILABLE
                .refusal("cannot determine whether there is a new entry: " + why)
                .reply();
    }

    /** Checks whether GET would return an entry now. It does not wait for a frozen cursor. */
    private record Peek(CompletableFuture<Reply> found) implements SharedCursor.Reader {

        @Override
        public void done(List<Buffer> entries, Throwable failure) {
            if (failure != null) {
                found.complete(Refusals.of(failure));
            } else {
                found.complete(entries.isEmpty() ? Reply.empty() : Reply.ok());
            }
        }

        @Override
        public boolean mayWait() {
            return false;
        }
    }

    /** One request. The lock guards what its places have found. */
    private final class LongPoll {
        private final RoutedRequest request;
        private final long deadlineNanos;

        /** When it stops waiting for a node that can answer. */
        private final long leaderDeadlineNanos;

        private final Function<List<Found>, Reply> wording;
        private final Waiters.Waiter waiter = waiters.add(this::wake);
        private final List<Place> places = new ArrayList<>();
        private final List<Found> found = new ArrayList<>();
        private BooleanSupplier isOver = () -> false;
        private int settled;
        private int unchecked;

        /** Null until all places have been started. */
        private @Nullable Runnable whenEnded;

        LongPoll(
                RoutedRequest request,
                long leaderDeadlineNanos,
                Function<List<Found>, Reply> wording) {
            this.request = request;
            this.deadlineNanos =
                    clock.nanoTime()
                            + TimeUnit.MILLISECONDS.toNanos(request.command().waitMillis());
            this.leaderDeadlineNanos = leaderDeadlineNanos;
            this.wording = wording;
        }

        void add(TopicMetadata partition, Command.Wait wait, Consumer<Reply> outcome) {
            places.add(new Place(this, partition, wait, outcome));
        }

        void endsWhen(BooleanSupplier condition) {
            isOver = condition;
        }

        void start(Runnable ended) {
            unchecked = places.size();
            for (Place place : places) {
                waiter.on(Event.ENTRIES, place.wait.topic(), place::check);
                place.check();
                if (isDone()) {
                    break;
                }
            }
            synchronized (this) {
                whenEnded = ended;
            }
            answerIfDone();
            waiter.whenAbandoned(this::isAbandoned);
            setTimer();
        }

        private void setTimer() {
            long next = clock.nanoTime() + CURSOR_CHECK_NANOS;
            waiter.at(isAtCursors() && next - deadlineNanos < 0 ? next : deadlineNanos);
        }

        private void wake() {
            boolean isLate = clock.nanoTime() - deadlineNanos >= 0;
            boolean checksAll = isLate || isAbandoned();
            if (!isLate) {
                setTimer();
            }
            for (Place place : places) {
                if (checksAll || place.hasNoSignal) {
                    place.check();
                }
            }
        }

        private boolean isAbandoned() {
            return !request.isConnected().getAsBoolean() || isOver.getAsBoolean();
        }

        private void note(Place place, Reply reply) {
            synchronized (this) {
                unchecked -= place.isChecked ? 0 : 1;
                place.isChecked = true;
                settled += place.isSettled ? 1 : 0;
                if (place.isSettled && !(reply instanceof Reply.Empty)) {
                    found.add(new Found(place.index, reply));
                }
            }
            answerIfDone();
        }

        /**
         * A WAITANY awaits all first checks, or a busy partition here would hide those elsewhere.
         */
        private synchronized boolean isDone() {
            return found.isEmpty() ? settled == places.size() : unchecked == 0 || isAtCursors();
        }

        private boolean isAtCursors() {
            return places.get(0).wait.isAtSharedCursor();
        }

        private void answerIfDone() {
            boolean isAbandoned = isAbandoned();
            Runnable ended;
            List<Found> ready;
            synchronized (this) {
                ended = whenEnded;
                if (ended == null || !(isAbandoned || isDone())) {
                    return;
                }
                ready = List.copyOf(found);
            }
            if (waiter.cancel()) {
                ended.run();
                request.answer().accept(wording.apply(ready));
            }
        }
    }

    /** What a request waits for in one partition. Its checks never overlap. */
    private final class Place {
        private final LongPoll poll;
        private final StoredTopic partition;
        private final int index;
        private final Command.Wait wait;
        private final Consumer<Reply> outcome;
        private final SerialTask checks = new SerialTask(this::checkNow);
        private boolean isSettled;
        private boolean isChecked;

        /** Whether the current check began after the time-out, so that its EMPTY is final. */
        private boolean isLast;

        /** Whether the result of the latest check can change without a signal. */
        private volatile boolean hasNoSignal;

        Place(LongPoll poll, TopicMetadata partition, Command.Wait wait, Consumer<Reply> outcome) {
            this.poll = poll;
            this.partition = StoredTopic.of(partition);
            this.index = partition.partition();
            this.wait = wait;
            this.outcome = outcome;
        }

        void check() {
            if (poll.isAbandoned()) {
                poll.answerIfDone();
            } else {
                checks.request();
            }
        }

        private CompletionStage<?> checkNow() {
            hasNoSignal = false;
            isLast = clock.nanoTime() - poll.deadlineNanos >= 0;
            return isSettled || poll.waiter.isCancelled()
                    ? CompletableFuture.completedStage(null)
                    : look().exceptionally(Refusals::of).thenAccept(this::onResult);
        }

        private void onResult(Reply reply) {
            boolean isUnknown = reply instanceof Reply.Err err && err.code() == ErrorCode.NO_LEADER;
            isSettled =
                    isUnknown
                            ? clock.nanoTime() - poll.leaderDeadlineNanos >= 0
                            : isLast || !(reply instanceof Reply.Empty);
            if (isSettled) {
                outcome.accept(reply);
            } else if (isUnknown) {
                hasNoSignal = true;
                poll.waiter.retrySoon();
            }
            poll.note(this, reply);
        }

        /** OK if there is an entry, EMPTY if there is none yet, NO_LEADER if that is unknown. */
        private CompletionStage<Reply> look() {
            if (waiters.isStopping()) {
                return done(new Reply.Err(ErrorCode.STOPPING, "the node is stopping"));
            }
            return partition
                    .knownIn(metadata.view())
                    .map(topic -> wait.isAtSharedCursor() ? atSharedCursor(topic) : atPlace(topic))
                    .orElseGet(() -> done(Reply.Err.unknownTopic(wait.topic())));
        }

        private CompletionStage<Reply> atSharedCursor(TopicMetadata topic) {
            int leader = topic.lastSegment().leaderNode();
            if (leader != self.nodeId()) {
                return elsewhere(leader, 0, 0);
            }
            hasNoSignal = true;
            var found = new CompletableFuture<Reply>();
            cursors.of(partition).read(SharedCursor.Read.peek(new Peek(found)));
            return found;
        }

        private CompletionStage<Reply> atPlace(TopicMetadata topic) {
            if (topic.isRemoved(wait.segment())) {
                return done(Reply.ok());
            }
            Optional<SegmentMetadata> known = topic.segment(wait.segment());
            if (known.isEmpty()) {
                // A later segment has no entries for as long as the last one is open.
                return atEndOf(topic, topic.lastSegment(), Long.MAX_VALUE)
                        .thenApply(
                                reply ->
                                        reply instanceof Reply.Ok
                                                ? unknown(
                                                        "this node has not seen the topic's latest segment yet")
                                                : reply);
            }
            SegmentMetadata segment = known.get();
            if (segment.isLost(metadata.view()) && segment.loss() != Loss.SKIPPED) {
                return done(ReadErrors.lost(new SegmentId(topic.name(), wait.segment()), segment));
            }
            return segment.state() == SegmentState.SEALED
                    ? done(Reply.ok())
                    : atEndOf(topic, segment, wait.offset());
        }

        private CompletionStage<Reply> atEndOf(
                TopicMetadata topic, SegmentMetadata segment, long offset) {
            if (segment.leaderNode() != self.nodeId()) {
                return elsewhere(segment.leaderNode(), segment.number(), offset);
            }
            StoredSegment held = StoredSegment.of(topic, segment.number());
            if (offset < store.reads().readableCount(held)) {
                return done(Reply.ok());
            }
            return done(
                    store.writers().isTopicEnd(held, segment.epoch())
                            ? Reply.empty()
                            : unknown(
                                    "node %d does not hold the lease of %s"
                                            .formatted(self.nodeId(), held)));
        }

        private CompletionStage<Reply> elsewhere(int nodeId, int segment, long offset) {
            Optional<NodeMetadata> node = metadata.view().node(nodeId);
            if (poll.request.isForwarded() || node.isEmpty()) {
                return done(unknown("node " + nodeId + " leads the topic"));
            }
            if (!isLast && watches.isWatching(nodeId, wait.topic(), segment, offset)) {
                return done(Reply.empty());
            }
            var once = new Command.Wait(wait.topic(), segment, offset, 0);
            return peers.askBriefly(node.get(), new PinnedCommand(partition.id(), 0, once))
                    .map(
                            reply -> {
                                if (reply instanceof Reply.Empty && !isLast) {
                                    watches.watch(nodeId, wait.topic(), segment, offset);
                                }
                                return reply instanceof Reply.Err err
                                                && err.code() != ErrorCode.GONE
                                        ? unknown(err.message())
                                        : reply;
                            })
                    .toCompletionStage();
        }
    }
}
