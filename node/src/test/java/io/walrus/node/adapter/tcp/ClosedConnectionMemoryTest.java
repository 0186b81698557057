package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class ClosedConnectionMemoryTest {

    private static final int ENTRY_BYTES = 1_000;

    @TempDir private Path dir;

    @Test
    void appendInFlightKeepsItsMemoryWhenTheRequestBehindItIsDropped() {
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.rpcTimeoutMillis = 60_000)) {
            three.stopAtOnce(2);
            three.stopAtOnce(3);
            WalrusNode node = three.node(1);
            try (RawClient client = three.connect(1)) {
                // One socket read has both requests, and the topic cannot be created.
                client.sendBytes(RawClient.frames("PUT t " + "x".repeat(ENTRY_BYTES), "STATE t"));
                await().until(() -> usedBytes(node) > ENTRY_BYTES);
            }
            await().until(() -> node.connections() == 0);

            assertThat(usedBytes(node)).isGreaterThan(ENTRY_BYTES);
        }
    }

    private static long usedBytes(WalrusNode node) {
        return NodeFixture.memoryOf(node).usedBytes().values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }
}
