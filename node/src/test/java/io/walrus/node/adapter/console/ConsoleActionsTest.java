package io.walrus.node.adapter.console;

import static io.walrus.node.adapter.console.ActionNode.READER;
import static io.walrus.node.adapter.console.ActionNode.ROOT;
import static io.walrus.node.adapter.console.ActionNode.WRITER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.RequestOptions;
import io.walrus.node.adapter.console.browser.BrowserPage;
import io.walrus.node.adapter.console.browser.Chromium;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The console's actions in a real browser, by keyboard, through a proxy that adds a path prefix.
 */
@Tag("slow")
final class ConsoleActionsTest {

    private static final String PREFIX = "/ops/walrus";
    private static final String OUTCOME = "#action-outcome";

    @TempDir private static Path dir;
    private static ActionNode node;
    private static Vertx vertx;
    private static String proxy;
    private static BrowserPage page;

    @BeforeAll
    static void startNodeProxyAndBrowser() throws IOException {
        Chromium chromium = Chromium.orSkip(dir, ConsoleActionsTest.class);
        node = new ActionNode(dir, 120_000);
        vertx = Vertx.vertx();
        HttpClient client = vertx.createHttpClient();
        proxy =
                "http://127.0.0.1:"
                        + vertx.createHttpServer()
                                .requestHandler(request -> forward(client, request))
                                .listen(0, "127.0.0.1")
                                .await()
                                .actualPort();
        page = chromium.open();
        page.size(1300, 800);
    }

    /** Replaces the Host header, and reports the prefix only where the console cannot infer it. */
    private static void forward(HttpClient client, HttpServerRequest request) {
        if (!request.uri().startsWith(PREFIX)) {
            request.response()
                    .putHeader("Content-Type", "text/html")
                    .end("<link rel=icon href=data:,><h1>Another site</h1>");
            return;
        }
        String rest = request.uri().substring(PREFIX.length());
        var options =
                new RequestOptions()
                        .setHost("127.0.0.1")
                        .setPort(node.port())
                        .setMethod(request.method())
                        .setURI(rest)
                        .setHeaders(HttpHeaders.headers().addAll(request.headers()).remove("Host"));
        if (rest.isEmpty()) {
            options.setURI("/").putHeader("X-Forwarded-Prefix", PREFIX);
        }
        request.body()
                .compose(body -> client.request(options).compose(sent -> sent.send(body)))
                .onSuccess(
                        response -> {
                            request.response()
                                    .setStatusCode(response.statusCode())
                                    .headers()
                                    .addAll(response.headers());
                            request.response().send(response);
                        });
    }

    @AfterAll
    static void stopAll() {
        if (page != null) {
            page.close();
        }
        if (vertx != null) {
            vertx.close().await();
        }
        if (node != null) {
            node.close();
        }
    }

    @Test
    void recordIsAppendedOnlyAsItWasPreviewed() throws IOException {
        node.create("orders");
        signIn("/topics/orders", WRITER);
        page.pressEnterOn("#append");
        page.type("tea");
        page.press("/");
        page.press("?");
        page.press("Enter");
        page.awaitText(OUTCOME, "0 bytes will be appended to orders@");
        page.press("Enter");
        page.focus("#action textarea");
        page.type("<b>green</b>");
        assertThat(page.is("document.getElementById('action-confirm').hidden")).isTrue();
        tabAndEnter();
        page.awaitText(OUTCOME, "12 bytes", "cannot be undone");
        photograph("append");
        assertThat(node.count("orders", "waiting")).isEqualTo(3);

        tabAndEnter();
        page.awaitText(OUTCOME, "Appended the record");
        tabAndEnter();
        page.awaitText("#entries", "tea/?", "<b>green</b>");
        page.awaitTrue("document.activeElement.id === 'append'");
        assertThat(node.count("orders", "waiting")).isEqualTo(4);
    }

