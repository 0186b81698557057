package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.adapter.console.browser.BrowserPage;
import io.walrus.node.adapter.console.browser.Chromium;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The console in a real browser, served by a node that leads nothing. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClusterConsoleTest {

    private static final String OFFSETS =
            "[...document.querySelectorAll('.entry')].map(row => row.dataset.offset)";

    @TempDir private static Path dir;
    private static ConsoleCluster cluster;
    private static BrowserPage page;

    @BeforeAll
    static void startClusterAndBrowser() throws IOException {
        Chromium chromium = Chromium.orSkip(dir, ClusterConsoleTest.class);
        cluster = new ConsoleCluster(dir);
        cluster.fill();
        page = chromium.open();
    }

    @AfterAll
    static void stopBrowserAndCluster() {
        if (page != null) {
            page.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void useAWideWindow() {
        page.size(1300, 800);
    }

    @AfterEach
    void pageAskedOnlyItsNodeAndLoggedNoError() {
        assertThat(page.requests())
                .allMatch(url -> url.startsWith(cluster.origin() + "/") || url.startsWith("data:"));
        assertThat(page.complaints()).isEmpty();
    }

    @Test
    void searchLeadsToATopicAndBackRestoresIt() {
        open("/topics");
        page.awaitText("#list", "orders", "125", "samples", "6", "7 days");
        page.press("/");
        page.type("samp");
        page.awaitText("#range", "1 match in");
        page.pressEnterOn("#list a");
        page.awaitText("#figures", "6", "entries", "7 days");
        assertThat(page.text("location.pathname + ' ' + document.activeElement.tagName"))
                .isEqualTo("/topics/samples H1");

        page.text("history.back()");

        page.awaitText("#range", "1 match in");
        assertThat(page.text("document.getElementById('search').value")).isEqualTo("samp");
    }

    @Test
    void overviewShowsTheRoleZoneAndDiskOfEachNode() {
        open("/");

        page.awaitText(
                "#nodes",
                "Node 1",
                "draining",
                "voter",
                "east",
                "Node 3",
                "up",
                "voter",
                "west",
                "iB");
        page.awaitText("#placement", "only 2 zones");
    }

    @Test
    void rebalancingIsDescribedOnlyWhileThereIsWork() {
        open("/");
        page.awaitText("#nodes", "Node 3");
        page.text(
                "import('/overview.js').then(it => { window.said = [it.rebalancing({id: 4, pendingBytes: 2048, pendingLeaders: 1, movedBytes: 1024}), it.rebalancing({id: 1, pendingBytes: 0, pendingLeaders: 0, movedBytes: 9})]; })");
        page.awaitTrue("window.said !== undefined");

        assertThat(page.text("said[0].textContent"))
                .contains(
                        "Node 4 is rebalancing",
                        "2 KiB to receive",
                        "1 partition to hand over",
                        "received 1 KiB");
        assertThat(page.text("said[1]")).isEqualTo("null");
    }

    @Test
    void deadLettersOfAnotherNodeAreTwoLinksAway() {
        open("/groups");
        page.awaitText("#list", "billing", "orders", "120", "2", "3");
        page.pressEnterOn("#list a");
        page.awaitText("#figures", "120", "waiting", "2", "dead letters", "orders-dead");
        page.awaitText("#list tr:last-child [data-label=Offset]", "2");
        page.pressEnterOn("#figures a[href*=orders-dead]");
        page.awaitText("#range", "Found 2 matches in all 2 entries");
        page.awaitText("#entries .reason", "dead letter", "time was up");
        assertThat(page.text("document.querySelector('#entries .preview').textContent"))
                .startsWith("{\"order\":");
        page.pressEnterOn("#entries summary");
        page.awaitText(".entry-body", "Reason", "group billing of orders@2");
    }

    @Test
    void kafkaGroupWithAnyNameHasItsOwnPage() {
        open("/kafka-groups");
        page.awaitText("#list", ConsoleCluster.KAFKA_GROUP, "orders", "23");
        page.pressEnterOn("#list a");
        page.awaitText("#list", "orders@1", "20", "100", "120");
        page.awaitText("h1", ConsoleCluster.KAFKA_GROUP);
    }

    @Test
    void kafkaGroupShowsItsMembersAndTheirPartitions() {
        cluster.run("PARTS assigned 3");
        try (var consumer = cluster.subscribe("assigned", "classic")) {
            await().pollInSameThread()
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(20));
                                return !consumer.assignment().isEmpty();
                            });

            open("/kafka-group?group=assigned");

            page.awaitText("#figures", "Stable", "1", "member", "classic", "range");
            page.awaitText("#members", "reader", "127.0.0.1", "assigned: 0–2");
            page.awaitText("#list", "assigned@2", "none", "reader");
        }
    }

    @Test
    void searchCoversAllPartitionsUnlessOneIsSelected() {
        open("/topics/orders");
        page.awaitText("#range", "Showing 50 entries from the topic's 3 partitions");
        page.press("/");
        page.type("\"order\":4}");
        page.press("Enter");
        page.awaitText("#range", "Found 2 matches in all 125 entries");

        choose("#partition", "2");

        page.awaitText("#range", "Found 1 match in all 5 entries");
    }

    @Test
    void payloadsAreShownExactlyAndOnlyAsText() {
        open("/topics/samples");
        page.awaitText(
                "#entries", "last", "trace = Größe", ConsoleCluster.MARKUP, "00 ff 41", "first");
        page.pressEnterOn(".entry summary");
        for (int i = 0; i < 4; i++) {
            page.press("ArrowDown");
            page.press("Enter");
        }

        page.awaitText(
                "[data-offset='1'] pre",
                "{\n  \"id\": 9007199254740993,\n  \"id\": 1.10,\n  \"note\": \"a,\\\"b\"\n}");
        page.awaitText("[data-offset='2'] pre", "0000  00 ff 41", "..A");
        page.awaitText("[data-offset='3'] pre", ConsoleCluster.MARKUP);
        assertThat(page.text("document.title + document.querySelectorAll('main img').length"))
                .isEqualTo("samples · Walrus0");
    }

    @Test
    void entriesCanBePagedSearchedAndJumpedTo() {
        open("/topics/orders?partition=1");
        page.awaitText("#range", "Showing offsets 70–119 of 120 entries");
        page.pressEnterOn("#entries-pager a[href]");
        page.awaitText("#range", "offsets 20–69");

        choose("#start", "offset");
        page.focus("#offset");
        page.type("100");
        page.press("Enter");
        page.awaitText("#range", "offsets 100–119");
        assertThat(page.text("document.activeElement.parentElement.dataset.offset"))
                .isEqualTo("100");

        choose("#start", "time");
        choose("#time", "2001-02-03T04:05:06");
        page.pressEnterOn("#show");
        page.awaitText("#range", "offsets 0–49");

        page.press("/");
        page.type("\"order\":11");
        page.press("Enter");
        page.awaitText("#range", "Found 11 matches in all 120 entries");
    }

    @Test
    void liveTailAddsNewEntriesAndAdmitsWhatItSkips() {
        cluster.run("REGISTER live");
        open("/topics/live");
        page.pressEnterOn("#tail");
        page.awaitText("#entries", "Waiting for entries");
        cluster.run("PUT live one", "PUT live two");
        page.awaitTrue(OFFSETS + ".join() === '1,0'");

        cluster.append("live", Collections.nCopies(80, TopicRecord.of("k", "burst")));

        page.awaitText("#entries", "81", "Skipped 30 entries", "two", "one");
    }

    @Test
    void liveTailFollowsAllPartitionsIncludingNewOnes() throws IOException {
        cluster.run("PARTS wide 2", "PUT wide@1 earlier");
        open("/topics/wide");
        page.pressEnterOn("#tail");
        page.awaitText("#range", "Following new entries in 2 partitions");
        cluster.run(
                "PUT wide@0 one",
                "ROLL wide@1",
                "PUT wide@1 two",
                "PARTS wide 3",
                "PUT wide@2 three");
        page.awaitTrue(
                "[...document.querySelectorAll('.entry .preview')].map(it => it.textContent).sort().join() === 'earlier,one,three,two'");
        photograph("tail");

        cluster.run("PUT wide@0 quiet");
        cluster.append("wide@2", Collections.nCopies(80, TopicRecord.of("k", "burst")));
        page.awaitText("#entries", "Skipped 30 entries", "offsets 1–30 of partition 2");
        page.awaitText("#entries", "quiet");
    }

    @Test
    void listsCanBeSortedByLag() throws IOException {
        open("/group?topic=orders&group=billing");
        page.awaitText("#list", "orders@0", "orders@1");
        page.pressEnterOn("#sort");
        page.awaitText("#list", "orders@1", "orders@0");
        photograph("sorted");
        open("/kafka-groups?sort=lag");
        page.awaitText("#list", "orders", "23");
        page.pressEnterOn("#list a");
        page.pressEnterOn("#sort");
        page.awaitText("#list", "orders@1", "orders@2", "orders@0");
    }

    @Test
    void withoutTokensTheConsoleSaysWhyItIsReadOnly() {
        open("/topics/orders");
        page.awaitText("#action-note", "read-only", "no tokens", "--tokens");
        assertThat(page.is("document.getElementById('append').disabled")).isTrue();
    }

    @Test
    void portNumbersStayOnOneLine() throws IOException {
        open("/");
        page.awaitText("#nodes", "Node 3", "iB");
        photograph("overview");
        // Host names of every length put the end of a line at every digit.
        assertThat(
                        page.text(
                                """
        Array.from({length: 120}, (_, length) => {
          document.querySelector('#nodes .host').textContent = 'n'.repeat(length);
          return document.querySelector('#nodes .port').getClientRects().length;
        }).every(lines => lines === 1)
        """))
                .isEqualTo("true");
    }

    @Test
    void lagAndDeadLettersAreOnScreenOnAPhone() throws IOException {
        page.size(390, 800);
        open("/");
        for (String list : List.of("/cursors", "/kafka-groups", "/topics", "/groups")) {
            page.pressEnterOn("header a[href='" + list + "']");
            page.awaitTrue("document.querySelector('#list td') !== null");
            assertThat(
                            page.text(
                                    "[...document.querySelectorAll('#list td')].filter(cell => !cell.checkVisibility() || cell.getBoundingClientRect().right > 390).map(cell => cell.dataset.label)"))
                    .as(list)
                    .isEmpty();
            assertThat(page.is("document.documentElement.scrollWidth <= 390")).as(list).isTrue();
        }
        page.awaitText("[data-label='Dead letters']", "2");
        photograph("phone");
    }

    /** Runs last, because it stops a node. */
    @Test
    @Order(Integer.MAX_VALUE)
    void pageSaysWhichPartCouldNotBeFetched() {
        cluster.run("REGISTER lost", "REPLICAS lost 1", "PUT lost first");
        for (int i = 0; i < 4; i++) {
            cluster.run("ROLL lost", "PUT lost later");
        }
        cluster.run(
                "REGISTER x-single",
                "REPLICAS x-single 1",
                "PUT x-single old",
                "ROLL x-single",
                "PUT x-single new",
                "UNDRAIN",
                "REGISTER x-steady",
                "PUT x-steady one");
        int stopped = new JsonObject(cluster.ask("STATE x-single")).getInteger("leader_node");
        cluster.nodes.stopAtOnce(stopped);

        open("/topics?q=x-");

        page.awaitText(
                "#view",
                "This page is incomplete.",
                "Cannot fetch the end of x-single",
                "node " + stopped + ", which is down",
                "x-single\t≥ 1",
                "x-steady\t1\t");
        page.awaitText("#health li", "Node " + stopped + " is not responding");
        page.pressEnterOn("#list a");
        page.awaitText("#entries-problems", "This page is incomplete.");
        page.awaitText("#figures", "1", "replica per segment", "missing replica");

        await().until(() -> cluster.ask("REMOVE " + stopped + " force").equals("OK"));
        await("the entries on both sides of a lost segment")
                .until(
                        () -> cluster.partialPage("entries?topic=lost"),
                        found ->
                                found.encode().contains("Skipped segment")
                                        && found.getJsonArray("entries").size() >= 2);
    }

    private static void photograph(String name) throws IOException {
        page.photograph(
                Files.createDirectories(Path.of("target", "console")).resolve(name + ".png"));
    }

    private static void open(String path) {
        page.go(cluster.origin() + path);
    }

    private static void choose(String selector, String value) {
        page.text(
                "(field => { field.value = '%s'; field.dispatchEvent(new Event('change')); })(document.querySelector('%s'))"
                        .formatted(value, selector));
    }
}
