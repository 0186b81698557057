package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.Codec;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.console.browser.Chromium;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console page in a real browser, if there is one: what a person would read. */
@Tag("slow")
class ConsolePageTest {

    @TempDir private Path dir;

    @Test
    void thePageShowsTheRotationAndPayloadsAreTextWhateverTheyPretendToBe() throws Exception {
        Chromium browser = Chromium.orSkip(dir, ConsolePageTest.class);
        try (NodeFixture node =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> {
                                    draft.httpPort = 0;
                                    draft.segmentEntriesMax = 2;
                                });
                RawClient client = node.connect()) {
            client.ask("REGISTER events");
            client.ask("PUT events <img src=x onerror=\"document.title='HACKED'\">");
            client.ask("PUT events <script>document.title='HACKED'</script>");
            client.ask("PUT events third");
            await().until(() -> client.ask("STATE events").contains("\"current_segment\":2"));
            String page = browser.render(origin(node) + "/?still&topic=events&segment=1&offset=0");
            assertThat(page).contains("The cluster is healthy.");
            assertThat(page)
                    .contains("<title>events · Walrus</title>")
                    .doesNotContain("<img src=\"x\"");
            assertThat(page).contains("&lt;img src=x onerror=").contains("&lt;script&gt;document");
            String segments = browser.render(origin(node) + "/segments?still");
            assertThat(segments)
                    .contains("2 segments, 3 entries")
                    .contains("events, segment 1: node 1, sealed, 2 entries")
                    .contains("events, segment 2: node 1, open, 1 entry,");
            assertThat(segments)
                    .contains("<small>on node 1</small>")
                    .containsPattern("events, segment 1: node 1, sealed,[^\"]*, on node 1\"");
            assertThat(browser.render(origin(node) + "/?still"))
                    .contains(
                            "All entries have their replicas.",
                            "node 1 sealed segment 1 at 2 entries; segment 2 is open",
                            "class=\"uplot");
            String before = browser.render(origin(node) + "/?still&event=1");
            assertThat(before)
                    .contains("events, segment 1: node 1, open")
                    .doesNotContain("events, segment 2: node 1");
        }
    }

    @Test
    void anEmptyNodeSaysWhatToDo() throws Exception {
        Chromium browser = Chromium.orSkip(dir, ConsolePageTest.class);
        try (NodeFixture node =
                NodeFixture.start(dir.resolve("node"), draft -> draft.httpPort = 0)) {
            String page = browser.render(origin(node) + "/topics?still");
            assertThat(page)
                    .contains("No topics yet. Create one:")
                    .contains("walrus topic create events");
        }
    }

    @Test
    void overviewLeadsWithTheGroupThatIsFurthestBehind() throws Exception {
        Chromium browser = Chromium.orSkip(dir, ConsolePageTest.class);
        try (NodeFixture node =
                NodeFixture.start(dir.resolve("node"), draft -> draft.httpPort = 0)) {
            WalrusClient client = node.node().client();
            for (String name : List.of("idle", "orders")) {
                var topic = client.topic(name, Codec.string(), Codec.string());
                topic.create().await();
                topic.group(name + "-workers").create(new TopicGroupOptions()).await();
            }
            client.put("orders", Buffer.buffer("tea")).await();

            assertThat(browser.render(origin(node) + "/?still"))
                    .containsSubsequence(
                            ">Backlog<",
                            ">orders-workers<",
                            ">idle-workers<",
                            ">Nodes<",
                            "Feature level");
        }
    }

    private static String origin(NodeFixture node) {
        return "http://127.0.0.1:" + node.node().httpPort();
    }
}
