package io.walrus.node.segment.read;

import static io.walrus.node.NodeFixture.await;
import static io.walrus.node.client.TableViewTest.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.walrus.client.Entry;
import io.walrus.client.TableView;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.node.CliResult;
import io.walrus.node.CuttableLink;
import io.walrus.node.NodeFixture;
import io.walrus.node.ThreeNodes;
import io.walrus.node.client.ConsumerFixture;
import io.walrus.node.client.TableViewTest;
import io.walrus.protocol.Command;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client's readers and the reading commands, on topics that a node has really compacted. */
@Tag("slow")
class CompactedReadsTest {

    private static final TopicOptions EAGER =
            new TopicOptions()
                    .setCompacted(true)
                    .setDirtyRatioMin(0)
                    .setTombstoneRetentionMillis(0);

    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final String topic = app.topic;
    private final List<Long> missed = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node =
                NodeFixture.start(
                        dir,
                        draft -> {
                            draft.segmentEntriesMax = 4;
                            draft.monitorMillis = 100;
                            draft.kafkaPort = 0;
                        });
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @Test
    void everyReaderPassesHolesAtTheStartInTheMiddleAndAtTheEnd() {
        await(client.register(topic));
        await(app.group.create(new TopicGroupOptions()));
        await(client.group(topic, "cli").create(new TopicGroupOptions()));
        write("x", "0");
        await(client.commit(topic, "early", 1));
        for (int offset = 1; offset < 20; offset++) {
            write(List.of(2, 3, 13).contains(offset) ? "k" + offset : "x", "" + offset);
        }
        write("x", null);
        compactTo("2", "3", "13");
        var toEnd = new TopicReaderOptions().setEndingAtEnd(true);

        assertThat(values(new TopicReaderOptions(toEnd).setCursor("early")))
                .containsExactly("2", "3", "13");
        assertThat(values(new TopicReaderOptions(toEnd).setCursor("early"))).isEmpty();
        assertThat(values(new TopicReaderOptions(toEnd).setStartOffset(6))).containsExactly("13");
        assertThat(values(new TopicReaderOptions(toEnd).setStartOffset(17))).isEmpty();
        assertThat(
                        values(
                                new TopicReaderOptions()
                                        .setEnds(Map.of(0, await(client.locate(topic, 10))))))
                .containsExactly("2", "3");
        assertThat(values(new TopicReaderOptions().setEnds(Map.of(0, await(client.end(topic))))))
                .containsExactly("2", "3", "13");
        assertThat(untilEmpty(app::takeAvailable)).containsExactly("2", "3", "13");
        assertThat(texts(await(client.table(topic)))).containsOnlyKeys("k2", "k3", "k13");

        assertThat(printed("tail %s")).containsExactly("2", "3", "13");
        assertThat(printed("tail %s -n 2")).containsExactly("3", "13");
        assertThat(printed("tail %s --offset 5 --show offset")).containsExactly("13 13");
        assertThat(printed("fetch %s --offset 13 --show key")).containsExactly("k13 13");
        for (String hole :
                List.of("--offset 0", "--offset 9", "--offset 12", "--offset 20", "1 0")) {
            CliResult fetched = run("fetch %s " + hole).succeeded();
            assertThat(fetched.out() + fetched.err()).as(hole).startsWith("EMPTY");
        }
        assertThat(untilEmpty(() -> printed("group take %s cli -n 5")))
                .containsExactly("2", "3", "13");
        assertThat(printed("get %s")).containsExactly("2");
        assertThat(
                        await(
                                client.taker(topic, new TopicTakerOptions().setEndingAtEnd(true))
                                        .missedHandler(missed::add)
                                        .collect(
                                                Collectors.mapping(
                                                        Object::toString, Collectors.toList()))))
                .containsExactly("3", "13");
        assertThat(missed).isEmpty();

        var followed = new CopyOnWriteArrayList<String>();
        client.reader(topic, new TopicReaderOptions().setCursor("early"))
                .missedHandler(missed::add)
                .handler(entry -> followed.add(entry.payload().toString()));
        write("k21", "21");
        Awaitility.await().until(() -> followed.equals(List.of("21")));
        assertThat(missed).isEmpty();
    }

