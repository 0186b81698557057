package io.walrus.bench.wire;

import static io.walrus.bench.wire.CloudRows.ENTRY_BYTES;
import static io.walrus.bench.wire.CloudRows.GROUP;
import static io.walrus.bench.wire.CloudRows.TOPIC;
import static java.util.Map.entry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.walrus.bench.engine.KafkaBrokerMain;
import io.walrus.bench.kafka.KafkaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.slf4j.LoggerFactory;

/**
 * A partition and a share group on three Kafka brokers. The producer flushes the entries of an
 * append as one batch, since Kafka syncs each batch separately, and the coordinator does not
 * linger.
 */
final class KafkaQueue implements CloudRows.WorkQueue {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> SETTINGS =
            List.of(
                    "log.flush.interval.messages=1",
                    "min.insync.replicas=2",
                    "offsets.topic.num.partitions=1",
                    "share.coordinator.state.topic.num.partitions=1",
                    "share.coordinator.append.linger.ms=0");

    private final Path dir;
    private final List<Process> brokers = new ArrayList<>();
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaShareConsumer<byte[], byte[]> worker;

    KafkaQueue(Path parent, Hosts hosts) throws Exception {
        // The clients warn about every connection attempt while a broker is still starting.
        ((Logger) LoggerFactory.getLogger(NetworkClient.class)).setLevel(Level.ERROR);
        dir = Files.createTempDirectory(parent, "kafka");
        int[] ports = Peers.freePortPairs(3);
        String clusterId = Uuid.randomUuid().toString();
        for (int node = 0; node < ports.length; node++) {
            brokers.add(start(node, ports, clusterId, hosts));
        }
        var bootstrap = entry("bootstrap.servers", "127.0.0.1:" + hosts.advertised(ports[0]));
        try (Admin admin = Admin.create(Map.ofEntries(bootstrap))) {
            createTopicAndGroup(admin);
        }
        producer =
                new KafkaProducer<>(
                        Map.ofEntries(
                                bootstrap, entry("linger.ms", 1_000), entry("batch.size", 1 << 17)),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
        worker =
                new KafkaShareConsumer<>(
                        Map.ofEntries(
                                bootstrap,
                                entry("group.id", GROUP),
                                entry("share.acquire.mode", "record_limit"),
                                entry("max.poll.records", 1)),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer());
    }

    private Process start(int node, int[] ports, String clusterId, Hosts hosts) throws IOException {
        List<String> settings = new ArrayList<>(SETTINGS);
        settings.add("advertised.listeners=PLAINTEXT://127.0.0.1:" + hosts.advertised(ports[node]));
        List<String> jvm = new ArrayList<>(List.of("-Xmx1g"));
        settings.forEach(setting -> jvm.add("-D" + KafkaBrokerMain.SETTING_PREFIX + setting));
        Path data = Files.createDirectories(dir.resolve("broker" + node));
        ProcessBuilder broker = KafkaCommand.of(node, ports, data, clusterId, jvm);
        return broker.command(hosts.command(broker.command()))
                .redirectErrorStream(true)
                .redirectOutput(data.resolve("broker.log").toFile())
                .start();
    }

    private static void createTopicAndGroup(Admin admin) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (admin.describeCluster().nodes().get().size() < 3) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("the three brokers did not find each other");
            }
            Thread.sleep(200);
        }
        admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 3))).all().get();
        var group = new ConfigResource(ConfigResource.Type.GROUP, GROUP);
        var fromStart =
                new AlterConfigOp(
                        new ConfigEntry("share.auto.offset.reset", "earliest"),
                        AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(group, List.of(fromStart))).all().get();
    }

    @Override
    public void append(int count) throws Exception {
        List<Future<?>> acks = new ArrayList<>();
        while (acks.size() < count) {
            acks.add(producer.send(new ProducerRecord<>(TOPIC, new byte[ENTRY_BYTES])));
        }
        producer.flush();
        for (Future<?> ack : acks) {
            ack.get();
        }
    }

    @Override
    public void work() throws IOException {
        if (worker.subscription().isEmpty()) {
            worker.subscribe(List.of(TOPIC));
        }
        int count = worker.poll(TIMEOUT).count();
        if (count != 1) {
            throw new IOException("expected one record from the share group, got " + count);
        }
        for (var failure : worker.commitSync(TIMEOUT).values()) {
            if (failure.isPresent()) {
                throw new IOException(failure.get());
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (worker) {
            producer.close(Duration.ZERO);
        } finally {
            Peers.end(brokers, dir);
        }
    }
}
