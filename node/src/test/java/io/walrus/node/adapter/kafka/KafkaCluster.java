package io.walrus.node.adapter.kafka;

import io.vertx.core.Future;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.junit.WalrusExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * In-process nodes with Kafka ports, shared by a test class. Register it in a static field. The
 * clients that it creates are closed after each test; their settings are pairs of name and value.
 */
public final class KafkaCluster implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {

    private final int count;
    private final WalrusExtension nodes;
    private final Deque<Runnable> closers = new ConcurrentLinkedDeque<>();

    private KafkaCluster(int count, WalrusExtension nodes) {
        this.count = count;
        this.nodes = nodes;
    }

    /** Rebalancing is off unless a test turns it on, because it moves leaders at any time. */
    public static KafkaCluster nodes(int count) {
        return new KafkaCluster(
                count,
                WalrusExtension.nodes(count).withKafka().with(draft -> draft.rebalanceRate = 0));
    }

    public KafkaCluster with(Consumer<NodeOptions.Draft> change) {
        return new KafkaCluster(count, nodes.with(change));
    }

    public WalrusNode node(int id) {
        return nodes.node(id);
    }

    /** Returns a native client of node 1. */
    public WalrusClient walrus() {
        return nodes.client();
    }

    public String bootstrapServers() {
        return nodes.kafkaBootstrapServers();
    }

    public Admin admin(Object... settings) {
        Admin admin = Admin.create(config(Map.of(), settings));
        closers.push(() -> admin.close(Duration.ZERO));
        return admin;
    }

    public KafkaProducer<String, String> producer(Object... settings) {
        var producer =
                new KafkaProducer<>(
                        config(Map.of("linger.ms", 0), settings),
                        new StringSerializer(),
                        new StringSerializer());
        closers.push(() -> producer.close(Duration.ZERO));
        return producer;
    }

    public KafkaConsumer<String, String> consumer(Object... settings) {
        var consumer =
                new KafkaConsumer<>(
                        config(
                                Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 100),
                                settings),
                        new StringDeserializer(),
                        new StringDeserializer());
        closers.push(() -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
        return consumer;
    }

    /** Returns a consumer that has subscribed to a topic. */
    public KafkaShareConsumer<String, String> shareConsumer(
            String group, String topic, Object... settings) {
        var consumer =
                new KafkaShareConsumer<>(
                        config(Map.of("group.id", group, "fetch.max.wait.ms", 100), settings),
                        new StringDeserializer(),
                        new StringDeserializer());
        closers.push(() -> consumer.close(Duration.ofSeconds(5)));
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    /** Reads partition 0 of a topic from its start until it has at least this many records. */
    public List<ConsumerRecord<String, String>> consume(String topic, int recordsMin) {
        var consumer = consumer("max.poll.records", recordsMin);
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        var records = new ArrayList<ConsumerRecord<String, String>>();
        Awaitility.await()
                .pollInSameThread()
                .until(
                        () -> {
                            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                            return records.size() >= recordsMin;
                        });
        return records;
    }

    /** Opens a connection for requests that Kafka's clients would not send. */
    public RawKafkaClient connect(int nodeId) throws IOException {
        var client = new RawKafkaClient(node(nodeId).kafkaPort());
        closers.push(client::close);
        return client;
    }

    /** Waits for a call of the native client. */
    public static <T> T await(Future<T> future) {
        return future.timeout(60, TimeUnit.SECONDS)
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    private Map<String, Object> config(Map<String, Object> defaults, Object... settings) {
        var config = new HashMap<>(defaults);
        config.put("bootstrap.servers", bootstrapServers());
        config.put("retry.backoff.ms", 10);
        config.put("metric.reporters", "");
        config.put("enable.metrics.push", false);
        for (int i = 0; i < settings.length; i += 2) {
            config.put((String) settings[i], settings[i + 1]);
        }
        return config;
    }

    /** Sets configs of a group, and waits for the result. */
    public static void configureGroup(Admin admin, String group, Map<String, String> configs)
            throws ExecutionException, InterruptedException {
        List<AlterConfigOp> changes =
                configs.entrySet().stream()
                        .map(one -> new ConfigEntry(one.getKey(), one.getValue()))
                        .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                        .toList();
        admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes))
                .all()
                .get();
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        nodes.beforeAll(context);
        NodeFixture.awaitAllLive(IntStream.rangeClosed(1, count).mapToObj(nodes::node).toList());
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Runnable next;
        while ((next = closers.poll()) != null) {
            next.run();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        afterEach(context);
        nodes.afterAll(context);
    }
}
