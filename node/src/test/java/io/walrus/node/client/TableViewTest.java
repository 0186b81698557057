package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.ThreadingModel;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.TableView;
import io.walrus.client.TableViewOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.CliResult;
import io.walrus.node.CuttableLink;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.TopicRecord;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The table view and {@code walrus table}. {@code CompactedReadsTest} adds holes. */
@Tag("slow")
public class TableViewTest {

    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final String topic = app.topic;

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 50);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 6})
    void holdsTheLatestValuesWhenItsFutureSucceeds(int partitions) {
        await(client.setPartitions(topic, partitions));
        for (int round = 0; round < 3; round++) {
            String value = "v" + round;
            await(
                    client.appendRecords(
                            topic,
                            IntStream.range(0, 40)
                                    .mapToObj(n -> TopicRecord.of("k" + n, value))
                                    .toList()));
        }
        write(topic, "k7", null);
        write(topic, "k8", "");
        await(client.put(topic, Buffer.buffer("no key")));

        Map<String, String> loaded = await(client.table(topic).map(TableViewTest::texts));

        assertThat(loaded).hasSize(39).doesNotContainKey("k7").containsEntry("k8", "");
        assertThat(loaded.values()).containsOnly("v2", "");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 6})
    void catchingUpShowsEveryAcknowledgedWriteAndReportsEachChange(int partitions) {
        await(client.setPartitions(topic, partitions));
        TableView table = await(client.table(topic));
        List<String> changes = changesOf(table);

        write(topic, "a", "1");
        write(topic, "a", "2");
        write(topic, "never set", null);
        write(topic, "a", null);
        await(table.catchUp());
        assertThat(changes).containsExactly("a: null > 1", "a: 1 > 2", "a: 2 > null");

        for (int n = 0; n < 60; n++) {
            write(topic, "b", "" + n);
            await(table.catchUp());
            assertThat(table.get("b")).hasToString("" + n);
        }
        assertThatThrownBy(() -> table.asMap().keySet().clear())
                .isInstanceOf(UnsupportedOperationException.class);
    }

    @Test
    void latestAppendWinsAcrossPartitionsThatWereAddedLater() {
        await(client.register(topic));
        write(topic, "moved", "old");
        write(topic, "deleted", "old");
        TableView running = await(client.table(topic));
        await(client.setPartitions(topic, 3));
        write(topic + "@2", "moved", "new");
        write(topic + "@1", "deleted", null);

        await(running.catchUp());

        assertThat(texts(running)).isEqualTo(Map.of("moved", "new"));
        assertThat(texts(await(client.table(topic + "@0")))).hasSize(2);
        assertThat(texts(await(client.table(topic + "@2")))).isEqualTo(Map.of("moved", "new"));
    }

    @Test
    void valueThatIsReadAfterTheTombstoneOfAnotherPartitionStaysDeleted() {
        await(client.setPartitions(topic, 2));
        // Partition 0 needs several reads to reach the value.
        for (int n = 0; n < 4; n++) {
            write(topic + "@0", "filler", "x");
            await(client.send(new Command.Roll(topic + "@0")));
        }
        write(topic + "@0", "deleted", "old");
        write(topic + "@1", "deleted", null);

        assertThat(texts(await(client.table(topic)))).containsOnlyKeys("filler");
    }

    @Test
    void keyIsRemovedWhenATrimOvertakesItsTombstone() {
        await(client.register(topic));
        write(topic, "deleted", "1");
        var link = new CuttableLink(app);
        TableView table = await(link.client.table(topic));
        List<String> changes = changesOf(table);

        link.cut();
        write(topic, "deleted", null);
        write(topic, "kept", "2");
        await(client.trim(topic, 2));
        link.restore();
        await(table.catchUp());

        assertThat(texts(table)).isEqualTo(Map.of("kept", "2"));
        assertThat(changes).containsExactly("kept: null > 2", "deleted: 1 > null");
    }

    @Test
    void catchingUpEndsAtAPartitionWhoseLastEntriesWereRemoved() {
        await(client.register(topic));
        write(topic, "a", "1");
        await(client.trim(topic, 1));

        assertThat(await(client.table(topic)).asMap()).isEmpty();
    }

    @Test
    void viewFailsWhenItsTopicIsReplaced() {
        await(client.register(topic));
        write(topic, "a", "1");
        var link = new CuttableLink(app);
        var failure = new CompletableFuture<Throwable>();
        TableView table = await(link.client.table(topic)).exceptionHandler(failure::complete);

        link.cut();
        await(client.delete(topic));
        await(client.register(topic));
        link.restore();

        assertThatThrownBy(() -> await(table.catchUp())).hasMessageContaining("NO_TOPIC");
        assertThat(failure.join()).hasMessageContaining("NO_TOPIC");
        assertThatThrownBy(() -> table.get("a")).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> await(client.table("missing"))).hasMessageContaining("NO_TOPIC");
    }

    @Test
    void onlyTheLatestValuesOfTheSelectedKeysCountAgainstTheLimit() {
        await(client.register(topic));
        var small = new TableViewOptions(JsonObject.of("bytesMax", 2_000));
        var failure = new CompletableFuture<Throwable>();
        TableView table = await(client.table(topic, small)).exceptionHandler(failure::complete);
        for (int n = 0; n < 5; n++) {
            write(topic, "a", "x".repeat(1_000));
        }
        await(table.catchUp());

        write(topic, "b", "x".repeat(1_000));

        assertThat(failure.join()).hasMessageContaining("exceeds its limit of 2,000 bytes");
        assertThatThrownBy(() -> await(client.table(topic, small)))
                .hasMessageContaining("raise bytesMax");
        assertThat(
                        texts(
                                await(
                                        client.table(
                                                topic,
                                                small.setKeyFilter(Buffer.buffer("b")::equals)))))
                .containsOnlyKeys("b");
    }

    @Test
    void exceptionInTheChangeHandlerIsReportedAndTheViewContinues() {
        await(client.register(topic));
        var reported = new CopyOnWriteArrayList<Throwable>();
        app.vertx.exceptionHandler(reported::add);
        TableView table = await(client.table(topic));
        table.changeHandler(
                change -> {
                    throw new IllegalArgumentException("a fault of the application");
                });

        write(topic, "a", "1");
        write(topic, "b", "2");
        await(table.catchUp());

        assertThat(table.asMap()).hasSize(2);
        assertThat(reported).hasSize(2);
    }

    @Test
    void undeployingAWorkerVerticleClosesItsView() {
        await(client.register(topic));
        write(topic, "a", "1");
        var opened = new CompletableFuture<TableView>();
        String id =
                app.deploy(
                        ThreadingModel.WORKER,
                        () -> client.table(topic).onSuccess(opened::complete));
        TableView table = opened.join();
        assertThat(table.get("a")).hasToString("1");

        await(app.vertx.undeploy(id));

        assertThatThrownBy(() -> table.get("a")).hasMessageContaining("undeployed");
    }

    @Test
    void closingTheClientClosesAPausedView() {
        await(client.register(topic));
        WalrusClient own = app.connect();
        TableView table = await(own.table(topic)).pause();
        write(topic, "a", "1");
        await(own.close());

        assertThatThrownBy(() -> await(table.catchUp())).hasMessageContaining("closed");
        assertThatThrownBy(() -> table.get("a")).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void commandPrintsTheTableSortedOrOneKey() {
        await(client.setPartitions(topic, 2));
        write(topic, "b", "old");
        write(topic, "b", "2");
        write(topic, "a\tz", "1");
        write(topic, "gone", "3");
        write(topic, "gone", null);
        await(
                client.appendRecord(
                        topic,
                        TopicRecord.of(null, "4").withKey(Buffer.buffer(new byte[] {-1, 0}))));

        assertThat(run("").succeeded().out()).isEqualTo("a\\x09z\t1\nb\t2\n\\xff\\x00\t4\n");
        assertThat(run(" b").succeeded().out()).isEqualTo("2\n");
        assertThat(run(" \\xff\\x00 -o hex").succeeded().out()).isEqualTo("34\n");
        assertThat(new JsonObject(run(" b -o json").out()).getMap())
                .containsEntry("key", "b")
                .containsEntry("text", "2")
                .containsKeys("partition", "topic_offset");
        CliResult missing = run(" gone").succeeded();
        assertThat(missing.out()).isEmpty();
        assertThat(missing.err()).contains("has no value for the key 'gone'");
        assertThat(run("x").failedWith(1)).contains("NO_TOPIC");
        assertThat(run(" --until-idle 1s").failedWith(2)).contains("requires --follow");
    }

    @Test
    void commandFollowsChangesUntilItsTopicIsDeleted() {
        await(client.register(topic));
        write(topic, "a", "1");
        var out = new ByteArrayOutputStream();
        CompletableFuture<CliResult> command =
                CompletableFuture.supplyAsync(
                        () -> CliResult.of(address(), "table -f " + topic, "", out));
        Awaitility.await().until(() -> out.size() > 0);

        write(topic, "a", null);
        await(
                client.appendRecords(
                        topic,
                        IntStream.range(0, 200)
                                .mapToObj(n -> TopicRecord.of("b", "" + n))
                                .toList()));
        Awaitility.await().until(() -> out.toString(UTF_8).endsWith("b\t199\n"));
        await(client.delete(topic));

        assertThat(command.join().failedWith(1)).contains("NO_TOPIC");
        assertThat(command.join().out()).startsWith("a\t1\na\nb\t0\n").hasLineCount(202);
    }

    public static Map<String, String> texts(TableView table) {
        return table.asMap().entrySet().stream()
                .collect(
                        Collectors.toMap(
                                row -> row.getKey().toString(), row -> row.getValue().toString()));
    }

    public static List<String> changesOf(TableView table) {
        var changes = new CopyOnWriteArrayList<String>();
        table.changeHandler(
                change ->
                        changes.add(
                                "%s: %s > %s"
                                        .formatted(
                                                change.key(),
                                                change.previous() == null
                                                        ? null
                                                        : change.previous().value(),
                                                change.value())));
        return changes;
    }

    private void write(String name, String key, @Nullable String value) {
        await(client.appendRecord(name, TopicRecord.of(key, value)));
    }

    private CliResult run(String more) {
        return CliResult.of(address(), "table " + topic + more, "");
    }

    private static String address() {
        return "127.0.0.1:" + node.node().clientPort();
    }
}
