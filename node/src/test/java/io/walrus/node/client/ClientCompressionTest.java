package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.waitAtMost;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Compression;
import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.TopicOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RecordingProxy;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.Command;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each client asks a node that does not hold the topic, and proxies count the bytes of both hops.
 */
@Tag("slow")
final class ClientCompressionTest {
    private static final int COUNT = 1_000;
    private static final List<Buffer> EVENTS =
            IntStream.range(0, COUNT)
                    .mapToObj(i -> Buffer.buffer("order " + i + " was paid and shipped".repeat(10)))
                    .toList();
    private static final int PLAIN_BYTES = EVENTS.stream().mapToInt(Buffer::length).sum();
    private static final List<RecordingProxy> proxies = new ArrayList<>();
    private static Vertx vertx;
    private static ThreeNodes nodes;

    @BeforeAll
    static void start(@TempDir Path dir) {
        vertx = Vertx.vertx();
        nodes =
                ThreeNodes.start(
                        dir,
                        draft -> {
                            var proxy = new RecordingProxy(vertx, 0);
                            proxies.add(proxy);
                            draft.clientAdvertise = "127.0.0.1:" + proxy.port();
                            draft.replicas = 1;
                            draft.kafkaPort = 0;
                        });
        for (int id = 1; id <= 3; id++) {
            proxies.get(id - 1).redirectTo(nodes.node(id).clientPort());
            assertThat(nodes.node(id).options().clientAdvertise())
                    .endsWith(":" + proxies.get(id - 1).port());
        }
    }

    @AfterAll
    static void stop() {
        nodes.close();
        await(vertx.close());
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void batchStaysCompressedInBothDirections(Compression codec) {
        String topic = "batch-" + codec;
        WalrusClient client =
                WalrusClient.create(
                        vertx, optionsFor(topic).setCompression(codec).setStoredOnce(false));

        await(client.appendBatch(topic, EVENTS));
        assertCompressed();

        List<Entry> entries = readAll(client, topic, Place.FIRST, 1 << 20);
        assertThat(entries).map(Entry::payload).isEqualTo(EVENTS);
        assertThat(entries).allMatch(entry -> entry.topicOffset() == entry.offset());
        assertCompressed();
    }

    @Test
    void pipelinedAppendsAreCompressedTogetherAndKeepTheirPlaces() {
        WalrusClient client = WalrusClient.create(vertx, optionsFor("single"));

        assertThat(appendEach(client, "single"))
                .map(place -> EVENTS.get((int) place.offset()))
                .isEqualTo(EVENTS);
        assertCompressed();
        for (int bytesMax : List.of(5_000, 100_000)) {
            assertThat(readAll(client, "single", new Place(1, 70), bytesMax))
                    .map(Entry::payload)
                    .isEqualTo(EVENTS.subList(70, COUNT));
        }
    }

    @Test
    void appendsWhoseRepliesAreLostAreStoredOnce() {
        WalrusClientOptions options = optionsFor("lost");
        WalrusClient client = WalrusClient.create(vertx, options);
        Future<Void> hungUp = proxyFor("lost").loseReplyTo("APPENDZ");

        assertThat(appendEach(client, "lost"))
                .map(place -> EVENTS.get((int) place.offset()))
                .isEqualTo(EVENTS);

        assertThat(hungUp.succeeded()).isTrue();

        assertThat(readAll(client, "lost", Place.FIRST, 1 << 20))
                .map(Entry::payload)
                .isEqualTo(EVENTS);
    }

    @Test
    void readersGetOnlyTheCommittedBatch() {
        WalrusClient client = WalrusClient.create(vertx, optionsFor("paid"));
        List<TopicRecord> records =
                EVENTS.stream().map(event -> TopicRecord.of("key", event.toString())).toList();
        await(
                client.transaction(
                                tx ->
                                        tx.append("paid", records)
                                                .compose(sent -> Future.failedFuture("aborted")))
                        .otherwiseEmpty());
        traffic();

        await(client.transaction(tx -> tx.append("paid", records)));

        assertCompressed();
        waitAtMost(Duration.ofSeconds(30))
                .until(() -> !readAll(client, "paid", Place.FIRST, 1 << 20).isEmpty());
        assertThat(readAll(client, "paid", Place.FIRST, 1 << 20))
                .allMatch(
                        entry ->
                                entry.offset() >= COUNT && Buffer.buffer("key").equals(entry.key()))
                .map(Entry::payload)
                .isEqualTo(EVENTS);
    }

    @Test
    void readerWithoutTheOptionGetsBatchesOnceItHasReadEnough() {
        WalrusClientOptions options = optionsFor("lines");
        String lines = EVENTS.stream().map(event -> event + "\n").collect(Collectors.joining());
        CliResult.of(
                        options.getAddresses().get(0),
                        "put lines - --batch 100 --compress gzip",
                        lines)
                .succeeded();
        assertCompressed();
        WalrusClient client = WalrusClient.create(vertx, options.setCompression(Compression.NONE));

        List<Entry> first = readAll(client, "lines", Place.FIRST, 1 << 20);
        assertThat(traffic())
                .as("only the second hop is compressed")
                .isBetween(PLAIN_BYTES, PLAIN_BYTES * 3 / 2);

        assertThat(readAll(client, "lines", Place.FIRST, 1 << 20)).hasSize(COUNT).isEqualTo(first);
        assertCompressed();
    }

    @Test
    void quotaShortensRepliesButLeavesBatchesCompressed() {
        WalrusClient client =
                WalrusClient.create(vertx, optionsFor("limited").setCompression(Compression.ZSTD));
        for (int from = 0; from < COUNT; from += 100) {
            await(client.appendBatch("limited", EVENTS.subList(from, from + 100)));
        }
        assertCompressed();
        setConsumerQuota(Optional.of(8_000.0));
        try {
            assertThat(await(client.readRecords("limited", Place.FIRST, 1 << 20)).entries())
                    .hasSizeBetween(100, COUNT - 100);
            assertThat(readAll(client, "limited", Place.FIRST, 1 << 20)).hasSize(COUNT);
            assertCompressed();
        } finally {
            setConsumerQuota(Optional.empty());
        }
    }

    private static void setConsumerQuota(Optional<Double> rate) {
        var quota = new ChangeAccess.Quota("ANONYMOUS", AccessPolicy.CONSUME_RATE, rate);
        Policies.apply(nodes.node(1), ChangeAccess.ofQuotas(List.of(quota)));
        IntStream.rangeClosed(1, 3).forEach(id -> Policies.caughtUp(nodes.node(id)));
    }

    @Test
    void historyThatWasAppendedUncompressedIsReadAsBlocks() {
        WalrusClient client = WalrusClient.create(vertx, optionsFor("history"));
        WalrusClient local = nodes.node(1).client();
        await(local.configure("history", new TopicOptions().setCompressed(true)));
        await(local.appendBatch("history", EVENTS));
        List<Long> times =
                readAll(client, "history", Place.FIRST, 1 << 20).stream()
                        .map(Entry::timestampMillis)
                        .toList();

        await(local.send(new Command.Roll("history")));

        waitAtMost(Duration.ofSeconds(30))
                .untilAsserted(
                        () -> {
                            traffic();
                            List<Entry> entries = readAll(client, "history", Place.FIRST, 1 << 20);
                            assertCompressed();
                            assertThat(entries).map(Entry::payload).isEqualTo(EVENTS);
                            assertThat(entries).map(Entry::timestampMillis).isEqualTo(times);
                        });
    }

    @Test
    void kafkaFetchFromAnotherNodeMovesOnlyCompressedBytes() {
        optionsFor("relayed");
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        nodes.node(1).kafkaBootstrapServers(),
                        "compression.type",
                        "lz4",
                        "batch.size",
                        1 << 20,
                        "linger.ms",
                        60_000,
                        "max.partition.fetch.bytes",
                        PLAIN_BYTES / 4,
                        "auto.offset.reset",
                        "earliest");
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            EVENTS.forEach(
                    event -> {
                        var _ = producer.send(new ProducerRecord<>("relayed", event.toString()));
                    });
        }
        WalrusClient holder = nodes.node(leaderOf("relayed")).client();
        await(holder.send(new Command.Drain()));
        await(holder.send(new Command.Undrain()));
        traffic();

