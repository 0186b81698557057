package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.transaction.RawTransaction;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.Origin;
import io.walrus.node.security.access.Tokens;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which transactions a token may use, see and abort. */
final class TransactionRightsTest {
    private static final List<String> ALL = List.of("*");
    private static final List<String> NONE = List.of();
    private static final NewToken ROOT = NewToken.of("root", ALL, ALL, ALL);
    private static final NewToken READER = NewToken.of("reader", ALL, NONE, NONE);
    private static final NewToken SHOP =
            NewToken.of(
                    "shop",
                    List.of("orders"),
                    List.of("orders"),
                    List.of("orders"),
                    List.of("shop/*", "till"));

    @TempDir private static Path dir;
    private static NodeFixture node;

    @BeforeAll
    static void start() throws IOException {
        Path tokens =
                Files.writeString(
                        dir.resolve("tokens.json"),
                        "{\"tokens\":" + List.of(ROOT.entry(), READER.entry(), SHOP.entry()) + "}");
        node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> {
                            draft.tokensFile = tokens.toString();
                            draft.httpPort = 0;
                            draft.clusterSecret = "s";
                        });
        ask(ROOT, "REGISTER orders");
        ask(ROOT, "PARTS salaries 17");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void tokenFencesAndUsesOnlyItsIds() {
        RawTransaction own = begin("shop/1").append("orders", "x");
        RawTransaction other = begin("till2").append("orders", "x");

        for (String request :
                List.of(
                        "TXINIT till2 1000",
                        "TXINIT till@1 1000",
                        "TXEND " + other.words() + " abort",
                        "TXCURSOR orders c 1 0 " + other.words(),
                        "TXCURSOR salaries@0 c 1 0 " + own.words(),
                        "APPENDZ orders 0 1 0 join:0:till2 x",
                        "FOR 0 0 APPENDZ orders 0 1 0 join:0:till2 x",
                        "APPENDZ salaries@0 0 0 0 - x",
                        "TXABORT 1")) {
            assertThat(ask(SHOP, request)).as(request).startsWith("ERR FORBIDDEN");
        }
        assertThat(ask(READER, "TXINIT shop/1 1000")).startsWith("ERR FORBIDDEN");
        for (String id : List.of("shop/1", "till", TransactionalProducer.anonymousId())) {
            assertThat(ask(SHOP, "TXINIT " + id + " 1000")).contains("\"epoch\"");
        }
        assertThat(ask(SHOP, "TXEND " + own.words() + " commit")).startsWith("ERR FENCED");
        other.end(true);
    }

    @Test
    void appendNeedsBothTheIdAndTheTopic() {
        var gate =
                AccessControl.of(() -> Tokens.parse("{\"tokens\":[" + SHOP.entry() + "]}"))
                        .newGate(Origin.of("127.0.0.1"));
        gate.login().introduce(SHOP.token());

        assertThat(gate.refusal(append("till", "orders"))).isEmpty();
        assertThat(gate.refusal(append("till2", "orders"))).isPresent();
        assertThat(gate.refusal(append("till", "till"))).isPresent();
        assertThat(gate.visible()).rejects("till");
    }

    @Test
    void conditionalAppendNeedsTheRightToWriteItsTopic() {
        NewToken token = NewToken.of("clerk", ALL, List.of("orders"), NONE);
        var gate =
                AccessControl.of(() -> Tokens.parse("{\"tokens\":[" + token.entry() + "]}"))
                        .newGate(Origin.of("127.0.0.1"));
        gate.login().introduce(token.token());
        var records = List.of(RecordFormat.encode(TopicRecord.of("key", "value")));
        var forbidden = new RecordCommand.AppendIf("salaries@0", 0, 0, 0, 0, records);

        assertThat(gate.refusal(new RecordCommand.AppendIf("orders", 0, 0, 0, 0, records)))
                .isEmpty();
        assertThat(gate.refusal(forbidden)).isPresent();
        assertThat(gate.refusal(new PinnedCommand(0, 0, forbidden))).isPresent();
    }

    @Test
    void tokenSeesOnlyTransactionsOfItsIdsOrTopics() {
        RawTransaction mixed = begin("mixed");
        for (int i = 0; i < 17; i++) {
            mixed.append("salaries@" + i, "x");
        }
        List<RawTransaction> all =
                List.of(
                        mixed.append("orders", "x"),
                        begin("payroll").append("salaries@0", "x"),
                        begin("shop/2").append("salaries@0", "x"));

        assertThat(ask(READER, "TXLIST")).contains("payroll", "salaries");
        for (String list :
                List.of(ask(SHOP, "TXLIST"), get(SHOP, "/api/v1/cluster/transactions"))) {
            assertThat(list)
                    .contains("mixed", "orders", "shop/2")
                    .doesNotContain("payroll", "salaries");
        }
        assertThat(ask(SHOP, "TXSHOW id payroll")).isEqualTo(ask(SHOP, "TXSHOW id unknown"));
        all.forEach(one -> one.end(false));
    }

    @Test
    void onlyAnAdministratorReadsTheStoredIds() {
        String topic =
                "__group.0.transactions@"
                        + CoordinatorTopic.indexOf(begin("stored").producer().id());

        assertThat(ask(ROOT, "READ " + topic + " 1 0 100000")).contains("stored");
        assertThat(ask(READER, "READ " + topic + " 1 0 100000")).contains("reserved");
        assertThat(get(READER, "/api/v1/topics/" + topic + "/entries?segment=1&offset=0"))
                .contains("reserved");
    }

    @Test
    void readerOfAllTopicsSeesTheMetricsRiseAndFall() {
        RawTransaction open = begin("measured").append("orders", "x");
        assertThat(metric("walrus_transactions_unfinished")).isOne();
        await().until(() -> metric("walrus_transaction_oldest_age_seconds") > 0);

        open.end(true);

        assertThat(metric("walrus_transactions_unfinished")).isZero();
        assertThat(metric("walrus_transaction_oldest_age_seconds")).isZero();
    }

    private static Command append(String id, String topic) {
        return new TransactionCommand.AppendRecords(
                topic,
                0,
                new TransactionalProducer(id, 1, 0),
                true,
                0,
                List.of(RecordFormat.encode(TopicRecord.of("k", "v"))));
    }

    private static double metric(String name) {
        String row =
                get(READER, "/metrics")
                        .lines()
                        .filter(line -> line.startsWith(name))
                        .findFirst()
                        .orElseThrow();
        return Double.parseDouble(row.substring(row.lastIndexOf(' ')));
    }

    private static RawTransaction begin(String id) {
        return new RawTransaction(node.node().client(), id);
    }

    private static String ask(NewToken token, String request) {
        try (RawClient client = node.connect()) {
            client.ask("AUTH " + token.token());
            return client.ask(request);
        }
    }

    private static String get(NewToken token, String path) {
        HttpRequest request =
                HttpRequest.newBuilder(
                                URI.create("http://127.0.0.1:" + node.node().httpPort() + path))
                        .header("Authorization", "Bearer " + token.token())
                        .build();
        return HttpClient.newHttpClient()
                .sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }
}
