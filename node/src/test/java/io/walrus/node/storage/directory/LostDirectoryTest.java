package io.walrus.node.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.vertx.core.Future;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node whose data directory is gone: it is a new store under an old number. What only it had is
 * lost.
 */
@Tag("slow")
class LostDirectoryTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir private Path dir;

    private static JsonNode state(RawClient client, String topic) throws IOException {
        return JSON.readTree(client.ask("STATE " + topic));
    }

    /** A topic whose first segment, with three entries, is led by that node. */
    private static void topicLedBy(RawClient client, String topic, int node) throws IOException {
        client.ask("REGISTER " + topic);
        // A node that has just restarted gets no partitions for half a minute.
        await().atMost(Duration.ofMinutes(2))
                .pollInSameThread()
                .until(() -> isLedOrRolled(client, topic, node));
        for (int i = 0; i < 3; i++) {
            assertThat(client.ask("PUT " + topic + " " + i)).isEqualTo("OK");
        }
    }

    private static boolean isLedOrRolled(RawClient client, String topic, int node)
            throws IOException {
        boolean isLed = state(client, topic).get("leader_node").asInt() == node;
        if (!isLed) {
            client.ask("PUT " + topic + " filler");
            client.ask("ROLL " + topic);
        }
        return isLed;
    }

    @Test
    void entriesOfALostDirectoryAreAnsweredAsGone() throws IOException {
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.replicas = 1);
                RawClient one = three.connect(1)) {
            topicLedBy(one, "sealed", 2);
            int sealed = state(one, "sealed").get("current_segment").asInt();
            one.ask("ROLL sealed");
            topicLedBy(one, "open", 2);
            int open = state(one, "open").get("current_segment").asInt();

            three.wipe(2);
            three.startAgain(2);

            try (RawClient wiped = three.connect(2)) {
                for (RawClient client : new RawClient[] {one, wiped}) {
                    assertThat(client.ask("FETCH sealed " + sealed + " 0"))
                            .startsWith("ERR GONE ")
                            .contains("node 2");
                    assertThat(client.ask("READ sealed " + sealed + " 0 100"))
                            .startsWith("ERR GONE ");
                    assertThat(client.ask("FETCH open " + open + " 0")).startsWith("ERR GONE ");
                    JsonNode missing = state(client, "sealed").get("missing_segments");
                    assertThat(missing).extracting(JsonNode::asInt).contains(sealed);
                    assertThat(client.ask("PUT open again")).isEqualTo("OK");
                    assertThat(client.ask("PUT sealed again")).isEqualTo("OK");
                }
                await().until(() -> state(wiped, "open").get("missing_segments").size() > 0);
                await().until(() -> wiped.ask("GET open").startsWith("ERR GONE "));
                topicLedBy(wiped, "fresh", 2);
                assertThat(wiped.ask("GET fresh")).startsWith("OK ");
            }
        }
    }

    @Test
    void sharedCursorSkipsLostEntries() throws IOException {
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.replicas = 1);
                RawClient one = three.connect(1)) {
            topicLedBy(one, "sealed", 2);
            await().until(() -> one.ask("GET sealed").equals("OK 0"));
            one.ask("ROLL sealed");
            topicLedBy(one, "open", 2);

            three.wipe(2);
            three.startAgain(2);

            try (RawClient wiped = three.connect(2)) {
                for (String topic : List.of("sealed", "open")) {
                    int lost = state(one, topic).get("missing_segments").get(0).asInt();
                    assertThat(one.ask("PUT " + topic + " a")).isEqualTo("OK");
                    assertThat(one.ask("PUT " + topic + " b")).isEqualTo("OK");
                    await().until(() -> one.ask("GET " + topic).startsWith("ERR GONE "));
                    assertThat(one.ask("GET " + topic)).contains("SKIP " + topic + " 0 0");

                    assertThat(one.ask("SKIP " + topic + " " + lost + " 0"))
                            .startsWith("ERR CURSOR_BACK ");
                    assertThat(one.ask("SKIP " + topic + " 99 0")).startsWith("ERR BAD_REQUEST ");
                    assertThat(wiped.ask("SKIP " + topic + " 0 0"))
                            .isEqualTo("OK " + (lost + 1) + " 0");
                    assertThat(one.ask("GET " + topic)).isEqualTo("OK a");
                    assertThat(one.ask("ROLL " + topic)).isEqualTo("OK");
                    assertThat(wiped.ask("GET " + topic)).isEqualTo("OK b");
                    assertThat(one.ask("GET " + topic)).isEqualTo("EMPTY");
                }
            }
        }
    }

    @Test
    void nodeWithALostDirectoryJoinsInsteadOfFoundingACluster() {
        try (ThreeNodes three = ThreeNodes.start(dir)) {
            three.stop(3);
            three.stop(2);
            three.stop(1);
            three.wipe(3);
            Future<WalrusNode> alone = three.startAgainQuietly(3);
            Future<WalrusNode> first = three.startAgainQuietly(1);
            Future<WalrusNode> second = three.startAgainQuietly(2);
            NodeFixture.await(Future.all(alone, first, second));
            try (RawClient one = three.connect(1);
                    RawClient back = three.connect(3)) {
                assertThat(one.ask("REGISTER events")).isEqualTo("OK");
                assertThat(back.ask("PUT events a")).isEqualTo("OK");
            }
        }
    }
}
