package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.RemovedSegments;
import io.walrus.node.segment.replica.ReplicaRequests.Chunk;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.format.EntryHashes;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.AskPacking;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.HashEntries;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Requests about replicas to other nodes, wherever these are now. Any thread; nothing blocks. */
final class ReplicaLinks {

    /** Sends a request to another node; fails if no reply came. */
    interface Sender {
        CompletionStage<Reply> send(NodeMetadata node, Command.OnTopic command);
    }

    /** What this node asks of its own replicas. */
    interface Local {
        CompletionStage<SegmentRecovery.Answer> fence(StoredSegment segment, long epoch);

        CompletionStage<Void> copy(StoredSegment segment, long count, int source);

        CompletionStage<Chunk> blocks(StoredSegment segment, long first, boolean hasZstd);

        CompletionStage<EntryHashes> hash(StoredSegment segment, long from, long end);
    }

    private final int self;
    private final MetadataService metadata;
    private final Scheduler scheduler;
    private final Sender ordered;
    private final Sender unordered;
    private final Map<Integer, OutageQueue> outages = new ConcurrentHashMap<>();
    private Local here;
    private volatile Replication.WriteTimer timer = (node, bytes, nanos) -> {};

    ReplicaLinks(
            int self,
            MetadataService metadata,
            Scheduler scheduler,
            Sender ordered,
            Sender unordered) {
        this.self = self;
        this.metadata = metadata;
        this.scheduler = scheduler;
        this.ordered = ordered;
        this.unordered = unordered;
    }

    /** Sets the handler of requests from this node to itself; call it before the first one. */
    void answerHere(Local requests) {
        here = requests;
    }

    void timeWritesBy(Replication.WriteTimer listener) {
        timer = listener;
    }

    /** Returns the line on which a follower gets the entries of an open segment. */
    ReplicaSender.Line lineTo(int node, StoredSegment segment, long epoch, ReplicaStore log) {
        Fields identity = identityOf(segment);
        return new ReplicaSender.Line() {
            @Override
            public CompletionStage<Reply> send(long offset, List<Buffer> entries) {
                String topic = segment.topic().name();
                return replicate(
                        node,
                        identity.on(
                                new Command.Store(
                                        topic, segment.number(), epoch, offset, entries)));
            }

            @Override
            public CompletionStage<List<Buffer>> read(long offset, int bytesMax) {
                return log.raw(segment, offset, bytesMax).thenApply(TimedEntry::writeAll);
            }

            @Override
            public boolean awaitNode(Runnable task) {
                return outageQueue(node).await(segment, task);
            }

            @Override
            public void answered(long storedBytes, long nanos) {
                timer.answered(node, storedBytes, nanos);
            }
        };
    }

    CompletionStage<Reply> storeCursor(
            int node, StoredSegment segment, long epoch, CursorPosition to) {
        var request =
                new Command.StoreCursor(
                        segment.topic().name(), segment.number(), epoch, to.segment(), to.offset());
        return unlessRefused(node, replicate(node, identityOf(segment).on(request)));
    }

    private Fields identityOf(StoredSegment segment) {
        long identity = segment.identityIn(metadata.view());
        return identity == 0
                ? Fields.NONE
                : Fields.NONE.with(KnownFields.SEGMENT_IDENTITY, identity);
    }

    /**
     * Entries and cursors, in the order of the calls; fails if no reply came. Their epoch
     * identifies the topic, because epochs keep rising when a topic is deleted and created again.
     */
    CompletionStage<Reply> replicate(int node, Command.OnTopic command) {
        AtomicInteger count = outageQueue(node).writesInFlight;
        count.incrementAndGet();
        return to(node, command, ordered, count::decrementAndGet);
    }

    /**
     * Any other request about a segment; it does not delay entries. Fails with a {@link
     * RefusedException} that names the node if the reply is an error, or if none came.
     */
    private CompletionStage<Reply> ask(int node, StoredSegment segment, Command.OnTopic command) {
        var pinned = new PinnedCommand(segment.topic().id(), 0, identityOf(segment).on(command));
        return unlessRefused(node, to(node, pinned, unordered, () -> {}));
    }

