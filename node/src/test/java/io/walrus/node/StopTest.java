package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A stop stores the cursors, and reports its end even if Vert.x was closed as its last step. */
@Tag("slow")
class StopTest {

    @TempDir private Path dir;

    static Stream<Arguments> stops() {
        return Stream.of(
                Arguments.of("stop", (Function<WalrusNode, Future<Void>>) WalrusNode::stop),
                Arguments.of(
                        "stopAtOnce", (Function<WalrusNode, Future<Void>>) WalrusNode::stopAtOnce));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("stops")
    void theEndOfANodeIsTold(String name, Function<WalrusNode, Future<Void>> stop) {
        Vertx vertx = Vertx.vertx();
        WalrusNode node = WalrusNode.create(vertx, options(dir));
        NodeFixture.await(node.start());
        NodeFixture.await(stop.apply(node).eventually(vertx::close));
    }

    @Test
    void plannedStopOfTheOnlyNodeRepeatsNoEntry() {
        for (int entry = 0; entry < 4; entry++) {
            try (NodeFixture node = NodeFixture.start(dir);
                    RawClient client = node.connect()) {
                client.ask("REGISTER t");
                assertThat(client.ask("READS t at-least-once")).isEqualTo("OK");
                assertThat(client.ask("PUT t " + entry)).isEqualTo("OK");
                assertThat(client.ask("GET t")).isEqualTo("OK " + entry);
            }
        }
    }

    @Test
    void plannedStopRepeatsNoEntryOfAReaderThatKeepsReading() {
        int next = 0;
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            client.ask("REGISTER t");
            assertThat(client.ask("READS t at-least-once")).isEqualTo("OK");
            List<Buffer> entries =
                    IntStream.range(0, 900).mapToObj(entry -> Buffer.buffer("" + entry)).toList();
            NodeFixture.await(node.node().client().appendBatch("t", entries));
            Future<Void> stopped = node.node().stop();
            try {
                while (client.ask("GET t").equals("OK " + next)) {
                    next++;
                }
            } catch (UncheckedIOException closed) {
                // The node has closed its port.
            }
            NodeFixture.await(stopped);
        }
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            client.ask("PUT t 900");
            assertThat(client.ask("GET t")).isEqualTo("OK " + next);
        }
    }

    @Test
    void plannedStopOfALocalClusterRepeatsNoEntry() throws IOException {
        Vertx vertx = Vertx.vertx();
        try {
            for (int entry = 0; entry < 3; entry++) {
                LocalCluster cluster = LocalCluster.create(vertx, dir, 3, 0, draft -> {});
                NodeFixture.await(cluster.start());
                try (RawClient client = RawClient.connect(cluster.nodes().get(0).clientPort())) {
                    client.ask("REGISTER t");
                    assertThat(client.ask("READS t at-least-once")).isEqualTo("OK");
                    assertThat(client.ask("PUT t " + entry)).isEqualTo("OK");
                    assertThat(client.ask("GET t")).isEqualTo("OK " + entry);
                } finally {
                    NodeFixture.await(cluster.stop());
                }
            }
        } finally {
            NodeFixture.await(vertx.close());
        }
    }

    @Test
    void theEndOfAllNodesOfAClusterIsTold() throws IOException {
        Vertx vertx = Vertx.vertx();
        LocalCluster cluster = LocalCluster.create(vertx, dir, 3, 0, draft -> {});
        NodeFixture.await(cluster.start());
        NodeFixture.await(cluster.stop().eventually(vertx::close));
    }

    @Test
    void theEndOfANodeThatCannotStartIsTold() {
        Vertx vertx = Vertx.vertx();
        try (NodeFixture holder = NodeFixture.start(dir)) {
            Future<Object> failed =
                    WalrusNode.create(vertx, holder.node().options())
                            .start()
                            .transform(
                                    started ->
                                            started.failed()
                                                    ? vertx.close().map(closed -> null)
                                                    : Future.failedFuture(
                                                            "the directory is taken"));
            NodeFixture.await(failed);
        }
    }

    private static NodeOptions options(Path dir) {
        return NodeOptions.DEFAULTS.with(
                draft -> {
                    draft.dataDir = dir.toString();
                    draft.clientPort = 0;
                    draft.raftPort = 0;
                });
    }
}
