package io.walrus.node.cli;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Entry;
import io.walrus.client.KeyedEntry;
import io.walrus.client.TopicReaderOptions;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.junit.WalrusExtension;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Partitioned topics on the command line, against three nodes. */
@Tag("slow")
class CommandLinePartitionsTest {

    private static final int PARTITIONS = 3;

    /** Rebalancing is off, because a handover adds a segment and the tests count segments. */
    @RegisterExtension
    private static final WalrusExtension WALRUS =
            WalrusExtension.nodes(3).withKafka().with(draft -> draft.rebalanceRate = 0);

    @TempDir private Path dir;

    @BeforeAll
    static void awaitAllLive() {
        NodeFixture.awaitAllLive(List.of(WALRUS.node(1), WALRUS.node(2), WALRUS.node(3)));
    }

    @Test
    void everyFormOfPutChoosesThePartitionOfTheKey() {
        run("topic create keyed --partitions 3").succeeded();
        List<String> keys = IntStream.range(0, 6).mapToObj(i -> "key" + i).toList();

        for (String key : keys) {
            assertThat(run("put keyed --record-key " + key + " fast").succeeded().tookFastPath())
                    .isTrue();
        }
        run("put keyed single --record-key key1").succeeded();
        run("put keyed --key key1 envelope").succeeded();
        run(
                        "put keyed - --key-separator :",
                        IntStream.range(0, 300)
                                .mapToObj(i -> keys.get(i % 6) + ":" + i + "\n")
                                .collect(Collectors.joining()))
                .succeeded();

        int total = 0;
        for (int partition = 0; partition < PARTITIONS; partition++) {
            List<TopicRecord> stored = records("keyed@" + partition);
            assertThat(stored)
                    .extracting(
                            record ->
                                    Partitioner.ofKey(
                                            Objects.requireNonNull(KeyedEntry.keyOf(record)),
                                            PARTITIONS))
                    .containsOnly(partition);
            assertThat(
                            stored.stream()
                                    .map(record -> record.payload().toString())
                                    .filter(value -> value.matches("\\d+"))
                                    .map(Integer::valueOf)
                                    .toList())
                    .isSorted();
            total += stored.size();
        }
        assertThat(total).isEqualTo(308);
    }

    @Test
    void readingCommandsCoverAllPartitionsOrTheSelectedOne() {
        fill("read");
        run("group create read g --from beginning").succeeded();
        List<String> all = List.of("0 a0", "0 b0", "1 a1", "1 b1", "2 a2", "2 b2");

        assertThat(run("tail read --show partition").rows())
                .containsExactlyInAnyOrderElementsOf(all);
        assertThat(run("tail read --partition 1").rows()).containsExactly("a1", "b1");
        assertThat(run("fetch read@2 --offset 1").rows()).containsExactly("b2");
        assertThat(run("tail read --offset 1").failedWith(2))
                .contains("has 3 partitions; select one, as in read@0");
        assertThat(run("fetch read 1 0").failedWith(2)).contains("select one");
        assertThat(run("tail read@3").failedWith(1)).contains("NO_TOPIC");
        assertThat(run("get read@1").rows()).containsExactly("a1");
        assertThat(run("get read -n 9 --show partition").rows())
                .containsExactlyInAnyOrder("0 a0", "0 b0", "1 b1", "2 a2", "2 b2");
        assertThat(run("group list read").rows().get(1)).startsWith("g 6 ");
        var taken = new ArrayList<String>();
        for (int tries = 0; tries < all.size() && taken.size() < all.size(); tries++) {
            taken.addAll(run("group take read g -n 9 --wait 30s --show partition").rows());
        }
        assertThat(taken).containsExactlyInAnyOrderElementsOf(all);
    }

    @Test
    void groupIsMovedInEveryPartitionAndListedWithoutItsTopic() {
        fill("replayed");
        run("group create replayed g").succeeded();

        assertThat(run("group move replayed g end").failedWith(2)).contains("--yes");
        assertThat(run("group move replayed g 1:1 --yes").failedWith(2)).contains("select one");
        assertThat(run("group move replayed@0 g 1:3 --yes").failedWith(1)).contains("ends at 1:2");
        assertThat(run("group move replayed@0 g 9:0 --yes").failedWith(1))
                .contains("no such place");
        assertThat(run("group move replayed typo end --yes").failedWith(1)).contains("NO_GROUP");
        assertThat(run("group move replayed g end --dry-run").rows())
                .hasSize(PARTITIONS)
                .contains("would move group g of replayed@1 from 1:0 to 1:2");
        assertThat(run("group list").rows()).anyMatch(row -> row.startsWith("replayed g 6 "));

        assertThat(run("group move replayed g end --yes").succeeded().err())
                .contains("moved group g of replayed@1 from offset 0 to offset 2");
        assertThat(run("group list").rows()).anyMatch(row -> row.startsWith("replayed g 0 "));

        run("group move replayed g -1h --yes").succeeded();
        run("group move replayed@2 g offset:1 --yes").succeeded();
        assertThat(run("group list").rows()).anyMatch(row -> row.startsWith("replayed g 5 "));
        assertThat(run("group take replayed@2 g -n 9").rows()).containsExactly("b2");
    }

