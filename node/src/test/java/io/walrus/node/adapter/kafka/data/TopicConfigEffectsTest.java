package io.walrus.node.adapter.kafka.data;

import static io.walrus.node.adapter.kafka.KafkaCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.protocol.RecordCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** What clients see of a topic's configs, on three nodes with segments of three entries. */
@Tag("slow")
final class TopicConfigEffectsTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3)
                    .with(
                            options -> {
                                options.segmentEntriesMax = 3;
                                options.memoryBytesMax = 128 << 20;
                            });

    private final Admin admin = CLUSTER.admin();

    @Test
    void producerAndConsumerSeeTheSameAppendTimeAlsoForForwardedAndRepeatedBatches()
            throws Exception {
        String topic = create("appended", Map.of("message.timestamp.type", "LogAppendTime"));
        var record = new SimpleRecord(1, new byte[1]);
        var numbered =
                MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, 0, record);
        var told = new ArrayList<Long>();

        told.add(produce(topic, numbered).logAppendTimeMs());
        for (int node = 1; node <= 3; node++) {
            told.add(
                    produce(node, topic, MemoryRecords.withRecords(Compression.NONE, record))
                            .logAppendTimeMs());
        }

        assertThat(produce(topic, numbered).logAppendTimeMs()).isEqualTo(told.get(0));
        List<ConsumerRecord<String, String>> seen = CLUSTER.consume(topic, 4);
        assertThat(seen).extracting(ConsumerRecord::timestamp).isEqualTo(told).doesNotContain(1L);
        assertThat(seen)
                .extracting(ConsumerRecord::timestampType)
                .containsOnly(TimestampType.LOG_APPEND_TIME);
    }

    @Test
    void batchMayHaveAsManyTinyRecordsAsAnyAppend() throws Exception {
        String topic = create("tiny", Map.of());

        assertThat(produce(topic, tiny(RecordCommand.BATCH_RECORDS_MAX + 1)).errorCode())
                .isEqualTo(Errors.MESSAGE_TOO_LARGE.code());
        assertThat(produce(topic, tiny(RecordCommand.BATCH_RECORDS_MAX)).errorCode()).isZero();

        assertThat(CLUSTER.consume(topic, RecordCommand.BATCH_RECORDS_MAX).size())
                .isEqualTo(RecordCommand.BATCH_RECORDS_MAX);
    }

    @Test
    void replyNamesTheRecordWithoutAKey() throws Exception {
        String topic = create("table", Map.of("cleanup.policy", "compact"));
        var batch =
                MemoryRecords.withRecords(
                        Compression.NONE,
                        new SimpleRecord(1, new byte[1], null),
                        new SimpleRecord(1, null));

        PartitionProduceResponse refused = produce(topic, batch);

        assertThat(refused.errorCode()).isEqualTo(Errors.INVALID_RECORD.code());
        assertThat(refused.recordErrors())
                .extracting(BatchIndexAndErrorMessage::batchIndex)
                .containsExactly(1);
    }

    @Test
    void maximumTimestampIsFoundAcrossSegmentsAndAfterItsRecordIsDeleted() throws Exception {
        var partition = new TopicPartition(create("peaks", Map.of()), 0);
        assertThat(peakOf(partition)).containsExactly(-1L, -1L);
        var producer = CLUSTER.producer();
        for (long time : List.of(1L, 2L, 3L, 90L, 4L, 5L, 6L, 80L, 80L, 7L)) {
            producer.send(new ProducerRecord<>(partition.topic(), 0, time, "k", "v")).get();
        }

        assertThat(peakOf(partition)).containsExactly(3L, 90L);
        assertThat(peakOf(partition)).as("from remembered segments").containsExactly(3L, 90L);
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(4))).all().get();
        assertThat(peakOf(partition)).containsExactly(7L, 80L);
    }

    @Test
    void logNamesEachValueWithoutEffectWhenItIsSet() throws Exception {
        var lines = new ListAppender<ILoggingEvent>();
        var logger =
                (Logger) LoggerFactory.getLogger("io.walrus.node.adapter.kafka.admin.TopicConfigs");
        lines.start();
        logger.addAppender(lines);
        try {
            create(
                    "quiet",
                    Map.of(
                            "segment.ms",
                            "9000",
                            "min.insync.replicas",
                            "2",
                            "preallocate",
                            "false"));
            create("noted", Map.of("compression.type", "lz4", "max.message.bytes", "99000000"));
            var edit =
                    new AlterConfigOp(new ConfigEntry("flush.ms", "5"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(
                                    new ConfigResource(ConfigResource.Type.TOPIC, "noted"),
                                    List.of(edit)))
                    .all()
                    .get();
        } finally {
            logger.detachAppender(lines);
        }

        assertThat(lines.list).hasSize(2);
        assertThat(lines.list.get(0).getFormattedMessage())
                .contains("topic noted", "compression.type=lz4", "at most 16777216 bytes");
        assertThat(lines.list.get(1).getFormattedMessage())
                .contains("flush.ms=5", "--fsync")
                .doesNotContain("compression");
    }

    private List<Long> peakOf(TopicPartition partition) throws Exception {
        var found =
                admin.listOffsets(Map.of(partition, OffsetSpec.maxTimestamp()))
                        .partitionResult(partition)
                        .get();
        return List.of(found.offset(), found.timestamp());
    }

    private static MemoryRecords tiny(int count) {
        var records = new SimpleRecord[count];
        Arrays.fill(records, new SimpleRecord(1, new byte[1]));
        return MemoryRecords.withRecords(Compression.gzip().build(), records);
    }

    private String create(String topic, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3).configs(configs))).all().get();
        // A request that names the topic makes a node catch up with its creation.
        IntStream.rangeClosed(1, 3).forEach(id -> await(CLUSTER.node(id).client().state(topic)));
        return topic;
    }

    private static PartitionProduceResponse produce(String topic, MemoryRecords records) {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(
                        () ->
                                produce(
                                        await(CLUSTER.walrus().state(topic))
                                                .getInteger("leader_node"),
                                        topic,
                                        records),
                        result -> result.errorCode() != Errors.NOT_LEADER_OR_FOLLOWER.code());
    }

    private static PartitionProduceResponse produce(int node, String topic, MemoryRecords records)
            throws IOException {
        return CLUSTER.connect(node)
                .call(RawKafkaClient.produceRequest(topic, records), 12, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
    }
}