    @Test
    void groupIsRedrivenAndMoved() throws IOException {
        node.create("jobs");
        node.failPartitionZero("jobs");
        signIn("/group?topic=jobs&group=g", ROOT);
        page.pressEnterOn("#redrive");
        page.awaitText(OUTCOME, "2 dead letters of jobs will be redelivered");
        photograph("redrive");
        page.press("Escape");
        assertThat(node.count("jobs", "dead_letters")).isEqualTo(2);
        page.pressEnterOn("#redrive");
        page.pressEnterOn("#action-confirm");
        page.awaitText(OUTCOME, "Returned 2 dead letters");
        tabAndEnter();

        page.pressEnterOn("#move");
        page.press("ArrowDown");
        page.press("ArrowDown");
        page.press("Tab");
        page.type("1");
        page.press("Enter");
        page.awaitText(OUTCOME, "select one");
        page.focus("#action [name=partition]");
        page.type("0");
        page.press("Enter");
        page.awaitText(
                OUTCOME,
                "2 entries to finish in jobs@0",
                "Up to 1 entry will be skipped",
                "1 entry will be delivered");
        photograph("move");
        tabAndEnter();
        page.awaitText(OUTCOME, "Moved group g in jobs@0");
        assertThat(node.count("jobs@0", "waiting")).isEqualTo(1);
    }

    @Test
    void buttonsSayWhichRightIsMissing() {
        node.create("shop");
        signIn("/group?topic=shop&group=g", READER);
        page.awaitText("#action-note", "To move a group", "'admin' right on topic shop");
        assertThat(page.text("document.querySelectorAll('.actions :disabled').length"))
                .isEqualTo("2");
    }

    @Test
    void everyPageStaysUnderThePrefix() {
        node.create("linked");
        signIn("", ROOT);
        page.awaitText("#nodes", "Node 1");
        for (String path :
                List.of(
                        "/topics",
                        "/topics/linked",
                        "/groups",
                        "/group?topic=linked&group=g",
                        "/kafka-groups",
                        "/cursors",
                        "/transactions",
                        "/segments",
                        "/")) {
            page.pressEnterOn("a[href='" + PREFIX + path + "']");
            page.awaitTrue(
                    "document.querySelector('header [aria-current=page]').pathname.startsWith('"
                            + PREFIX
                            + path.replaceFirst("/linked|\\?.*", "")
                            + "')");
            assertThat(
                            page.is(
                                    "[...document.links].every(link => link.pathname.startsWith('"
                                            + PREFIX
                                            + "'))"))
                    .as(path)
                    .isTrue();
        }
        assertThat(page.requests())
                .allMatch(url -> url.startsWith(proxy + PREFIX) || url.startsWith("data:"));
        assertThat(page.complaints()).allMatch(complaint -> complaint.contains("401"));
    }

    @Test
    void pageOfAnotherOriginCanNeitherPostNorFrame() {
        node.create("guarded");
        long id = node.count("guarded", "topic_id");
        page.go(proxy + "/elsewhere");
        page.awaitText("h1", "Another site");
        page.text(
                """
        window.post = (root, mode) => fetch(root + '/api/v1/actions/append', {method: 'POST', mode,
          headers: {Authorization: 'Bearer %s', 'Content-Type': 'application/json'},
          body: JSON.stringify({topic: 'guarded', topicId: %d, partition: 0, value: 'x'})})
        """
                        .formatted(ROOT.token(), id));
        String direct = "http://127.0.0.1:" + node.port();
        // The last request has the console's own origin, and shows that the others are well formed.
        page.text(
                "Promise.allSettled([post('%s', 'cors'), post('%s', 'no-cors'), post('%s', 'cors')]).then(() => window.done = true)"
                        .formatted(direct, direct, PREFIX));
        page.awaitTrue("window.done");
        assertThat(node.count("guarded", "waiting")).isEqualTo(4);

        page.text(
                "document.body.append(Object.assign(document.createElement('iframe'), {src: '"
                        + direct
                        + "'}))");
        await().until(() -> page.complaints().toString().contains("frame-ancestors"));
    }

    private static void signIn(String path, NewToken token) {
        page.go(proxy + "/elsewhere");
        page.awaitText("h1", "Another site");
        page.text("sessionStorage.clear()");
        page.go(proxy + PREFIX + path);
        page.focus("#token");
        page.type(token.token());
        page.press("Enter");
    }

    private static void tabAndEnter() {
        page.press("Tab");
        page.press("Enter");
    }

    private static void photograph(String name) throws IOException {
        page.photograph(
                Files.createDirectories(Path.of("target", "console")).resolve(name + ".png"));
    }
}
