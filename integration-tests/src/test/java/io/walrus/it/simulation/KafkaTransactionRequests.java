package io.walrus.it.simulation;

import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Builds the requests of a transactional Kafka producer in one epoch. */
record KafkaTransactionRequests(String id, String group, long producerId, short epoch) {

    KafkaTransactionRequests(String id, String group) {
        this(id, group, -1, (short) -1);
    }

    InitProducerIdRequestData init(int timeoutMillis) {
        return new InitProducerIdRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setTransactionTimeoutMs(timeoutMillis);
    }

    AddPartitionsToTxnRequestData addPartitions(String topic, List<Integer> indexes) {
        var request =
                new AddPartitionsToTxnRequestData()
                        .setV3AndBelowTransactionalId(id)
                        .setV3AndBelowProducerId(producerId)
                        .setV3AndBelowProducerEpoch(epoch);
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(indexes));
        return request;
    }

    ProduceRequestData produce(String topic, int partition, int sequence, SimpleRecord... records) {
        var batch =
                MemoryRecords.withTransactionalRecords(
                        Compression.of(
                                        CompressionType.forId(
                                                Math.floorMod(
                                                        epoch + sequence,
                                                        CompressionType.values().length)))
                                .build(),
                        Math.max(0, producerId),
                        (short) Math.max(0, epoch),
                        sequence,
                        records);
        var data =
                new ProduceRequestData.PartitionProduceData().setIndex(partition).setRecords(batch);
        var request = new ProduceRequestData().setAcks((short) -1).setTransactionalId(id);
        request.topicData()
                .add(
                        new ProduceRequestData.TopicProduceData()
                                .setName(topic)
                                .setPartitionData(List.of(data)));
        return request;
    }

    AddOffsetsToTxnRequestData addOffsets() {
        return new AddOffsetsToTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(group);
    }

    TxnOffsetCommitRequestData commitOffset(String topic, long offset) {
        var partition = new TxnOffsetCommitRequestPartition().setCommittedOffset(offset);
        var request =
                new TxnOffsetCommitRequestData()
                        .setTransactionalId(id)
                        .setProducerId(producerId)
                        .setProducerEpoch(epoch)
                        .setGroupId(group);
        request.topics()
                .add(
                        new TxnOffsetCommitRequestTopic()
                                .setName(topic)
                                .setPartitions(List.of(partition)));
        return request;
    }

    OffsetFetchRequestData stableOffset(String topic) {
        var wanted = new OffsetFetchRequestTopics().setName(topic).setPartitionIndexes(List.of(0));
        var request = new OffsetFetchRequestData().setRequireStable(true);
        request.groups()
                .add(new OffsetFetchRequestGroup().setGroupId(group).setTopics(List.of(wanted)));
        return request;
    }

    EndTxnRequestData end(boolean commits) {
        return new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commits);
    }
}
