package io.walrus.node.routing;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.cursor.SharedCursor;
import io.walrus.node.cursor.SharedCursors;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * WAIT requests, which are answered once there is an entry at a position.
 *
 * <p>A position is checked when entries of its topic are acknowledged here, when the topic's
 * metadata changes, and when a watch of {@link LeaderWatches} ends. It is checked at each tick only
 * while none of these would report an entry. Another node is asked with a WAIT of no duration, so
 * that it blocks no other replies there.
 *
 * <p>Only the holder of the lease knows that nothing has arrived. If it cannot be asked at the
 * time-out, the request waits for a leader like any other, and then fails with {@code NO_LEADER}.
 * Any thread; nothing blocks.
 */
final class LongPolls {

    private static final int POLLS_MAX = 20_000;

    /** How long a WAIT outlasts its time-out if that falls into a rollover or a failover. */
    private static final long LEADER_NANOS = 3_000_000_000L;

    /** The longest time for which a waiting request outlasts its connection. */
    static final long DISCONNECT_CHECK_NANOS = 1_000_000_000L;

    /** The longest time between two checks, which covers a shared cursor that has moved back. */
    private static final long REST_NANOS_MAX = 5_000_000_000L;

    private static final Comparator<LongPoll> OLDEST_FIRST =
            Comparator.comparingLong(poll -> poll.number);

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final SharedCursors cursors;
    private final LeaderWatches watches;
    private final GroupWatches groupWatches;
    private final Ticker ticker = new Ticker(this::tick);
    private final LongSupplier clockNanos;
    private final Map<String, Set<LongPoll>> pollsByTopic = new ConcurrentHashMap<>();
    private volatile boolean closed;
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong numbers = new AtomicLong();

    LongPolls(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            SharedCursors cursors,
            LeaderWatches watches,
            GroupWatches groupWatches,
            LongSupplier clockNanos) {
        this.groupWatches = groupWatches;
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.cursors = cursors;
        this.watches = watches;
        this.clockNanos = clockNanos;
    }