    @Test
    void busDeliversTheMessagesThatAreLeft() {
        DurableEventBus bus =
                DurableEventBus.create(app.vertx, client, new DurableEventBusOptions());
        await(client.register(topic));
        for (int n = 0; n < 12; n++) {
            write(n == 5 ? "kept" : "x", "" + n);
        }
        write("x", null);
        compactTo("5");
        var received = new CopyOnWriteArrayList<String>();

        await(
                bus.<Object>consumer(
                        topic,
                        message ->
                                Future.succeededFuture(
                                        received.add(String.valueOf(message.body())))));
        await(bus.send(topic, "new"));

        Awaitility.await()
                .untilAsserted(() -> assertThat(received).containsExactlyInAnyOrder("5", "new"));
    }

    @Test
    void tailShowsTheLastRecordsOfSeveralPartitions() {
        await(client.setPartitions(topic, 2));
        for (int n = 0; n < 12; n++) {
            write(topic + "@0", n < 2 ? "k" + n : "x", "" + n);
        }
        write(topic + "@0", "x", null);
        write(topic + "@1", "y", "last");
        compactTo("0", "1", "last");

        assertThat(printed("tail %s -n 2")).containsExactly("1", "last");
    }

    @Test
    void tailPassesHolesAfterCompactionWasTurnedOffAndWhileRecordsArrive() {
        await(client.setPartitions(topic, 2));
        for (int n = 0; n < 12; n++) {
            write(topic + "@0", n < 2 ? "k" + n : "x", "" + n);
        }
        write(topic + "@0", "x", null);
        write(topic + "@1", "x", null);
        await(client.send(new Command.Roll(topic + "@1")));
        compactTo("0", "1");
        await(client.configure(topic, new TopicOptions().setCompacted(false)));
        assertThat(printed("tail %s -n 2")).containsExactly("0", "1");

        // Partition 1 grows while the command searches partition 0.
        var isWriting = new AtomicBoolean(true);
        List<TopicRecord> batch = Collections.nCopies(20, TopicRecord.of("x", "later"));
        CompletableFuture<Void> writer =
                CompletableFuture.runAsync(
                        () -> {
                            while (isWriting.get()) {
                                await(client.appendRecords(topic + "@1", batch));
                            }
                        });
        try {
            for (int n = 0; n < 10; n++) {
                assertThat(printed("tail %s -n 2")).hasSize(2);
            }
        } finally {
            isWriting.set(false);
            writer.join();
        }
    }

