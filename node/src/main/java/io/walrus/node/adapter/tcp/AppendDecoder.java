package io.walrus.node.adapter.tcp;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.producer.AppendCondition;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.PartitionFence;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Turns the append commands of one connection into {@link AppendRequest}s. */
final class AppendDecoder {

    /**
     * Where entries are to be stored.
     *
     * @param segment the only segment that may store them; 0: whichever is open
     * @param producer the id of the producer that numbers them; -1: they have no numbers
     * @param topicId the only incarnation of the topic that may store them; 0: any
     * @param isRecords the entries are encoded records
     * @param partitions see {@link AppendRequest#partitions}
     */
    record Destination(
            String topic,
            int segment,
            long producer,
            long topicId,
            boolean isRecords,
            int partitions) {
        Destination(String topic, int segment, long producer, long topicId, boolean isRecords) {
            this(topic, segment, producer, topicId, isRecords, 0);
        }

        static Destination of(String topic, int segment) {
            return new Destination(topic, segment, ProducerSequence.NONE.producer(), 0, false);
        }

        Destination in(String storedName) {
            return new Destination(storedName, segment, producer, topicId, isRecords, partitions);
        }
    }

    private final boolean isPeer;
    private final boolean ownsBuffers;

    /**
     * @param ownsBuffers whether the payloads are slices of a socket read. They are then stored
     *     from there, and the parsed bytes in front of each are overwritten
     */
    AppendDecoder(boolean isPeer, boolean ownsBuffers) {
        this.isPeer = isPeer;
        this.ownsBuffers = ownsBuffers;
    }

    /** Decodes an APPENDZ, whose entries have been validated. */
    AppendRequest batch(Command command, WholeBatch.Form form, List<ByteBuffer> payloads) {
        var append = (BatchCommand.Append) command.unpinned();
        BatchCommand.Transactional transaction = append.transaction().orElse(null);
        ProducerSequence first = ProducerSequence.NONE;
        if (transaction != null) {
            first = firstIn(transaction.producer(), (int) append.sequence(), originOf(command));
        } else if (append.producer() != 0) {
            first = new ProducerSequence(append.producer(), append.sequence(), originOf(command));
        }
        boolean isRecords = form != WholeBatch.Form.ENTRIES;
        var to =
                new Destination(
                        append.topic(),
                        append.segment(),
                        first.producer(),
                        topicIdOf(command),
                        isRecords,
                        isRecords ? partitionsOf(command) : 0);
        AppendRequest request = request(to, first.sequence(), payloads, true).from(first.origin());
        return transaction == null
                ? request
                : request.in(new InTransaction.Sent(transaction.producer(), transaction.joins()));
    }

    AppendRequest conditional(RecordCommand.Conditional append, Command sent) {
        ProducerSequence first =
                firstOf(append.producer(), append.sequence(), ProducerSequence.Origin.NATIVE);
        var to =
                new Destination(
                        append.topic(), append.segment(), first.producer(), topicIdOf(sent), true);
        AppendRequest request =
                request(to, first.sequence(), stored(append.entries(), !first.isNone()), true);
        return append instanceof RecordCommand.AppendIfUnchanged onKey
                ? request.onlyIf(
                        new AppendCondition(onKey.expectedOffset(), true, onKey.partitions()))
                : request.onlyAt(append.expectedOffset());
    }

    AppendRequest inTransaction(TransactionCommand.AppendRecords append, Command sent) {
        TransactionalProducer producer = append.producer();
        var request =
                new AppendRequest(
                        stored(append.entries(), false),
                        true,
                        isPeer,
                        append.segment(),
                        firstIn(producer, append.sequence(), originOf(sent)),
                        topicIdOf(sent),
                        true);
        return request.in(new InTransaction.Sent(producer, append.joins()))
                .routedBy(partitionsOf(sent));
    }

    /** A client that names a segment for plain entries without numbers must ask the leader. */
    AppendRequest request(
            Destination to, long sequence, List<ByteBuffer> payloads, boolean isAtomic) {
        var first = new ProducerSequence(to.producer(), sequence);
        boolean isForwarded = isPeer || (!to.isRecords() && first.isNone() && to.segment() > 0);
        return new AppendRequest(
                        payloads,
                        isAtomic,
                        isForwarded,
                        to.segment(),
                        first,
                        to.topicId(),
                        to.isRecords())
                .routedBy(to.partitions());
    }

    static long topicIdOf(Command append) {
        return append instanceof PinnedCommand pinned ? pinned.topicId() : 0;
    }

    /** A client that names no partition takes the topic to have only one. */
    int partitionsOf(Command append) {
        return isPeer || TopicName.hasPartition(((Command.OnTopic) append).topic())
                ? PartitionFence.of(Fields.of(append))
                : 1;
    }

    /**
     * A space or a length precedes every payload, which is enough for the header of an entry
     * without a number. The longer header fits only where the words of the request precede the
     * payload.
     */
    ByteBuffer stored(Buffer payload, boolean isNumbered, boolean isFirst) {
        return !ownsBuffers || (isNumbered && !isFirst)
                ? Payloads.copyOf(payload)
                : Payloads.inPlace(payload, isNumbered ? Payloads.ROOM_BYTES : 1);
    }

    List<ByteBuffer> stored(List<Buffer> payloads, boolean isNumbered) {
        var all = new ArrayList<ByteBuffer>(payloads.size());
        for (Buffer payload : payloads) {
            all.add(stored(payload, isNumbered, all.isEmpty()));
        }
        return all;
    }

    /** An append names no group, so nodes use that field, which 0.2.0 ignores, for the origin. */
    ProducerSequence.Origin originOf(Command append) {
        return isPeer && append instanceof PinnedCommand pinned
                ? ProducerSequence.Origin.of(pinned.groupId())
                : ProducerSequence.Origin.NATIVE;
    }

    static ProducerSequence firstOf(long producer, long sequence, ProducerSequence.Origin origin) {
        return producer == 0
                ? ProducerSequence.NONE
                : new ProducerSequence(producer, sequence, origin);
    }

    /** All transactional producers number their records as Kafka's do. */
    private ProducerSequence firstIn(
            TransactionalProducer producer, int sequence, ProducerSequence.Origin origin) {
        ProducerSequence first =
                new ProducerEpoch(producer.producerId(), (short) producer.epoch()).at(sequence);
        return isPeer ? first.from(origin) : first;
    }
}
