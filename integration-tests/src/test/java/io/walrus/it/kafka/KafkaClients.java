package io.walrus.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.internal.PasswordToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates Kafka clients for strings, with timeouts that are long enough for a busy machine. */
public record KafkaClients(String bootstrapServers, String token) {
    public static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Creates clients that do not log in. */
    public KafkaClients(String bootstrapServers) {
        this(bootstrapServers, "");
    }

    public Admin admin() {
        return Admin.create(config(Map.of()));
    }

    /** Returns a producer, which is idempotent by default. */
    public KafkaProducer<String, String> producer(Map<String, ?> settings) {
        return new KafkaProducer<>(
                config(settings), new StringSerializer(), new StringSerializer());
    }

    /**
     * Returns a consumer that starts at the earliest offset and commits only when it is told to.
     */
    public KafkaConsumer<String, String> consumer(Map<String, ?> settings) {
        Map<String, Object> config = config(settings);
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        // Closing a consumer waits for the fetch that is in flight.
        config.putIfAbsent("fetch.max.wait.ms", 50);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns a member of a share group, for {@link #take}. */
    public KafkaShareConsumer<String, String> shareConsumer(String topic, String group) {
        Map<String, Object> config = config(Map.of("group.id", group));
        config.put("share.acknowledgement.mode", "explicit");
        config.put("fetch.max.wait.ms", 50);
        var consumer =
                new KafkaShareConsumer<>(
                        config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    /** Receives and acknowledges at least this many records, and returns their values. */
    public static List<String> take(
            KafkaShareConsumer<String, String> consumer,
            int count,
            Function<String, AcknowledgeType> outcomeOfValue) {
        List<String> values = new ArrayList<>();
        Callable<Boolean> poll =
                () -> {
                    for (var record : consumer.poll(Duration.ofMillis(100))) {
                        values.add(record.value());
                        consumer.acknowledge(record, outcomeOfValue.apply(record.value()));
                    }
                    assertThat(consumer.commitSync().values()).allMatch(Optional::isEmpty);
                    return values.size() >= count;
                };
        await().atMost(TIMEOUT).pollInSameThread().pollInterval(Duration.ofMillis(1)).until(poll);
        return values;
    }

    /** Waits until the cluster has all its brokers, and creates a topic with a replica on each. */
    public void createTopic(String topic, int partitions, int brokers) throws Exception {
        try (Admin admin = admin()) {
            await().atMost(TIMEOUT)
                    .until(() -> admin.describeCluster().nodes().get().size() == brokers);
            admin.createTopics(List.of(new NewTopic(topic, partitions, (short) brokers)))
                    .all()
                    .get();
        }
    }

    /** Returns all records that the partition holds now. */
    public List<ConsumerRecord<String, String>> readAll(String topic, int partition) {
        var only = new TopicPartition(topic, partition);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = consumer(Map.of())) {
            consumer.assign(List.of(only));
            long end = Objects.requireNonNull(consumer.endOffsets(List.of(only)).get(only));
            await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                                return consumer.position(only) >= end;
                            });
        }
        return records;
    }

    private Map<String, Object> config(Map<String, ?> settings) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrapServers);
        config.put("default.api.timeout.ms", (int) TIMEOUT.toMillis());
        config.put("retry.backoff.ms", 20);
        if (!token.isEmpty()) {
            PasswordToken login =
                    PasswordToken.parse(token).orElse(new PasswordToken("token", token));
            config.put("security.protocol", "SASL_PLAINTEXT");
            config.put("sasl.mechanism", "PLAIN");
            config.put(
                    "sasl.jaas.config",
                    "%s required username=\"%s\" password=\"%s\";"
                            .formatted(
                                    PlainLoginModule.class.getName(),
                                    login.user(),
                                    login.password()));
        }
        return config;
    }
}
