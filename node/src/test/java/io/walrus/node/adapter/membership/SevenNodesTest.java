package io.walrus.node.adapter.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three real nodes in three zones grows to seven. */
@Tag("scale")
final class SevenNodesTest {
    private static final int TOPICS = 14;
    private static final int SEGMENTS = 4;
    private static final int SEGMENT_ENTRIES = 4;
    private static final int ENTRY_BYTES = 256 << 10;
    private static final long DATA_BYTES = (long) TOPICS * SEGMENTS * SEGMENT_ENTRIES * ENTRY_BYTES;
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final Vertx vertx = Vertx.vertx();
    private final List<WalrusNode> nodes = new ArrayList<>();
    @TempDir private Path dir;

    @AfterEach
    void stopNodes() {
        NodeFixture.await(
                Future.join(nodes.stream().map(NodeFixture::stopAtOnce).toList())
                        .eventually(vertx::close));
    }

    @Test
    void filesAndLeadershipSpreadToNewNodesAndEveryEntryStaysReadable() throws IOException {
        String founder = "127.0.0.1:" + RaftMetadata.freePort("127.0.0.1");
        growTo(3, founder);
        WalrusClient writer = nodes.get(0).client();
        for (int topic = 0; topic < TOPICS; topic++) {
            NodeFixture.await(writer.register("topic-" + topic));
            for (int entry = 0; entry < SEGMENTS * SEGMENT_ENTRIES; entry++) {
                NodeFixture.await(writer.append("topic-" + topic, payload(topic, entry)));
            }
        }
        await().atMost(PATIENCE).ignoreExceptions().until(() -> segmentBytes(1) >= DATA_BYTES);

        growTo(7, founder);

        // Every zone holds all data, and shares it among its two or three nodes.
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptions()
                .untilAsserted(
                        () -> {
                            for (int id = 1; id <= 7; id++) {
                                assertThat(segmentBytes(id))
                                        .as("files of node %d", id)
                                        .isBetween(DATA_BYTES / 5, DATA_BYTES * 2 / 3);
                            }
                            assertThat(cli("cluster health").succeeded().out())
                                    .endsWith(
                                            "Healthy: 7 of 7 nodes answer, 14 topics; all entries have their replicas.\n");
                            List<String> rows = cli("cluster nodes").rows();
                            assertThat(rows.get(0)).contains("ZONE LEADS STORED FREE");
                            assertThat(rows.subList(1, rows.size()))
                                    .hasSize(7)
                                    .allMatch(row -> row.matches(".* zone-[0-2] 2 [0-9.]+ MiB .*"));
                            assertThat(rows).filteredOn(row -> row.contains("learner")).hasSize(2);
                        });
        WalrusClient reader = nodes.get(6).client();
        for (int topic = 0; topic < TOPICS; topic++) {
            for (int entry = 0; entry < SEGMENTS * SEGMENT_ENTRIES; entry++) {
                assertThat(NodeFixture.await(reader.get("topic-" + topic)))
                        .contains(payload(topic, entry));
            }
        }
    }

    private void growTo(int size, String founder) {
        for (int next = nodes.size() + 1; next <= size; next++) {
            int id = next;
            NodeOptions options =
                    NodeOptions.DEFAULTS.with(
                            draft -> {
                                draft.nodeId = id;
                                draft.dataDir = dir.resolve("node" + id).toString();
                                draft.clientPort = 0;
                                draft.raftPort =
                                        id == 1
                                                ? Integer.parseInt(
                                                        founder.substring(founder.indexOf(':') + 1))
                                                : 0;
                                draft.join = id == 1 ? List.of() : List.of(founder);
                                draft.zone = "zone-" + id % 3;
                                draft.segmentEntriesMax = SEGMENT_ENTRIES;
                                draft.monitorMillis = 1_000;
                            });
            WalrusNode node = WalrusNode.create(vertx, options);
            nodes.add(node);
            NodeFixture.await(node.start());
        }
    }

    private CliResult cli(String line) {
        return CliResult.of("127.0.0.1:" + nodes.get(0).clientPort(), line, "");
    }

    private long segmentBytes(int id) throws IOException {
        try (Stream<Path> files =
                Files.walk(nodes.get(id - 1).options().directory().resolve("log/streams"))) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private static Buffer payload(int topic, int entry) {
        byte[] bytes = new byte[ENTRY_BYTES];
        new SplittableRandom(1_000L * topic + entry).nextBytes(bytes);
        return Buffer.buffer(bytes);
    }
}
