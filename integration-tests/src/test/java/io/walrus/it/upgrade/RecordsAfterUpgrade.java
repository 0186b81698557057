package io.walrus.it.upgrade;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static io.walrus.it.kafka.NativeRecords.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.it.cluster.FaultyCluster;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.kafka.NativeRecords;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/** Checks records, partitions and Kafka clients on a topic that a released version has written. */
final class RecordsAfterUpgrade implements AutoCloseable {
    private static final String TOO_OLD = "(?si).*upgrade.*";

    private final Vertx vertx = Vertx.vertx();
    private final FaultyCluster cluster;
    private final String topic;
    private final List<String> oldValues;

    RecordsAfterUpgrade(FaultyCluster cluster, String topic, List<String> oldValues) {
        this.cluster = cluster;
        this.topic = topic;
        this.oldValues = oldValues;
    }

    /** An upgraded node must refuse both features while another node runs the released version. */
    void checkRefusedBy(int node) {
        var options =
                new WalrusClientOptions()
                        .setAddresses(List.of("127.0.0.1:" + cluster.clientPort(node)));
        WalrusClient client = WalrusClient.create(vertx, options);
        // A node that has just restarted may first answer that it has no leader.
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () ->
                                assertThatThrownBy(
                                                () ->
                                                        join(
                                                                client.appendRecord(
                                                                        topic,
                                                                        TopicRecord.of(
                                                                                "key",
                                                                                "too early"))))
                                        .hasMessageMatching(TOO_OLD));
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () ->
                                assertThatThrownBy(() -> join(client.setPartitions(topic, 2)))
                                        .hasMessageMatching(TOO_OLD));
        join(client.close());
    }

    /** Once all nodes are upgraded, new records follow the old entries without a gap. */
    void checkOldEntriesAndNewRecords() {
        var kafka = new KafkaClients(cluster.kafkaBootstrapServers());
        WalrusClient client = cluster.client(vertx, (int) TIMEOUT.toMillis());
        try (var producer = kafka.producer(Map.of())) {
            assertThat(producer.send(new ProducerRecord<>(topic, "key", "from Kafka")))
                    .succeedsWithin(TIMEOUT)
                    .returns((long) oldValues.size(), RecordMetadata::offset);
        }
        join(client.appendRecord(topic, TopicRecord.of("key", "from APPENDR")));

        List<String> values = new ArrayList<>(oldValues);
        values.addAll(List.of("from Kafka", "from APPENDR"));
        List<Long> offsets = LongStream.range(0, values.size()).boxed().toList();
        List<ConsumerRecord<String, String>> fetched = kafka.readAll(topic, 0);
        assertThat(fetched).extracting(ConsumerRecord::value).isEqualTo(values);
        assertThat(fetched).extracting(ConsumerRecord::offset).isEqualTo(offsets);
        List<StoredRecord> stored = NativeRecords.read(client, topic, values.size());
        assertThat(stored)
                .extracting(entry -> entry.record().payload().toString())
                .isEqualTo(values);
        assertThat(stored).extracting(StoredRecord::topicOffset).isEqualTo(offsets);

        join(client.setPartitions(topic, 2));
        await().atMost(TIMEOUT).until(() -> join(client.partitions(topic)) == 2);
        join(client.close());
    }

    @Override
    public void close() {
        join(vertx.close());
    }
}
