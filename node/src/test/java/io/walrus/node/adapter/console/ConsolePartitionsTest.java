package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.console.browser.BrowserPage;
import io.walrus.node.adapter.console.browser.Chromium;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Records and partitions in the HTTP API, the metrics and the console. */
@Tag("slow")
final class ConsolePartitionsTest {

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir private static Path dir;
    private static NodeFixture node;

    @BeforeAll
    static void startNode() {
        node = NodeFixture.start(dir.resolve("node"), draft -> draft.httpPort = 0);
        try (RawClient wire = node.connect()) {
            for (String request :
                    List.of(
                            "PARTS orders 3",
                            "REGISTER clicks",
                            "GROUPSET orders billing 1 0 0 dead",
                            "GROUPSET clicks audit 1 0 0 dead",
                            "PUT orders@1 trimmed",
                            "COMMIT orders@1 export 1 1")) {
                assertThat(wire.ask(request)).as(request).isEqualTo("OK");
            }
        }
        TopicRecord order =
                TopicRecord.of("<b>17</b>", "two eggs")
                        .withHeader("trace", "abc")
                        .withHeader("none", (Buffer) null)
                        .withTimestamp(Instant.parse("2001-02-03T12:00:00Z"));
        TopicRecord tombstone =
                TopicRecord.of(null)
                        .withKey(Buffer.buffer(new byte[] {-1, 0}))
                        .withNotBefore(Instant.ofEpochMilli(Long.MAX_VALUE));
        NodeFixture.await(
                node.node().client().appendRecords("orders@1", List.of(order, tombstone)));
        NodeFixture.await(node.node().client().trim("orders@1", 1));
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @Test
    void partitionsFormOneTopicAndInternalTopicsAreHidden() {
        var topics = new JsonArray(get("/api/v1/topics").body());

        assertThat(topics)
                .map(
                        topic ->
                                ((JsonObject) topic).getString("name")
                                        + " "
                                        + ((JsonObject) topic).getInteger("partitions"))
                .containsExactly("clicks 1", "orders 3");
        assertThat(get("/api/v1/picture").body())
                .contains("; 2 topics.", "topic created with 3 partitions")
                .doesNotContain("__group");
        assertThat(json("/api/v1/topics/orders").getJsonArray("partitionDetails"))
                .map(one -> ((JsonObject) one).getString("name"))
                .containsExactly("orders@0", "orders@1", "orders@2");
        assertThat(json("/api/v1/topics/orders%400").getJsonArray("segments")).hasSize(1);
    }

    @Test
    void browsingNeedsAPartitionThatExists() {
        HttpResponse<String> whole = get("/api/v1/topics/orders/entries");

        assertThat(whole.statusCode()).isEqualTo(400);
        assertThat(whole.body()).contains("select one, such as orders@0");
        assertThat(List.of("orders@3", "orders@", "orders@x", "orders@1@0", "@0"))
                .map(name -> get("/api/v1/topics/" + name + "/entries").statusCode())
                .containsOnly(404);
    }

    @Test
    void entriesHaveTheFieldsOfTheirRecords() {
        JsonArray entries =
                json("/api/v1/topics/orders@1/entries?segment=1&offset=0").getJsonArray("entries");
        JsonObject order = entries.getJsonObject(0);

        assertThat(order.getMap())
                .containsEntry("offset", 1)
                .containsEntry("topicOffset", 1)
                .containsEntry("length", 8)
                .doesNotContainKey("nullValue");
        assertThat(order.getJsonObject("key").getBuffer("base64")).hasToString("<b>17</b>");
        assertThat(order.getJsonArray("headers").getJsonObject(1).getMap())
                .containsEntry("value", null);
        assertThat(entries.getJsonObject(1).getMap())
                .containsEntry("nullValue", true)
                .containsEntry("notBeforeMillis", Long.MAX_VALUE);
    }

    @Test
    void metricsNameAPartitionOnlyIfTheTopicHasSeveral() {
        assertThat(get("/metrics").body().lines())
                .contains(
                        "walrus_topics{node=\"1\"} 2.0",
                        "walrus_partitions{node=\"1\"} 4.0",
                        "walrus_segments_led{node=\"1\"} 4.0",
                        "walrus_group_waiting{group=\"audit\",node=\"1\",topic=\"clicks\"} 0.0",
                        "walrus_group_waiting{group=\"billing\",node=\"1\",partition=\"0\",topic=\"orders\"} 0.0",
                        "walrus_group_waiting{group=\"billing\",node=\"1\",partition=\"1\",topic=\"orders\"} 2.0",
                        "walrus_cursor_lag{cursor=\"export\",node=\"1\",partition=\"1\",topic=\"orders\"} 2.0");
    }

    @Test
    void consoleExpandsATopicAndShowsTheRecordsOfAPartition() throws IOException {
        try (BrowserPage page = Chromium.orSkip(dir, ConsolePartitionsTest.class).open()) {
            page.go(origin() + "/segments");
            until(page, "document.querySelectorAll('#rows .row').length === 2");

            pressEnterOn(page, "orders");
            until(page, "document.querySelectorAll('#rows .row.partition').length === 3");
            assertThat(page.text("document.activeElement.getAttribute('aria-expanded')"))
                    .isEqualTo("true");
            pressEnterOn(page, "orders@1 1");
            page.pressEnterOn("[data-offset='1'] summary");
            page.pressEnterOn("[data-offset='2'] summary");

            assertThat(page.text("document.getElementById('partition').value")).isEqualTo("1");
            page.awaitText(
                    "#entries",
                    "0xff00",
                    "null value",
                    "Not before",
                    Long.MAX_VALUE + " ms after 1970",
                    "<b>17</b>",
                    "trace = abc",
                    "none = null",
                    "2001-02-0",
                    "two eggs");
            assertThat(page.complaints()).isEmpty();
        }
    }

    private static void pressEnterOn(BrowserPage page, String key) {
        page.text("document.querySelector('[data-key=\"" + key + "\"]').focus()");
        page.press("Enter");
    }

    private static void until(BrowserPage page, String expression) {
        await().atMost(Duration.ofSeconds(60)).until(() -> page.is(expression));
    }

    private static String origin() {
        return "http://127.0.0.1:" + node.node().httpPort();
    }

    private static JsonObject json(String path) {
        return new JsonObject(get(path).body());
    }

    private static HttpResponse<String> get(String path) {
        return HTTP.sendAsync(
                        HttpRequest.newBuilder(URI.create(origin() + path)).build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
    }
}
