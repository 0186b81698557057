package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.Codec;
import io.walrus.client.KeyHistory;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.KeyPage;
import io.walrus.node.NodeFixture;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A load that waits for the disk does not keep a client's next load from starting. */
final class OverlappingLoadsTest {
    private static final List<String> KEYS = List.of("ada", "bob", "eve");

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loadsThatArriveOneByOneRunTogether(boolean isEmbedded, @TempDir Path dir) {
        Vertx vertx = Vertx.vertx();
        var diskAnswers = new CompletableFuture<Void>();
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.storageWorkers = 1)) {
            TypedTopic<String, String> events =
                    (isEmbedded ? node.node().client() : connect(vertx, node))
                            .topic("events", Codec.string(), Codec.string());
            fillUntilReadsNeedAWorker(events);
            NodeFixture.storeOf(node.node()).offload(diskAnswers::join);
            MemoryBudget replies = NodeFixture.memoryOf(node.node()).budget(NodeMemory.Use.REPLIES);

            var loads = new ArrayList<Future<KeyHistory<TypedEntry<String, String>>>>();
            try {
                for (String key : KEYS) {
                    loads.add(events.readKey(key));
                    long reserved = (long) loads.size() * KeyPage.SCANNED_BYTES_MAX;
                    await().until(() -> replies.usedBytes() >= reserved);
                }
            } finally {
                diskAnswers.complete(null);
            }
            assertThat(loads)
                    .map(load -> NodeFixture.await(load).entries().get(0).key())
                    .isEqualTo(KEYS);
        } finally {
            NodeFixture.await(vertx.close());
        }
    }

    private static void fillUntilReadsNeedAWorker(TypedTopic<String, String> events) {
        NodeFixture.await(events.create());
        for (String key : KEYS) {
            NodeFixture.await(events.append(key, "x".repeat(200_000)));
        }
    }

    private static WalrusClient connect(Vertx vertx, NodeFixture node) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions().setAddresses("127.0.0.1:" + node.node().clientPort()));
    }
}
