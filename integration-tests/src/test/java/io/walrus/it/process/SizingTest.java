package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A real node with the segments and the heap of the example in the sizing guide. */
@Tag("scale")
final class SizingTest {
    /** With more, merging would begin. */
    private static final int SEALED_SEGMENTS = 40;

    private static final int SEGMENTS = 50_000;
    private static final long HEAP_MIB = 1_120;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path dir;

    @RegisterExtension final NodesUnderTest nodes = new NodesUnderTest();

    @Test
    void nodeAndSegmentsFitBesideAllMemoryLimits() throws IOException {
        NodeUnderTest node =
                nodes.start(
                        dir.resolve("data"),
                        Map.of("JDK_JAVA_OPTIONS", "-Xmx" + HEAP_MIB + "m"),
                        "--fsync",
                        "none");
        Vertx vertx = Vertx.vertx();
        try {
            fill(
                    WalrusClient.create(
                            vertx,
                            new WalrusClientOptions()
                                    .setAddresses("127.0.0.1:" + node.clientPort())));
        } finally {
            vertx.close().await();
        }

        long liveBytes = new NodeProbe(node.pid(), -1).liveHeapBytes(dir.resolve("heap.txt"));
        assertThat(liveBytes >> 20)
                .as("MiB, against the 15% that MemoryPlan leaves")
                .isBetween(25L, HEAP_MIB * 15 / 100);
    }

    private static void fill(WalrusClient client) {
        int partitions = SEGMENTS / SEALED_SEGMENTS;
        client.setPartitions("events", partitions).await();
        for (int segment = 1; segment <= SEALED_SEGMENTS; segment++) {
            Future.all(
                            IntStream.range(0, partitions)
                                    .mapToObj(
                                            index ->
                                                    client.send(
                                                            new Command.Put(
                                                                    "events@" + index,
                                                                    Buffer.buffer("event"))))
                                    .toList())
                    .await();
            assertThat(client.send(new Command.Roll("events")).await())
                    .isNotInstanceOf(Reply.Err.class);
        }
        assertThat(client.offsets("events@7").await().end()).isEqualTo(SEALED_SEGMENTS);
    }
}
