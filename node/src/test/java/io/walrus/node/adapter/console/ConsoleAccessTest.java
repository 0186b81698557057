package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.console.browser.BrowserPage;
import io.walrus.node.adapter.console.browser.Chromium;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the console shows to whom, on an HTTP port that is not limited to loopback. */
@Tag("slow")
final class ConsoleAccessTest {

    private static final List<String> ALL = List.of("*");
    private static final NewToken ROOT = NewToken.of("root", ALL, ALL, ALL);
    private static final NewToken KEEPER = NewToken.of("keeper", List.of(), List.of(), ALL);
    private static final NewToken SHOP =
            NewToken.of("shop", List.of("orders*"), List.of("salaries"), List.of());

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir private Path dir;

    @Test
    void nodeWithoutTokensServesNoEntriesAndSaysWhatToDo() throws IOException {
        try (NodeFixture node = start(false)) {
            for (String path : entryPaths("orders")) {
                HttpResponse<String> refused = get(node, path, ROOT);
                assertThat(refused.statusCode()).as(path).isEqualTo(403);
                assertThat(refused.body()).contains("walrus token", "--tokens");
            }
            assertThat(get(node, "/api/v1/cluster/topics", ROOT).body()).contains("salaries");
        }
    }

    @Test
    void tokenSeesTheTopicsThatItMayReadAndNoTraceOfOthers() throws Exception {
        try (NodeFixture node = start(true)) {
            commitKafkaOffsets(node);
            for (String path : entryPaths("orders")) {
                assertThat(get(node, path, SHOP).body()).as(path).contains("base64");
                assertThat(get(node, path, KEEPER).statusCode()).as(path).isEqualTo(403);
                assertThat(get(node, path, SHOP, "Sec-Fetch-Site", "cross-site").statusCode())
                        .isEqualTo(403);
            }
            for (String path : entryPaths("salaries")) {
                assertThat(get(node, path, ROOT).body()).as(path).contains("base64");
                assertThat(get(node, path, SHOP).statusCode()).as(path).isEqualTo(404);
            }
            for (String list :
                    List.of(
                            "overview",
                            "topics",
                            "segments",
                            "cursors",
                            "groups",
                            "kafka-groups",
                            "group?topic=orders&group=g",
                            "kafka-group?group=both")) {
                String path = "/api/v1/cluster/" + list;
                await().untilAsserted(
                                () -> {
                                    assertThat(get(node, path, ROOT).body()).contains("salaries");
                                    assertThat(get(node, path, SHOP).body())
                                            .contains("orders")
                                            .doesNotContain("salaries");
                                });
            }
            for (String path :
                    List.of(
                            "topics/salaries",
                            "topics/__group.0.kafka-offsets/entries",
                            "cluster/topic?topic=salaries",
                            "cluster/partitions?topic=salaries",
                            "cluster/cursors?topic=salaries",
                            "cluster/group?topic=salaries&group=g")) {
                assertThat(get(node, "/api/v1/" + path, SHOP).statusCode()).as(path).isEqualTo(404);
            }
            for (String path :
                    "topics cursors groups kafka-groups events picture live node cluster/nodes"
                            .split(" ", -1)) {
                assertThat(get(node, "/api/v1/" + path, SHOP).statusCode()).as(path).isEqualTo(401);
            }
            assertThat(get(node, "/api/v1/cluster/overview", SHOP).body())
                    .doesNotContain("segmentsLed", "Index", "topicCount");
            assertThat(get(node, "/metrics", SHOP).statusCode()).isEqualTo(401);
            assertThat(new JsonObject(get(node, "/api/v1/session", SHOP).body()).getMap())
                    .isEqualTo(Map.of("name", "shop", "seesAll", false));
        }
    }

    @Test
    void revokedTokenIsRefusedAndABrowserGetsTheSignInPage() throws IOException {
        try (NodeFixture node = start(true)) {
            writeTokens(ROOT);

            await().until(() -> get(node, entryPaths("orders").get(0), SHOP).statusCode() == 401);
            HttpResponse<String> page = get(node, "/topics", SHOP, "Accept", "text/html");
            assertThat(page.body()).contains("id=\"sign-in\"");
            assertThat(challenge(page)).startsWith("Bearer");
            assertThat(challenge(get(node, "/metrics", SHOP))).startsWith("Basic");
        }
    }

