package io.walrus.node.security;

import static io.walrus.metadata.Acl.Operation.ALL;
import static io.walrus.metadata.Acl.Operation.ALTER;
import static io.walrus.metadata.Acl.Operation.CREATE;
import static io.walrus.metadata.Acl.Operation.READ;
import static io.walrus.metadata.Acl.Operation.WRITE;
import static io.walrus.metadata.Acl.Resource.CLUSTER;
import static io.walrus.metadata.Acl.Resource.GROUP;
import static io.walrus.metadata.Acl.Resource.TOPIC;
import static io.walrus.metadata.Acl.Resource.TRANSACTIONAL_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.Acl;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.WalrusNode;
import io.walrus.node.adapter.console.browser.BrowserPage;
import io.walrus.node.adapter.console.browser.Chromium;
import io.walrus.protocol.TransactionalProducer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a team with the ACLs of a producer and a consumer can do and see, on the client port and the
 * HTTP port.
 */
@Tag("slow")
final class TeamRightsTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String PASSWORD = "zwölf: eggs";

    @TempDir private static Path dir;
    private static NodeFixture node;
    private static String root;
    private static String shop;

    @BeforeAll
    static void start() {
        node = NodeFixture.start(dir.resolve("node"), draft -> draft.httpPort = 0);
        root = Policies.createUser(node.node(), "root", PASSWORD);
        Policies.add(
                node.node(),
                Acl.allow("root", ALL, TOPIC, "*"),
                Acl.allow("root", ALL, GROUP, "*"),
                Acl.allow("root", ALL, TRANSACTIONAL_ID, "*"),
                Acl.allow("root", ALL, CLUSTER, Acl.CLUSTER_NAME));
        shop = team("shop");
        try (RawClient client = connect(root)) {
            for (String request :
                    List.of(
                            "REGISTER shop.orders",
                            "REGISTER hr.pay",
                            "PUT shop.orders two eggs",
                            "GROUPSET shop.orders shop.g 1 0 5 dead",
                            "GROUPSET shop.orders hr.g 1 0 5 dead",
                            "COMMIT shop.orders shop.c 1 1",
                            "COMMIT shop.orders hr.c 1 1")) {
                assertThat(client.ask(request)).isEqualTo("OK");
            }
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void commandLineWorksForATeam() throws IOException {
        Path token = Files.writeString(dir.resolve("token"), team("cli"));
        for (String line :
                List.of(
                        "topic create cli.wide --partitions 2",
                        "topic create cli.t",
                        "put cli.t x",
                        "put cli.wide x",
                        "group create cli.t cli.g",
                        "group take cli.t cli.g",
                        "group move cli.t cli.g beginning --yes",
                        "group show cli.t cli.g",
                        "group list",
                        "cursor commit cli.t cli.c end",
                        "cursor list cli.t",
                        "topic list",
                        "topic describe cli.wide",
                        "transaction list",
                        "cluster info",
                        "cluster nodes",
                        "cluster health",
                        "get cli.t")) {
            CliResult result =
                    CliResult.of(
                            "127.0.0.1:" + node.node().clientPort(),
                            line + " --token-file " + token,
                            "");
            assertThat(result.exitCode()).as("%s: %s", line, result.err()).isZero();
            assertThat(result.out() + result.err()).doesNotContain("hr.", "shop.", "not allowed");
        }
    }

    @Test
    void listsOmitTheTopicsAndReadersOfOthers() {
        try (RawClient own = connect(shop);
                RawClient all = connect(root)) {
            for (String request : List.of("TOPICS", "GROUPS shop.orders", "CURSORS shop.orders")) {
                assertThat(all.ask(request)).contains("hr.");
                assertThat(own.ask(request)).contains("shop.").doesNotContain("hr.");
            }
            assertThat(all.ask("METRICS")).contains("node_usage");
            assertThat(own.ask("METRICS")).contains("client_addr").doesNotContain("node_usage");
        }
        for (String list : List.of("topics", "groups", "cursors")) {
            assertThat(get("cluster/" + list, root).body()).contains("hr.");
            assertThat(get("cluster/" + list, shop).body()).contains("shop.").doesNotContain("hr.");
        }
        assertThat(get("cluster/topic?topic=shop.orders", shop).body()).contains("\"groups\":1");
        assertThat(get("cluster/group?topic=shop.orders&group=hr.g", shop).statusCode())
                .isEqualTo(404);
        assertThat(get("groups", shop).body()).contains("'describe' on the cluster");
    }

    @Test
    void transactionsOfOtherIdsAreHidden() {
        try (RawClient own = connect(shop);
                RawClient all = connect(root);
                RawClient newcomer = connect(Policies.createUser(node.node(), "new", PASSWORD))) {
            String random = TransactionalProducer.anonymousId();
            assertThat(newcomer.ask("TXINIT " + random + " 60000")).startsWith("ERR FORBIDDEN");
            begin(own, random, "shop.mine");
            begin(all, "hr.id", "shop.theirs");

            assertThat(all.ask("TXLIST")).contains("hr.id");
            assertThat(own.ask("TXLIST")).contains("shop.mine").doesNotContain("hr.id");
            assertThat(newcomer.ask("TXLIST")).contains("\"total\":0");
        }
    }

    @Test
    void creatingAndGrowingAreSeparateRights() {
        Policies.add(node.node(), Acl.allow("grower", ALTER, TOPIC, "shop.*"));
        try (RawClient creator = connect(shop);
                RawClient grower = connect(Policies.createUser(node.node(), "grower", PASSWORD))) {
            assertThat(grower.ask("PARTS shop.wide 2")).startsWith("ERR NO_TOPIC");
            assertThat(grower.ask("FOR 1 0 PARTS shop.wide 2")).startsWith("ERR NO_TOPIC");
            assertThat(creator.ask("PARTS shop.wide 2")).isEqualTo("OK");
            assertThat(creator.ask("PARTS shop.wide 2")).isEqualTo("OK");
            assertThat(creator.ask("PARTS shop.wide 3")).contains("FORBIDDEN", "'alter'");
            assertThat(grower.ask("PARTS shop.wide 3")).isEqualTo("OK");
        }
    }

    @Test
    void waitingTakeEndsWhenItsGroupIsDenied() {
        try (RawClient worker = connect(team("jobs"));
                RawClient all = connect(root)) {
            worker.ask("REGISTER jobs.t");
            worker.ask("GROUPSET jobs.t jobs.g 1 0 1 jobs.t.jobs.g.dead");
            worker.send("TAKE jobs.t jobs.g 1 1000 60000 60000");
            await().until(() -> all.ask("GROUP jobs.t jobs.g").contains("last_take_millis"));

            Policies.add(node.node(), Acl.allow("jobs", READ, GROUP, "jobs.g").denied());

            assertThat(worker.receive()).contains("FORBIDDEN", "'read' on group 'jobs.g'");
        }
    }

    @Test
    void actionKeepsItsBodyDuringTheLoginAndNeedsTheGroup() {
        String token = team("mover");
        Policies.add(
                node.node(),
                Acl.allow("mover", READ, TOPIC, "shop.orders"),
                Acl.allow("mover", READ, GROUP, "shop.g"));

        assertThat(previewMove(token, "shop.g")).contains("consequences");
        assertThat(previewMove(token, "hr.g")).contains("'read' on group 'hr.g'");
    }

    @Test
    void startingNodeWithoutAPolicyCanBeMonitored() throws IOException {
        Vertx vertx = Vertx.vertx();
        try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            WalrusNode joining =
                    WalrusNode.create(
                            vertx,
                            NodeOptions.DEFAULTS.with(
                                    draft -> {
                                        draft.dataDir = dir.resolve("joining").toString();
                                        draft.nodeId = 2;
                                        draft.clientPort = 0;
                                        draft.raftPort = 0;
                                        draft.httpPort = 0;
                                        draft.join = List.of("127.0.0.1:" + silent.getLocalPort());
                                    }));
            joining.start();
            await().ignoreExceptions().until(() -> joining.httpPort() > 0);

            assertThat(get(joining, "/health/live", "").statusCode()).isEqualTo(200);
            assertThat(get(joining, "/health/ready", "").body()).contains("\"ready\":false");
            for (String path : List.of("/metrics", "/api/v1/node", "/api/v1/topics")) {
                assertThat(get(joining, path, "").statusCode()).as(path).isEqualTo(200);
            }
            NodeFixture.await(joining.stop());
        } finally {
            NodeFixture.await(vertx.close());
        }
    }

    @Test
    void userSignsInToTheConsoleUntilThePasswordChanges() throws IOException {
        team("web");
        Policies.add(node.node(), Acl.allow("web", READ, TOPIC, "shop.orders"));
        try (BrowserPage page = Chromium.orSkip(dir, TeamRightsTest.class).open()) {
            page.go("http://127.0.0.1:" + node.node().httpPort() + "/topics/shop.orders");
            signIn(page, "wrong");
            page.awaitText("#sign-in-problem", "the password is wrong");
            page.photograph(
                    Files.createDirectories(Path.of("target", "console")).resolve("sign-in.png"));
            signIn(page, PASSWORD);
            page.awaitText("#entries", "two eggs");
            page.awaitText("#action-note", "'write' on topic 'shop.orders'");

            Policies.createUser(node.node(), "web", "another");

            page.awaitText("#sign-in-problem", "no longer accepts your login");
        }
    }

    private static void signIn(BrowserPage page, String password) {
        page.awaitTrue("document.getElementById('user')?.checkVisibility() === true");
        page.text("document.getElementById('user').value = 'web'");
        page.text("document.getElementById('token').value = '" + password + "'");
        page.pressEnterOn("#token");
    }

    private static String previewMove(String token, String group) {
        String body = JsonObject.of("topic", "shop.orders", "group", group, "to", "end").encode();
        URI uri =
                URI.create(
                        "http://127.0.0.1:"
                                + node.node().httpPort()
                                + "/api/v1/actions/move/preview");
        var request =
                HttpRequest.newBuilder(uri)
                        .headers(
                                "Authorization",
                                "Bearer " + token,
                                "Content-Type",
                                "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body));
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join().body();
    }

    private static void begin(RawClient client, String id, String cursor) {
        var held = new JsonObject(client.ask("TXINIT " + id + " 600000"));
        assertThat(
                        client.ask(
                                "TXCURSOR shop.orders %s 1 1 %s %d %d"
                                        .formatted(
                                                cursor,
                                                id,
                                                held.getLong("producer"),
                                                held.getLong("epoch"))))
                .isEqualTo("OK");
    }

    /** Returns the token of a new user who owns the topics and groups that start with its name. */
    private static String team(String user) {
        String names = user + ".*";
        Policies.add(
                node.node(),
                Acl.allow(user, CREATE, TOPIC, names),
                Acl.allow(user, WRITE, TOPIC, names),
                Acl.allow(user, READ, TOPIC, names),
                Acl.allow(user, READ, GROUP, names));
        return Policies.createUser(node.node(), user, PASSWORD);
    }

    private static RawClient connect(String token) {
        RawClient client = node.connect();
        assertThat(client.ask("AUTH " + token)).isEqualTo("OK");
        return client;
    }

    private static HttpResponse<String> get(String path, String token) {
        return get(node.node(), "/api/v1/" + path, token);
    }

    private static HttpResponse<String> get(WalrusNode target, String path, String token) {
        var request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + target.httpPort() + path))
                        .header("Authorization", token.replace("basic:", "Basic "));
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    }
}
