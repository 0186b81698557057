import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ProducerIdAndEpoch;

/**
 * The requests of one transactional id in one cluster. Producer ids and epochs differ between the
 * clusters, so callers name an epoch by its index among those that were granted.
 */
final class Producer {

    /** Names no epoch, as a new producer does. */
    static final int NEW = -1;

    private final Topic topic;
    private final String id;
    private final Versions versions;
    private final Map<Integer, ProducerIdAndEpoch> epochs = new HashMap<>();
    private ProducerIdAndEpoch granted = ProducerIdAndEpoch.NONE;
    private ProducerIdAndEpoch newest = ProducerIdAndEpoch.NONE;

    /** The versions of the requests that a generation of clients sends. */
    enum Versions {
        /** Transaction version 1, before {@code PRODUCER_FENCED} existed. */
        V0(3, 1, 7, 3, 1),
        /** The last requests of transaction version 1. */
        V1(4, 3, 11, 4, 4),
        /** Transaction version 2, in which each transaction has its own epoch. */
        V2(5, 3, 12, 5, 5);

        final int init;
        final int add;
        final int produce;
        final int commitOffset;
        final int end;

        Versions(int init, int add, int produce, int commitOffset, int end) {
            this.init = init;
            this.add = add;
            this.produce = produce;
            this.commitOffset = commitOffset;
            this.end = end;
        }
    }

    Producer(Topic topic, Versions versions) {
        this.topic = topic;
        this.id = topic.name + "-" + versions;
        this.versions = versions;
    }

    /** Gives an index to the epoch of the latest successful reply. */
    void adopt(int epoch) {
        newest = granted;
        epochs.put(epoch, granted);
    }

    String init(int epoch, int timeoutMillis) {
        ProducerIdAndEpoch sender = epoch == NEW ? ProducerIdAndEpoch.NONE : sender(epoch);
        var request =
                new InitProducerIdRequestData()
                        .setTransactionalId(id)
                        .setProducerId(sender.producerId)
                        .setProducerEpoch(sender.epoch)
                        .setTransactionTimeoutMs(timeoutMillis);
        var reply = topic.cluster.call(request, versions.init, InitProducerIdResponseData.class);
        return grant(reply.errorCode(), reply.producerId(), reply.producerEpoch());
    }

    String addPartitions(int epoch, List<Integer> partitions) {
        var request =
                new AddPartitionsToTxnRequestData()
                        .setV3AndBelowTransactionalId(id)
                        .setV3AndBelowProducerId(sender(epoch).producerId)
                        .setV3AndBelowProducerEpoch(sender(epoch).epoch);
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnTopic().setName(topic.name).setPartitions(partitions));
        var results =
                topic.cluster
                        .call(request, versions.add, AddPartitionsToTxnResponseData.class)
                        .resultsByTopicV3AndBelow()
                        .find(topic.name)
                        .resultsByPartition();
        return partitions.stream()
                .map(index -> Topic.nameOf(results.find(index).partitionErrorCode()))
                .collect(Collectors.joining(" "));
    }

    String produce(int epoch, int partition, int sequence, List<SimpleRecord> records) {
        var batch =
                MemoryRecords.withTransactionalRecords(
                        Compression.NONE,
                        sender(epoch).producerId,
                        sender(epoch).epoch,
                        sequence,
                        records.toArray(SimpleRecord[]::new));
        return topic.produce(
                new ProduceRequestData().setTransactionalId(id),
                versions.produce,
                partition,
                batch);
    }

    String addOffsets(int epoch) {
        var request =
                new AddOffsetsToTxnRequestData()
                        .setTransactionalId(id)
                        .setProducerId(sender(epoch).producerId)
                        .setProducerEpoch(sender(epoch).epoch)
                        .setGroupId(topic.name);
        return Topic.nameOf(
                topic.cluster
                        .call(request, versions.add, AddOffsetsToTxnResponseData.class)
                        .errorCode());
    }

    String commitOffset(int epoch, int partition, long offset) {
        var wanted =
                new TxnOffsetCommitRequestPartition()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(offset);
        var request =
                new TxnOffsetCommitRequestData()
                        .setTransactionalId(id)
                        .setProducerId(sender(epoch).producerId)
                        .setProducerEpoch(sender(epoch).epoch)
                        .setGroupId(topic.name);
        request.topics()
                .add(
                        new TxnOffsetCommitRequestTopic()
                                .setName(topic.name)
                                .setPartitions(List.of(wanted)));
        var reply =
                topic.cluster.call(
                        request, versions.commitOffset, TxnOffsetCommitResponseData.class);
        return Topic.nameOf(reply.topics().get(0).partitions().get(0).errorCode());
    }

    String end(int epoch, boolean commits) {
        var request =
                new EndTxnRequestData()
                        .setTransactionalId(id)
                        .setProducerId(sender(epoch).producerId)
                        .setProducerEpoch(sender(epoch).epoch)
                        .setCommitted(commits);
        var reply = topic.cluster.call(request, versions.end, EndTxnResponseData.class);
        return grant(reply.errorCode(), reply.producerId(), reply.producerEpoch());
    }

    /** Returns the state once all markers are stored, which makes later offsets predictable. */
    String settledState() {
        var request = new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
        var found =
                Connections.poll(
                        () ->
                                topic.cluster
                                        .call(request, 0, DescribeTransactionsResponseData.class)
                                        .transactionStates()
                                        .get(0),
                        one -> !one.transactionState().startsWith("Prepare"));
        var joined = found.topics().find(topic.name);
        return found.errorCode() != 0
                ? Topic.nameOf(found.errorCode())
                : found.transactionState()
                        + (joined == null ? "" : " " + new TreeSet<>(joined.partitions()));
    }

    /** An index that was never granted stands for a producer id that the cluster does not know. */
    private ProducerIdAndEpoch sender(int epoch) {
        return epochs.getOrDefault(epoch, new ProducerIdAndEpoch(Integer.MAX_VALUE, (short) 0));
    }

    private String grant(short errorCode, long producerId, short epoch) {
        if (errorCode != 0 || producerId < 0) {
            return Topic.nameOf(errorCode);
        }
        granted = new ProducerIdAndEpoch(producerId, epoch);
        if (producerId != newest.producerId) {
            return "NONE with a new id";
        }
        return "NONE with %s epoch"
                .formatted(
                        epoch > newest.epoch
                                ? "a higher"
                                : epoch < newest.epoch ? "a lower" : "the same");
    }
}
