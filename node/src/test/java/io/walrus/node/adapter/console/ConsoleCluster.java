package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.TopicRecord;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Three nodes with sample data. Only node 1 has an HTTP port, and it leads nothing. */
public final class ConsoleCluster implements AutoCloseable {

    static final String KAFKA_GROUP = "<i>search</i> & ../index;x";
    static final String LARGE_NUMBERS =
            "{\"id\":9007199254740993,\"id\":1.10,\"note\":\"a,\\\"b\"}";
    static final String MARKUP = "<img src=x onerror=\"document.title='HACKED'\">";

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    public final ThreeNodes nodes;

    public ConsoleCluster(Path dir) {
        var created = new AtomicInteger();
        nodes =
                ThreeNodes.start(
                        dir,
                        draft -> {
                            int id = created.incrementAndGet();
                            draft.httpPort = id == 1 ? 0 : -1;
                            draft.zone = id == 1 ? "east" : "west";
                            draft.kafkaPort = 0;
                            // Each check visits all the topics that a class has created.
                            draft.monitorMillis = 1_000;
                        });
    }

    /** Separate from the constructor, so that the nodes can be closed if it fails. */
    void fill() {
        run("DRAIN", "PARTS orders 3", "REGISTER samples", "KEEP samples age=604800000");
        append("orders@1", orders(0, 70));
        run("ROLL orders@1");
        append("orders@1", orders(70, 120));
        append("orders@2", orders(0, 5));
        append(
                "samples",
                List.of(
                        TopicRecord.of("first", "plain text"),
                        TopicRecord.of("json", LARGE_NUMBERS),
                        TopicRecord.of(Buffer.buffer(new byte[] {0, -1, 65})),
                        TopicRecord.of(MARKUP, MARKUP).withHeader(MARKUP, MARKUP),
                        TopicRecord.of("fifth", "text").withHeader("trace", "Größe"),
                        TopicRecord.of("last", "more text")));
        run(
                "COMMIT orders@1 export " + ask("LOCATE orders@1 80").substring("OK ".length()),
                "GET samples",
                "GET samples");
        run("GROUPSET orders billing 1 0 1 orders-dead", "TAKE orders@2 billing 2 65536 1 0");
        // The expired holds become dead letters when the group is asked for more.
        await().until(
                        () -> {
                            run("TAKE orders@2 billing 3 65536 3600000 0");
                            return ask("GROUP orders@2 billing").contains("\"dead_letters\":2");
                        });
        commit(
                KAFKA_GROUP,
                Map.of(
                        new TopicPartition("orders", 1),
                        new OffsetAndMetadata(100),
                        new TopicPartition("orders", 2),
                        new OffsetAndMetadata(2)));
    }

    private static List<TopicRecord> orders(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(
                        i ->
                                TopicRecord.of("customer-" + i % 7, "{\"order\":" + i + "}")
                                        .withHeader("source", "web"))
                .toList();
    }

    /** Returns a consumer that never commits, in a group that is named after its topic. */
    public KafkaConsumer<String, String> subscribe(String topic, String protocol) {
        var consumer =
                new KafkaConsumer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers",
                                nodes.node(2).kafkaBootstrapServers(),
                                "group.id",
                                topic,
                                "group.protocol",
                                protocol,
                                "client.id",
                                "reader",
                                "enable.auto.commit",
                                false),
                        new StringDeserializer(),
                        new StringDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    public void commit(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        try (Admin admin =
                Admin.create(Map.of("bootstrap.servers", nodes.node(2).kafkaBootstrapServers()))) {
            admin.alterConsumerGroupOffsets(group, offsets)
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
    }

    void append(String topic, List<TopicRecord> records) {
        NodeFixture.await(nodes.node(1).client().appendRecords(topic, records));
    }

    public void run(String... requests) {
        for (String request : requests) {
            assertThat(ask(request)).as(request).doesNotStartWith("ERR");
        }
    }

    public String ask(String request) {
        try (RawClient client = nodes.connect(1)) {
            return client.ask(request);
        }
    }

    public String origin() {
        return "http://127.0.0.1:" + nodes.node(1).httpPort();
    }

    public HttpResponse<String> get(String path) {
        return HTTP.sendAsync(
                        HttpRequest.newBuilder(URI.create(origin() + path)).build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /** Repeats a request under {@code /api/v1/cluster/} that a loaded machine left incomplete. */
    public JsonObject page(String path) {
        return await().pollDelay(Duration.ZERO)
                .until(() -> partialPage(path), page -> page.getJsonArray("problems").isEmpty());
    }

    JsonObject partialPage(String path) {
        HttpResponse<String> response = get("/api/v1/cluster/" + path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new JsonObject(response.body());
    }

    @Override
    public void close() {
        nodes.close();
    }
}
