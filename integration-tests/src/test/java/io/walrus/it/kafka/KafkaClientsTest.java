package io.walrus.it.kafka;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static io.walrus.it.kafka.NativeRecords.join;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.kafka.client.consumer.KafkaConsumer;
import io.vertx.kafka.client.producer.KafkaProducer;
import io.vertx.kafka.client.producer.KafkaProducerRecord;
import io.walrus.client.RecordPlace;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.LocalCluster;
import io.walrus.protocol.Partition;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real Kafka clients and Walrus's own client share three nodes whose segments roll over often. */
@Tag("slow")
class KafkaClientsTest {
    private static final int NODES = 3;
    private static final int SEGMENT_ENTRIES = 20;
    private static final long FIRST_TIMESTAMP = 1_700_000_000_000L;

    private static Vertx vertx;
    private static LocalCluster cluster;
    private static KafkaClients kafka;
    private static WalrusClient walrus;

    @BeforeAll
    static void startCluster(@TempDir Path dir) throws IOException {
        vertx = Vertx.vertx();
        cluster =
                LocalCluster.create(
                        vertx,
                        dir,
                        NODES,
                        0,
                        options -> {
                            options.kafkaPort = 0;
                            options.segmentEntriesMax = SEGMENT_ENTRIES;
                            options.monitorMillis = 100;
                            options.rpcTimeoutMillis = 60_000;
                        });
        join(cluster.start());
        kafka = new KafkaClients(cluster.kafkaBootstrapServers());
        walrus =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions()
                                .setAddresses(List.of(cluster.addresses().split(",")))
                                .setRequestTimeoutMillis((int) TIMEOUT.toMillis()));
    }

    @AfterAll
    static void stopCluster() {
        join(walrus.close());
        join(cluster.stop());
        join(vertx.close());
    }

    @Test
    void bothProtocolsReadWhatTheJavaClientWritesWithEveryCodec() throws Exception {
        kafka.createTopic("codecs", 1, NODES);
        List<TopicRecord> sent = new ArrayList<>();
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            List<TopicRecord> records = sample(sent.size(), SEGMENT_ENTRIES + 5);
            assertThat(produce("codecs", codec, records))
                    .extracting(RecordMetadata::offset)
                    .isEqualTo(range(sent.size(), records.size()));
            sent.addAll(records);
        }
        awaitRollover("codecs");

        assertBothProtocolsRead("codecs", 0, sent);
    }

    @Test
    void bothProtocolsRouteAKeyToTheSamePartitionAndShareItsOffsets() throws Exception {
        kafka.createTopic("shared", 3, NODES);
        List<TopicRecord> records =
                sample(0, 4 * SEGMENT_ENTRIES).stream()
                        .filter(record -> record.key() != null)
                        .toList();

        List<RecordPlace> places = join(walrus.appendRecords("shared", records));
        produce("shared", "none", records);

        for (int partition = 0; partition < 3; partition++) {
            List<TopicRecord> expected = new ArrayList<>();
            for (int i = 0; i < 2 * records.size(); i++) {
                if (places.get(i % records.size()).partition().index() == partition) {
                    expected.add(records.get(i % records.size()));
                }
            }
            assertThat(expected).isNotEmpty();
            assertBothProtocolsRead("shared", partition, expected);
        }
    }

    @Test
    void plainEntriesAndKafkaValuesAreTheSameThing() throws Exception {
        join(walrus.register("plain"));
        join(walrus.put("plain", Buffer.buffer("from PUT")));
        produce(
                "plain",
                "lz4",
                List.of(TopicRecord.of("key", "from Kafka").withTimestamp(Instant.EPOCH)));

        assertThat(kafka.readAll("plain", 0))
                .extracting(ConsumerRecord::value)
                .containsExactly("from PUT", "from Kafka");
        assertThat(join(walrus.get("plain"))).contains(Buffer.buffer("from PUT"));
        assertThat(join(walrus.get("plain"))).contains(Buffer.buffer("from Kafka"));
    }

    @Test
    void vertxConsumerResumesAfterTheCommitOfItsGroup() throws Exception {
        kafka.createTopic("vertx", 2, NODES);
        KafkaProducer<String, String> producer =
                KafkaProducer.create(vertx, kafka.producer(Map.of()));
        for (String round : List.of("first", "second")) {
            List<String> values =
                    range(0, 3 * SEGMENT_ENTRIES).stream().map(n -> round + n).toList();
            join(
                    Future.all(
                            values.stream()
                                    .map(
                                            value ->
                                                    producer.send(
                                                            KafkaProducerRecord.create(
                                                                    "vertx", value, value)))
                                    .toList()));

            Queue<String> received = new ConcurrentLinkedQueue<>();
            KafkaConsumer<String, String> consumer =
                    KafkaConsumer.create(vertx, kafka.consumer(Map.of("group.id", "vertx")));
            consumer.pollTimeout(Duration.ofMillis(50))
                    .handler(record -> received.add(record.value()));
            join(consumer.subscribe("vertx"));
            await().atMost(TIMEOUT).until(() -> received.containsAll(values));
            join(consumer.commit());
            join(consumer.close());

            assertThat(received).containsExactlyInAnyOrderElementsOf(values);
        }
        join(producer.close());
    }

    private static void assertBothProtocolsRead(
            String topic, int partition, List<TopicRecord> expected) {
        List<ConsumerRecord<String, String>> fetched = kafka.readAll(topic, partition);
        assertThat(fetched).extracting(KafkaClientsTest::fromKafka).isEqualTo(expected);
        assertThat(fetched).extracting(ConsumerRecord::offset).isEqualTo(range(0, expected.size()));

        List<StoredRecord> stored =
                NativeRecords.read(walrus, new Partition(topic, partition).name(), expected.size());
        assertThat(stored).extracting(StoredRecord::record).isEqualTo(expected);
        assertThat(stored)
                .extracting(StoredRecord::topicOffset)
                .isEqualTo(range(0, expected.size()));
    }

    private static void awaitRollover(String topic) {
        await().atMost(TIMEOUT)
                .until(() -> join(walrus.state(topic)).getInteger("current_segment") > 1);
    }

    private static List<RecordMetadata> produce(
            String topic, String codec, List<TopicRecord> records) throws Exception {
        try (var producer = kafka.producer(Map.of("compression.type", codec))) {
            var acks =
                    records.stream().map(record -> producer.send(toKafka(topic, record))).toList();
            List<RecordMetadata> results = new ArrayList<>();
            for (var ack : acks) {
                results.add(ack.get());
            }
            return results;
        }
    }

    /** Returns records with null keys, null and empty values, and repeated and null headers. */
    private static List<TopicRecord> sample(int first, int count) {
        List<TopicRecord> records = new ArrayList<>();
        for (int n = first; n < first + count; n++) {
            String value = n % 5 == 0 ? null : ("value " + n).repeat(n % 5 - 1);
            TopicRecord record =
                    TopicRecord.of(n % 7 == 0 ? null : "key " + n, value)
                            .withTimestamp(Instant.ofEpochMilli(FIRST_TIMESTAMP + n));
            records.add(
                    n % 2 == 0
                            ? record
                            : record.withHeader("tag", "b")
                                    .withHeader("none", buffer(null))
                                    .withHeader("tag", "a"));
        }
        return records;
    }

    private static ProducerRecord<String, String> toKafka(String topic, TopicRecord record) {
        var converted =
                new ProducerRecord<>(
                        topic,
                        null,
                        record.timestampMillis(),
                        text(record.key()),
                        text(record.value()));
        for (TopicRecord.Header header : record.headers()) {
            Buffer value = header.value();
            converted.headers().add(header.name(), value == null ? null : value.getBytes());
        }
        return converted;
    }

    private static TopicRecord fromKafka(ConsumerRecord<String, String> record) {
        TopicRecord converted =
                TopicRecord.of(record.key(), record.value())
                        .withTimestamp(Instant.ofEpochMilli(record.timestamp()));
        for (Header header : record.headers()) {
            converted = converted.withHeader(header.key(), buffer(header.value()));
        }
        return converted;
    }

    private static @Nullable Buffer buffer(byte @Nullable [] bytes) {
        return bytes == null ? null : Buffer.buffer(bytes);
    }

    private static @Nullable String text(@Nullable Buffer buffer) {
        return buffer == null ? null : buffer.toString(UTF_8);
    }

    private static List<Long> range(long first, int count) {
        return LongStream.range(first, first + count).boxed().toList();
    }
}
