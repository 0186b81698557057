package io.walrus.bench.engine;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Three Kafka brokers, and producers that wait for all in-sync replicas, of which there must be
 * two.
 */
public final class KafkaCluster implements Closeable {
    private static final int NODES = 3;
    private static final int START_MILLIS_MAX = 120_000;

    private final List<Process> brokers = new ArrayList<>();
    private final String addresses;

    /**
     * @param ports two for each broker: its clients' and its controller's, in a row
     */
    public KafkaCluster(Path dir, int[] ports, int topics, boolean isDurable) throws IOException {
        String voters =
                IntStream.range(0, NODES)
                        .mapToObj(i -> (i + 1) + "@127.0.0.1:" + (ports[i] + 1))
                        .collect(Collectors.joining(","));
        String clusterId = Uuid.randomUuid().toString();
        for (int i = 0; i < NODES; i++) {
            Path own = Files.createDirectories(dir.resolve("broker" + i));
            brokers.add(
                    new ProcessBuilder(
                                    Path.of(System.getProperty("java.home"), "bin", "java")
                                            .toString(),
                                    "-Xms1g",
                                    "-Xmx1g",
                                    "-XX:+UseG1GC",
                                    "-Dlogback.configurationFile=bench-logback.xml",
                                    "-cp",
                                    System.getProperty("java.class.path"),
                                    KafkaBrokerMain.class.getName(),
                                    own.toString(),
                                    Integer.toString(ports[i]),
                                    Integer.toString(i + 1),
                                    clusterId,
                                    voters)
                            .redirectErrorStream(true)
                            .redirectOutput(own.resolve("broker.log").toFile())
                            .start());
        }
        addresses =
                IntStream.range(0, NODES)
                        .mapToObj(i -> "127.0.0.1:" + ports[i])
                        .collect(Collectors.joining(","));
        Map<String, String> configs =
                isDurable
                        ? Map.of("min.insync.replicas", "2", "flush.messages", "1")
                        : Map.of("min.insync.replicas", "2");
        try (Admin admin =
                Admin.create(
                        Map.of(
                                "bootstrap.servers",
                                addresses,
                                "default.api.timeout.ms",
                                START_MILLIS_MAX))) {
            while (admin.describeCluster().nodes().get().size() < NODES) {
                TimeUnit.MILLISECONDS.sleep(200);
            }
            admin.createTopics(
                            IntStream.range(0, topics)
                                    .mapToObj(
                                            i ->
                                                    new NewTopic("t" + i, 1, (short) NODES)
                                                            .configs(configs))
                                    .toList())
                    .all()
                    .get();
        } catch (ExecutionException | InterruptedException e) {
            close();
            throw new IOException("the Kafka brokers did not come up; see broker.log in " + dir, e);
        }
    }

    /** A producer for one topic. */
    public final class Client implements Closeable {
        private final String topic;
        private final KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                addresses,
                                "acks",
                                "all",
                                "linger.ms",
                                0,
                                "request.timeout.ms",
                                20_000,
                                "delivery.timeout.ms",
                                30_000),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());

        private Client(String topic) {
            this.topic = topic;
        }

        /** Completes when the entry is acknowledged. */
        public CompletableFuture<Void> send(byte[] payload) {
            CompletableFuture<Void> acked = new CompletableFuture<>();
            producer.send(
                    new ProducerRecord<>(topic, 0, null, payload),
                    (metadata, failure) -> {
                        if (failure == null) {
                            acked.complete(null);
                        } else {
                            acked.completeExceptionally(failure);
                        }
                    });
            return acked;
        }

        @Override
        public void close() {
            producer.close();
        }
    }

    /** The client of a thread, whose topic is its own. */
    public Client client(int thread) {
        return new Client("t" + thread);
    }

    @Override
    public void close() {
        brokers.forEach(broker -> broker.toHandle().destroyForcibly());
        brokers.forEach(broker -> broker.toHandle().onExit().join());
    }
}