    @Test
    void kafkaAdminFindsAndDeletesRecordsInAMergedSegment() throws Exception {
        await(client.register(topic));
        for (int n = 0; n < 20; n++) {
            TopicRecord record = TopicRecord.of(n % 6 == 2 ? "k" + n : "x", "" + n);
            await(client.appendRecord(topic, record.withTimestamp(Instant.ofEpochMilli(n))));
        }
        write("x", null);
        compactTo("2", "8", "14");
        var partition = new TopicPartition(topic, 0);
        var policy = new ConfigEntry("cleanup.policy", "compact,delete");
        try (Admin admin =
                Admin.create(
                        Map.<String, Object>of(
                                "bootstrap.servers", "127.0.0.1:" + node.node().kafkaPort()))) {
            Map<TopicPartition, RecordsToDelete> beforeHole =
                    Map.of(partition, RecordsToDelete.beforeOffset(5));
            assertThat(offsetsFoundBy(admin)).containsExactly(0L, 2L, 14L, 21L);
            assertThatThrownBy(() -> admin.deleteRecords(beforeHole).all().get())
                    .hasCauseInstanceOf(PolicyViolationException.class);

            admin.incrementalAlterConfigs(
                            Map.of(
                                    new ConfigResource(ConfigResource.Type.TOPIC, topic),
                                    List.of(new AlterConfigOp(policy, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
            admin.deleteRecords(beforeHole).all().get();

            assertThat(offsetsFoundBy(admin)).containsExactly(5L, 8L, 14L, 21L);
            assertThat(printed("tail %s")).containsExactly("8", "14");
        }
    }

    /** Returns the offsets of the start, the lowest and the highest timestamp, and the end. */
    private List<Long> offsetsFoundBy(Admin admin) throws Exception {
        var partition = new TopicPartition(topic, 0);
        var offsets = new ArrayList<Long>();
        for (OffsetSpec spec :
                List.of(
                        OffsetSpec.earliest(),
                        OffsetSpec.forTimestamp(0),
                        OffsetSpec.maxTimestamp(),
                        OffsetSpec.latest())) {
            offsets.add(
                    admin.listOffsets(Map.of(partition, spec))
                            .partitionResult(partition)
                            .get()
                            .offset());
        }
        return offsets;
    }

    @Test
    void viewThatWasCutOffCatchesUpWithDeletionsAndAnAddedPartition() {
        await(client.setPartitions(topic, 2));
        write(topic + "@0", "kept", "1");
        write(topic + "@1", "deleted", "2");
        var link = new CuttableLink(app);
        TableView table = await(link.client.table(topic));

        link.cut();
        await(client.setPartitions(topic, 3));
        write(topic + "@1", "deleted", null);
        write(topic + "@2", "added", "3");
        await(client.send(new Command.Roll(topic + "@1")));
        compactTo("1", "3");
        link.restore();
        await(table.catchUp());

        assertThat(texts(table)).isEqualTo(Map.of("kept", "1", "added", "3"));
    }

    @Test
    void viewThatWasCutOffDropsAKeyWhoseTombstoneIsGone() {
        await(client.register(topic));
        write("deleted", "1");
        write("kept", "2");
        write("changed", "3");
        var link = new CuttableLink(app);
        TableView table = await(link.client.table(topic));
        List<String> changes = TableViewTest.changesOf(table);

        link.cut();
        write("changed", "4");
        write("deleted", null);
        compactTo("2", "4");
        link.restore();
        await(table.catchUp());

        assertThat(texts(table)).isEqualTo(Map.of("kept", "2", "changed", "4"));
        assertThat(changes).containsExactly("changed: 3 > 4", "deleted: 1 > null");
    }

    @Test
    void viewFollowsItsTopicThroughCrashesOfNodes(@TempDir Path dir) {
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.segmentEntriesMax = 4)) {
            List<String> addresses =
                    IntStream.rangeClosed(1, 3)
                            .mapToObj(id -> "127.0.0.1:" + three.node(id).clientPort())
                            .toList();
            WalrusClient cluster =
                    WalrusClient.create(
                            app.vertx,
                            new WalrusClientOptions()
                                    .setAddresses(addresses)
                                    .setRequestTimeoutMillis(40_000));
            await(cluster.register(topic, EAGER));
            TableView table = await(cluster.table(topic));
            // A restarted node has another port, so the client needs node 3.
            for (int id = 1; id <= 2; id++) {
                await(cluster.appendRecord(topic, TopicRecord.of("before " + id, "x")));
                three.stopAtOnce(id);
                for (int n = 0; n < 6; n++) {
                    await(cluster.appendRecord(topic, TopicRecord.of("last", id + "." + n)));
                }
                await(cluster.appendRecord(topic, TopicRecord.of("before " + id, null)));
                await(table.catchUp());

                assertThat(texts(table)).isEqualTo(Map.of("last", id + ".5"));
                three.startAgain(id);
            }
        }
    }

    /** Turns compaction on, and waits until only these values and no tombstone are left. */
    private void compactTo(String... survivors) {
        await(client.configure(topic, EAGER));
        await(client.send(new Command.Roll(topic + "@0")));
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () ->
                                assertThat(values(new TopicReaderOptions().setEndingAtEnd(true)))
                                        .containsExactlyInAnyOrder(survivors));
    }

    /** A TAKE may return fewer entries than are available. */
    private static List<String> untilEmpty(Supplier<List<String>> take) {
        return Stream.generate(take)
                .takeWhile(some -> !some.isEmpty())
                .flatMap(List::stream)
                .toList();
    }

    private List<String> values(TopicReaderOptions options) {
        List<Entry> entries =
                await(
                        client.reader(topic, options)
                                .missedHandler(missed::add)
                                .collect(Collectors.toList()));
        return entries.stream().map(entry -> entry.payload().toString()).toList();
    }

    private void write(String key, @Nullable String value) {
        write(topic, key, value);
    }

    private void write(String name, String key, @Nullable String value) {
        await(client.appendRecord(name, TopicRecord.of(key, value)));
    }

    private List<String> printed(String line) {
        CliResult result = run(line);
        assertThat(result.err()).doesNotContain("removed");
        return result.rows();
    }

    private CliResult run(String line) {
        return CliResult.of("127.0.0.1:" + node.node().clientPort(), line.replace("%s", topic), "");
    }
}
