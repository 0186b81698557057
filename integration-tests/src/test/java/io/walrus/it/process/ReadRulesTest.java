package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A node is killed while entries are consumed: what its shared cursors promised then holds. */
@Tag("faults")
class ReadRulesTest {

    private static final int ENTRIES = 60;
    private static final int CONSUMED = 25;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    @RegisterExtension private final NodesUnderTest nodes = new NodesUnderTest();

    private static void fill(NodeUnderTest node, String topic) throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            assertThat(wire.ask("REGISTER " + topic)).isEqualTo("OK");
            for (int i = 0; i < ENTRIES; i++) {
                assertThat(wire.ask("PUT " + topic + " " + i)).isEqualTo("OK");
            }
        }
    }

    private static int take(NodeUnderTest node, String topic) throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            String reply = wire.ask("GET " + topic);
            assertThat(reply).startsWith("OK ");
            return Integer.parseInt(reply.substring("OK ".length()));
        }
    }

    private static void consume(NodeUnderTest node, String topic) throws IOException {
        for (int i = 0; i < CONSUMED; i++) {
            assertThat(take(node, topic)).isEqualTo(i);
        }
    }

    /** Consumes the remaining entries, and returns the first of them. */
    private static int consumeTheRest(NodeUnderTest node, String topic) throws IOException {
        int first = take(node, topic);
        for (int i = first + 1; i < ENTRIES; i++) {
            assertThat(take(node, topic)).as("none is skipped").isEqualTo(i);
        }
        return first;
    }

    @Test
    void atMostOnceIsTheDefaultAndReturnsNothingTwice() throws IOException {
        NodeUnderTest node = nodes.start(dir);
        fill(node, "orders");
        consume(node, "orders");
        node.kill();

        assertThat(consumeTheRest(nodes.start(dir), "orders")).isEqualTo(CONSUMED);
    }

    @Test
    void atLeastOnceSkipsNothingWhileATopicKeepsItsOwnRule() throws IOException {
        NodeUnderTest node = nodes.start(dir, "--reads", "at-least-once");
        fill(node, "orders");
        try (var wire = new Wire(node.clientPort())) {
            assertThat(wire.ask("READS orders strictly-at-once")).isEqualTo("OK");
            assertThat(wire.ask("READS orders at-most-once")).isEqualTo("OK");
            assertThat(wire.ask("READS orders twice")).startsWith("ERR BAD_REQUEST ");
            assertThat(wire.ask("READS nothing as-node")).startsWith("ERR NO_TOPIC ");
            assertThat(wire.ask("STATE orders")).contains("\"reads\":\"strictly-at-once\"");
        }
        fill(node, "events");
        consume(node, "events");
        consume(node, "orders");
        node.kill();

        NodeUnderTest second = nodes.start(dir, "--reads", "at-least-once");
        assertThat(consumeTheRest(second, "events")).isBetween(0, CONSUMED);
        assertThat(consumeTheRest(second, "orders")).isEqualTo(CONSUMED);
        second.kill();
        NodeUnderTest third = nodes.start(dir);
        try (var wire = new Wire(third.clientPort())) {
            assertThat(wire.ask("STATE orders")).contains("\"reads\":\"strictly-at-once\"");
        }
    }
}
