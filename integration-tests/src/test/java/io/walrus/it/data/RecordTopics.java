package io.walrus.it.data;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static io.walrus.it.kafka.NativeRecords.join;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.OffsetRange;
import io.walrus.client.WalrusClient;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.kafka.NativeRecords;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;

/**
 * The topics that use what 0.2.0 added: records, partitions, shared files and Kafka's offsets. A
 * release {@linkplain #write writes} and {@linkplain #describe describes} them, and every later
 * version must describe them in the same way.
 */
final class RecordTopics implements AutoCloseable {
    private static final String LONG_NAME = "long-".repeat(30) + "name";

    static final List<String> NAMES = List.of("orders", "small", "numbered", "later", LONG_NAME);

    private static final int ORDERS_PARTITIONS = 3;
    private static final int NUMBERED_RECORDS = 5;

    /** A node that stores more than 256 segments puts further ones into shared files. */
    private static final int FILLER_PARTITIONS = 260;

    private static final Instant PAST = Instant.parse("2026-03-01T12:30:00Z");
    private static final Instant FUTURE = Instant.parse("2200-01-01T00:00:00Z");

    private final Vertx vertx = Vertx.vertx();
    private final FixedCluster members;
    private final WalrusClient client;
    private final KafkaClients kafka;

    RecordTopics(FixedCluster members) {
        this.members = members;
        this.client = WalrusClient.create(vertx, members.clientOptions());
        this.kafka = members.kafka();
    }

    /** Returns the flags that a node needs for these topics. Rebalancing would add segments. */
    static List<String> nodeFlags(int id) {
        return List.of("--kafka-port", "0", "--zone", "zone" + id, "--rebalance-rate", "0");
    }

    /**
     * @param dir contains the data directories of the nodes
     */
    void write(Path dir) throws Exception {
        writeWithKafka();
        join(client.trim("orders@0", 2));
        members.ok("COMMIT orders@1 kept 1 1");
        members.ok("COMMIT orders@1 deleted 1 1");
        members.ok("CURSDEL orders@1 deleted");

        members.ok("REGISTER " + LONG_NAME);
        join(client.append(LONG_NAME, Buffer.buffer("plain")));
        join(
                client.appendRecord(
                        LONG_NAME,
                        TopicRecord.of(Buffer.buffer(new byte[] {-1, 0}))
                                .withKey(Buffer.buffer(new byte[] {0, -2}))
                                .withHeader("empty", (Buffer) null)));

        members.ok("REGISTER numbered");
        for (int sequence = 0; sequence < NUMBERED_RECORDS; sequence++) {
            members.ok(appendNumbered(sequence));
            if (sequence == 2) {
                members.ok("ROLL numbered");
            }
        }
        writeMovedGroupWithDelayedRecord();
        writeSharedFiles(dir);
    }

    private void writeWithKafka() throws Exception {
        try (Admin admin = kafka.admin()) {
            await().atMost(TIMEOUT)
                    .until(() -> admin.describeCluster().nodes().get().size() == members.count());
            var orders = new NewTopic("orders", ORDERS_PARTITIONS, (short) members.count());
            admin.createTopics(List.of(orders.configs(Map.of("max.message.bytes", "50000"))))
                    .all()
                    .get();
        }
        try (var producer = kafka.producer(Map.of("compression.type", "gzip"))) {
            for (int n = 0; n < 12 * ORDERS_PARTITIONS; n++) {
                List<Header> headers =
                        n % 2 == 0
                                ? List.of(new RecordHeader("source", "web".getBytes(UTF_8)))
                                : List.of();
                producer.send(
                                new ProducerRecord<>(
                                        "orders",
                                        n % ORDERS_PARTITIONS,
                                        PAST.toEpochMilli() + n,
                                        n % 5 == 0 ? null : "key " + n,
                                        n % 7 == 0 ? null : "order " + n,
                                        headers))
                        .get();
            }
        }
        try (var consumer = kafka.consumer(Map.of("group.id", "shipping"))) {
            for (int n = 0; n < 2 * ORDERS_PARTITIONS; n++) {
                consumer.commitSync(
                        Map.of(
                                new TopicPartition("orders", n % ORDERS_PARTITIONS),
                                new OffsetAndMetadata(3 + n, "commit " + n)));
            }
        }
    }

    /** Leaves one record skipped by a move, one delayed, one done and one new. */
    private void writeMovedGroupWithDelayedRecord() throws IOException {
        members.ok("REGISTER later");
        members.ok("PUT later skipped");
        join(client.appendRecord("later", TopicRecord.of("a", "delayed").withNotBefore(FUTURE)));
        join(client.appendRecord("later", TopicRecord.of("b", "done").withNotBefore(PAST)));
        members.ok("GROUPSET later mail 1 0 0 letters");
        members.ok("GROUPMOV later mail 1 1");
        assertThat(takeAndAcknowledge()).containsExactly("done");
        members.ok("PUT later new");
    }

