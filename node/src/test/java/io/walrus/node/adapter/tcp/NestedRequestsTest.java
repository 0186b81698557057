package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.testing.Effort;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Forwarded requests whose answers depend on further nodes. No timeout between the nodes expires
 * during a test, so requests that wait for each other fail it.
 */
@Tag("slow")
final class NestedRequestsTest {

    private static final int PARTITIONS = 12;
    private static final int ROUNDS = Effort.of(10, 30);

    @TempDir private static Path dir;
    private static ThreeNodes nodes;

    @BeforeAll
    static void startNodes() {
        nodes = ThreeNodes.start(dir, draft -> draft.rpcTimeoutMillis = 600_000);
    }

    @AfterAll
    static void stopNodes() {
        nodes.close();
    }

    @Test
    void nodesAskEachOtherAboutGroupsAtTheSameTime() {
        ok("PARTS orders " + PARTITIONS, "GROUPSET orders g 1 0 0 orders.dead");
        for (int i = 0; i < PARTITIONS; i++) {
            // Different numbers of rollovers separate the leaders from the coordinators.
            for (int segment = 0; segment < i % 3; segment++) {
                ok("PUT orders@" + i + " entry", "ROLL orders@" + i);
            }
        }

        onAllNodes(
                client -> {
                    for (int i = 0; i < ROUNDS * PARTITIONS; i++) {
                        int partition = i % PARTITIONS;
                        assertThat(client.ask("GROUP orders@" + partition + " g"))
                                .contains("\"waiting\":" + partition % 3 + ",");
                    }
                });
    }

    @Test
    void addedPartitionsInheritGroupsWhileAllNodesAskForThem() {
        List<String> groups = List.of("a", "b", "c");
        ok("REGISTER grows");
        groups.forEach(group -> ok("GROUPSET grows " + group + " 1 0 4 grows.dead"));
        ok("PARTS grows " + PARTITIONS);

        onAllNodes(
                client -> {
                    for (int i = PARTITIONS - 1; i > 0; i--) {
                        for (String group : groups) {
                            assertThat(client.ask("GROUP grows@" + i + " " + group))
                                    .contains("\"max_deliveries\":4,");
                        }
                    }
                });
    }

    private static void ok(String... requests) {
        try (RawClient client = nodes.connect(1)) {
            for (String request : requests) {
                assertThat(client.ask(request)).as(request).isEqualTo("OK");
            }
        }
    }

    private static void onAllNodes(Consumer<RawClient> work) {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            IntStream.rangeClosed(1, 3)
                    .mapToObj(id -> CompletableFuture.runAsync(() -> onNode(id, work), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        } finally {
            threads.shutdown();
        }
    }

    private static void onNode(int id, Consumer<RawClient> work) {
        try (RawClient client = nodes.connect(id)) {
            work.accept(client);
        }
    }
}
