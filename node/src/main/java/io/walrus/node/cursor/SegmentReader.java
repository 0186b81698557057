package io.walrus.node.cursor;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.storage.WriteFault;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reads entries of a segment on the node that holds it, and knows which segments are lost.
 *
 * <p>Any thread; nothing blocks. A node that lost its data directory has a new store id and does
 * not answer for segments of the old one.
 */
public final class SegmentReader {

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

    /** The segments of that topic, and never those of a later topic with the same name. */
    TopicEntries.Segments of(StoredTopic topic) {
        return of(topic, false);
    }

    /**
     * @param asRecords whether entries are read as {@link StoredRecord}s instead of plain payloads
     */
    TopicEntries.Segments of(StoredTopic topic, boolean asRecords) {
        return new TopicEntries.Segments() {
            @Override
            public CompletionStage<List<Buffer>> read(
                    SegmentId segment, long offset, int entriesMax, int bytesMax) {
                StoredSegment held = topic.segment(segment.number());
                return held.knownIn(metadata.view()).isPresent()
                        ? readKnown(held, offset, entriesMax, bytesMax, asRecords)
                        : metadata.catchUp()
                                .thenCompose(
                                        isUpToDate ->
                                                isUpToDate
                                                        ? readKnown(
                                                                held,
                                                                offset,
                                                                entriesMax,
                                                                bytesMax,
                                                                asRecords)
                                                        : CompletableFuture.failedStage(
                                                                new RefusedException(
                                                                        Refusals.unreachable())));
            }

            @Override
            public Optional<Reply.Err> lostWithItsCursor(TopicMetadata known) {
                return SegmentReader.this.lostWithItsCursor(known);
            }
        };
    }

    private CompletionStage<List<Buffer>> readKnown(
            StoredSegment held, long offset, int entriesMax, int bytesMax, boolean asRecords) {
        ClusterMetadata view = metadata.view();
        SegmentId segment = held.id();
        if (!held.topic().isIn(view)) {
            return CompletableFuture.failedFuture(
                    new RefusedException(Reply.Err.unknownTopic(segment.topic())));
        }
        if (held.isRemovedIn(view)) {
            return CompletableFuture.failedFuture(new RefusedException(notNow(segment)));
        }
        Optional<SegmentMetadata> known = held.knownIn(view);
        if (known.isEmpty()
                || (known.get().isSealedEmpty() && !TopicEntries.isGivenUpUnsealed(known.get()))) {
            return CompletableFuture.completedFuture(List.of());
        }
        if (known.get().isLost(view)) {
            return CompletableFuture.failedFuture(new RefusedException(lost(segment, known.get())));
        }
        // A READ has no limit of entries, but returns the first one whatever its size.
        int askedBytes = entriesMax == 1 ? 1 : bytesMax;
        CompletionStage<List<Buffer>> entries =
                first(
                        held,
                        SegmentHolders.of(view, known.get(), self.nodeId()),
                        () ->
                                here(
                                        held,
                                        known.get(),
                                        () ->
                                                asRecords
                                                        ? recordsHere(
                                                                held, offset, entriesMax, bytesMax)
                                                        : store.read(
                                                                held, offset, entriesMax, bytesMax),
                                        List::isEmpty),
                        asRecords
                                ? new RecordCommand.Read(
                                        segment.topic(), segment.number(), offset, askedBytes)
                                : new Command.Read(
                                        segment.topic(), segment.number(), offset, askedBytes),
                        reply -> entriesOf(segment, known.get(), offset, reply, entriesMax));
        return unlessRemoved(held, entries);
    }

    /** Reads stored records from this node's copy of a segment. */
    public CompletionStage<List<Buffer>> recordsHere(
            StoredSegment held, long offset, int entriesMax, int bytesMax) {
        ClusterMetadata view = metadata.view();
        OptionalLong base =
                held.topic()
                        .knownIn(view)
                        .map(topic -> TopicOffsets.baseOf(topic, held.number()))
                        .orElse(OptionalLong.empty());
        return store.readRecords(held, base, offset, entriesMax, bytesMax);
    }