    /** Runs a request on this node, and fails like {@link #ask}. */
    private <T> CompletionStage<T> askHere(
            StoredSegment segment, Supplier<CompletionStage<T>> work) {
        var result = new CompletableFuture<T>();
        Stages.onComplete(
                ifTopicExists(segment.topic(), work),
                result::complete,
                failure -> result.completeExceptionally(refusedBy(self, Refusals.of(failure))));
        return result;
    }

    private <T> CompletionStage<T> ifTopicExists(
            StoredTopic topic, Supplier<CompletionStage<T>> work) {
        return topic.knownIn(metadata.view()).isPresent()
                ? work.get()
                : Refusals.failed(Reply.Err.unknownTopic(topic.name()));
    }

    /** Like {@link #ask}, for FENCE. */
    CompletionStage<SegmentRecovery.Answer> fence(
            Replica replica, StoredSegment segment, long epoch) {
        if (replica.node() == self) {
            return ifTopicExists(segment.topic(), () -> here.fence(segment, epoch));
        }
        var request = new Command.Fence(segment.topic().name(), segment.number(), epoch);
        return ask(replica.node(), segment, request)
                .thenApply(
                        reply -> SegmentRecovery.Answer.of(replica, ((Reply.Json) reply).text()));
    }

    /** Makes a node copy a segment from the source, and seal it. */
    CompletionStage<?> copy(int node, StoredSegment segment, long count, int source) {
        return node == self
                ? askHere(segment, () -> here.copy(segment, count, source))
                : ask(node, segment, copyRequest(segment, count, source));
    }

    CompletionStage<Chunk> blocks(int node, StoredSegment segment, long first, boolean hasZstd) {
        if (node == self) {
            return askHere(segment, () -> here.blocks(segment, first, hasZstd));
        }
        int codec = hasZstd ? GenerationCommand.Blocks.ZSTD : GenerationCommand.Blocks.DEFLATE;
        String topic = segment.topic().name();
        var request =
                new GenerationCommand.Blocks(
                        topic, segment.number(), segment.generation(), first, codec);
        return ask(node, segment, request).thenApply(ReplicaLinks::chunkIn);
    }

    /** Has a replica hash the first entries of {@code [from, end)} in its own copy. */
    CompletionStage<EntryHashes> hash(int node, StoredSegment segment, long from, long end) {
        if (node == self) {
            return askHere(segment, () -> here.hash(segment, from, end));
        }
        var request =
                new HashEntries(
                        segment.topic().name(), segment.number(), segment.generation(), from, end);
        return ask(node, segment, request).thenApply(reply -> reportIn(reply, EntryHashes.class));
    }

    /** Asks another node whether it compresses its copy of a sealed segment. */
    CompletionStage<PackingStatus> packing(int node, StoredSegment segment) {
        return ask(node, segment, new AskPacking(segment.topic().name(), segment.number()))
                .thenApply(reply -> reportIn(reply, PackingStatus.class));
    }

    private static <T extends Record> T reportIn(Reply reply, Class<T> type) {
        return ReportJson.read(JsonText.parseObject(((Reply.Json) reply).text()), type);
    }

    /** Reads entries from another node. */
    CompletionStage<Chunk> raw(int node, StoredSegment segment, long offset, int bytesMax) {
        var request = new Command.Raw(segment.topic().name(), segment.number(), offset, bytesMax);
        return ask(node, segment, request)
                .thenApply(ReplicaLinks::chunkIn)
                .thenApply(TimedEntry::unpackPlaceholders);
    }

    private static Chunk chunkIn(Reply reply) {
        return reply instanceof Reply.Batch batch
                ? new Chunk(batch.entries(), batch.nextOffset())
                : Chunk.EMPTY;
    }

    /** Whether the last request to that node got no reply. */
    boolean isSilent(int node) {
        return outageQueue(node).isSilent();
    }