    @Test
    void cursorIsDeletedInEveryPartition() {
        fill("marked");
        run("cursor commit marked tpyo beginning").succeeded();
        run("cursor commit marked kept end").succeeded();

        assertThat(run("cursor delete marked tpyo").failedWith(2)).contains("--yes");
        run("cursor delete marked tpyo --yes").succeeded();

        assertThat(run("cursor list marked").rows().stream().skip(1))
                .hasSize(PARTITIONS)
                .allMatch(row -> row.startsWith("kept "));
        assertThat(run("cursor delete marked tpyo --yes").failedWith(1))
                .contains("has no cursor named tpyo");
    }

    @Test
    void purgedTopicIsEmptyAndContinuesItsOffsets() {
        fill("purged");

        assertThat(run("topic purge purged").failedWith(2)).contains("all entries of purged");
        run("topic purge purged --yes").succeeded();
        run("put purged@1 later").succeeded();

        assertThat(run("tail purged --from beginning").rows()).containsExactly("later");
        assertThat(run("fetch purged@1 --offset 2").rows()).containsExactly("later");
    }

    @Test
    void tailShowsTheNewestEntriesOfAllPartitionsOldestFirst() {
        fill("merged");
        List<String> all = run("tail merged --from beginning --show time").rows();

        assertThat(all).hasSize(6);
        assertThat(all.stream().map(row -> Instant.parse(row.split(" ", -1)[0])).toList())
                .isSorted();
        assertThat(run("tail merged -n 4 --show time").rows()).isEqualTo(all.subList(2, 6));
    }

    @Test
    void tailFollowsEveryPartitionWithoutRepeatingAnEntry() throws Exception {
        fill("followed");
        var tail = new FutureTask<>(() -> run("tail followed --from beginning -f -n 2006"));
        new Thread(tail).start();

        for (int i = 0; i < 200; i++) {
            int first = 10 * i;
            await(
                    WALRUS.client()
                            .appendBatch(
                                    "followed@" + i % PARTITIONS,
                                    IntStream.range(first, first + 10)
                                            .mapToObj(n -> Buffer.buffer("n" + n))
                                            .toList()));
        }

        assertThat(tail.get(60, TimeUnit.SECONDS).rows()).hasSize(2_006).doesNotHaveDuplicates();
    }

    @Test
    void partitionsAreOnlyAddedOnPurpose() {
        run("topic create grown --partitions 2").succeeded();
        run("topic create grown --partitions 2").succeeded();

        assertThat(run("topic create grown --partitions 3").failedWith(1))
                .contains("walrus topic partitions grown 3");
        assertThat(run("topic partitions grown 1").failedWith(1)).contains("cannot be removed");
        assertThat(run("topic partitions absent 2").failedWith(1)).contains("NO_TOPIC");
        assertThat(run("topic delete grown@1 --yes").failedWith(2))
                .contains("applies to a whole topic");
        assertThat(await(WALRUS.client().partitions("grown"))).isEqualTo(2);

        run("topic partitions grown 3").succeeded();
        assertThat(run("topic partitions grown").rows()).hasSize(1 + 3);
    }

    @Test
    void reportsCountEveryPartition() {
        fill("counted");
        run("topic roll counted").succeeded();
        // Each partition's leader seals its segment, and node 1 learns of that a little later.
        Awaitility.await()
                .untilAsserted(
                        () ->
                                assertThat(WALRUS.node(1).view().partitionsOf("counted"))
                                        .allMatch(
                                                partition ->
                                                        partition.sealedCounts().containsKey(1)
                                                                && partition.lastSegment().number()
                                                                        == 2));

        // Columns of sizes follow only once another test has stored compressed batches.
        assertThat(run("topic list").rows())
                .anyMatch(row -> row.matches("counted 6 [1-3,]+ 6 3 0 3( .*)?"));
        assertThat(run("topic describe counted").rows())
                .hasSize(1 + 6)
                .anyMatch(row -> row.matches("2 1 sealed \\d 2 .*"));
        JsonArray states =
                new JsonObject(run("state counted").succeeded().out())
                        .getJsonArray("partition_states");
        assertThat(states.getJsonObject(2).getJsonObject("sealed_segments").getLong("1"))
                .isEqualTo(2);
        assertThat(run("stat counted -n 1 --every 1ms").rows().get(1)).startsWith("0 6 1 6 ");
        assertThat(run("cluster leases").rows())
                .filteredOn(row -> row.contains(" counted@"))
                .hasSize(3);
        assertThat(run("topic retention counted --keep-entries 4").succeeded().err())
                .contains("4 entries in each of its 3 partitions")
                .doesNotContain("remain");
    }

