package io.walrus.node.observe.metrics;

import static io.walrus.node.NodeFixture.httpGet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonArray;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The HTTP port reports the counts of a group. */
@Tag("slow")
class GroupMetricsTest {

    private static final int LONG = 600_000;

    @Test
    void metricsAndApiReportEachCount(@TempDir Path dir) throws IOException {
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.httpPort = 0);
                RawClient wire = node.connect()) {
            wire.ask("REGISTER t");
            wire.ask("GROUPSET t g 1 0 2 dead");
            for (int i = 0; i < 13; i++) {
                wire.ask("PUT t " + i);
            }
            TopicGroup group = node.node().client().group("t", "g");
            NodeFixture.await(group.giveBack(take(group, 3, LONG), 0, ""));
            NodeFixture.await(group.giveBack(take(group, 5, LONG).subList(0, 1), 0, ""));
            take(group, 3, 1);

            var counts =
                    Map.of(
                            "deadLetters",
                            1,
                            "redelivered",
                            2,
                            "overdue",
                            3,
                            "taken",
                            4,
                            "waiting",
                            5,
                            "missed",
                            0);
            await().untilAsserted(() -> assertThat(report(node)).containsAllEntriesOf(counts));
            int beforeMillis = (int) report(node).get("oldestMillis");
            String page = httpGet(node.node(), "/metrics");
            int afterMillis = (int) report(node).get("oldestMillis");
            assertThat(List.of("dead_letters", "redelivered", "overdue", "taken", "waiting"))
                    .map(name -> gauge(page, name))
                    .containsExactly(1.0, 2.0, 3.0, 4.0, 5.0);
            assertThat(gauge(page, "oldest_age_seconds"))
                    .isPositive()
                    .isBetween(beforeMillis / 1e3, afterMillis / 1e3);
        }
    }

    private static List<TakenEntry> take(TopicGroup group, int count, int holdMillis) {
        return NodeFixture.await(
                group.take(new TakeOptions().setEntriesMax(count).setHoldMillis(holdMillis)));
    }

    private static Map<String, Object> report(NodeFixture node) throws IOException {
        var row = new JsonArray(httpGet(node.node(), "/api/v1/groups")).getJsonObject(0).getMap();
        assertThat(String.join(" ", row.keySet()))
                .isEqualTo(
                        "topic group waiting blocked delayed taken overdue redelivered deadLetters missed oldestMillis segment offset maxDeliveries deadLetterTopic byKey lastTakeMillis lastAckMillis");
        return row;
    }

    private static double gauge(String page, String name) {
        String line =
                page.lines()
                        .filter(one -> one.startsWith("walrus_group_" + name + "{"))
                        .findAny()
                        .orElseThrow();
        assertThat(line).contains("group=\"g\"", "topic=\"t\"");
        return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }
}