        var values = new ArrayList<Buffer>();
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("relayed", 0)));
            waitAtMost(Duration.ofSeconds(30))
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(100))
                                        .forEach(
                                                record ->
                                                        values.add(Buffer.buffer(record.value())));
                                return values.size() >= COUNT;
                            });
        }

        assertThat(values).isEqualTo(EVENTS);
        assertThat(traffic()).isBetween(2 * COUNT, PLAIN_BYTES / 4);
    }

    /** Creates the topic, and returns options for a node that does not lead it. */
    private static WalrusClientOptions optionsFor(String topic) {
        await(nodes.node(1).client().register(topic));

        traffic();
        return new WalrusClientOptions()
                .setAddresses("127.0.0.1:" + proxyFor(topic).port())
                .setStraightToLeaders(false)
                .setCompression(Compression.GZIP);
    }

    private static RecordingProxy proxyFor(String topic) {
        return proxies.get(leaderOf(topic) % 3);
    }

    private static int leaderOf(String topic) {
        return nodes.node(1).view().topic(topic).orElseThrow().lastSegment().leaderNode();
    }

    private static List<Place> appendEach(WalrusClient client, String topic) {
        // On the client's own event loop, so that all are waiting before the first is sent.
        Promise<List<Future<Place>>> sent = Promise.promise();
        vertx.runOnContext(
                turn ->
                        sent.complete(
                                EVENTS.stream()
                                        .map(event -> client.append(topic, event))
                                        .toList()));
        return await(sent.future()).stream().map(NodeFixture::await).toList();
    }

    private static List<Entry> readAll(
            WalrusClient client, String topic, Place from, int bytesMax) {
        var entries = new ArrayList<Entry>();
        EntryBatch batch = await(client.readRecords(topic, from, bytesMax));
        while (!batch.entries().isEmpty()) {
            assertThat(batch.entries().stream().mapToInt(entry -> entry.payload().length()).sum())
                    .isLessThanOrEqualTo(bytesMax);
            entries.addAll(batch.entries());
            batch = await(client.readRecords(topic, batch.next(), bytesMax));
        }
        return entries;
    }

    private static void assertCompressed() {
        assertThat(traffic()).as("the bytes of two hops").isBetween(1, 2 * PLAIN_BYTES / 4);
    }

    /** Leaves out the JSON reports that the nodes exchange all the time. */
    private static int traffic() {
        return proxies.stream()
                .mapToInt(proxy -> proxy.take().replaceAll("\\{\"\\p{Print}*", "").length())
                .sum();
    }
}