    @Test
    void kafkaGroupsAndAddressesAreShownButHiddenPartitionsAreNotCounted() {
        fill("consumed");
        Map<String, Object> settings =
                Map.of(
                        "bootstrap.servers",
                        WALRUS.kafkaBootstrapServers(),
                        "group.id",
                        "shipping",
                        "enable.auto.commit",
                        false);
        try (var consumer =
                new KafkaConsumer<>(
                        settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.commitSync(
                    Map.of(
                            new TopicPartition("consumed", 0),
                            new OffsetAndMetadata(2),
                            new TopicPartition("consumed", 2),
                            new OffsetAndMetadata(1)));
        }

        String[] table = {
            "KAFKA-GROUP PARTITION COMMITTED END LAG",
            "shipping 0 2 2 0",
            "shipping 1 - 2 2",
            "shipping 2 1 2 1"
        };
        // Other nodes learn of a commit shortly after it is acknowledged.
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(
                        () -> assertThat(run("group list consumed").rows()).containsExactly(table));
        assertThat(run("topic describe consumed").rows()).endsWith(table);
        assertThat(
                        new JsonArray(run("group list consumed -o json").out())
                                .getJsonObject(0)
                                .getMap())
                .containsEntry("protocol", "kafka")
                .containsEntry("lag", 3)
                .containsEntry("state", "Empty");
        assertThat(run("cluster nodes").out())
                .contains(WALRUS.kafkaBootstrapServers().split(",", -1));
        int partitions =
                await(WALRUS.client().topics()).stream()
                        .mapToInt(topic -> await(WALRUS.client().partitions(topic)))
                        .sum();
        assertThat(new JsonObject(run("cluster health -o json").out()).getInteger("partitions"))
                .isEqualTo(partitions);
    }

    @Test
    void cursorsGroupsAndTrimApplyToEveryPartition() {
        fill("moved");

        run("cursor commit moved@1 audit offset:1").succeeded();
        assertThat(run("cursor list moved").rows())
                .containsExactly(
                        "CURSOR PARTITION SEGMENT OFFSET BEHIND",
                        "audit 0 1 0 2",
                        "audit 1 1 1 1",
                        "audit 2 1 0 2");
        run("cursor commit moved audit end").succeeded();
        assertThat(run("cursor list moved -o json").out()).startsWith("{\"audit\":{\"behind\":0,");
        run("cursor seek moved audit beginning --back").succeeded();
        assertThat(run("cursor list moved -o json").out()).startsWith("{\"audit\":{\"behind\":6,");
        run("cursor skip moved end").succeeded();
        assertThat(run("get moved").rows()).isEmpty();

        run("group create moved late --from end").succeeded();
        await(WALRUS.client().put("moved@2", Buffer.buffer("new")));
        assertThat(run("group list moved@2 -o json").out())
                .contains("\"dead_letter_topic\":\"moved.late.dead\"");
        assertThat(run("group take moved late -n 9 --wait 30s").rows()).containsExactly("new");

        run("topic trim moved end --yes").succeeded();
        assertThat(run("tail moved").rows()).isEmpty();
    }

    @Test
    void exportResumesInEachPartitionAndImportKeepsThem() throws IOException {
        fill("source");
        Path file = dir.resolve("source.jsonl.gz");
        run("topic export source " + file).succeeded();
        await(WALRUS.client().appendRecord("source@0", TopicRecord.of("k", "c0")));
        assertThat(run("topic export source " + file).succeeded().err())
                .contains("Exported 1 entry");
        assertThat(run("topic export source@1 " + file).failedWith(2))
                .contains("holds entries of partition 0");

        // The import stops at the first entry of partition 2, and resumes once that exists.
        run("topic create copy --partitions 2").succeeded();
        assertThat(run("topic import copy " + file).failedWith(1))
                .contains("line 5: ", "--repartition");
        run("topic partitions copy 3").succeeded();
        run("topic import copy " + file).succeeded();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(records("copy@" + partition)).isEqualTo(records("source@" + partition));
        }

        run("topic create single").succeeded();
        run("topic import single " + file + " --repartition").succeeded();
        assertThat(records("single")).hasSize(7);
    }

