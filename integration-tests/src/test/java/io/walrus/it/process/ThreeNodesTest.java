package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three processes, started one after the other with the flags that scripts use: one of them is
 * killed while it has the only replica of a topic.
 */
@Tag("faults")
class ThreeNodesTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Map<String, String> SMALL_SEGMENTS =
            NodesUnderTest.smallSegments(10, 20_000);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    @RegisterExtension private final NodesUnderTest processes = new NodesUnderTest();

    private final List<NodeUnderTest> nodes = new ArrayList<>();

    @BeforeEach
    void startThree() {
        for (int id = 1; id <= 3; id++) {
            nodes.add(start(id));
            if (id == 1) {
                // The others join it.
                nodes.get(0).awaitReady();
            }
        }
        nodes.forEach(NodeUnderTest::awaitReady);
        nodes.forEach(node -> await().atMost(PATIENCE).until(() -> seesAllThree(node)));
    }

    private NodeUnderTest start(int id) {
        var flags = new ArrayList<>(List.of("--node-id", Integer.toString(id)));
        flags.add("--log-file");
        flags.add(dir.resolve("node" + id + ".log").toString());
        if (id > 1) {
            flags.add("--join");
            flags.add("127.0.0.1:" + nodes.get(0).raftPort());
        }
        return processes.startWithoutWaiting(
                dir.resolve("data" + id), SMALL_SEGMENTS, flags.toArray(String[]::new));
    }

    private static boolean seesAllThree(NodeUnderTest node) throws IOException {
        JsonNode metrics = JSON.readTree(ask(node, "METRICS"));
        return metrics.get("current_leader").asInt() > 0
                && metrics.get("membership_config").get("membership").get("configs").get(0).size()
                        == 3
                && metrics.get("replication").size() == 3;
    }

    private static String ask(NodeUnderTest node, String request) throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            return wire.ask(request);
        }
    }

    private static void putAll(NodeUnderTest node, String topic, int from, int to)
            throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            for (int i = from; i < to; i++) {
                wire.send("PUT " + topic + " " + i);
            }
            for (int i = from; i < to; i++) {
                assertThat(wire.receive()).isEqualTo("OK");
            }
        }
    }

    private static void getAll(NodeUnderTest node, String topic, int from, int to)
            throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            for (int i = from; i < to; i++) {
                assertThat(wire.ask("GET " + topic)).isEqualTo("OK " + i);
            }
        }
    }

    private NodeUnderTest restartedQuietly(int id) {
        return processes.startWithoutWaiting(
                dir.resolve("data" + id), SMALL_SEGMENTS, "--node-id", Integer.toString(id));
    }

    @Test
    void topicWithOneReplicaTakesWritesAgainAndWaitsForItsEntries() throws IOException {
        assertThat(ask(nodes.get(0), "FACTOR 1")).isEqualTo("OK");
        int leader = killTheLeader();
        NodeUnderTest other = nodes.get(leader % 3);

        JsonNode state = JSON.readTree(ask(other, "STATE events"));
        assertThat(state.get("segment_states").get("1").asText()).isEqualTo("sealing");
        assertThat(state.get("sealing_segments").get("1").asInt()).isEqualTo(leader);
        assertThat(ask(other, "GET events"))
                .startsWith("ERR NO_LEADER")
                .contains("waiting for its leader, node " + leader + ",");

        nodes.set(leader - 1, restartedQuietly(leader));
        nodes.get(leader - 1).awaitReady();
        awaitSealedWithFive(other);
        getAll(other, "events", 2, 6);
        assertThat(ask(other, "GET events")).isEqualTo("EMPTY");
    }

    /** After five entries, of which two were taken; the sixth is put when another node leads. */
    private int killTheLeader() throws IOException {
        ask(nodes.get(0), "REGISTER events");
        putAll(nodes.get(0), "events", 0, 5);
        int leader = JSON.readTree(ask(nodes.get(0), "STATE events")).get("leader_node").asInt();
        NodeUnderTest other = nodes.get(leader % 3);
        await().atMost(PATIENCE).until(() -> ask(other, "STATE events").startsWith("{"));
        getAll(other, "events", 0, 2);

        nodes.get(leader - 1).kill();
        await().atMost(PATIENCE).until(() -> ask(other, "PUT events 5").equals("OK"));
        return leader;
    }

    private static void awaitSealedWithFive(NodeUnderTest node) throws IOException {
        await().atMost(PATIENCE)
                .until(() -> ask(node, "STATE events").contains("\"sealed_segments\":{\"1\":5"));
        assertThat(JSON.readTree(ask(node, "STATE events")).get("sealing_segments")).isEmpty();
    }
}
