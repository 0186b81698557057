package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.task.NodeMemory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java consumer in a fetch session. */
@Tag("slow")
final class KafkaFetchSessionTest {

    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 20;
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final NewToken SHOP =
            NewToken.of("shop", List.of(TOPIC), List.of(TOPIC), List.of(TOPIC));

    @Test
    void consumerGetsTheRecordsOfIdlePartitionsUntilItLosesItsRight(@TempDir Path dir)
            throws Exception {
        Path tokens =
                Files.writeString(
                        dir.resolve("tokens.json"), "{\"tokens\": [%s]}".formatted(SHOP.entry()));
        try (NodeFixture node =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> {
                                    draft.kafkaPort = 0;
                                    draft.tokensFile = tokens.toString();
                                    draft.clusterSecret = "secret";
                                });
                Admin admin = Admin.create(config(node));
                var producer =
                        new KafkaProducer<>(
                                config(node), new StringSerializer(), new StringSerializer());
                var consumer =
                        new KafkaConsumer<>(
                                config(node), new StringDeserializer(), new StringDeserializer())) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
            consumer.assign(
                    IntStream.range(0, PARTITIONS)
                            .mapToObj(index -> new TopicPartition(TOPIC, index))
                            .toList());

            for (int index : List.of(3, 17, 3, 0)) {
                producer.send(new ProducerRecord<>(TOPIC, index, "key", "value")).get();
                assertThat(consumer.poll(LIMIT))
                        .extracting(ConsumerRecord::partition)
                        .containsExactly(index);
            }
            consumer.seek(new TopicPartition(TOPIC, 17), 0);
            assertThat(consumer.poll(LIMIT))
                    .extracting(ConsumerRecord::partition)
                    .containsExactly(17);
            assertThat(
                            NodeFixture.memoryOf(node.node())
                                    .budget(NodeMemory.Use.READ_AHEAD)
                                    .usedBytes())
                    .isPositive();

            JsonObject writeOnly =
                    new JsonObject(SHOP.entry())
                            .put("read", JsonArray.of())
                            .put("admin", JsonArray.of());
            Files.writeString(tokens, "{\"tokens\": [%s]}".formatted(writeOnly));
            assertThatThrownBy(() -> consumer.poll(LIMIT))
                    .isInstanceOf(TopicAuthorizationException.class);
        }
    }

    private static Map<String, Object> config(NodeFixture node) {
        return Map.of(
                "bootstrap.servers",
                node.node().kafkaBootstrapServers(),
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                20,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"shop\" password=\"%s\";"
                        .formatted(SHOP.token()));
    }
}
