package io.walrus.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.it.process.LoadedJar;
import io.walrus.it.process.WalrusJar;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A leader that is paused for longer than its lease, and continues without a restart. */
@Tag("faults")
class PausedLeaderTest {

    private static final Duration WAIT = Duration.ofMinutes(1);
    private static final int ENTRIES = 10;

    /** Half of it is longer than the test waits. */
    private static final int TIMEOUT_MILLIS = 3 * (int) WAIT.toMillis();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    /** The scenarios share a cluster, because starting it takes longer than any of them. */
    @Test
    void clusterContinuesWhileALeaderIsPausedAndAfterwards() throws Exception {
        try (var cluster = FaultyCluster.start(3, dir, Map.of("WALRUS_RPC_TIMEOUT_MS", "2000"))) {
            checkEntriesAreReadFromOtherReplicas(cluster, "apples");
            checkClientKeepsWriting(cluster, "pears");
            checkOnlyReplicaIsSealedWithoutARestart(cluster, "plums");
            cluster.passed();
        }
    }

    private static void checkEntriesAreReadFromOtherReplicas(FaultyCluster cluster, String topic)
            throws IOException {
        int leader = pauseTheLeader(cluster, topic);
        int other = otherThan(leader);
        await().atMost(WAIT).until(() -> cluster.ask(other, "GET " + topic).equals("OK 0"));
        for (int i = 1; i < ENTRIES / 2; i++) {
            assertThat(cluster.ask(other, "GET " + topic)).isEqualTo("OK " + i);
        }
        resume(cluster, leader);
        takeAll(cluster, topic, leader, ENTRIES / 2);
    }

    private static void checkOnlyReplicaIsSealedWithoutARestart(FaultyCluster cluster, String topic)
            throws IOException {
        assertThat(cluster.ask(1, "FACTOR 1")).isEqualTo("OK");
        int leader = pauseTheLeader(cluster, topic);
        resume(cluster, leader);
        takeAll(cluster, topic, leader, 0);
    }

    private static void resume(FaultyCluster cluster, int node) throws IOException {
        cluster.resume(node);
        String address = "127.0.0.1:" + cluster.clientPort(node);
        await().atMost(WAIT)
                .until(
                        () ->
                                LoadedJar.run(
                                        WalrusJar.path(), "cluster", "health", "--addr", address),
                        health -> health.exitCode() == 0);
    }

    /** Puts entries, and waits until another node leads. */
    private static int pauseTheLeader(FaultyCluster cluster, String topic) throws IOException {
        cluster.ask(1, "REGISTER " + topic);
        for (int i = 0; i < ENTRIES; i++) {
            assertThat(cluster.ask(1, "PUT " + topic + " " + i)).isEqualTo("OK");
        }
        int leader = leaderAsSeenBy(cluster, topic, 1);
        cluster.pause(leader);
        await().atMost(WAIT)
                .until(() -> leaderAsSeenBy(cluster, topic, otherThan(leader)) != leader);
        return leader;
    }

    private static int otherThan(int node) {
        return node == 1 ? 2 : 1;
    }

    /** The rest, and one more that is put where the entries were before. */
    private static void takeAll(FaultyCluster cluster, String topic, int leader, int from)
            throws IOException {
        int other = otherThan(leader);
        await().atMost(WAIT).until(() -> cluster.ask(other, "GET " + topic).equals("OK " + from));
        for (int i = from + 1; i < ENTRIES; i++) {
            assertThat(cluster.ask(1 + i % 3, "GET " + topic)).isEqualTo("OK " + i);
        }
        assertThat(cluster.ask(leader, "PUT " + topic + " later")).isEqualTo("OK");
        assertThat(cluster.ask(other, "GET " + topic)).isEqualTo("OK later");
    }

    private static void checkClientKeepsWriting(FaultyCluster cluster, String topic)
            throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            WalrusClient client = cluster.client(vertx, TIMEOUT_MILLIS);
            cluster.ask(1, "REGISTER " + topic);
            client.blocking().append(topic, Buffer.buffer("first"));
            int leader = leaderAsSeenBy(cluster, topic, 1);
            cluster.pause(leader);
            var acked = new AtomicInteger();
            await().atMost(WAIT)
                    .until(
                            () -> {
                                client.append(topic, Buffer.buffer("more"))
                                        .onSuccess(place -> acked.incrementAndGet());
                                return acked.get() > 0;
                            });
            resume(cluster, leader);
            client.close()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(WAIT.toSeconds(), TimeUnit.SECONDS);
        } finally {
            vertx.close().toCompletionStage().toCompletableFuture().join();
        }
    }

    private static int leaderAsSeenBy(FaultyCluster cluster, String topic, int node)
            throws IOException {
        return new JsonObject(cluster.ask(node, "STATE " + topic)).getInteger("leader_node");
    }
}
