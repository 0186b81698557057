package io.walrus.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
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
@Tag("slow")
class PausedLeaderTest {

    private static final Duration WAIT = Duration.ofMinutes(1);
    private static final int ENTRIES = 10;

    /** Half of it is longer than the test waits. */
    private static final int TIMEOUT_MILLIS = 3 * (int) WAIT.toMillis();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    @Test
    void segmentsOfAPausedLeaderAreSealedWithoutARestart() throws IOException {
        try (FaultyCluster cluster = start()) {
            assertThat(cluster.ask(1, "FACTOR 1")).isEqualTo("OK");
            int leader = pauseTheLeader(cluster);
            cluster.resume(leader);
            takeAll(cluster, leader, 0);
            cluster.passed();
        }
    }

    @Test
    void entriesOfAPausedLeaderAreReadFromOtherReplicas() throws IOException {
        try (FaultyCluster cluster = start()) {
            int leader = pauseTheLeader(cluster);
            int other = otherThan(leader);
            await().atMost(WAIT).until(() -> cluster.ask(other, "GET pears").equals("OK 0"));
            for (int i = 1; i < ENTRIES / 2; i++) {
                assertThat(cluster.ask(other, "GET pears")).isEqualTo("OK " + i);
            }
            cluster.resume(leader);
            takeAll(cluster, leader, ENTRIES / 2);
            cluster.passed();
        }
    }

    private FaultyCluster start() throws IOException {
        return FaultyCluster.start(3, dir, Map.of("WALRUS_RPC_TIMEOUT_MS", "2000"));
    }

    /** Puts entries, and waits until another node leads. */
    private static int pauseTheLeader(FaultyCluster cluster) throws IOException {
        cluster.ask(1, "REGISTER pears");
        for (int i = 0; i < ENTRIES; i++) {
            assertThat(cluster.ask(1, "PUT pears " + i)).isEqualTo("OK");
        }
        int leader = leaderAsSeenBy(cluster, 1);
        cluster.pause(leader);
        await().atMost(WAIT).until(() -> leaderAsSeenBy(cluster, otherThan(leader)) != leader);
        return leader;
    }

    private static int otherThan(int node) {
        return node == 1 ? 2 : 1;
    }

    /** The rest, and one more that is put where the entries were before. */
    private static void takeAll(FaultyCluster cluster, int leader, int from) throws IOException {
        int other = otherThan(leader);
        await().atMost(WAIT).until(() -> cluster.ask(other, "GET pears").equals("OK " + from));
        for (int i = from + 1; i < ENTRIES; i++) {
            assertThat(cluster.ask(1 + i % 3, "GET pears")).isEqualTo("OK " + i);
        }
        assertThat(cluster.ask(leader, "PUT pears later")).isEqualTo("OK");
        assertThat(cluster.ask(other, "GET pears")).isEqualTo("OK later");
    }

    @Test
    void aClientWritesOnWhileItsLeaderHangs() throws Exception {
        Vertx vertx = Vertx.vertx();
        try (FaultyCluster cluster = FaultyCluster.start(3, dir, Map.of())) {
            WalrusClient client = cluster.client(vertx, TIMEOUT_MILLIS);
            cluster.ask(1, "REGISTER pears");
            client.blocking().append("pears", Buffer.buffer("first"));
            int leader = leaderAsSeenBy(cluster, 1);
            cluster.pause(leader);
            var acked = new AtomicInteger();
            await().atMost(WAIT)
                    .until(
                            () -> {
                                client.append("pears", Buffer.buffer("more"))
                                        .onSuccess(place -> acked.incrementAndGet());
                                return acked.get() > 0;
                            });
            cluster.resume(leader);
            client.close()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(WAIT.toSeconds(), TimeUnit.SECONDS);
            cluster.passed();
        } finally {
            vertx.close().toCompletionStage().toCompletableFuture().join();
        }
    }

    private static int leaderAsSeenBy(FaultyCluster cluster, int node) throws IOException {
        return new JsonObject(cluster.ask(node, "STATE pears")).getInteger("leader_node");
    }
}
