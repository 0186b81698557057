package io.walrus.node.cursor;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads entries of a segment on the node that holds it, and knows which segments are lost.
 *
 * <p>Any thread; nothing blocks. A node that lost its data directory has a new store id and does
 * not answer for segments of the old one.
 */
public final class SegmentReader implements TopicEntries.Segments {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;

    public SegmentReader(
            LeaseHolder self, MetadataService metadata, SegmentStore store, PeerLinks peers) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
    }

    @Override
    public CompletionStage<List<Buffer>> read(
            SegmentId segment, long offset, int entriesMax, int bytesMax) {
        ClusterMetadata view = metadata.view();
        Optional<SegmentMetadata> known = view.segment(segment);
        if (known.isEmpty() || known.get().isSealedEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        if (known.get().isLost(view)) {
            return CompletableFuture.failedFuture(new RefusedException(lost(segment, known.get())));
        }
        StoredSegment held = StoredSegment.find(view, segment).orElseThrow();
        CompletionStage<List<Buffer>> entries =
                first(
                        segment,
                        SegmentHolders.of(view, known.get(), self.nodeId()),
                        () -> store.read(held, offset, entriesMax, bytesMax),
                        new Command.Read(segment.topic(), segment.number(), offset, bytesMax),
                        reply -> entriesOf(segment, reply, entriesMax));
        return unlessRemoved(held, SegmentHolders.retryOnDamage(known.get(), entries));
    }

    /** Makes a read retryable if retention removed its segment: the retry skips that segment. */
    private <T> CompletionStage<T> unlessRemoved(StoredSegment held, CompletionStage<T> found) {
        return found.exceptionallyCompose(
                failure ->
                        CompletableFuture.failedStage(
                                held.isRemovedIn(metadata.view())
                                        ? new RefusedException(notNow(held.id()))
                                        : failure));
    }

    /**
     * The answer of the first holder that has one: the next one is asked where a node is slow or
     * gone, or cannot read its disk.
     *
     * @param here asks this node's own store
     */
    private <T> CompletionStage<T> first(
            SegmentId segment,
            List<Integer> holders,
            Supplier<CompletionStage<T>> here,
            Command.OnTopic question,
            Function<Reply, T> answer) {
        if (holders.isEmpty()) {
            return CompletableFuture.failedFuture(new RefusedException(notNow(segment)));
        }
        CompletionStage<T> found =
                holders.get(0) == self.nodeId()
                        ? here.get().thenApply(result -> ifStillHeld(segment, result))
                        : ask(segment, holders.get(0), question, answer);
        List<Integer> others = holders.subList(1, holders.size());
        return others.isEmpty()
                ? found
                : found.handle(
                                (result, failure) ->
                                        failure == null
                                                ? CompletableFuture.completedStage(result)
                                                : first(segment, others, here, question, answer))
                        .thenCompose(next -> next);
    }

    /** A copy that was removed while it was read looks as if it ended there. */
    private <T> T ifStillHeld(SegmentId segment, T result) {
        ClusterMetadata view = metadata.view();
        boolean isHeld =
                view.segment(segment)
                        .filter(known -> known.isAt(self.nodeId(), self.storeId()))
                        .isPresent();
        if (!isHeld) {
            throw new RefusedException(notNow(segment));
        }
        return result;
    }

    private <T> CompletionStage<T> ask(
            SegmentId segment, int node, Command.OnTopic question, Function<Reply, T> answer) {
        Optional<NodeMetadata> holder = metadata.view().node(node);
        return holder.isEmpty()
                ? CompletableFuture.failedFuture(new RefusedException(notNow(segment)))
                : peers.askBriefly(holder.get(), question).map(answer::apply).toCompletionStage();
    }

    private static List<Buffer> entriesOf(SegmentId segment, Reply reply, int entriesMax) {
        if (reply instanceof Reply.Batch batch) {
            List<Buffer> entries = batch.entries();
            return entries.size() <= entriesMax ? entries : entries.subList(0, entriesMax);
        }
        if (reply instanceof Reply.Empty) {
            return List.of();
        }
        if (reply instanceof Reply.Err err && !err.code().mayRetry()) {
            throw new RefusedException(err);
        }
        throw new RefusedException(notNow(segment));
    }

    /**
     * The offset of a segment's first entry at or after a time, its end if there is none; asked
     * here, or at the node that holds it.
     */
    public CompletionStage<Long> offsetAt(SegmentId segment, long epochMillis) {
        ClusterMetadata view = metadata.view();
        Optional<SegmentMetadata> known = view.segment(segment);
        if (known.isEmpty()) {
            return CompletableFuture.failedFuture(new RefusedException(notNow(segment)));
        }
        if (known.get().isSealedEmpty()) {
            return CompletableFuture.completedFuture(0L);
        }
        if (known.get().isLost(view)) {
            return CompletableFuture.failedFuture(new RefusedException(lost(segment, known.get())));
        }
        StoredSegment held = StoredSegment.find(view, segment).orElseThrow();
        return unlessRemoved(
                held,
                first(
                        segment,
                        SegmentHolders.of(view, known.get(), self.nodeId()),
                        () -> store.offsetAtTime(held, epochMillis),
                        new Command.PlaceIn(segment.topic(), segment.number(), epochMillis),
                        reply -> offsetIn(segment, reply)));
    }

    /**
     * When an entry was appended, in milliseconds since 1970; asked here, or at a node that holds
     * it. Fails if there is no such entry.
     */
    public CompletionStage<Long> timeOf(SegmentId segment, long offset) {
        ClusterMetadata view = metadata.view();
        Optional<SegmentMetadata> known = view.segment(segment);
        if (known.isEmpty() || known.get().isSealedEmpty()) {
            return CompletableFuture.failedFuture(new RefusedException(notNow(segment)));
        }
        StoredSegment held = StoredSegment.find(view, segment).orElseThrow();
        return first(
                segment,
                SegmentHolders.of(view, known.get(), self.nodeId()),
                () -> store.timeOf(held, offset),
                new Command.Raw(segment.topic(), segment.number(), offset, 1),
                reply -> timeIn(segment, reply));
    }

    private static long timeIn(SegmentId segment, Reply reply) {
        if (reply instanceof Reply.Batch batch && !batch.entries().isEmpty()) {
            return batch.entries().get(0).getLong(0);
        }
        throw new RefusedException(notNow(segment));
    }

    /** The number of readable entries, from the node that holds the segment. */
    public CompletionStage<Long> endOf(SegmentId segment) {
        ClusterMetadata view = metadata.view();
        return view.segment(segment)
                        .filter(known -> known.leaderNode() == self.nodeId() && !known.isLost(view))
                        .isPresent()
                ? CompletableFuture.completedFuture(
                        store.readableCount(StoredSegment.find(view, segment).orElseThrow()))
                : offsetAt(segment, Long.MAX_VALUE);
    }

    private static long offsetIn(SegmentId segment, Reply reply) {
        if (reply instanceof Reply.Place place) {
            return place.offset();
        }
        throw new RefusedException(
                reply instanceof Reply.Err err && !err.code().mayRetry() ? err : notNow(segment));
    }

    private static Reply.Err notNow(SegmentId segment) {
        return new Reply.Err(
                ErrorCode.NO_LEADER,
                "the node that holds segment %d of %s does not answer at the moment; try again"
                        .formatted(segment.number(), segment.topic()));
    }

    /** A lost segment without a count also held the position of the cursor. */
    @Override
    public Optional<Reply.Err> lostWithItsCursor(TopicMetadata topic) {
        ClusterMetadata view = metadata.view();
        return TopicEntries.firstUncounted(topic)
                .filter(segment -> segment.isLost(view))
                .map(segment -> lost(new SegmentId(topic.name(), segment.number()), segment));
    }

    /** What a topic keeps no more cannot be asked for by its place. */
    public static Reply.Err removed(TopicMetadata topic, int number) {
        return new Reply.Err(
                ErrorCode.GONE,
                "segment %d of %s was removed by the topic's retention; the first entry left is at %s"
                        .formatted(number, topic.name(), topic.beginning()));
    }

    public static Reply.Err lost(SegmentId segment, SegmentMetadata known) {
        return new Reply.Err(
                ErrorCode.GONE,
                known.isReplicated()
                        ? "segment %d of %s was held by nodes %s, which lost their data directories of that time or are no members any more"
                                .formatted(segment.number(), segment.topic(), known.replicas())
                        : "segment %d of %s was held by node %d alone, which lost its data directory of that time or is no member any more"
                                .formatted(segment.number(), segment.topic(), known.leaderNode()));
    }
}
