package io.walrus.node.operation.routed;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.cursor.SharedCursor;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.FirstAppendTime;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds out whether a place in a partition has an entry, whichever node leads it.
 *
 * <p>Another node is asked with a WAIT of no duration, so that it blocks no other replies there. It
 * is then {@linkplain Watches watched}, and not asked again before the watch ends or the time is
 * up. Any thread may call; nothing blocks.
 */
public final class EntryProbe {

    /**
     * One check of a place.
     *
     * @param isForwarded whether another node asks, for which no third one is asked
     * @param isLast whether the request's time is up, so that only the leader's reply counts
     */
    record Check(LongPolls.Awaited place, boolean isForwarded, boolean isLast) {
        StoredTopic partition() {
            return place.partition();
        }
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final SharedCursors cursors;
    private final Watches watches;
    private final TopicReads reads;

    public EntryProbe(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            SharedCursors cursors,
            Watches watches,
            TopicReads reads) {
        this.reads = reads;
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.cursors = cursors;
        this.watches = watches;
    }

    /** Returns whether there is an entry, and fails with NO_LEADER if that is unknown. */
    CompletionStage<Boolean> run(Check check) {
        TopicMetadata topic = check.partition().knownIn(metadata.view()).orElse(null);
        if (topic == null) {
            return Refusals.failed(Reply.Err.unknownTopic(check.partition().name()));
        }
        return check.place().isAtSharedCursor()
                ? atSharedCursor(check, topic)
                : atPlace(check, topic);
    }

    /** Whether this node keeps the shared cursor of a partition. */
    boolean hasCursorOf(StoredTopic partition) {
        return partition
                .knownIn(metadata.view())
                .filter(topic -> topic.lastSegment().leaderNode() == self.nodeId())
                .isPresent();
    }

    private CompletionStage<Boolean> atSharedCursor(Check check, TopicMetadata topic) {
        int leader = topic.lastSegment().leaderNode();
        if (leader != self.nodeId()) {
            return elsewhere(check, leader, 0, 0);
        }
        var found = new CompletableFuture<Boolean>();
        cursors.of(check.partition()).read(SharedCursor.Read.peek(new Peek(found)));
        return found;
    }

    private CompletionStage<Boolean> atPlace(Check check, TopicMetadata topic) {
        LongPolls.Awaited wait = check.place();
        if (topic.isRemoved(wait.segment())) {
            return done(true);
        }
        Optional<SegmentMetadata> known = topic.partFrom(wait.segment()).map(SegmentPart::segment);
        if (known.isEmpty()) {
            // A later segment has no entries for as long as the last one is open.
            return atEndOf(check, topic, topic.lastSegment(), Long.MAX_VALUE)
                    .thenCompose(
                            hasEntry ->
                                    hasEntry
                                            ? unknown(
                                                    "this node has not seen the topic's latest segment yet")
                                            : done(false));
        }
        SegmentMetadata segment = known.get();
        if (segment.isLost(metadata.view()) && segment.loss() != Loss.SKIPPED) {
            return Refusals.failed(
                    ReadErrors.lost(new SegmentId(topic.name(), segment.number()), segment));
        }
        if (topic.transactions().isPresent()
                && (segment.state() == SegmentState.SEALED
                        ? !topic.isStable(segment.number())
                        : segment.leaderNode() == self.nodeId())) {
            // Another node must not be kept waiting for a third one that holds the segment.
            return check.isForwarded() && segment.state() == SegmentState.SEALED
                    ? unknown("segment %d has been sealed".formatted(segment.number()))
                    : byReading(topic, new CursorPosition(wait.segment(), wait.offset()));
        }
        return segment.state() == SegmentState.SEALED
                ? done(true)
                : atEndOf(
                        check,
                        topic,
                        segment,
                        segment.number() == wait.segment() ? wait.offset() : 0);
    }

    /** Markers and uncommitted records take offsets, so a count cannot show what is readable. */
    private CompletionStage<Boolean> byReading(TopicMetadata topic, CursorPosition place) {
        return reads.read(topic, place, new FirstAppendTime(RecordSink.Isolation.COMMITTED))
                .thenApply(
                        result -> result.count() > 0 || result.next().segment() != place.segment());
    }

    private CompletionStage<Boolean> atEndOf(
            Check check, TopicMetadata topic, SegmentMetadata segment, long offset) {
        if (segment.leaderNode() != self.nodeId()) {
            return elsewhere(check, segment.leaderNode(), segment.number(), offset);
        }
        StoredSegment held = StoredSegment.of(topic, segment.number());
        if (offset < store.reads().readableCount(held)) {
            return done(true);
        }
        return store.writers().isTopicEnd(held, segment.epoch())
                ? done(false)
                : unknown("node %d does not hold the lease of %s".formatted(self.nodeId(), held));
    }

    private CompletionStage<Boolean> elsewhere(Check check, int nodeId, int segment, long offset) {
        String name = check.partition().name();
        Optional<NodeMetadata> node = metadata.view().node(nodeId);
        if (check.isForwarded() || node.isEmpty()) {
            return unknown("node " + nodeId + " leads the topic");
        }
        if (!check.isLast() && watches.isWatching(nodeId, name, segment, offset)) {
            return done(false);
        }
        return PeerCalls.awaitEntry(name, segment, offset, 0)
                .pinned(check.partition(), 0)
                .askBriefly(peers, node.get())
                .exceptionallyCompose(EntryProbe::unknownUnlessGone)
                .thenApply(
                        hasEntry -> {
                            if (!hasEntry && !check.isLast()) {
                                watches.watch(nodeId, name, segment, offset);
                            }
                            return hasEntry;
                        });
    }

    private static CompletionStage<Boolean> unknownUnlessGone(Throwable failure) {
        RefusedException refusal = Refusals.from(failure);
        return refusal.code() == ErrorCode.GONE
                ? CompletableFuture.failedStage(refusal)
                : unknown(refusal.message());
    }

    private static CompletionStage<Boolean> done(boolean hasEntry) {
        return CompletableFuture.completedFuture(hasEntry);
    }

    private static CompletionStage<Boolean> unknown(String why) {
        return CompletableFuture.failedStage(
                Reason.PEER_UNAVAILABLE.refusal(
                        "cannot determine whether there is a new entry: " + why));
    }

    /** Checks whether GET would return an entry now. It does not wait for a frozen cursor. */
    private record Peek(CompletableFuture<Boolean> found) implements SharedCursor.Reader {

        @Override
        public void done(List<Buffer> entries, Throwable failure) {
            if (ColdReadException.isCauseOf(failure)) {
                // As at a place, a sealed segment counts as an entry without being read.
                found.complete(true);
            } else if (failure != null) {
                found.completeExceptionally(failure);
            } else {
                found.complete(!entries.isEmpty());
            }
        }

        @Override
        public boolean mayWait() {
            return false;
        }
    }
}
