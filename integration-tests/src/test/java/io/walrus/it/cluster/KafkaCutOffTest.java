package io.walrus.it.cluster;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.WalrusJar;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java clients, with their default settings, leave the only node that they were given. */
@Tag("faults")
final class KafkaCutOffTest {

    private static final String TOPIC = "orders";
    private static final Duration POLL = Duration.ofMillis(100);

    /** Enough to outlast whatever was fetched or in flight when the fault began. */
    private static final int STEPS = 10;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> tasks = new ArrayList<>();
    private final Map<String, Progress> progress = new TreeMap<>();
    private volatile boolean isRunning = true;
    private String bootstrap = "";

    /** Returns whether the client has made progress. */
    private interface Step<C> {
        boolean run(C client) throws Exception;
    }

    private static final class Progress {
        private int steps;
        private long latestNanos;
        private long pauseNanosMax;

        synchronized void reset() {
            steps = 0;
            pauseNanosMax = 0;
            latestNanos = System.nanoTime();
        }

        synchronized void advance() {
            long now = System.nanoTime();
            pauseNanosMax = Math.max(pauseNanosMax, now - latestNanos);
            latestNanos = now;
            steps++;
        }

        synchronized boolean isEnough() {
            return steps >= STEPS;
        }

        @Override
        public synchronized String toString() {
            return TimeUnit.NANOSECONDS.toMillis(pauseNanosMax) + " ms";
        }
    }

    @Test
    void clientsContinueWhileTheirNodeIsCutOff(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path dir)
            throws Exception {
        try (var cluster = FaultyCluster.startWithKafka(3, dir, Map.of(), WalrusJar.path())) {
            var kafka = new KafkaClients(cluster.kafkaBootstrapServers());
            kafka.createTopic(TOPIC, 1, 3);
            int leader;
            try (Admin admin = kafka.admin()) {
                var node =
                        admin.describeTopics(List.of(TOPIC))
                                .allTopicNames()
                                .get()
                                .values()
                                .iterator()
                                .next()
                                .partitions()
                                .get(0)
                                .leader();
                leader = node.id();
                bootstrap = node.host() + ":" + node.port();
            }
            startClients("early");
            awaitProgress("at the start");

            cluster.cutIn(leader);
            cluster.cutOut(leader);
            awaitProgress("after the cut");
            startClients("late");
            awaitProgress("with new clients");
            isRunning = false;
            // A share consumer's close waits 30 seconds for its session on a node that has
            // vanished.
            for (Future<?> task : tasks) {
                task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }

            cluster.ids().stream().filter(id -> id != leader).forEach(cluster::kill);
            try (Admin admin = Admin.create(config())) {
                assertThat(admin.listTopics().names().get())
                        .as("without a majority")
                        .contains(TOPIC);
            }
            cluster.passed();
        } finally {
            threads.shutdownNow();
        }
    }

    private void startClients(String prefix) {
        var record = new ProducerRecord<String, String>(TOPIC, "value");
        start(
                prefix + "-producer",
                name -> producer(config()),
                producer -> producer.send(record).get().hasOffset());
        start(
                prefix + "-transactions",
                this::transactionalProducer,
                producer -> {
                    producer.beginTransaction();
                    var sent = producer.send(record);
                    // Kafka's producer can send a commit ahead of the transaction's first batch.
                    producer.flush();
                    producer.commitTransaction();
                    return sent.get().hasOffset();
                });
        for (String protocol : List.of("classic", "consumer")) {
            start(
                    prefix + "-" + protocol,
                    group -> consumer(group, protocol),
                    consumer -> {
                        var records = consumer.poll(POLL);
                        consumer.commitSync(records.nextOffsets());
                        return !records.isEmpty();
                    });
        }
        start(
                prefix + "-share",
                this::shareConsumer,
                consumer ->
                        !consumer.poll(POLL).isEmpty()
                                && consumer.commitSync().values().stream()
                                        .allMatch(Optional::isEmpty));
        start(
                prefix + "-admin",
                name -> Admin.create(config()),
                admin -> {
                    // This goes to the controller, which needs a majority for it.
                    admin.createTopics(
                                    List.of(new NewTopic("other", 1, (short) 1)),
                                    new CreateTopicsOptions().validateOnly(true))
                            .all()
                            .get();
                    return true;
                });
    }

    @SuppressWarnings("try") // Kafka's clients throw no InterruptedException when they close.
    private <C extends AutoCloseable> void start(
            String name, Function<String, C> create, Step<C> step) {
        var own = new Progress();
        progress.put(name, own);
        Callable<Boolean> loop =
                () -> {
                    try (C client = create.apply(name)) {
                        return await().forever()
                                .pollInSameThread()
                                .pollInterval(POLL)
                                .until(
                                        () -> {
                                            if (step.run(client)) {
                                                own.advance();
                                            }
                                            return isRunning;
                                        },
                                        continues -> !continues);
                    }
                };
        tasks.add(threads.submit(loop));
    }

    private void awaitProgress(String phase) {
        progress.values().forEach(Progress::reset);
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> {
                            for (Future<?> task : tasks) {
                                if (task.isDone()) {
                                    task.get();
                                }
                            }
                            assertThat(progress.entrySet())
                                    .as(phase)
                                    .allMatch(client -> client.getValue().isEnough());
                        });
        System.out.println("Longest pauses " + phase + ": " + progress);
    }

    private KafkaProducer<String, String> transactionalProducer(String id) {
        var producer = producer(config(Map.of("transactional.id", id)));
        producer.initTransactions();
        return producer;
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer(String group, String protocol) {
        var consumer =
                new KafkaConsumer<>(
                        config(Map.of("group.id", group, "group.protocol", protocol)),
                        new StringDeserializer(),
                        new StringDeserializer());
        consumer.subscribe(List.of(TOPIC));
        return consumer;
    }

    private KafkaShareConsumer<String, String> shareConsumer(String group) {
        var consumer =
                new KafkaShareConsumer<>(
                        config(Map.of("group.id", group)),
                        new StringDeserializer(),
                        new StringDeserializer());
        consumer.subscribe(List.of(TOPIC));
        return consumer;
    }

    private Map<String, Object> config() {
        return config(Map.of());
    }

    private Map<String, Object> config(Map<String, Object> settings) {
        var config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrap);
        return config;
    }
}
