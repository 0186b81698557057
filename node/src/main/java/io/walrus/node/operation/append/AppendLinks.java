package io.walrus.node.operation.append;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.ForwardedAppend;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendCondition;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.internal.Lane;
import io.walrus.protocol.internal.PartitionFence;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** The requests that the append path sends to other nodes. */
final class AppendLinks {

    private AppendLinks() {}

    /** Appends to a segment that another node leads. The node refuses if another one is open. */
    static void forward(
            PeerLinks peers,
            NodeMetadata node,
            StoredSegment segment,
            AppendRequest request,
            Consumer<ForwardedAppend> whenDone) {
        boolean isEnlisting = request.transaction() instanceof InTransaction.Sent;
        Lane lane = isEnlisting ? Lane.ENLISTING : Lane.PARTITION;
        if (request.payloads() instanceof BatchPayloads whole && !request.isConditional()) {
            var batch = pinned(segment, request, appendOf(segment, request, whole.encoded()));
            peers.forwardBatch(node, lane, batch, request.count(), request.bytes(), whenDone);
            return;
        }
        peers.forward(
                node,
                segment.topic().name(),
                lane,
                request.payloads(),
                isEnlisting
                        || (request.isRecords() ? !request.isJoinedRecords() : request.isAtomic()),
                (ahead, entries) -> commandOf(segment, request, ahead, entries),
                whenDone);
    }

    private static Command.OnTopic commandOf(
            StoredSegment segment, AppendRequest request, int ahead, List<Buffer> entries) {
        if (request.isConditional()) {
            return conditionalOf(segment, request, entries);
        }
        String topic = segment.topic().name();
        int number = segment.number();
        ProducerSequence first = request.first();
        long producer = first.isNone() ? 0 : first.producer();
        long sequence = first.sequence() + ahead;
        if (request.transaction() instanceof InTransaction.Sent sent) {
            var append =
                    new TransactionCommand.AppendRecords(
                            topic, number, sent.producer(), sent.joins(), (int) sequence, entries);
            return pinned(segment, request, append);
        }
        if (request.isRecords()) {
            var append =
                    new RecordCommand.Append(
                            topic, number, producer, producer == 0 ? 0 : sequence, entries);
            return pinned(segment, request, append);
        }
        if (first.isNone()) {
            return request.isAtomic()
                    ? new Command.BatchTo(topic, number, entries)
                    : new Command.AppendTo(topic, number, entries.get(0));
        }
        var append = new Command.AppendNumbered(topic, number, producer, sequence, entries);
        return request.topicId() == 0 ? append : new PinnedCommand(request.topicId(), 0, append);
    }

    /** The origin tells the leader which rules apply to the numbers. */
    @SuppressWarnings("EnumOrdinal") // The ordinal of the origin is part of the protocol.
    private static PinnedCommand pinned(
            StoredSegment segment, AppendRequest request, Command.OnTopic append) {
        return new PinnedCommand(
                segment.topic().id(),
                request.first().origin().ordinal(),
                PartitionFence.on(append, request.partitions()));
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
