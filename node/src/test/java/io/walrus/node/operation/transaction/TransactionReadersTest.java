package io.walrus.node.operation.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.client.Place;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.adapter.console.ConsoleCluster;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The readers of the command line and the console, through a node that leads nothing. */
@Timeout(30)
@Tag("slow")
final class TransactionReadersTest {
    enum Tail {
        MARKER,
        ABORTED,
        OPEN,
        OPEN_IN_SEALED_SEGMENT
    }

    @TempDir private static Path dir;
    private static ConsoleCluster cluster;

    @BeforeAll
    static void start() {
        cluster = new ConsoleCluster(dir);
        cluster.run("DRAIN");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void commandsPrintOnlyCommittedEntries(Tail tail) {
        String topic = fill("read", tail);

        CliResult last = cli("tail -n 2 " + topic);
        assertThat(last.rows()).containsExactly("b", "c");
        assertThat(last.err()).doesNotContain("removed");
        assertThat(cli("tail --from beginning " + topic).rows()).containsExactly("a", "b", "c");
        assertThat(cli("fetch --offset 5 " + topic).rows()).containsExactly("c");
        assertThat(cli("fetch " + topic + " 1 5").rows()).containsExactly("c");
        for (int hidden : List.of(2, 3, 6, 7)) {
            assertThat(cli("fetch --offset " + hidden + " " + topic).rows()).isEmpty();
            assertThat(cli("fetch " + topic + " 1 " + hidden).rows()).isEmpty();
        }
        assertThat(cli("get -n 9 -o json " + topic).rows())
                .map(line -> new JsonObject(line).getInteger("offset"))
                .containsExactly(0, 1, 5);
        assertThat(cli("get -f --until-idle 20ms " + topic).rows()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void tableHasOnlyCommittedKeys(Tail tail) {
        assertThat(cli("table " + fill("table", tail)).rows()).containsExactly("a a", "b b", "c c");
    }

    @ParameterizedTest
    @EnumSource
    void consoleShowsAndFindsOnlyCommittedEntries(Tail tail) {
        String topic = fill("console", tail);

        for (String path : List.of("entries?", "entries?from=0&", "search?")) {
            assertThat(offsetsIn(cluster.page(path + "topic=" + topic))).containsExactly(5, 1, 0);
        }
        assertThat(offsetsIn(cluster.page("entries?from=6&topic=" + topic))).isEmpty();
        assertThat(offsetsIn(cluster.page("search?search=hidden&topic=" + topic))).isEmpty();
        assertThat(
                        offsetsIn(
                                new JsonObject(
                                        cluster.get(
                                                        "/api/v1/topics/"
                                                                + topic
                                                                + "/entries?segment=1&offset=0")
                                                .body())))
                .containsExactly(0, 1, 5);
    }

    @ParameterizedTest
    @EnumSource
    void exportEndsAtTheLastStableOffsetAndImports(Tail tail) {
        String topic = fill("export", tail);
        Path file = dir.resolve(topic);

        String notes = cli("topic export " + topic + " " + file).succeeded().err();

        assertThat(notes).contains("Exported 3 entries").doesNotContain("missing");
        assertThat(notes.contains("from offset 7, where an open transaction begins"))
                .isEqualTo(tail == Tail.OPEN || tail == Tail.OPEN_IN_SEALED_SEGMENT);
        begin(topic).append(topic, "d").end(true);
        assertThat(cli("topic export " + topic + " " + file).succeeded().err())
                .contains("Exported 1 entry")
                .doesNotContain("missing", "open transaction");
        cluster.run("REGISTER copy-" + topic);
        cli("topic import copy-" + topic + " " + file).succeeded();
        assertThat(cli("tail copy-" + topic).rows()).containsExactly("a", "b", "c", "d");
    }

    @ParameterizedTest
    @EnumSource
    void groupThatHasCaughtUpHasNoOldEntryToAlertOn(Tail tail) {
        String topic = fill("group", tail);
        cli("group create " + topic + " g --from beginning").succeeded();

        assertThat(cli("group take " + topic + " g -n 3 --wait 20s").rows())
                .containsExactly("a", "b", "c");

        assertThat(oldestMillisIn(topic)).isZero();
        begin(topic).append(topic, "hidden").end(false);
        assertThat(oldestMillisIn(topic)).isZero();
    }

    @Test
    void markerAtTheEndOfASegmentDoesNotHideTheAgeOfABacklog() {
        String topic = fill("backlog", Tail.MARKER);
        cluster.run(
                "GROUPSET " + topic + " g 1 6 0 dead",
                "ROLL " + topic,
                "PUT " + topic + " waiting");

        await().until(() -> oldestMillisIn(topic) > 0);
    }

    @Test
    void readersCrossALongAbortedTail() {
        String topic = fill("long", Tail.MARKER);
        RawTransaction aborted = begin(topic);
        for (int i = 0; i < 30; i++) {
            aborted.append(
                    topic, Collections.nCopies(1_000, "x".repeat(100)).toArray(String[]::new));
        }
        aborted.end(false);

        cluster.run("COMMIT " + topic + " done 1 6", "COMMIT " + topic + " far 1 0");
        await().untilAsserted(
                        () ->
                                assertThat(cli("cursor list " + topic).rows())
                                        .contains("done 1 6 0", "far 1 0 30008"));
        assertThat(cli("tail -n 1 " + topic).rows()).containsExactly("c");
        assertThat(offsetsIn(cluster.page("entries?topic=" + topic))).containsExactly(5, 1, 0);
    }

    @Test
    void followingSeveralPartitionsShowsATransactionThatWasOpenAtTheStart() {
        cluster.run("PARTS followed 2", "PUT followed@0 before");
        RawTransaction open = begin("followed").append("followed@1", "late");
        var out = new ByteArrayOutputStream();
        String address = "127.0.0.1:" + cluster.nodes.node(1).clientPort();
        CompletableFuture<CliResult> tail =
                CompletableFuture.supplyAsync(
                        () ->
                                CliResult.of(
                                        address,
                                        "tail followed --from beginning -n 2 -f --until-idle 20s",
                                        "",
                                        out));
        await().until(() -> out.size() > 0);

        open.end(true);

        assertThat(tail.join().rows()).containsExactly("before", "late");
    }

    @Test
    void purgeKeepsTheRecordsOfAnOpenTransaction() {
        String topic = fill("purge", Tail.MARKER);
        RawTransaction open = begin(topic).append(topic, "first");

        assertThat(cli("topic purge --yes " + topic).succeeded().err())
                .contains("open transaction", "removed 3 entries before offset 7");

        open.append(topic, "second").end(true);
        assertThat(cli("tail " + topic).rows()).containsExactly("first", "second");
    }

    @Test
    void everythingThatStartsAtTheEndGetsAllOfAnOpenTransaction() {
        String topic = fill("end", Tail.MARKER);
        RawTransaction open = begin(topic).append(topic, "debit");
        WalrusClient client = cluster.nodes.node(1).client();
        cli("group create " + topic + " created --from end").succeeded();
        cli("group create " + topic + " moved").succeeded();
        cli("group move " + topic + " moved end --yes").succeeded();
        NodeFixture.await(
                client.group(topic, "java").create(new TopicGroupOptions().setStartAtEnd()));
        cli("cursor commit " + topic + " named end").succeeded();
        cli("cursor skip " + topic + " end").succeeded();
        assertThat(NodeFixture.await(client.placeAt(topic, Instant.MAX)))
                .isEqualTo(new Place(1, 7));
        assertThat(NodeFixture.await(client.end(topic))).isEqualTo(new Place(1, 8));

        open.append(topic, "credit").end(true);

        for (String group : List.of("created", "moved", "java")) {
            assertThat(cli("group take " + topic + " " + group + " -n 2 --wait 5s").rows())
                    .containsExactly("debit", "credit");
        }
        assertThat(cli("get -n 9 " + topic).rows()).containsExactly("debit", "credit");
        assertThat(NodeFixture.await(client.cursor(topic, "named"))).isEqualTo(new Place(1, 7));
    }

    @Test
    void holesCountNeitherAsLagNorAsEntries() {
        String topic = fill("lag", Tail.ABORTED);
        cluster.run(
                "COMMIT " + topic + " done 1 6",
                "COMMIT " + topic + " late 1 1",
                "GROUPSET " + topic + " g 1 1 0 dead");

        // A count that takes too long is replaced with an upper bound.
        await().atMost(Duration.ofSeconds(25))
                .untilAsserted(
                        () -> {
                            assertThat(cli("cursor list " + topic).rows())
                                    .contains("done 1 6 0", "late 1 1 2");
                            assertThat(cli("topic list").out())
                                    .containsPattern(topic + " +1 +\\d +3 ");
                            assertThat(cluster.page("topic?topic=" + topic).getLong("entries"))
                                    .isEqualTo(3);
                            assertThat(cluster.page("cursors?topic=" + topic).getJsonArray("rows"))
                                    .map(row -> ((JsonObject) row).getInteger("lag"))
                                    .containsExactly(0, 2, 3);
                            assertThat(
                                            cluster.page("group?group=g&topic=" + topic)
                                                    .getJsonObject("summary")
                                                    .getLong("waiting"))
                                    .isEqualTo(2);
                        });
    }

    /** Commits a, b and c at the offsets 0, 1 and 5. The tail starts at offset 7. */
    private static String fill(String prefix, Tail tail) {
        String topic = prefix + "-" + tail;
        cluster.run("REGISTER " + topic);
        begin(topic).append(topic, "a", "b").end(true);
        begin(topic).append(topic, "hidden").end(false);
        begin(topic).append(topic, "c").end(true);
        if (tail != Tail.MARKER) {
            RawTransaction last = begin(topic).append(topic, "hidden", "hidden");
            if (tail == Tail.ABORTED) {
                last.end(false);
            } else if (tail == Tail.OPEN_IN_SEALED_SEGMENT) {
                cluster.run("ROLL " + topic);
                last.append(topic, "hidden");
            }
        }
        return topic;
    }

    private static long oldestMillisIn(String topic) {
        return cluster.page("group?group=g&topic=" + topic)
                .getJsonObject("summary")
                .getLong("oldestMillis");
    }

    private static List<Integer> offsetsIn(JsonObject page) {
        return page.getJsonArray("entries").stream()
                .map(entry -> ((JsonObject) entry).getInteger("topicOffset"))
                .toList();
    }

    private static RawTransaction begin(String id) {
        return new RawTransaction(cluster.nodes.node(1).client(), id);
    }

    private static CliResult cli(String line) {
        return CliResult.of("127.0.0.1:" + cluster.nodes.node(1).clientPort(), line, "");
    }
}
