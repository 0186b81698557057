package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What the workers of a group have still to do is not removed, and the group's own state neither.
 */
@Tag("slow")
final class GroupRetentionTest {

    @TempDir private Path dir;

    private NodeFixture start() {
        return NodeFixture.start(dir, draft -> draft.monitorMillis = 50);
    }

    private static JsonObject state(RawClient client, String topic) {
        return new JsonObject(client.ask("STATE " + topic));
    }

    private static void put(RawClient client, String... payloads) {
        for (String payload : payloads) {
            assertThat(client.ask("PUT orders " + payload)).isEqualTo("OK");
            assertThat(client.ask("ROLL orders")).isEqualTo("OK");
        }
    }

    private static String take(RawClient client) {
        return client.ask("TAKE orders billing 1 1000 600000 0");
    }

    @Test
    void whatAGroupHasNotDoneIsUnread() {
        try (NodeFixture node = start();
                RawClient client = node.connect()) {
            client.ask("REGISTER orders");
            assertThat(client.ask("GROUPSET orders billing 1 0 0 dead")).isEqualTo("OK");
            put(client, "a", "b", "c");
            assertThat(take(client)).endsWith("a");
            assertThat(take(client)).endsWith("b");
            assertThat(client.ask("KEEP orders entries=1,unread")).isEqualTo("OK");
            var excess = new JsonObject(client.ask("EXCESS orders entries=1,unread"));
            assertThat(excess.getInteger("segments")).isZero();

            var done =
                    new GroupCommand.Acknowledge(
                            "orders", "billing", List.of(new Receipt(1, 0, 1)));
            assertThat(NodeFixture.await(node.node().client().send(done))).isEqualTo(Reply.ok());

            await().until(() -> state(client, "orders").getInteger("first_segment") == 2);
            excess = new JsonObject(client.ask("EXCESS orders entries=1,unread"));
            assertThat(excess.getInteger("segments")).isZero();
        }
    }

    /** A restarted node leads a new segment, which begins with the state of the one before. */
    @Test
    void stateOfAGroupBeginsAnewAndIsUnderNoRule() {
        String own = "";
        for (int boot = 1; boot <= 4; boot++) {
            try (NodeFixture node = start();
                    RawClient client = node.connect()) {
                if (boot == 1) {
                    client.ask("REGISTER orders");
                    client.ask("GROUPSET orders billing 1 0 0 dead");
                    put(client, "a", "b", "c", "d");
                    assertThat(client.ask("KEEPALL entries=1000")).isEqualTo("OK");
                    own = "__group." + state(client, "orders").getLong("topic_id") + ".billing";
                }
                String next = Character.toString('a' + boot - 1);
                await().untilAsserted(() -> assertThat(take(client)).endsWith(next));
                String topic = own;
                int last = state(client, topic).getInteger("current_segment");
                assertThat(last).isGreaterThanOrEqualTo(boot);
                await().until(() -> state(client, topic).getInteger("first_segment") >= last - 1);
            }
        }
    }

    @Test
    void groupCountsTheEntriesThatRetentionRemovedBeforeItTookThem() {
        try (NodeFixture node = start();
                RawClient client = node.connect()) {
            client.ask("REGISTER orders");
            client.ask("GROUPSET orders billing 1 0 0 dead");
            put(client, "a", "b", "c", "d");
            assertThat(take(client)).endsWith("a");
            client.ask("KEEP orders entries=1");
            await().until(() -> state(client, "orders").getInteger("first_segment") == 4);

            assertThat(client.ask("GROUP orders billing")).contains("\"missed\":2,");
            assertThat(take(client)).endsWith("d");
            assertThat(client.ask("GROUP orders billing")).contains("\"missed\":2,");
            client.ask("GROUPSET orders later 1 0 0 dead");
            assertThat(client.ask("GROUP orders later")).contains("\"missed\":0,");
        }
    }

    @Test
    void groupMakesProgressWhenItsStateFillsASegment() {
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 1);
                RawClient client = node.connect()) {
            assertThat(client.ask("REGISTER jobs")).isEqualTo("OK");
            assertThat(client.ask("PUT jobs a")).isEqualTo("OK");
            assertThat(client.ask("GROUPSET jobs workers 1 0 1 dead")).isEqualTo("OK");

            assertThat(client.ask("TAKE jobs workers 1 1000 100 10000")).startsWith("OK");

            await().until(() -> client.ask("GROUP jobs workers").contains("\"dead_letters\":1"));
        }
    }
}
