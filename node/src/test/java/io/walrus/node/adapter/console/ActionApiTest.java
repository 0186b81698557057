package io.walrus.node.adapter.console;

import static io.walrus.node.adapter.console.ActionNode.READER;
import static io.walrus.node.adapter.console.ActionNode.ROOT;
import static io.walrus.node.adapter.console.ActionNode.WRITER;
import static io.walrus.node.adapter.console.ActionNode.runOn;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.node.AuditLines;
import io.walrus.node.NodeFixture;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import io.walrus.node.security.access.NewToken;
import io.walrus.protocol.Partitioner;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The console's actions, guards, sorting and live tail, without a browser. */
@Tag("slow")
final class ActionApiTest {

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir private static Path dir;
    private static ActionNode node;

    @BeforeAll
    static void startNode() throws IOException {
        node = new ActionNode(dir, 120_000);
        node.create("shop");
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @Test
    void appendGoesToThePartitionThatItsPreviewNames() {
        node.create("keys");
        String partition = "keys@" + Partitioner.ofKey(Buffer.buffer("tea"), 2);
        long before = node.count(partition, "waiting");
        JsonObject preview = preview("append", "{'topic':'keys','key':'tea','value':'grün'}");
        assertThat(preview.encode()).contains("5 bytes will be appended to " + partition);
        assertThat(node.count("keys", "waiting")).isEqualTo(3);

        expect(
                confirm("append", preview, "Authorization", bearer(WRITER)),
                200,
                partition + " at offset " + before);
        assertThat(node.run("FETCH " + partition + " 1 " + before)).endsWith("grün");
    }

    @Test
    void actionsAreAuditedWithoutTheirRecords() {
        node.create("shop-audit");
        try (var audit = new AuditLines()) {
            JsonObject preview = preview("append", "{'topic':'shop-audit','value':'private'}");
            expect(confirm("append", preview), 200, "Appended");
            expect(confirm("append", preview, "Authorization", bearer(READER)), 403, "write");
            await().until(
                            () ->
                                    audit.lines().stream()
                                            .anyMatch(line -> line.matches(".*shop-audit.*403")));
            assertThat(audit.lines())
                    .filteredOn(line -> line.contains("topic=shop-audit"))
                    .containsExactly(
                            "1 token:root: console append topic=shop-audit partition=0 = ok",
                            "1 token:reader: console append topic=shop-audit partition=0 = 403");
            assertThat(audit.text()).doesNotContain("private");
        }
        node.run("DELETE shop-audit");
    }

    @Test
    void moveSkipsOnlyWhatItsPreviewCounted() {
        node.create("skip");
        JsonObject preview = preview("move", "{'topic':'skip','group':'g','to':'end'}");
        assertThat(preview.encode())
                .contains("Up to 3 entries will be skipped", "after this preview");
        node.run("ROLL skip", "PUT skip@1 later");
        assertThat(node.count("skip", "waiting")).isEqualTo(4);
        expect(confirm("move", preview), 200, "2 partitions of skip");
        assertThat(node.count("skip", "waiting")).isEqualTo(1);

        node.run("TRIM skip@0 1");
        for (String to : List.of("'beginning'", "'time','time':1000")) {
            JsonObject back = preview("move", "{'topic':'skip','group':'g','to':" + to + "}");
            assertThat(back.encode())
                    .contains("No entries will be skipped", "3 entries will be delivered");
            expect(confirm("move", back), 200, "Moved");
            assertThat(node.count("skip", "waiting")).isEqualTo(3);
        }
    }

    @Test
    void previewDoesNotApplyToAGroupOrTopicThatWasCreatedAgain() {
        node.create("again");
        JsonObject preview = preview("move", "{'topic':'again','group':'g','to':'end'}");
        node.run("GROUPDEL again@1 g", "GROUPSET again@1 g 1 0 1 dead");
        expect(confirm("move", preview), 404, "nothing was moved, because of again@1");
        assertThat(node.count("again", "waiting")).isEqualTo(3);

        node.run("DELETE again", "PARTS again 2");
        expect(confirm("move", preview), 409, "created again");
    }

    @Test
    void moveBeyondTheEndOfOnePartitionMovesNone() {
        node.create("beyond");
        JsonObject preview = preview("move", "{'topic':'beyond','group':'g','to':'end'}");
        preview.getJsonObject("request").getJsonArray("steps").getJsonObject(1).put("offset", 99);

        expect(confirm("move", preview), 400, "nothing was moved");
        assertThat(node.count("beyond", "waiting")).isEqualTo(3);
    }

    @Test
    void redriveReturnsTheDeadLetters() {
        node.create("failing");
        String body = "{'topic':'failing','group':'g'}";
        expect(post("redrive/preview", body), 409, "no dead letters");
        node.failPartitionZero("failing");
        expect(confirm("redrive", preview("redrive", body)), 200, "Returned 2 dead letters");
        assertThat(node.count("failing", "waiting")).isEqualTo(3);
    }

    @Test
    void redriveDoesNotApplyToAGroupThatWasCreatedAgain() {
        node.create("replaced");
        node.failPartitionZero("replaced");
        JsonObject preview = preview("redrive", "{'topic':'replaced','group':'g'}");
        node.run("GROUPDEL replaced g", "GROUPSET replaced g 1 0 1 dead");
        node.failPartitionZero("replaced");
        expect(confirm("redrive", preview), 409, "group was deleted and created again");
        assertThat(node.count("replaced", "dead_letters")).isEqualTo(2);
    }

    @Test
    void appendToACompactedTopicIsPreviewedWithAndWithoutAKey() {
        node.run("REGISTER prices", "CONFIG prices cleanup.policy=compact");
        expect(
                post("append/preview", "{'topic':'prices','key':'tea','value':'3'}"),
                200,
                "will replace");
        expect(post("append/preview", "{'topic':'prices','value':'3'}"), 200, "never removes");
    }

    @Test
    void nodeThatLeadsNothingForwardsEachAction() throws IOException {
        Path home = dir.resolve("three");
        try (ThreeNodes nodes =
                ThreeNodes.start(home.resolve("nodes"), ActionNode.options(home, 120_000))) {
            WalrusNode drained = nodes.node(1);
            runOn(drained, "DRAIN", "PARTS far 2", "PUT far@0 a", "GROUPSET far g 1 0 1 dead");
            assertThat(runOn(drained, "STATE far@1")).containsPattern("\"leader_node\":[23]");

            expect(
                    perform(drained, "append", "{'topic':'far','partition':1,'value':'b'}"),
                    200,
                    "far@1 at offset 0");
            await().until(
                            () ->
                                    runOn(drained, "TAKE far@1 g 1 65536 1 0", "GROUP far g")
                                            .contains("\"dead_letters\":1,"));
            expect(
                    perform(drained, "redrive", "{'topic':'far','group':'g'}"),
                    200,
                    "Returned 1 dead letter");
            assertThat(runOn(nodes.node(2), "GROUP far g")).contains("\"waiting\":2,");

            expect(
                    perform(drained, "move", "{'topic':'far','group':'g','to':'end'}"),
                    200,
                    "2 partitions");
            assertThat(runOn(nodes.node(3), "GROUP far g")).contains("\"waiting\":0,");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/preview"})
    void eachActionNeedsItsRight(String step) {
        String body = "{'topic':'shop'}";
        expect(post("append" + step, body, "Authorization", "Bearer unknown"), 401, "token");
        expect(post("append" + step, body, "Authorization", bearer(READER)), 403, "'write'");
        expect(post("move" + step, body, "Authorization", bearer(WRITER)), 403, "'admin'");
        expect(post("redrive" + step, body, "Authorization", bearer(WRITER)), 403, "'admin'");
        node.run("REGISTER hidden");
        expect(
                post("append" + step, "{'topic':'hidden'}", "Authorization", bearer(READER)),
                404,
                "unknown topic");
    }

    @Test
    void lookUpsOfAnActionNeedTheirRightsToo() {
        expect(
                post(
                        "move/preview",
                        "{'topic':'shop','group':'g','to':'time','time':1}",
                        "Authorization",
                        bearer(ActionNode.KEEPER)),
                403,
                "not allowed to run");
    }

    @Test
    void requestsThatAnotherSiteCouldSendChangeNothing() {
        node.create("guarded");
        JsonObject preview = preview("append", "{'topic':'guarded','value':'x'}");
        String password =
                Base64.getEncoder().encodeToString(("any:" + ROOT.token()).getBytes(UTF_8));
        expect(confirm("append", preview, "Authorization", "Basic " + password), 403, "read-only");
        for (String site : List.of("cross-site", "same-site", "none")) {
            expect(confirm("append", preview, "Sec-Fetch-Site", site), 403, "another site");
        }
        for (String origin : List.of("null", "http://other.example", "http://127.0.0.1")) {
            expect(confirm("append", preview, "Origin", origin), 403, "another site");
        }
        for (String type :
                List.of("text/plain", "text/plain; application/json", "multipart/form-data")) {
            expect(confirm("append", preview, "Content-Type", type), 415, "application/json");
        }
        for (String method : List.of("GET", "OPTIONS")) {
            HttpResponse<String> refused = send(node.port(), method, ActionApi.PATH + "append", "");
            expect(refused, 405, "POST");
            assertThat(refused.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
        }
        assertThat(get("/").headers().firstValue("Content-Security-Policy").orElseThrow())
                .contains("frame-ancestors 'none'");
        assertThat(node.count("guarded", "waiting")).isEqualTo(3);

        expect(
                confirm("append", preview, "Origin", "http://127.0.0.1:" + node.port()),
                200,
                "Appended");
        expect(
                confirm(
                        "append",
                        preview,
                        "Origin",
                        "http://ops.example",
                        "X-Forwarded-Host",
                        "ops.example"),
                200,
                "Appended");
    }

    @Test
    void nodeWithoutTokensIsReadOnly() {
        try (NodeFixture open =
                NodeFixture.start(dir.resolve("open"), draft -> draft.httpPort = 0)) {
            for (Action action : Action.values()) {
                expect(
                        send(open.node().httpPort(), "POST", ActionApi.PATH + action.word(), "{}"),
                        403,
                        "no tokens");
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "append|\"\"|400|JSON object",
                "append|[]|400|JSON object",
                "append|{|400|JSON object",
                "delete|{}|404|the actions are",
                "append|{'topic':'shop','value':'x'}|400|topicId",
                "append/preview|{'topic':'shop','value':1}|400|value: expected a string, got 1",
                "append/preview|{'topic':'shop','value':'','partition':2}|400|from 0 to 1",
                "append/preview|{'topic':'shop','value':'','partition':0.5}|400|whole number",
                "append/preview|{'topic':'shop@1','value':''}|404|unknown topic",
                "move/preview|{'topic':'shop','group':'g','to':'up'}|400|beginning, end",
                "move/preview|{'topic':'shop','group':'g','to':'offset','offset':1}|400|select one",
                "move/preview|{'topic':'shop','group':'none','to':'end'}|404|NO_GROUP",
                "redrive/preview|{'topic':'shop','group':'a b'}|400|name"
            })
    void malformedRequestIsExplained(String path, String body, int status, String text) {
        expect(post(path, body), status, text);
    }

    @Test
    void bodiesAndConcurrentActionsAreLimited() throws IOException {
        expect(post("append", " ".repeat(ActionApi.BODY_BYTES_MAX + 1)), 413, "128 KiB");
        var stalled = new ArrayList<Socket>();
        try {
            await().pollInSameThread()
                    .pollInterval(Duration.ofMillis(5))
                    .until(
                            () -> {
                                stalled.add(stall(node));
                                return post("append", "{}").statusCode() == 503;
                            });
            assertThat(stalled).hasSizeGreaterThanOrEqualTo(ActionApi.REQUESTS_MAX);
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
        await().until(() -> post("append", "{}").statusCode() == 400);
    }

    @Test
    void bodyThatTricklesInIsCutOff() throws IOException {
        try (var impatient = new ActionNode(dir.resolve("impatient"), 300);
                Socket socket = stall(impatient)) {
            await().untilAsserted(
                            () ->
                                    assertThatIOException()
                                            .isThrownBy(() -> socket.getOutputStream().write(' ')));
        }
    }

    @Test
    void sortingByLagCoversAllPages() {
        node.run("REGISTER sorted", "PUT sorted a", "PUT sorted b", "PUT sorted c");
        for (int i = 10; i < 40; i++) {
            node.run("COMMIT sorted c%d 1 %d".formatted(i, i == 39 ? 1 : i == 10 ? 3 : 2));
        }
        String cursors = "cursors?topic=sorted&search=sorted+c&sort=lag";
        assertThat(column(cursors, "cursor")).hasSize(25).startsWith("c39", "c11", "c12");
        assertThat(column(cursors + "&page=2", "cursor")).hasSize(5).endsWith("c38", "c10");
        node.run("GROUPSET sorted ahead 1 2 0 dead", "GROUPSET sorted behind 1 0 0 dead");
        assertThat(column("groups?topic=sorted&sort=lag", "group"))
                .containsExactly("behind", "ahead");
        expect(get("/api/v1/cluster/groups?sort=size"), 400, "name or lag");
    }

    @Test
    void tailReadsEachPartitionFromItsOwnOffset() {
        assertThat(page("ends?topic=shop").getJsonArray("ends")).containsExactly(2, 1);
        JsonObject found = page("tail?topic=shop&since=0-1_1-1").getJsonObject("partitions");
        assertThat(found.getJsonObject("0").getJsonArray("entries")).hasSize(1);
        assertThat(found.getJsonObject("1").getJsonArray("entries")).isEmpty();
        for (String since : List.of("", "2-0", "0-x", "0-0_".repeat(64) + "0-0")) {
            expect(get("/api/v1/cluster/tail?topic=shop&since=" + since), 400, "since");
        }
    }

    @Test
    void pageUsesOnlyAPlainPathAsItsPrefix() {
        expect(get("/topics/shop"), 200, "\"../console.js\"");
        expect(get("/", "X-Forwarded-Prefix", "/ops/walrus"), 200, "\"/ops/walrus/console.js\"");
        for (String prefix :
                List.of("//other.example", "/\\other.example", "/a\"><b>", "walrus", "/")) {
            expect(get("/", "X-Forwarded-Prefix", prefix), 200, "\"./console.js\"");
        }
    }

    /** Starts a request whose body does not follow. */
    private static Socket stall(ActionNode target) throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), target.port());
        String head =
                String.join(
                        "\r\n",
                        "POST /api/v1/actions/append HTTP/1.1",
                        "Host: localhost",
                        "Authorization: " + bearer(ROOT),
                        "Content-Type: application/json",
                        "Content-Length: 100000",
                        "\r\n");
        socket.getOutputStream().write(head.getBytes(UTF_8));
        return socket;
    }

    private static List<String> column(String path, String key) {
        return page(path).getJsonArray("rows").stream()
                .map(row -> ((JsonObject) row).getString(key))
                .toList();
    }

    /** Repeats a request that a loaded machine left incomplete. */
    private static JsonObject page(String path) {
        return await().until(
                        () -> new JsonObject(get("/api/v1/cluster/" + path).body()),
                        page -> page.getInteger("problemCount") == 0);
    }

    private static JsonObject preview(String action, String body) {
        HttpResponse<String> response = post(action + "/preview", body);
        expect(response, 200, "consequences");
        return new JsonObject(response.body());
    }

    private static HttpResponse<String> confirm(
            String action, JsonObject preview, String... headers) {
        return post(action, preview.getJsonObject("request").encode(), headers);
    }

    /** Previews an action on another node, and confirms it there. */
    private static HttpResponse<String> perform(WalrusNode target, String action, String body) {
        String path = ActionApi.PATH + action;
        HttpResponse<String> preview =
                send(target.httpPort(), "POST", path + "/preview", body.replace('\'', '"'));
        expect(preview, 200, "consequences");
        return send(
                target.httpPort(),
                "POST",
                path,
                new JsonObject(preview.body()).getJsonObject("request").encode());
    }

    private static void expect(HttpResponse<String> response, int status, String text) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        assertThat(response.body()).contains(text);
    }

    private static String bearer(NewToken token) {
        return "Bearer " + token.token();
    }

    private static HttpResponse<String> get(String path, String... headers) {
        return send(node.port(), "GET", path, "", headers);
    }

    private static HttpResponse<String> post(String path, String body, String... headers) {
        return send(node.port(), "POST", ActionApi.PATH + path, body.replace('\'', '"'), headers);
    }

    private static HttpResponse<String> send(
            int port, String method, String path, String body, String... headers) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .header("Authorization", bearer(ROOT))
                        .header("Content-Type", "application/json");
        for (int i = 0; i < headers.length; i += 2) {
            request.setHeader(headers[i], headers[i + 1]);
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    }
}
