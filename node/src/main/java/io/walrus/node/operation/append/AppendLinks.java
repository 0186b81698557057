package io.walrus.node.operation.append;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.node.operation.read.PeerQuestion;
import io.walrus.node.operation.transaction.participant.TransactionJson;
import io.walrus.node.routing.peer.ForwardedAppend;
import io.walrus.node.routing.peer.Lane;
import io.walrus.node.routing.peer.PeerLinks;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** The requests that the append path sends to other nodes. */
final class AppendLinks {

    private AppendLinks() {}

    @SuppressWarnings("EnumOrdinal") // The ordinal of the origin is part of the protocol.
    static void forward(
            PeerLinks peers,
            NodeMetadata node,
            StoredSegment segment,
            AppendRequest request,
            Consumer<ForwardedAppend> whenDone) {
        ProducerSequence first = request.first();
        if (request.payloads() instanceof BatchPayloads whole) {
            peers.forwardBatch(
                    node,
                    request.transaction() == null ? Lane.PARTITION : Lane.ENLISTING,
                    new PinnedCommand(
                            segment.topic().id(),
                            first.origin().ordinal(),
                            appendOf(segment, request, whole.encoded())),
                    request.count(),
                    whenDone);
        } else if (request.transaction() instanceof InTransaction.Sent sent) {
            String topic = segment.topic().name();
            peers.forward(
                    node,
                    topic,
                    Lane.ENLISTING,
                    request.payloads(),
                    true,
                    (ahead, records) ->
                            new PinnedCommand(
                                    segment.topic().id(),
                                    first.origin().ordinal(),
                                    new TransactionCommand.AppendRecords(
                                            topic,
                                            segment.number(),
                                            sent.producer(),
                                            sent.joins(),
                                            (int) first.sequence(),
                                            records)),
                    whenDone);
        } else if (request.isRecords()) {
            peers.appendRecords(
                    node,
                    segment.id(),
                    segment.topic().id(),
                    first.isNone() ? 0 : first.producer(),
                    first.isNone() ? 0 : first.sequence(),
                    first.origin().ordinal(),
                    request.payloads(),
                    !request.isJoinedRecords(),
                    whenDone);
        } else if (first.isNone()) {
            peers.append(node, segment.id(), request.payloads(), request.isAtomic(), whenDone);
        } else {
            peers.appendNumbered(
                    node,
                    segment.id(),
                    request.topicId(),
                    first.producer(),
                    first.sequence(),
                    request.payloads(),
                    request.isAtomic(),
                    whenDone);
        }
    }

    private static BatchCommand.Append appendOf(
            StoredSegment segment, AppendRequest request, ByteBuffer batch) {
        ProducerSequence first = request.first();
        long producer = first.isNone() ? 0 : first.producer();
        Optional<BatchCommand.Transactional> transaction = Optional.empty();
        if (request.transaction() instanceof InTransaction.Sent sent) {
            producer = sent.producer().producerId();
            transaction =
                    Optional.of(new BatchCommand.Transactional(sent.producer(), sent.joins()));
        }
        return new BatchCommand.Append(
                segment.topic().name(),
                segment.number(),
                producer,
                first.isNone() ? 0 : first.sequence(),
                transaction,
                Buffer.buffer(batch.remaining()).setBytes(0, batch.slice()));
    }

    /** Asks a replica for the producers in a sealed segment. */
    static CompletionStage<byte[]> producers(
            PeerLinks peers, NodeMetadata node, StoredSegment segment) {
        var request = new RecordCommand.Producers(segment.topic().name(), segment.number());
        return peers.askBriefly(node, new PinnedCommand(segment.topic().id(), 0, request))
                .thenApply(reply -> producersIn(reply, segment));
    }

    private static byte[] producersIn(Reply reply, StoredSegment segment) {
        if (reply instanceof Reply.OkPayload producers) {
            return producers.payload().getBytes();
        }
        throw ProducerHandovers.unanswered(
                segment,
                reply instanceof Reply.Err err ? err.message() : "unexpected reply " + reply);
    }

    static PeerQuestion<List<Open>> unfinishedIn(StoredSegment segment) {
        var request = new TransactionCommand.Unfinished(segment.topic().name(), segment.number());
        return new PeerQuestion<>(request, AppendLinks::openIn, open -> true);
    }

    private static List<Open> openIn(Reply reply) {
        return List.of(
                TransactionJson.decode(Buffer.buffer(((Reply.Json) reply).text()), Open[].class));
    }
}
