package io.walrus.node.routing;

import io.vertx.core.buffer.Buffer;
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
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * WAIT requests, which are answered once there is an entry at a position.
 *
 * <p>A position on this node is checked when entries of its topic are acknowledged, when the
 * metadata changes, and at each tick. A position on another node is checked when {@link
 * LeaderWatches} reports an entry and at each tick, with a WAIT of no duration, so that it blocks
 * no other replies there. Any thread; nothing blocks.
 */
final class LongPolls {

    /** A WAIT whose connection is closed stays until its next check. */
    private static final int POLLS_MAX = 20_000;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final SharedCursors cursors;
    private final LeaderWatches watches;
    private final LongSupplier clockNanos;
    private final Map<String, Set<LongPoll>> pollsByTopic = new ConcurrentHashMap<>();
    private volatile boolean closed;
    private final AtomicInteger count = new AtomicInteger();

    LongPolls(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            SharedCursors cursors,
            LeaderWatches watches,
            LongSupplier clockNanos) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.cursors = cursors;
        this.watches = watches;
        this.clockNanos = clockNanos;
    }

    /** Replies OK once there is an entry, EMPTY at the time-out. */
    void add(Command.Wait wait, RoutedRequest request) {
        if (count.incrementAndGet() > POLLS_MAX) {
            count.decrementAndGet();
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BUSY,
                                    POLLS_MAX + " requests wait on this node already"));
            return;
        }
        var poll = new LongPoll(wait, request, clockNanos.getAsLong());
        pollsByTopic.compute(
                wait.topic(),
                (topic, polls) -> {
                    Set<LongPoll> all = polls == null ? ConcurrentHashMap.newKeySet() : polls;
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

    /** The metadata has changed, or time has passed. */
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

    /** The reply; empty if there is no entry yet. */
    private CompletionStage<Optional<Reply>> answerTo(Command.Wait wait, boolean isForwarded) {
        if (closed) {
            return done(new Reply.Err(ErrorCode.STOPPING, "the node is stopping"));
        }
        Optional<TopicMetadata> known = metadata.view().topic(wait.topic());
        if (known.isEmpty()) {
            return done(Reply.Err.unknownTopic(wait.topic()));
        }
        TopicMetadata topic = known.get();
        return wait.isAtSharedCursor()
                ? atSharedCursor(topic, wait, isForwarded)
                : atPlace(topic, wait, isForwarded);
    }

    private CompletionStage<Optional<Reply>> atSharedCursor(
            TopicMetadata topic, Command.Wait wait, boolean isForwarded) {
        int leader = topic.lastSegment().leaderNode();
        if (leader != self.nodeId()) {
            return elsewhere(leader, wait, isForwarded);
        }
        var found = new CompletableFuture<Optional<Reply>>();
        cursors.of(StoredTopic.of(topic)).read(SharedCursor.Read.peek(new Look(found)));
        return found;
    }

    /**
     * Checks whether GET would return an entry now. It does not wait, since the next tick checks
     * again.
     */
    private record Look(CompletableFuture<Optional<Reply>> found) implements SharedCursor.Reader {
        @Override
        public void done(List<Buffer> entries, Throwable failure) {
            found.complete(
                    failure != null || entries.isEmpty()
                            ? Optional.empty()
                            : Optional.of(Reply.ok()));
        }

        @Override
        public boolean mayWait() {
            return false;
        }
    }

    private CompletionStage<Optional<Reply>> atPlace(
            TopicMetadata topic, Command.Wait wait, boolean isForwarded) {
        if (topic.isRemoved(wait.segment())) {
            return done(Reply.ok());
        }
        Optional<SegmentMetadata> known = topic.segment(wait.segment());
        if (known.isEmpty()) {
            return nothingYet();
        }
        SegmentMetadata segment = known.get();
        if (segment.isLost(metadata.view())) {
            return done(SegmentReader.lost(new SegmentId(topic.name(), wait.segment()), segment));
        }
        if (segment.state() == SegmentState.SEALED) {
            return done(Reply.ok());
        }
        if (segment.leaderNode() != self.nodeId()) {
            return elsewhere(segment.leaderNode(), wait, isForwarded);
        }
        long readable = store.readableCount(StoredSegment.of(topic, wait.segment()));
        return wait.offset() < readable ? done(Reply.ok()) : nothingYet();
    }

    /** If the other node cannot tell, the next tick asks again. */
    private CompletionStage<Optional<Reply>> elsewhere(
            int nodeId, Command.Wait wait, boolean isForwarded) {
        Optional<NodeMetadata> node = metadata.view().node(nodeId);
        if (isForwarded || node.isEmpty()) {
            return nothingYet();
        }
        return peers.ask(
                        node.get(),
                        new Command.Wait(wait.topic(), wait.segment(), wait.offset(), 0))
                .andThen(
                        asked -> {
                            if (asked.result() instanceof Reply.Empty && wait.timeoutMillis() > 0) {
                                watches.watch(nodeId, wait.topic(), wait.segment(), wait.offset());
                            }
                        })
                .map(reply -> Optional.of(reply).filter(Reply.Ok.class::isInstance))
                .toCompletionStage();
    }

    private static CompletionStage<Optional<Reply>> done(Reply reply) {
        return CompletableFuture.completedFuture(Optional.of(reply));
    }

    private static CompletionStage<Optional<Reply>> nothingYet() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /**
     * One WAIT. One thread at a time checks it, and again if another check was requested meanwhile.
     */
    private final class LongPoll {
        private final Command.Wait wait;
        private final RoutedRequest request;
        private final long deadlineNanos;
        private final AtomicInteger asked = new AtomicInteger();
        private final AtomicBoolean answered = new AtomicBoolean();

        LongPoll(Command.Wait wait, RoutedRequest request, long nowNanos) {
            this.wait = wait;
            this.request = request;
            this.deadlineNanos = nowNanos + wait.timeoutMillis() * 1_000_000L;
        }

        void look() {
            if (request.isAbandoned()) {
                answer(Reply.empty());
            } else if (!answered.get() && asked.getAndIncrement() == 0) {
                lookNow();
            }
        }

        private void lookNow() {
            int seen = asked.get();
            answerTo(wait, request.isForwarded())
                    .whenComplete(
                            (found, failure) -> {
                                if (failure != null) {
                                    answer(Refusals.of(failure));
                                } else if (found.isPresent()) {
                                    answer(found.get());
                                } else if (deadlineNanos - clockNanos.getAsLong() <= 0) {
                                    answer(Reply.empty());
                                } else if (!asked.compareAndSet(seen, 0)) {
                                    lookNow();
                                }
                            });
        }

        private void answer(Reply reply) {
            if (answered.compareAndSet(false, true)) {
                remove(this);
                request.answer().accept(reply);
            }
        }
    }
}