    @Test
    void userSignsInReadsAndIsSignedOutByARevocation() throws IOException {
        Chromium chromium = Chromium.orSkip(dir, ConsoleAccessTest.class);
        try (NodeFixture node = start(true);
                BrowserPage page = chromium.open()) {
            page.go(origin(node) + "/topics/orders");
            signIn(page, "wrong");
            page.awaitText("#sign-in-problem", "does not know that token");
            signIn(page, SHOP.token());
            page.awaitText("#entries", "two eggs");
            page.awaitText("#viewer", "Signed in as shop");
            page.pressEnterOn("#sign-out");

            signIn(page, SHOP.token());
            page.awaitText("#entries", "two eggs");
            writeTokens(ROOT);

            page.awaitText("#sign-in-problem", "no longer accepts your token");
            assertThat(page.text("document.body.textContent")).doesNotContain("two eggs");
            assertThat(page.requests()).noneMatch(url -> url.contains(SHOP.token()));
        }
    }

    @Test
    void signInFormIsHiddenUntilItsScriptHasLoaded() throws IOException {
        Chromium chromium = Chromium.orSkip(dir, ConsoleAccessTest.class);
        try (NodeFixture node = start(true);
                BrowserPage page = chromium.open()) {
            page.block("*.css", "*.js");

            page.go(origin(node) + "/topics/orders");

            page.awaitTrue("document.getElementById('token') !== null");
            assertThat(page.is("document.getElementById('token').checkVisibility()")).isFalse();
        }
    }

    private static void signIn(BrowserPage page, String token) {
        page.awaitTrue("document.getElementById('token')?.checkVisibility() === true");
        page.text("document.getElementById('token').value = '" + token + "'");
        page.pressEnterOn("#token");
    }

    private NodeFixture start(boolean hasTokens) throws IOException {
        Path tokens = writeTokens(ROOT, KEEPER, SHOP);
        NodeFixture node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> {
                            draft.httpHost = "0.0.0.0";
                            draft.httpPort = 0;
                            draft.kafkaPort = 0;
                            if (hasTokens) {
                                draft.tokensFile = tokens.toString();
                                draft.clusterSecret = "s";
                            }
                        });
        try (RawClient client = node.connect()) {
            client.ask("AUTH " + ROOT.token());
            for (String topic : List.of("orders", "salaries")) {
                client.ask("REGISTER " + topic);
                client.ask("PUT " + topic + " two eggs");
                client.ask("GROUPSET " + topic + " g 1 0 5 salaries-failed");
            }
        }
        return node;
    }

    private static void commitKafkaOffsets(NodeFixture node) throws Exception {
        Map<String, Object> settings =
                Map.of(
                        "bootstrap.servers",
                        node.node().kafkaBootstrapServers(),
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "PLAIN",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"root\" password=\"%s\";"
                                .formatted(ROOT.token()));
        try (Admin admin = Admin.create(settings)) {
            admin.alterConsumerGroupOffsets(
                            "both",
                            Map.of(
                                    new TopicPartition("orders", 0), new OffsetAndMetadata(0),
                                    new TopicPartition("salaries", 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
        }
    }

    private Path writeTokens(NewToken... tokens) throws IOException {
        return Files.writeString(
                dir.resolve("tokens.json"),
                Stream.of(tokens)
                        .map(NewToken::entry)
                        .collect(Collectors.joining(",", "{\"tokens\": [", "]}")));
    }

    private static List<String> entryPaths(String topic) {
        return List.of(
                "/api/v1/topics/" + topic + "/entries",
                "/api/v1/cluster/entries?topic=" + topic,
                "/api/v1/cluster/tail?since=0-0&topic=" + topic,
                "/api/v1/cluster/search?topic=" + topic);
    }

    private static String challenge(HttpResponse<String> response) {
        assertThat(response.statusCode()).isEqualTo(401);
        return response.headers().firstValue("WWW-Authenticate").orElseThrow();
    }

    private static String origin(NodeFixture node) {
        return "http://127.0.0.1:" + node.node().httpPort();
    }

    private static HttpResponse<String> get(
            NodeFixture node, String path, NewToken token, String... headers) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(origin(node) + path))
                        .header("Authorization", "Bearer " + token.token());
        return HTTP.sendAsync(
                        (headers.length == 0 ? request : request.headers(headers)).build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
    }
}
