package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stop stores the cursors, and reports its end even if Vert.x was closed as its last step. */
@Tag("slow")
class StopTest {

    private static final int ENTRIES = 2_000;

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

    @ParameterizedTest
    @ValueSource(strings = {"at-least-once", "at-most-once"})
    void plannedStopNeitherSkipsNorRepeatsForAReaderThatKeepsReading(String reads) {
        int next;
        try (NodeFixture node = NodeFixture.start(dir)) {
            next = readDuringStop(node.node(), reads);
        }
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            client.ask("PUT t " + ENTRIES);
            assertThat(client.ask("GET t")).isEqualTo("OK " + next);
        }
    }

    /** At least one of the two nodes forwards the reads. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void readerOfAStoppingNodeContinuesAtAnother(int stopping) throws IOException {
        Vertx vertx = Vertx.vertx();
        LocalCluster cluster = LocalCluster.create(vertx, dir, 3, 0, draft -> {});
        try {
            NodeFixture.await(cluster.start());
            int next = readDuringStop(cluster.nodes().get(stopping), "at-most-once");
            try (RawClient client = RawClient.connect(cluster.nodes().get(2).clientPort())) {
                client.ask("PUT t " + ENTRIES);
                assertThat(client.ask("GET t")).isEqualTo("OK " + next);
            }
        } finally {
            NodeFixture.await(cluster.stop().eventually(vertx::close));
        }
    }

    @Test
    void consumerThatDoesNotReadItsRepliesCannotPreventAStop() {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            client.ask("REGISTER t");
            for (int entry = 0; entry < 32; entry++) {
                assertThat(client.ask("PUT t " + "x".repeat(1_000_000))).isEqualTo("OK");
            }
            String[] reads = Collections.nCopies(32, "GET t").toArray(String[]::new);
            assertThat(client.sendBytes(RawClient.frames(reads)).receive()).startsWith("OK x");

            NodeFixture.await(node.node().stop());
        }
    }

    @Test
    void appendOfItsOwnClientThatLacksAQuorumCannotPreventAStop() {
        try (ThreeNodes nodes = ThreeNodes.start(dir, draft -> draft.rpcTimeoutMillis = 1_000)) {
            NodeFixture.await(nodes.node(1).client().register("t"));
            int leader = nodes.node(1).view().topic("t").orElseThrow().lastSegment().leaderNode();
            WalrusClient client = nodes.node(leader).client();
            NodeFixture.await(client.append("t", Buffer.buffer("first")));
            Promise<Void> appending = Promise.promise();
            appendUntilFailure(client, appending);
            List<Future<Void>> others =
                    IntStream.rangeClosed(1, 3)
                            .filter(id -> id != leader)
                            .mapToObj(id -> nodes.node(id).stopAtOnce())
                            .toList();
            NodeFixture.await(Future.all(others));

            nodes.stop(leader);

            assertThat(appending.future().toCompletionStage())
                    .failsWithin(Duration.ofSeconds(30))
                    .withThrowableThat()
                    .withCauseInstanceOf(WalrusClientException.class);
        }
    }

    private static void appendUntilFailure(WalrusClient client, Promise<Void> ended) {
        client.append("t", Buffer.buffer("next"))
                .onComplete(stored -> appendUntilFailure(client, ended), ended::fail);
    }

    /** Returns how many entries of a new topic a reader has received before the node stopped. */
    private static int readDuringStop(WalrusNode node, String reads) {
        return readDuringStop(node, reads, node::stop);
    }

    private static int readDuringStop(WalrusNode node, String reads, Supplier<Future<Void>> stop) {
        int count = 0;
        try (RawClient client = RawClient.connect(node.clientPort())) {
            client.ask("REGISTER t");
            assertThat(client.ask("READS t " + reads)).isEqualTo("OK");
            List<Buffer> entries =
                    IntStream.range(0, ENTRIES).mapToObj(one -> Buffer.buffer("" + one)).toList();
            NodeFixture.await(node.client().appendBatch("t", entries));
            Future<Void> stopped = stop.get();
            try {
                while (client.ask("GET t").equals("OK " + count)) {
                    count++;
                }
            } catch (UncheckedIOException closed) {
                // The node has closed its port.
            }
            NodeFixture.await(stopped);
        }
        return count;
    }

    @ParameterizedTest
    @ValueSource(strings = {"at-least-once", "at-most-once"})
    void stopOfAWholeClusterNeitherSkipsNorRepeatsForAReaderThatKeepsReading(String reads)
            throws IOException {
        Vertx vertx = Vertx.vertx();
        try {
            LocalCluster first = LocalCluster.create(vertx, dir, 3, 0, draft -> {});
            NodeFixture.await(first.start());
            int next = readDuringStop(first.nodes().get(0), reads, first::stop);

            LocalCluster second = LocalCluster.create(vertx, dir, 3, 0, draft -> {});
            NodeFixture.await(second.start());
            try (RawClient client = RawClient.connect(second.nodes().get(0).clientPort())) {
                client.ask("PUT t " + ENTRIES);
                assertThat(client.ask("GET t")).isEqualTo("OK " + next);
            } finally {
                NodeFixture.await(second.stop());
            }
        } finally {
            NodeFixture.await(vertx.close());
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