    @Test
    void resumedImportStoresNothingTwiceAfterARolloverAndMorePartitions() throws IOException {
        String lines =
                IntStream.range(0, 1_500)
                        .mapToObj(
                                i ->
                                        "{\"walrus_format\":2,\"key\":\"k%d\",\"text\":\"%d\"}\n"
                                                .formatted(i % 50, i))
                        .collect(Collectors.joining());
        Path file = Files.writeString(dir.resolve("keys.jsonl"), lines + "broken\n");
        run("topic create resumed").succeeded();
        run("topic import resumed " + file).failedWith(1);

        // Each run sends the previous run's last batch again.
        for (int partitions = 2; partitions <= 3; partitions++) {
            run("topic roll resumed").succeeded();
            run("topic partitions resumed " + partitions).succeeded();
            lines += lines.replace("\"text\":\"", "\"text\":\"" + partitions + "-");
            Files.writeString(file, lines + (partitions == 2 ? "broken\n" : ""));
            assertThat(run("topic import resumed " + file).exitCode()).isEqualTo(3 - partitions);
        }

        assertThat(run("tail resumed --from beginning").rows())
                .hasSize(6_000)
                .doesNotHaveDuplicates();
        assertThat(records("resumed@2"))
                .isNotEmpty()
                .allMatch(
                        record -> Partitioner.ofKey(Objects.requireNonNull(record.key()), 3) == 2);
    }

    @Test
    void oneKeyIsReadFromItsPartitionAcrossCompressedBatches() {
        run("topic create history --partitions 3").succeeded();
        String partition = "history@" + Partitioner.ofKey(Buffer.buffer("ada"), PARTITIONS);
        String lines =
                IntStream.range(0, 12)
                        .mapToObj(
                                i ->
                                        "ada:"
                                                + i
                                                + "\n"
                                                + ("bob:" + "x".repeat(2_000) + "\n").repeat(99))
                        .collect(Collectors.joining());
        run("put " + partition + " - --key-separator : --compress gzip", lines).succeeded();

        CliResult last = run("tail history --record-key ada -n 2").succeeded();
        assertThat(last.out().lines()).containsExactly("10", "11");
        assertThat(last.err()).contains("last 2 of the key's 12", partition + " up to offset 1200");
        CliResult first = run("tail history --record-key ada --offset 1 -n 1").succeeded();
        assertThat(first.out().lines()).containsExactly("1");
        assertThat(first.err()).contains("up to offset 200");
        assertThat(run("tail history --record-key ada --offset 1201").failedWith(1))
                .contains("beyond the end");
        assertThat(await(WALRUS.client().readKey("history", Buffer.buffer("ada"), 0)).entries())
                .hasSize(12)
                .allMatch(entry -> partition.endsWith("@" + entry.partition()));

        await(WALRUS.client().trim(partition, 1_001));
        Awaitility.await()
                .untilAsserted(
                        () ->
                                assertThat(
                                                run("tail history --record-key ada -f --until-idle 20ms")
                                                        .succeeded()
                                                        .err())
                                        .contains(
                                                "before offset 1001 were removed",
                                                "up to offset 1200"));
    }

    @Test
    void tailFollowsOneKey() throws Exception {
        run("topic create watched").succeeded();
        var tail = new FutureTask<>(() -> run("tail watched --record-key ada --from end -f -n 2"));
        new Thread(tail).start();
        List<TopicRecord> both = List.of(TopicRecord.of("bob", "no"), TopicRecord.of("ada", "yes"));

        Awaitility.await()
                .until(
                        () -> {
                            await(WALRUS.client().appendRecords("watched", both));
                            return tail.isDone();
                        });

        assertThat(tail.get().succeeded().out().lines()).containsExactly("yes", "yes");
    }

    @Test
    void benchVerifiesEveryPartition() {
        run("topic create load --partitions 3").succeeded();

        JsonObject report =
                new JsonObject(
                        run("bench put load --clients 2 --count 100 --verify -o json")
                                .succeeded()
                                .out());

        assertThat(report.getJsonObject("read_back").getLong("found")).isEqualTo(100);
        assertThat(records("load@1")).isNotEmpty();
        assertThat(run("bench get load --verify").failedWith(2)).contains("load@0");
    }

    /** Creates a topic with the entries a0 and b0 in partition 0, a1 and b1 in 1, and so on. */
    private static void fill(String topic) {
        await(WALRUS.client().setPartitions(topic, PARTITIONS));
        for (String entry : List.of("a2", "a0", "a1", "b1", "b2", "b0")) {
            await(WALRUS.client().put(topic + "@" + entry.charAt(1), Buffer.buffer(entry)));
        }
    }

    private static CliResult run(String line) {
        return run(line, "");
    }

    private static CliResult run(String line, String input) {
        return CliResult.of(WALRUS.addresses().split(",", -1)[0], line, input);
    }

    private static List<TopicRecord> records(String name) {
        return await(
                WALRUS.client()
                        .reader(name, new TopicReaderOptions().setEndingAtEnd(true))
                        .collect(Collectors.mapping(Entry::record, Collectors.toList())));
    }
}
