package io.walrus.node.operation.append;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.ForwardedAppend;
import io.walrus.node.peer.Lane;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendCondition;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.TransactionCommand;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
        if (request.isConditional()) {
            peers.forward(
                    node,
                    segment.topic().name(),
                    Lane.PARTITION,
                    request.payloads(),
                    true,
                    (ahead, records) -> conditionalOf(segment, request, records),
                    whenDone);
        } else if (request.payloads() instanceof BatchPayloads whole) {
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

    /** The text is part of the protocol, because the receiver reads the end from it. */
    static String refusalOf(String topic, AppendRequest request, AppendOutcome.WrongOffset wrong) {
        return request.isConditionalOnKey()
                ? RecordCommand.AppendIfUnchanged.refusal(
                        topic, wrong.expected(), wrong.end(), wrong.grownTo())
                : RecordCommand.AppendIf.refusal(topic, wrong.expected(), wrong.end());
    }

    private static PinnedCommand conditionalOf(
            StoredSegment segment, AppendRequest request, List<Buffer> records) {
        ProducerSequence first = request.first();
        AppendCondition condition = Objects.requireNonNull(request.condition());
        String topic = segment.topic().name();
        long producer = first.isNone() ? 0 : first.producer();
        long sequence = first.isNone() ? 0 : first.sequence();
        return new PinnedCommand(
                segment.topic().id(),
                0,
                condition.isOnKey()
                        ? new RecordCommand.AppendIfUnchanged(
                                topic,
                                segment.number(),
                                producer,
                                sequence,
                                condition.partitions(),
                                condition.offset(),
                                records)
                        : new RecordCommand.AppendIf(
                                topic,
                                segment.number(),
                                producer,
                                sequence,
                                condition.offset(),
                                records));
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
}
