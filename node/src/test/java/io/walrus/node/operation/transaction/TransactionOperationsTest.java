package io.walrus.node.operation.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.CliResult;
import io.walrus.node.adapter.console.ConsoleCluster;
import io.walrus.node.adapter.console.browser.BrowserPage;
import io.walrus.node.adapter.console.browser.Chromium;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.TransactionalProducer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees of transactions, and can do to them. Every topic has one replica. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
final class TransactionOperationsTest {
    @TempDir private static Path dir;
    private static ConsoleCluster cluster;

    @BeforeAll
    static void start() {
        cluster = new ConsoleCluster(dir);
        cluster.run(
                "FACTOR 1",
                "PARTS orders 2",
                "REGISTER jobs",
                "PUT jobs one",
                "PUT orders@1 first",
                "PUT orders@1 second");
        assertThat(cli("transaction list").succeeded().err()).contains("no unfinished");
        RawTransaction open = begin("billing-1").append("orders@1", "pending");
        cluster.run(
                "TXCURSOR jobs progress 1 1 " + open.words(),
                "PUT orders@1 later",
                "COMMIT orders@1 audit 1 2",
                "COMMIT orders@1 ahead 1 4",
                "GROUPSET orders mail 1 0 0 orders-dead");
        cluster.commit("search", Map.of(new TopicPartition("orders", 1), new OffsetAndMetadata(1)));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void listAndShowNameTheChangesAndTheReaders() {
        assertThat(cli("transaction list").rows())
                .anyMatch(
                        row ->
                                row.matches(
                                        "[0-9]+ billing-1 open .* 10m records in orders@1, cursor progress of jobs"));
        assertThat(cli("transaction show " + shown("billing-1").getLong("number")).rows())
                .contains("id billing-1")
                .endsWith(
                        "HOLDS BACK KIND TOPIC OFFSET STOPS AT LAG",
                        "audit cursor orders@1 2 2 2",
                        "mail group orders@1 0 2 4",
                        "search kafka_group orders@1 1 2 3");
    }

    @Test
    void abortNeedsConfirmationReleasesReadersAndFailsTheCommit() {
        cluster.run("REGISTER held");
        RawTransaction open = begin("42").append("held", "discarded");
        cluster.run("PUT held released");
        long number = shown("--id 42").getLong("number");

        assertThat(cli("transaction abort --id 42").failedWith(2)).contains("--yes");
        assertThat(cli("tail held").rows()).isEmpty();
        cli("transaction abort --yes " + number).succeeded();

        await().until(
                        () ->
                                cli("transaction show --id 42")
                                        .out()
                                        .contains("Its last one was aborted"));
        assertThat(cli("tail held").rows()).containsExactly("released");
        assertThat(cluster.ask("TXEND " + open.words() + " commit")).startsWith("ERR ABORTED");
        assertThat(cli("transaction abort --yes " + number).failedWith(1))
                .contains("no unfinished transaction");
    }

    @Test
    void idsAreAcceptedAsTheListPrintsThem() {
        String secret = TransactionalProducer.anonymousId();
        cluster.run("REGISTER doomed");
        begin(secret).append("doomed", "x");
        begin("two words\n").append("doomed", "x");
        cluster.run("DELETE doomed");

        for (String id : List.of(TransactionalProducer.shown(secret), "two\\x20words\\x0a")) {
            assertThat(cli("transaction list").out())
                    .contains(id, "a deleted topic")
                    .doesNotContain(secret);
            assertThat(cli("transaction abort --yes " + id).succeeded().err())
                    .contains("Aborted", id);
        }
    }

    @Test
    void internalParticipantsAreNamedByWhatTheyStore() {
        cluster.run("GROUPSET jobs workers 1 0 0 jobs-dead", "TAKE jobs workers 1 65536 600000 0");
        RawTransaction worker = begin("worker");
        worker.require(
                new GroupCommand.AcknowledgeInTransaction(
                        "jobs", "workers", worker.producer(), List.of(new Receipt(1, 0, 1, ""))));
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        cluster.nodes.node(1).kafkaBootstrapServers(),
                        "transactional.id",
                        "streams");
        try (var producer =
                        new KafkaProducer<>(
                                config, new StringSerializer(), new StringSerializer());
                var consumer = cluster.subscribe("jobs", "classic")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("jobs", 0), new OffsetAndMetadata(1)),
                    consumer.groupMetadata());

            assertThat(cli("transaction list").out())
                    .contains("group workers of jobs", "offsets of a Kafka group")
                    .doesNotContain("__group");
        }
    }

    @Test
    void malformedNumbersAreRefused() {
        for (String number : List.of("0", "9223372036854775808")) {
            assertThat(cli("transaction show " + number).failedWith(2)).contains("positive");
            assertThat(cluster.get("/api/v1/cluster/transaction?number=" + number).statusCode())
                    .isEqualTo(400);
        }
    }

    @Test
    void internalTopicIsListedOnlyWithTheLeases() {
        assertThat(
                        cli("topic list").out()
                                + cli("group list").out()
                                + cluster.page("topics")
                                + cluster.page("groups"))
                .contains("orders")
                .doesNotContain("transactions");
        assertThat(cli("cluster leases").out()).contains("__group.0.transactions@2");
    }

    @Test
    void consoleLeadsFromATopicToTheTransactionThatHoldsItBack() throws IOException {
        try (BrowserPage page = Chromium.orSkip(dir, TransactionOperationsTest.class).open()) {
            page.go(cluster.origin() + "/topics/orders?partition=1");
            page.awaitText("#range", "holds back the entries from offset 2");
            page.pressEnterOn("#range a");
            page.awaitText(
                    "#figures",
                    "billing-1",
                    "cursor progress of jobs",
                    "walrus transaction abort",
                    "cursor audit");
            page.pressEnterOn(".crumb a");
            page.awaitText(
                    "#list", "billing-1", "cursor audit", "group mail", "Kafka group search");
            assertThat(page.complaints()).isEmpty();
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void coordinatorThatIsDownDoesNotHideTheOthers() {
        var idByNode = new TreeMap<Integer, String>();
        for (String id : List.of("spread-0", "spread-1", "spread-2")) {
            begin(id).append("jobs", "x");
            idByNode.put(shown(id).getInteger("coordinator"), id);
        }
        cluster.nodes.stopAtOnce(idByNode.lastKey());

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(
                        () -> {
                            CliResult list = cli("transaction list");
                            assertThat(list.out())
                                    .contains(idByNode.firstEntry().getValue())
                                    .doesNotContain(idByNode.lastEntry().getValue());
                            assertThat(list.failedWith(1))
                                    .contains("incomplete", "node " + idByNode.lastKey());
                        });
    }

    private static JsonObject shown(String name) {
        return new JsonObject(cli("transaction show -o json " + name).succeeded().out())
                .getJsonArray("transactions")
                .getJsonObject(0);
    }

    private static RawTransaction begin(String id) {
        return new RawTransaction(cluster.nodes.node(1).client(), id);
    }

    private static CliResult cli(String line) {
        return CliResult.of("127.0.0.1:" + cluster.nodes.node(1).clientPort(), line, "");
    }
}