    OutageQueue outageQueue(int node) {
        OutageQueue known = outages.get(node);
        return known != null
                ? known
                : outages.computeIfAbsent(
                        node,
                        first -> new OutageQueue(node, scheduler, segment -> ping(node, segment)));
    }

    /** Every release with replicas answers this read. */
    private CompletionStage<Reply> ping(int node, StoredSegment segment) {
        return ask(node, segment, new Command.Raw(segment.topic().name(), segment.number(), 0, 1));
    }

    /** Turns an error into a {@link RefusedException} that names the node. */
    private static CompletionStage<Reply> unlessRefused(int node, CompletionStage<Reply> answer) {
        var result = new CompletableFuture<Reply>();
        Stages.onComplete(
                answer,
                reply -> {
                    if (reply instanceof Reply.Err err) {
                        result.completeExceptionally(refusedBy(node, err));
                    } else {
                        result.complete(reply);
                    }
                },
                result::completeExceptionally);
        return result;
    }

    private static RefusedException refusedBy(int node, Reply.Err err) {
        return new RefusedException(err).ofNode(node);
    }

    /** The cause of a failure, unless it is a missing reply, which is logged here once per node. */
    static Optional<String> refusalIn(Throwable failure) {
        return isUnanswered(failure)
                ? Optional.empty()
                : Optional.of(Refusals.of(failure).message());
    }

    static boolean isUnanswered(Throwable failure) {
        return failure instanceof NoReplyException
                || failure.getCause() instanceof NoReplyException;
    }

    /**
     * A lost connection fails thousands of requests at once. A dependent stage would wrap each
     * failure, which takes a stack trace and has the client reword its message.
     */
    private CompletionStage<Reply> to(
            int node, Command.OnTopic command, Sender sender, Runnable whenEnded) {
        Optional<NodeMetadata> member = metadata.view().node(node);
        CompletionStage<Reply> sent =
                member.isPresent()
                        ? sender.send(member.get(), command)
                        : CompletableFuture.failedStage(
                                new IllegalStateException(
                                        "the node is not a member of the cluster"));
        var result = new CompletableFuture<Reply>();
        Stages.onComplete(
                sent,
                (reply, failure) -> {
                    whenEnded.run();
                    if (failure == null) {
                        outageQueue(node).answered();
                        result.complete(reply);
                    } else {
                        var silence = new NoReplyException(node, failure);
                        outageQueue(node).unanswered(silence, PeerLinks.messageOf(failure));
                        result.completeExceptionally(silence);
                    }
                });
        return result;
    }

    /**
     * What the metadata on this node says about a segment; empty once it is removed or replaced.
     */
    Optional<SegmentMetadata> known(StoredSegment segment) {
        return segment.knownIn(metadata.view());
    }

    /** See {@link RemovedSegments#isObsolete}. */
    boolean isObsolete(StoredSegment segment) {
        return RemovedSegments.isObsolete(segment, metadata.view());
    }

    ClusterMetadata view() {
        return metadata.view();
    }

    /** The request that makes a node copy this generation of a segment from the source. */
    private static Command.OnTopic copyRequest(StoredSegment segment, long count, int source) {
        String topic = segment.topic().name();
        return segment.generation() == 0
                ? new Command.Copy(topic, segment.number(), count, source)
                : new GenerationCommand.Copy(
                        topic, segment.number(), segment.generation(), count, source);
    }

    /** Whether all nodes can read the packs of {@link TimedEntry}. */
    boolean takesPacks() {
        return metadata.view().featureLevel() >= FeatureLevel.RECORDS;
    }

    int self() {
        return self;
    }

    Scheduler scheduler() {
        return scheduler;
    }

    private static final class NoReplyException extends RefusedException {
        private static final long serialVersionUID = 1L;

        NoReplyException(int node, Throwable cause) {
            super(
                    Reason.PEER_UNAVAILABLE,
                    "node " + node + " did not answer: " + PeerLinks.messageOf(cause));
        }
    }
}
