package io.walrus.bench.topics;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.walrus.bench.kafka.KafkaCommand;
import io.walrus.bench.wire.Peers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.LoggerFactory;

/**
 * Three Kafka brokers with the default timeouts. Each topic has one partition with three replicas,
 * of which two must be in sync.
 */
final class KafkaTopics implements TopicCluster {
    /**
     * These restore Kafka's defaults, which the other suites raise so that no broker is ever
     * considered dead.
     */
    private static final List<String> JVM_OPTIONS =
            List.of(
                    "-Dbroker.broker.session.timeout.ms=9000",
                    "-Dbroker.replica.lag.time.max.ms=30000");

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    private final String name;
    private final TopicsOptions options;
    private final Path dir;
    private final int[] ports = Peers.freePortPairs(NODES);
    private final String clusterId = Uuid.randomUuid().toString();
    private final List<Process> brokers = new CopyOnWriteArrayList<>();
    private final Admin admin;
    private final KafkaProducer<String, String> producer;

    KafkaTopics(String name, TopicsOptions options) throws IOException {
        // The clients would warn about every attempt to reach the killed broker.
        ((Logger) LoggerFactory.getLogger(NetworkClient.class)).setLevel(Level.ERROR);
        this.name = name;
        this.options = options;
        this.dir = Files.createTempDirectory(options.dir, "kafka").toAbsolutePath();
        this.admin = Admin.create(client(Map.of()));
        // A send that blocked would fetch the metadata of one topic at a time. These fail, and
        // succeed when they are retried.
        this.producer =
                new KafkaProducer<>(
                        client(Map.of("max.block.ms", 0, "metadata.max.idle.ms", 3_600_000)),
                        new StringSerializer(),
                        new StringSerializer());
    }

    private Map<String, Object> client(Map<String, Object> more) {
        Map<String, Object> properties = new HashMap<>(more);
        properties.put(
                "bootstrap.servers",
                Arrays.stream(ports).mapToObj(port -> "127.0.0.1:" + port).toList());
        return properties;
    }

    @Override
    public void start() throws Exception {
        for (int node = 0; node < NODES; node++) {
            brokers.add(launch(node));
        }
        awaitAllBrokers();
    }

    private Process launch(int node) throws IOException {
        Path data = Files.createDirectories(dir.resolve("node" + (node + 1)));
        Path log = options.results.resolve(name + "-node" + (node + 1) + ".log");
        return KafkaCommand.of(node, ports, data, clusterId, JVM_OPTIONS)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    private void awaitAllBrokers() throws InterruptedException, IOException {
        while (liveBrokers() < NODES) {
            if (!brokers.stream().allMatch(Process::isAlive)) {
                throw new IOException(
                        "a Kafka broker has exited; see the logs in " + options.results);
            }
            Thread.sleep(50);
        }
    }

    private int liveBrokers() throws InterruptedException {
        try {
            return admin.describeCluster(new DescribeClusterOptions().timeoutMs(1_000))
                    .nodes()
                    .get()
                    .size();
        } catch (ExecutionException notYet) {
            return 0;
        }
    }

    @Override
    public ProcessHandle process(int node) {
        return brokers.get(node).toHandle();
    }

    @Override
    public int leaderOf(String topic) throws Exception {
        return admin.describeTopics(List.of(topic))
                        .allTopicNames()
                        .get()
                        .values()
                        .iterator()
                        .next()
                        .partitions()
                        .get(0)
                        .leader()
                        .id()
                - 1;
    }

    /** A new controller starts the session timeout again. */
    @Override
    public Duration failureTimeout() {
        return Duration.ofSeconds(16);
    }

    @Override
    public void restart(int node) throws Exception {
        brokers.set(node, launch(node));
        awaitAllBrokers();
    }

    @Override
    public long missingReplicas(List<String> topics) throws InterruptedException {
        long missing = 0;
        for (KafkaFuture<TopicDescription> topic :
                admin.describeTopics(topics).topicNameValues().values()) {
            try {
                missing += NODES - topic.get().partitions().get(0).isr().size();
            } catch (ExecutionException unanswered) {
                missing++;
            }
        }
        return missing;
    }

    /** Kafka's clients choose the brokers themselves. */
    @Override
    public Client connect(int node) {
        return new BrokerClient();
    }

    @Override
    public void close() throws IOException {
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
        Peers.end(brokers, dir);
    }

    private final class BrokerClient implements Client {
        /**
         * It connects only when it is first used. A short wait keeps a fetch for the previous
         * topics from delaying the next one.
         */
        private final KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(
                        client(Map.of("fetch.max.wait.ms", 10)),
                        new StringDeserializer(),
                        new StringDeserializer());

        @Override
        public Collection<String> create(List<String> topics) throws Exception {
            return succeeded(
                    admin.createTopics(
                                    topics.stream()
                                            .map(
                                                    topic ->
                                                            new NewTopic(topic, 1, (short) NODES)
                                                                    .configs(
                                                                            Map.of(
                                                                                    "min.insync.replicas",
                                                                                    "2")))
                                            .toList())
                            .values());
        }

        @Override
        public Collection<String> append(
                List<String> topics, Function<String, String> payloadOfTopic) throws Exception {
            Map<String, Future<RecordMetadata>> sends = new HashMap<>();
            for (String topic : topics) {
                sends.put(
                        topic,
                        producer.send(new ProducerRecord<>(topic, payloadOfTopic.apply(topic))));
            }
            return succeeded(sends);
        }

        private List<String> succeeded(Map<String, ? extends Future<?>> requests)
                throws InterruptedException, ExecutionException {
            List<String> topics = new ArrayList<>();
            for (Map.Entry<String, ? extends Future<?>> request : requests.entrySet()) {
                try {
                    request.getValue().get();
                    topics.add(request.getKey());
                } catch (ExecutionException failed) {
                    if (failed.getCause() instanceof TopicExistsException) {
                        topics.add(request.getKey());
                    } else if (!(failed.getCause() instanceof RetriableException)) {
                        throw failed;
                    }
                }
            }
            return topics;
        }

        @Override
        public Map<String, String> readFirst(List<String> topics) {
            Map<String, String> entries = new HashMap<>();
            read(topics, 1).forEach((topic, found) -> entries.put(topic, found.get(0)));
            return entries;
        }

        /** The producer is idempotent, so a topic has no duplicates before its second entry. */
        @Override
        public Map<String, List<String>> readAll(List<String> topics) {
            return read(topics, 2);
        }

        /**
         * Reads from the start until every topic has returned this many entries, or the time is up.
         */
        private Map<String, List<String>> read(List<String> topics, int count) {
            List<TopicPartition> partitions =
                    topics.stream().map(topic -> new TopicPartition(topic, 0)).toList();
            consumer.assign(partitions);
            partitions.forEach(partition -> consumer.seek(partition, 0));
            Map<String, List<String>> entries = new HashMap<>();
            long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
            while (entries.values().stream().filter(found -> found.size() >= count).count()
                            < topics.size()
                    && System.nanoTime() - deadline < 0) {
                for (ConsumerRecord<String, String> entry : consumer.poll(Duration.ofMillis(100))) {
                    entries.computeIfAbsent(entry.topic(), topic -> new ArrayList<>())
                            .add(entry.value());
                }
            }
            return entries;
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
