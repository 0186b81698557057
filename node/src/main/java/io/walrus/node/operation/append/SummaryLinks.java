package io.walrus.node.operation.append;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.node.operation.transaction.participant.TransactionJson;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * Gets the producers and the unfinished transactions of a sealed segment from one of its replicas,
 * or else from the object store. Both requests try the replicas in the same order, so one read of
 * the summary answers both. Any thread may call; nothing blocks.
 */
final class SummaryLinks {

    private record Question<T>(
            Command.OnTopic request,
            Function<Reply, T> decoder,
            LongFunction<CompletionStage<T>> here,
            Function<SegmentSummary, T> inSummary,
            T ifEmpty) {}

    private final int self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;

    SummaryLinks(int self, MetadataService metadata, SegmentStore store, PeerLinks peers) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
    }

    CompletionStage<ProducerHistory> producersOf(StoredSegment segment) {
        return ask(
                segment,
                false,
                new Question<>(
                        new RecordCommand.Producers(segment.topic().name(), segment.number()),
                        SummaryLinks::producersIn,
                        count ->
                                store.replicas()
                                        .producers()
                                        .of(segment, count)
                                        .thenApply(ProducerHistoryFormat::decode),
                        summary -> ProducerHistoryFormat.decode(summary.producers().getBytes()),
                        ProducerHistory.NONE));
    }

    /** A request that another node has forwarded is answered only from this node's copy. */
    CompletionStage<List<Open>> unfinishedIn(StoredSegment segment, boolean isForwarded) {
        return ask(
                segment,
                isForwarded,
                new Question<>(
                        new TransactionCommand.Unfinished(segment.topic().name(), segment.number()),
                        SummaryLinks::openIn,
                        count ->
                                store.replicas()
                                        .producers()
                                        .transactionsOf(segment, count)
                                        .thenApply(found -> found.unfinished(segment.number())),
                        summary -> summary.transactions().unfinished(segment.number()),
                        List.of()));
    }

    /** Whether a sealed segment's transactions are damaged in every copy that the cluster has. */
    CompletionStage<Boolean> isUnreadable(StoredSegment segment) {
        ClusterMetadata view = metadata.view();
        SegmentMetadata known = segment.knownIn(view).orElse(null);
        if (known == null || known.records() == 0 || known.isUploaded() || known.isGivenUp()) {
            return CompletableFuture.completedStage(false);
        }
        List<CompletionStage<Boolean>> answers =
                known.holders(view).stream()
                        .map(holder -> isDamagedOn(view.node(holder).orElseThrow(), segment))
                        .toList();
        return Stages.allFailFast(answers).thenApply(all -> !all.contains(false));
    }

    private CompletionStage<Boolean> isDamagedOn(NodeMetadata node, StoredSegment segment) {
        if (node.id() == self) {
            return unfinishedIn(segment, true)
                    .thenApply(found -> false)
                    .exceptionally(failure -> Refusals.from(failure).code() == ErrorCode.DAMAGED);
        }
        var request = new TransactionCommand.Unfinished(segment.topic().name(), segment.number());
        return peers.askBriefly(node, new PinnedCommand(segment.topic().id(), 0, request))
                .thenApply(
                        reply -> reply instanceof Reply.Err err && err.code() == ErrorCode.DAMAGED);
    }

    private <T> CompletionStage<T> ask(
            StoredSegment segment, boolean isForwarded, Question<T> question) {
        SegmentMetadata known = segment.knownIn(metadata.view()).orElse(null);
        if (known == null || known.count().isEmpty() || known.isGivenUp()) {
            return CompletableFuture.failedStage(
                    Reason.RECOVERING.refusal(
                            segment + " is not sealed yet, or has just changed; try again"));
        }
        if (known.isSealedEmpty()) {
            return CompletableFuture.completedStage(question.ifEmpty());
        }
        long count = known.count().getAsLong();
        CompletionStage<T> found =
                CompletableFuture.failedStage(unanswered(segment, "no replica is available"));
        for (int holder : holdersOf(segment, known, count)) {
            if (holder == self) {
                found = found.exceptionallyCompose(failure -> question.here().apply(count));
            } else if (!isForwarded) {
                found = found.exceptionallyCompose(failure -> askPeer(holder, segment, question));
            }
        }
        if (known.isUploaded() && !isForwarded) {
            return found.exceptionallyCompose(
                    failure ->
                            store.remoteReads().summary(segment).thenApply(question.inSummary()));
        }
        return found;
    }

    /** The live holder that is most likely to answer without reading the segment comes first. */
    private List<Integer> holdersOf(StoredSegment segment, SegmentMetadata known, long count) {
        int first =
                store.replicas().producers().isKnown(segment, count) ? self : known.leaderNode();
        return known.holders(metadata.view()).stream()
                .sorted(
                        peers.liveFirst()
                                .thenComparing(node -> node != first)
                                .thenComparing(node -> node != self))
                .toList();
    }

    private <T> CompletionStage<T> askPeer(
            int holder, StoredSegment segment, Question<T> question) {
        NodeMetadata node =
                metadata.view()
                        .node(holder)
                        .orElseThrow(() -> unanswered(segment, "node " + holder + " has left"));
        return peers.askBriefly(
                        node, new PinnedCommand(segment.topic().id(), 0, question.request()))
                .thenApply(
                        reply -> {
                            if (reply instanceof Reply.Err err) {
                                throw unanswered(segment, err.message());
                            }
                            return question.decoder().apply(reply);
                        });
    }

    private static ProducerHistory producersIn(Reply reply) {
        return ProducerHistoryFormat.decode(((Reply.OkPayload) reply).payload().getBytes());
    }

    private static List<Open> openIn(Reply reply) {
        return List.of(
                TransactionJson.decode(Buffer.buffer(((Reply.Json) reply).text()), Open[].class));
    }

    private static RefusedException unanswered(StoredSegment segment, String why) {
        return Reason.PEER_UNAVAILABLE.refusal("cannot read " + segment + ": " + why);
    }
}
