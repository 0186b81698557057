package io.walrus.it.data;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Compression;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The topics that use the storage that 0.4.0 added: whole batches, merged segments, objects and
 * manifests. A release {@linkplain #write writes} them, and every later version must pass the
 * {@linkplain #check check}.
 */
final class PackedTopics {
    static final List<String> NAMES = List.of("batches", "merged", "folded", "uploaded");

    private static final List<String> LONG_TOPICS = List.of("merged", "folded");
    private static final List<String> KAFKA_CODECS = List.of("gzip", "snappy", "lz4", "zstd");
    private static final int BATCHES = KAFKA_CODECS.size() + 2;
    private static final int BATCH_ENTRIES = 2;
    private static final String PADDING = " text".repeat(400);

    /** Each entry gets a segment. A merge leaves 16 segments alone, and must save another 32. */
    static final List<String> HISTORY = IntStream.range(0, 80).mapToObj(n -> "day " + n).toList();

    private final FixedCluster members;

    PackedTopics(FixedCluster members) {
        this.members = members;
    }

    void write() throws IOException {
        for (String topic : NAMES) {
            members.ok("REGISTER " + topic);
        }
        writeBatches();
        checkBatchesAreWhole();
        members.ok("CONFIG folded remote.storage.enable=true local.retention.ms=0");
        members.ok("CONFIG uploaded remote.storage.enable=true local.retention.ms=-1");
        appendAndRoll("uploaded", "also local");
        for (String topic : LONG_TOPICS) {
            for (String value : HISTORY) {
                appendAndRoll(topic, value);
            }
            members.ok("COMMIT " + topic + " reader " + placeOf(topic, 2));
        }
    }

    /** Leaves Kafka's batches in a sealed segment, and the Java client's in the open one. */
    private void writeBatches() throws IOException {
        int number = 0;
        for (String codec : KAFKA_CODECS) {
            Map<String, ?> settings = Map.of("compression.type", codec, "linger.ms", 10_000);
            try (var producer = members.kafka().producer(settings)) {
                var sent =
                        batch(number++).stream()
                                .map(value -> producer.send(new ProducerRecord<>("batches", value)))
                                .toList();
                producer.flush();
                sent.forEach(result -> assertThat(result).succeedsWithin(TIMEOUT));
            }
        }
        members.ok("ROLL batches");
        List<Buffer> plain = batch(number).stream().map(Buffer::buffer).toList();
        List<TopicRecord> records =
                batch(number + 1).stream().map(value -> TopicRecord.of("key", value)).toList();
        Vertx vertx = Vertx.vertx();
        try {
            var options = members.clientOptions().setCompression(Compression.ZSTD);
            WalrusClient client = WalrusClient.create(vertx, options);
            client.appendBatch("batches", plain).await();
            client.appendRecords("batches", records).await();
        } finally {
            vertx.close().await();
        }
    }

    /** Small segments are merged or folded once they are a minute old. */
    void awaitMerges() {
        for (String topic : LONG_TOPICS) {
            await(topic)
                    .atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(
                            () ->
                                    !state(topic)
                                            .getJsonObject("merged_segments", JsonObject.of())
                                            .isEmpty());
        }
    }

    /** Checks that the metadata that a release has stored contains each kind of segment. */
    static void checkSegments(ClusterMetadata stored) {
        assertThat(stored.topic("merged").orElseThrow().segments())
                .anyMatch(one -> one.isMergeOnly() && one.remote().isEmpty());
        assertThat(stored.topic("folded").orElseThrow().segments())
                .filteredOn(SegmentMetadata::isOffloaded)
                .map(one -> one.remote().orElseThrow())
                .anyMatch(RemoteCopy::isManifest)
                .anyMatch(copy -> !copy.isManifest());
        assertThat(stored.topic("uploaded").orElseThrow().segments())
                .anyMatch(one -> one.isUploaded() && !one.isOffloaded());
    }

    /** A node sends a batch compressed only if it is stored that way. */
    void checkBatchesAreWhole() throws IOException {
        for (int number = 0; number < BATCHES; number++) {
            String place = placeOf("batches", number * BATCH_ENTRIES);
            assertThat(ask("READZ batches %s 100000 %d 31 0 0 0".formatted(place, BATCH_ENTRIES)))
                    .as("batch %d", number)
                    .startsWith("OK ")
                    .hasSizeBetween(50, PADDING.length());
        }
    }

    /** Checks that every entry is there, and that appends and uploads continue. */
    void check() throws IOException {
        List<String> batched =
                IntStream.range(0, BATCHES).boxed().flatMap(n -> batch(n).stream()).toList();
        assertThat(values("batches")).isEqualTo(batched);
        assertThat(members.kafka().readAll("batches", 0))
                .map(ConsumerRecord::value)
                .isEqualTo(batched);
        for (String topic : LONG_TOPICS) {
            assertThat(values(topic)).as(topic).isEqualTo(HISTORY);
            String cursor = ask("CURSOR " + topic + " reader").substring("OK ".length());
            assertThat(ask("FETCH " + topic + " " + cursor)).endsWith(HISTORY.get(2));
            members.run("put", topic, "--expect-offset=" + HISTORY.size(), "continued");
        }
        appendAndRoll("uploaded", "continued");
        members.ok("CONFIG uploaded local.retention.ms=0");
        await().atMost(TIMEOUT)
                .until(
                        () -> state("uploaded").getJsonArray("offloaded_segments"),
                        offloaded -> offloaded != null && offloaded.size() >= 2);
        assertThat(values("uploaded")).containsExactly("also local", "continued");
    }

    private static List<String> batch(int number) {
        return IntStream.range(0, BATCH_ENTRIES).mapToObj(n -> number + "." + n + PADDING).toList();
    }

    private void appendAndRoll(String topic, String value) throws IOException {
        members.ok("PUT " + topic + " " + value);
        members.ok("ROLL " + topic);
    }

    private String placeOf(String topic, int topicOffset) throws IOException {
        return ask("LOCATE " + topic + " " + topicOffset).substring("OK ".length());
    }

    private List<String> values(String topic) throws IOException {
        return members.run("tail", topic, "--from", "beginning").lines().toList();
    }

    private JsonObject state(String topic) throws IOException {
        return new JsonObject(ask("STATE " + topic));
    }

    private String ask(String request) throws IOException {
        return members.askUntilThereIsALeader(0, request);
    }
}