    /**
     * Reads this node's copy of a segment, and fails with {@code NO_LEADER} if the result may be
     * outdated.
     *
     * @param known what the metadata said before the read
     * @param isEnd whether a result says where the segment ends. For an open segment that needs the
     *     lease, since another node may have continued the topic
     */
    public <T> CompletionStage<T> here(
            StoredSegment held,
            SegmentMetadata known,
            Supplier<CompletionStage<T>> read,
            Predicate<T> isEnd) {
        boolean isOpen = known.state() == SegmentState.OPEN;
        if (isOpen && known.isReplicated() && !self.opened(known)) {
            // After a restart the log may end with entries that the recovery will discard.
            return CompletableFuture.failedStage(notLeading(held));
        }
        if (store.writeFault().equals(Optional.of(WriteFault.DISK_HANGS))
                && known.state() == SegmentState.SEALED
                && known.holders(metadata.view()).size() > 1) {
            // The read might never end, whereas a refusal sends the caller to another replica.
            return CompletableFuture.failedStage(new RefusedException(notNow(held.id())));
        }
        return SegmentHolders.retryOnDamage(known, read.get())
                .thenApply(
                        result -> {
                            if (!held.isAt(self.nodeId(), self.storeId(), metadata.view())) {
                                // A copy that was removed while it was read looks as if it ended
                                // there.
                                throw new RefusedException(notNow(held.id()));
                            }
                            if (known.state() != SegmentState.SEALED
                                    && isEnd.test(result)
                                    && !store.isTopicEnd(held, known.epoch())) {
                                throw notLeading(held);
                            }
                            return result;
                        });
    }

    /** The refusal of a node that does not know whether the topic has further entries. */
    private RefusedException notLeading(StoredSegment held) {
        return new RefusedException(
                ErrorCode.NO_LEADER,
                "node %d does not hold the lease of %s, so it cannot determine where the topic ends; try again"
                        .formatted(self.nodeId(), held));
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
            StoredSegment segment,
            List<Integer> holders,
            Supplier<CompletionStage<T>> here,
            Command.OnTopic question,
            Function<Reply, T> answer) {
        if (holders.isEmpty()) {
            return CompletableFuture.failedFuture(new RefusedException(notNow(segment.id())));
        }
        CompletionStage<T> found =
                holders.get(0) == self.nodeId()
                        ? here.get()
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

    private <T> CompletionStage<T> ask(
            StoredSegment segment, int node, Command.OnTopic question, Function<Reply, T> answer) {
        Optional<NodeMetadata> holder = metadata.view().node(node);
        return holder.isEmpty()
                ? CompletableFuture.failedFuture(new RefusedException(notNow(segment.id())))
                : ask(holder.get(), segment, question).map(answer::apply).toCompletionStage();
    }

    private Future<Reply> ask(
            NodeMetadata holder, StoredSegment segment, Command.OnTopic question) {
        Future<Reply> asked =
                peers.askBriefly(holder, new PinnedCommand(segment.topic().id(), 0, question));
        return question instanceof RecordCommand.Read read
                ? asked.compose(
                        reply ->
                                PlainRecords.orTimed(
                                        reply,
                                        read,
                                        segment.knownIn(metadata.view()),
                                        plain -> ask(holder, segment, plain)))
                : asked;
    }

    private static List<Buffer> entriesOf(
            SegmentId segment, SegmentMetadata known, long offset, Reply reply, int entriesMax) {
        if (reply instanceof Reply.Batch batch && !batch.entries().isEmpty()) {
            List<Buffer> entries = batch.entries();
            return entries.size() <= entriesMax ? entries : entries.subList(0, entriesMax);
        }
        if (reply instanceof Reply.Err err) {
            throw new RefusedException(isFinal(err) ? err : notNow(segment));
        }
        // A later segment in the reply means that this node has not seen the seal yet.
        boolean isBehind =
                known.count().isEmpty()
                        && reply instanceof Reply.Batch batch
                        && batch.nextSegment() > segment.number();
        if (isBehind || offset < known.count().orElse(0)) {
            throw new RefusedException(notNow(segment));
        }
        return List.of();
    }

    /** The other errors mean that one of the two nodes has an outdated view. */
    private static boolean isFinal(Reply.Err err) {
        return !err.code().mayRetry()
                && err.code() != ErrorCode.NO_TOPIC
                && err.code() != ErrorCode.NO_SEGMENT;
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
                        held,
                        SegmentHolders.of(view, known.get(), self.nodeId()),
                        () ->
                                here(
                                        held,
                                        known.get(),
                                        () -> store.offsetAtTime(held, epochMillis),
                                        offset -> true),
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
                held,
                SegmentHolders.of(view, known.get(), self.nodeId()),
                () -> here(held, known.get(), () -> store.timeOf(held, offset), time -> false),
                new Command.Raw(segment.topic(), segment.number(), offset, 1),
                reply -> timeIn(segment, reply));
    }

