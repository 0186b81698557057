package io.walrus.it.process;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.WalrusNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** An embedded node forms a cluster with two processes, one of which is killed. */
@Tag("faults")
final class EmbeddedFailoverTest {

    private static final int PARTITIONS = 6;
    private static final int ENTRIES = 50;

    @RegisterExtension final NodesUnderTest processes = new NodesUnderTest();

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void appendsInFlightToAKilledLeaderAreStoredOnceAndInOrder(@TempDir Path dir) throws Exception {
        String seed = "127.0.0.1:" + processes.start(dir.resolve("1")).raftPort();
        NodeUnderTest victim = processes.start(dir.resolve("2"), "--node-id", "2", "--join", seed);
        WalrusClient client =
                embed(dir.resolve("3"), seed)
                        .client(new WalrusClientOptions().setRequestTimeoutMillis(120_000));
        await().atMost(2, MINUTES).until(() -> client.metricsReport().await().voters().size() == 3);
        client.setPartitions("t", PARTITIONS).await();
        List<String> partitions = IntStream.range(0, PARTITIONS).mapToObj(n -> "t@" + n).toList();
        List<Buffer> numbers =
                IntStream.range(0, ENTRIES).mapToObj(n -> Buffer.buffer("" + n)).toList();
        partitions.forEach(partition -> client.append(partition, numbers.get(0)).await());
        await().atMost(2, MINUTES).until(() -> client.healthReport().await().reasons().isEmpty());

        // A stopped process accepts requests, but never replies.
        assertThat(new ProcessBuilder("kill", "-STOP", "" + victim.pid()).start().waitFor())
                .isZero();
        var appends = new ArrayList<Future<Place>>();
        for (Buffer number : numbers.subList(1, ENTRIES)) {
            partitions.forEach(partition -> appends.add(client.append(partition, number)));
        }
        Future.any(appends).await();
        victim.kill();
        Future.all(appends).await();

        var toEnd = new TopicReaderOptions().setEndingAtEnd(true);
        for (String partition : partitions) {
            assertThat(client.reader(partition, toEnd).blockingStream().map(Entry::payload))
                    .containsExactlyElementsOf(numbers);
        }
    }

    private WalrusNode embed(Path dir, String seed) {
        var config =
                new JsonObject()
                        .put("nodeId", 3)
                        .put("dataDir", dir.toString())
                        .put("clientPort", 0)
                        .put("raftPort", 0)
                        .put("join", seed);
        vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(config)).await();
        return WalrusNode.deployed(vertx, 3).orElseThrow();
    }
}