    /** The filler is deleted again, which keeps the directories small. */
    private void writeSharedFiles(Path dir) throws IOException {
        members.ok("PARTS filler " + FILLER_PARTITIONS);
        join(
                Future.all(
                        IntStream.range(0, FILLER_PARTITIONS)
                                .mapToObj(n -> client.put("filler@" + n, Buffer.buffer("x")))
                                .toList()));
        members.ok("PARTS small 2");
        members.ok("PARTS small 4");
        for (int n = 0; n < 12; n++) {
            join(client.appendRecord("small@" + n % 4, TopicRecord.of("key " + n, "shared " + n)));
        }
        members.ok("ROLL small@0");
        members.ok("PUT small@0 shared, in the second segment");
        assertThat(ask("GET small@1")).isEqualTo("OK shared 1");
        members.ok("DELETE filler");
        for (int id = 1; id <= members.count(); id++) {
            File streams = dir.resolve("node" + id + "/log/streams").toFile();
            await().atMost(TIMEOUT)
                    .until(streams::list, left -> left.length < FILLER_PARTITIONS / 2);
        }
    }

    /** Returns what clients of both protocols see, by partition or Kafka group. Changes nothing. */
    Map<String, List<String>> describe() throws Exception {
        var found = new TreeMap<String, List<String>>();
        for (String partition : partitions()) {
            found.put(partition, describe(partition));
        }
        for (int partition = 0; partition < ORDERS_PARTITIONS; partition++) {
            found.put(
                    "Kafka partition " + partition,
                    kafka.readAll("orders", partition).stream()
                            .map(
                                    record ->
                                            "%d timestamp=%d key=%s value=%s"
                                                    .formatted(
                                                            record.offset(),
                                                            record.timestamp(),
                                                            record.key(),
                                                            record.value()))
                            .toList());
        }
        try (Admin admin = kafka.admin()) {
            var commits = new ArrayList<String>();
            admin.listConsumerGroupOffsets("shipping")
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .forEach(
                            (partition, commit) ->
                                    commits.add(
                                            partition
                                                    + " "
                                                    + commit.offset()
                                                    + " "
                                                    + commit.metadata()));
            found.put("Kafka group shipping", commits.stream().sorted().toList());
        }
        return found;
    }

    private List<String> describe(String partition) {
        OffsetRange offsets = join(client.offsets(partition));
        var lines = new ArrayList<String>();
        lines.add(
                "start=%d end=%d settings=%s cursors=%s next=%s"
                        .formatted(
                                offsets.start(),
                                offsets.end(),
                                join(client.state(partition)).getJsonObject("settings").getMap(),
                                new TreeMap<>(join(client.cursors(partition))).keySet(),
                                join(client.peek(partition)).map(RecordTopics::text).orElse("")));
        NativeRecords.read(client, partition, (int) (offsets.end() - offsets.start()))
                .forEach(record -> lines.add(describe(record)));
        return lines;
    }

    private static String describe(StoredRecord stored) {
        TopicRecord record = stored.record();
        return "%d appended=%d timestamp=%d notBefore=%d key=%s headers=%s value=%s"
                .formatted(
                        stored.topicOffset(),
                        stored.appendedMillis(),
                        record.timestampMillis(),
                        record.notBeforeMillis(),
                        text(record.key()),
                        record.headers().stream()
                                .map(header -> header.name() + ":" + text(header.value()))
                                .toList(),
                        text(record.value()));
    }

    private static String text(@Nullable Buffer bytes) {
        return bytes == null ? "null" : bytes.toString("ISO-8859-1");
    }

    /** Checks that the producer, the group and every partition continue where they were. */
    void checkWorkContinues() throws IOException {
        members.ok(appendNumbered(NUMBERED_RECORDS - 1));
        members.ok(appendNumbered(NUMBERED_RECORDS));
        // Only the first append after a restore may leave a gap.
        assertThat(ask(appendNumbered(NUMBERED_RECORDS + 2))).startsWith("ERR OUT_OF_ORDER");
        assertThat(join(client.offsets("numbered")).end()).isEqualTo(NUMBERED_RECORDS + 1);

        assertThat(takeAndAcknowledge()).containsExactly("new");
        assertThat(new JsonObject(ask("GROUP later mail")).getInteger("delayed")).isOne();

        for (String partition : partitions()) {
            long end = join(client.offsets(partition)).end();
            var place = join(client.appendRecord(partition, TopicRecord.of("key", "continued")));
            assertThat(join(client.topicOffset(place))).as(partition).isEqualTo(end);
        }
    }

    private List<String> partitions() {
        var partitions = new ArrayList<String>();
        for (String topic : NAMES) {
            int count = join(client.partitions(topic));
            for (int n = 0; n < count; n++) {
                partitions.add(count == 1 ? topic : topic + "@" + n);
            }
        }
        return partitions;
    }

    private List<String> takeAndAcknowledge() throws IOException {
        List<Delivery> taken = Delivery.parse(ask("TAKE later mail 100 100000 600000 30000"));
        for (Delivery one : taken) {
            members.ok("ACK later mail 1 " + one.receipt(""));
        }
        return taken.stream().map(Delivery::value).toList();
    }

    private static String appendNumbered(int sequence) {
        return "APPENDR numbered 0 77 %d 1 %s"
                .formatted(sequence, AcknowledgedEntries.withLength("\0record " + sequence));
    }

    private String ask(String request) throws IOException {
        return members.askUntilThereIsALeader(0, request);
    }

    @Override
    public void close() {
        join(vertx.close());
    }
}