    private static long timeIn(SegmentId segment, Reply reply) {
        if (reply instanceof Reply.Batch batch && !batch.entries().isEmpty()) {
            return batch.entries().get(0).getLong(0);
        }
        throw new RefusedException(notNow(segment));
    }

    /** The number of readable entries: the sealed count, or what the segment's leader says. */
    public CompletionStage<Long> endOf(SegmentId segment) {
        ClusterMetadata view = metadata.view();
        Optional<SegmentMetadata> known = view.segment(segment);
        if (known.isPresent() && known.get().count().isPresent()) {
            return CompletableFuture.completedFuture(known.get().count().getAsLong());
        }
        if (known.filter(self::opened).isEmpty()) {
            return offsetAt(segment, Long.MAX_VALUE);
        }
        return endHere(StoredSegment.find(view, segment).orElseThrow(), known.get());
    }

    /** The number of entries in an unsealed segment; fails unless this node holds its lease. */
    public CompletionStage<Long> endHere(StoredSegment held, SegmentMetadata known) {
        return here(
                held,
                known,
                () -> CompletableFuture.completedFuture(store.readableCount(held)),
                count -> true);
    }

    private static long offsetIn(SegmentId segment, Reply reply) {
        if (reply instanceof Reply.Place place) {
            return place.offset();
        }
        throw new RefusedException(
                reply instanceof Reply.Err err && isFinal(err) ? err : notNow(segment));
    }

    private static Reply.Err notNow(SegmentId segment) {
        return new Reply.Err(
                ErrorCode.NO_LEADER,
                "the node that holds segment %d of %s is not responding; try again"
                        .formatted(segment.number(), segment.topic()));
    }

    /** A lost segment without a count also held the position of the cursor. */
    private Optional<Reply.Err> lostWithItsCursor(TopicMetadata topic) {
        ClusterMetadata view = metadata.view();
        return TopicEntries.firstUncounted(topic)
                .filter(segment -> segment.isLost(view))
                .map(segment -> lost(new SegmentId(topic.name(), segment.number()), segment));
    }

    /** What a topic keeps no more cannot be asked for by its place. */
    public static Reply.Err removed(TopicMetadata topic, int number) {
        return new Reply.Err(
                ErrorCode.GONE,
                "segment %d of %s was removed by the topic's retention rule%s; the oldest remaining entry is at %s"
                        .formatted(
                                number,
                                topic.name(),
                                topic.trim().isPresent() ? " or by a trim" : "",
                                topic.beginning()));
    }

    /** The error for a segment that is missing or was given up, with the way to continue. */
    public static Reply.Err lost(SegmentId segment, SegmentMetadata known) {
        String name = "segment %d of %s".formatted(segment.number(), segment.topic());
        String command = acceptLoss(segment.topic());
        if (known.isGivenUp()) {
            return new Reply.Err(
                    ErrorCode.GONE,
                    name
                            + " was lost with its nodes, and an operator has given it up"
                            + (known.loss() == Loss.SKIPPED
                                    ? ""
                                    : ". To move all readers past it, run " + command));
        }
        String where =
                known.isReplicated()
                        ? "was held by nodes %s, which have since lost their data directories or left the cluster"
                                .formatted(known.replicas())
                        : "was held only by node %d, which has since lost its data directory or left the cluster"
                                .formatted(known.leaderNode());
        return new Reply.Err(
                ErrorCode.GONE,
                "%s %s. Bring that data back, or give it up with %s"
                        .formatted(name, where, command));
    }

    /** The command that gives up the missing segments of a partition, in quotes. */
    public static String acceptLoss(String partition) {
        return TopicKind.of(partition).isInternal()
                ? "'walrus cluster accept-loss'"
                : "'walrus cluster accept-loss %s'".formatted(TopicName.topicOf(partition));
    }
}