    /** Replies OK once there is an entry, EMPTY at the time-out. */
    void add(TopicMetadata topic, Command.Wait wait, RoutedRequest request) {
        if (GroupWatches.isWatch(wait, request)) {
            groupWatches.answer(wait, request);
            return;
        }
        if (count.incrementAndGet() > POLLS_MAX) {
            count.decrementAndGet();
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BUSY,
                                    "this node has reached its limit of "
                                            + POLLS_MAX
                                            + " waiting requests; try again later"));
            return;
        }
        var poll = new LongPoll(topic.id(), wait, request, clockNanos.getAsLong());
        pollsByTopic.compute(
                wait.topic(),
                (name, polls) -> {
                    Set<LongPoll> all =
                            polls == null ? new ConcurrentSkipListSet<>(OLDEST_FIRST) : polls;
                    all.add(poll);
                    return all;
                });
        poll.look();
    }

    /** The topic has new entries, or its metadata has changed. */
    void lookAgain(String topic) {
        Set<LongPoll> polls = pollsByTopic.get(topic);
        if (polls != null) {
            polls.forEach(LongPoll::look);
        }
    }

    /** Runs while a request has to be polled, and at the deadlines of the others. */
    Ticker ticker() {
        return ticker;
    }

    /** A check that leaves a request unanswered asks for the next tick itself. */
    private boolean tick() {
        long now = clockNanos.getAsLong();
        long nanos = DISCONNECT_CHECK_NANOS;
        for (Set<LongPoll> polls : pollsByTopic.values()) {
            for (LongPoll poll : polls) {
                long left = poll.nextCheckNanos - now;
                if (left <= 0 || poll.request.isAbandoned()) {
                    poll.look();
                } else {
                    nanos = Math.min(nanos, left);
                }
            }
        }
        if (!pollsByTopic.isEmpty()) {
            ticker.requestAfter(TimeUnit.NANOSECONDS.toMillis(nanos) + 1);
        }
        return false;
    }

    /** The metadata of any topic may have changed. */
    void lookAgain() {
        pollsByTopic.values().forEach(polls -> polls.forEach(LongPoll::look));
    }

    /** Ends all polls; later ones end at once. */
    void close() {
        closed = true;
        lookAgain();
    }

    private void remove(LongPoll poll) {
        count.decrementAndGet();
        pollsByTopic.computeIfPresent(
                poll.wait.topic(),
                (topic, polls) -> {
                    polls.remove(poll);
                    return polls.isEmpty() ? null : polls;
                });
    }

    /**
     * OK if there is an entry, EMPTY if there is none yet, {@code NO_LEADER} if that is not known.
     */
    private CompletionStage<Reply> answerTo(LongPoll poll) {
        Command.Wait wait = poll.wait;
        if (closed) {
            return done(new Reply.Err(ErrorCode.STOPPING, "the node is stopping"));
        }
        Optional<TopicMetadata> known =
                new StoredTopic(wait.topic(), poll.topicId).knownIn(metadata.view());
        if (known.isEmpty()) {
            return done(Reply.Err.unknownTopic(wait.topic()));
        }
        TopicMetadata topic = known.get();
        return wait.isAtSharedCursor()
                ? atSharedCursor(topic, wait, poll)
                : atPlace(topic, wait, poll);
    }

    private CompletionStage<Reply> atSharedCursor(
            TopicMetadata topic, Command.Wait wait, LongPoll poll) {
        int leader = topic.lastSegment().leaderNode();
        if (leader != self.nodeId()) {
            return elsewhere(topic, leader, wait, poll);
        }
        var found = new CompletableFuture<Reply>();
        cursors.of(StoredTopic.of(topic)).read(SharedCursor.Read.peek(new Look(found)));
        return found;
    }

    /**
     * Checks whether GET would return an entry now. It does not wait, since the next tick checks
     * again.
     */
    private record Look(CompletableFuture<Reply> found) implements SharedCursor.Reader {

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

    private CompletionStage<Reply> atPlace(TopicMetadata topic, Command.Wait wait, LongPoll poll) {
        if (topic.isRemoved(wait.segment())) {
            return done(Reply.ok());
        }
        Optional<SegmentMetadata> known = topic.segment(wait.segment());
        if (known.isEmpty()) {
            // A later segment has no entries for as long as the last one is open.
            return atEndOf(
                            topic,
                            topic.lastSegment(),
                            new Command.Wait(
                                    topic.name(), topic.lastSegment().number(), Long.MAX_VALUE, 0),
                            poll)
                    .thenApply(
                            reply ->
                                    reply instanceof Reply.Ok
                                            ? unknown(
                                                    "this node has not seen the topic's latest segment yet")
                                            : reply);
        }
        SegmentMetadata segment = known.get();
        if (segment.isLost(metadata.view()) && segment.loss() != Loss.SKIPPED) {
            return done(SegmentReader.lost(new SegmentId(topic.name(), wait.segment()), segment));
        }
        return segment.state() == SegmentState.SEALED
                ? done(Reply.ok())
                : atEndOf(topic, segment, wait, poll);
    }

    private CompletionStage<Reply> atEndOf(
            TopicMetadata topic, SegmentMetadata segment, Command.Wait wait, LongPoll poll) {
        if (segment.leaderNode() != self.nodeId()) {
            return elsewhere(topic, segment.leaderNode(), wait, poll);
        }
        StoredSegment held = StoredSegment.of(topic, segment.number());
        if (wait.offset() < store.readableCount(held)) {
            return done(Reply.ok());
        }
        return done(
                store.isTopicEnd(held, segment.epoch())
                        ? Reply.empty()
                        : unknown(
                                "node %d does not hold the lease of %s"
                                        .formatted(self.nodeId(), held)));
    }

    /** If the other node cannot tell, the next tick asks again. */
    private CompletionStage<Reply> elsewhere(
            TopicMetadata topic, int nodeId, Command.Wait wait, LongPoll poll) {
        Optional<NodeMetadata> node = metadata.view().node(nodeId);
        if (poll.request.isForwarded() || node.isEmpty()) {
            return done(unknown("node " + nodeId + " leads the topic"));
        }
        var once = new Command.Wait(wait.topic(), wait.segment(), wait.offset(), 0);
        return peers.askBriefly(node.get(), new PinnedCommand(topic.id(), 0, once))
                .map(
                        reply -> {
                            poll.isUnwatched =
                                    !(reply instanceof Reply.Empty
                                            && wait.timeoutMillis() > 0
                                            && watches.watch(
                                                    nodeId,
                                                    wait.topic(),
                                                    wait.segment(),
                                                    wait.offset(),
                                                    poll.watchesMax()));
                            return reply instanceof Reply.Err err && err.code() != ErrorCode.GONE
                                    ? unknown(err.message())
                                    : reply;
                        })
                .toCompletionStage();
    }

    private static CompletionStage<Reply> done(Reply reply) {
        return CompletableFuture.completedFuture(reply);
    }

    private static Reply unknown(String why) {
        return new Reply.Err(
                ErrorCode.NO_LEADER, "cannot determine whether there is a new entry: " + why);
    }

    /** One WAIT. */
    private final class LongPoll {
        private final long number = numbers.getAndIncrement();
        private final long topicId;
        private final Command.Wait wait;
        private final RoutedRequest request;
        private final long deadlineNanos;

        /** When it stops waiting for a node that can answer. */
        private final long leaderDeadlineNanos;

        private final SerialTask looks = new SerialTask(this::lookNow);
        private final AtomicBoolean answered = new AtomicBoolean();

        /** Whether the last check asked another node, which will not report a new entry. */
        private volatile boolean isUnwatched;

        private volatile long nextCheckNanos;

        LongPoll(long topicId, Command.Wait wait, RoutedRequest request, long nowNanos) {
            this.topicId = topicId;
            this.wait = wait;
            this.request = request;
            long waitNanos = wait.timeoutMillis() * 1_000_000L;
            this.deadlineNanos = nowNanos + waitNanos;
            this.nextCheckNanos = nowNanos;
            this.leaderDeadlineNanos =
                    request.isForwarded()
                            ? deadlineNanos
                            : Math.max(request.deadlineNanos() - nowNanos, waitNanos + LEADER_NANOS)
                                    + nowNanos;
        }

        /** The idle partitions of a WAITANY leave half of the watches to other consumers. */
        int watchesMax() {
            return request.isConnected() instanceof AnyPartitionWait
                    ? LeaderWatches.WATCHES_MAX / 2
                    : LeaderWatches.WATCHES_MAX;
        }

        void look() {
            if (request.isAbandoned()) {
                answer(Reply.empty());
            } else {
                looks.request();
            }
        }

        private CompletionStage<?> lookNow() {
            isUnwatched = false;
            return answered.get()
                    ? CompletableFuture.completedStage(null)
                    : answerTo(this).exceptionally(Refusals::of).thenAccept(this::found);
        }

        private void found(Reply reply) {
            boolean isUnknown = reply instanceof Reply.Err err && err.code() == ErrorCode.NO_LEADER;
            long now = clockNanos.getAsLong();
            long nanosLeft = (isUnknown ? leaderDeadlineNanos : deadlineNanos) - now;
            if (nanosLeft <= 0 || !(isUnknown || reply instanceof Reply.Empty)) {
                answer(reply);
            } else {
                nextCheckNanos =
                        isUnknown || isUnwatched ? now : now + Math.min(nanosLeft, REST_NANOS_MAX);
                ticker.request();
            }
        }

        private void answer(Reply reply) {
            if (answered.compareAndSet(false, true)) {
                remove(this);
                request.answer().accept(reply);
            }
        }
    }
}
