package io.walrus.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.it.disk.LoopDisk;
import io.walrus.it.process.NodesUnderTest;
import io.walrus.it.process.Wire;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The leader of the metadata on a disk that fills or hangs: the others continue without it, it goes
 * on answering, and it recovers when there is space. Needs root for a disk of its own.
 */
@Tag("faults")
class FullDiskTest {

    private static final Duration WAIT = Duration.ofSeconds(90);
    private static final int DISK_MEGABYTES = 256;
    private static final int FULL = 1;
    private static final int WELL = 2;
    private static final int AT_ONCE = 200;

    /** Each moves the cursor by one entry. */
    private static final int COMMITS_MAX = 20_000;

    /** Long, so that few commits use up the space that the log has reserved. */
    private static final String CURSOR = "c".repeat(120);

    private static final int PUTS_AT_ONCE = 20;

    /** More bytes than the log keeps in reserve. */
    private static final int PUTS_ON_A_FULL_FOLLOWER = 400;

    private static final String LAST = "the last entry";
    private static final String BULK = "b".repeat(64 * 1024);
    private static final String STORAGE_FULL = "ERR STORAGE_FULL ";
    private static final String ON_A_FULL_DISK = "(?s)OK|ERR (STORAGE_FULL|NO_LEADER|UNKNOWN) .*";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    @Test
    void memberWithAFullDiskAnswersAndRecoversWhenThereIsSpace() throws IOException {
        requireDisks();
        try (LoopDisk disk = LoopDisk.of("ext4", dir, DISK_MEGABYTES);
                FaultyCluster cluster =
                        FaultyCluster.start(
                                3,
                                dir,
                                Map.of("WALRUS_RPC_TIMEOUT_MS", "5000"),
                                Map.of(FULL, disk))) {
            String here = topicLedBy(cluster, FULL);
            String elsewhere = topicLedBy(cluster, WELL);
            String fetchHere = append(cluster, here, "before");
            putEntriesToCommit(cluster, elsewhere);

            disk.fill();
            untilAllAreRefusedForRoom(cluster, here);
            await().atMost(WAIT).until(() -> leaderOf(cluster, here) != FULL);
            untilOk(cluster, WELL, "PUT " + here + " elsewhere");
            int commits = commitUntil(cluster, elsewhere, "No space left for the Raft log");
            await().atMost(WAIT).until(() -> commit(cluster, elsewhere, commits + 1).equals("OK"));
            untilOk(cluster, WELL, "PUT " + elsewhere + " meanwhile");
            await().atMost(WAIT).until(() -> cluster.ask(FULL, fetchHere).endsWith(" before"));
            assertThat(cluster.isRunning(FULL)).isTrue();

            disk.empty();
            await().atMost(WAIT).until(() -> logOf(FULL).contains("Disk space is available again"));
            untilOk(cluster, FULL, "PUT " + here + " after");
            await().atMost(WAIT)
                    .until(
                            () ->
                                    cluster.ask(FULL, "CURSOR " + elsewhere + " " + CURSOR)
                                            .equals("OK 1 " + (commits + 1)));
            assertThat(cluster.isRunning(FULL)).isTrue();
            cluster.passed();
        }
    }

    /** The disk holds the Raft log too, so the node cannot even see its own handover. */
    @Test
    void memberWhoseDiskHangsLosesItsTopicsAndTheMetadataUntilTheDiskAnswers() throws IOException {
        requireDisks();
        try (LoopDisk disk = LoopDisk.of("ext4", dir, DISK_MEGABYTES);
                FaultyCluster cluster = FaultyCluster.start(3, dir, Map.of(), Map.of(FULL, disk))) {
            String here = topicLedBy(cluster, FULL);
            String fetchHere = append(cluster, here, "before");
            untilOk(cluster, FULL, "ROLL " + here);
            String open = topicLedBy(cluster, FULL, "open");
            String fetchOpen = append(cluster, open, "before");

            disk.freeze();
            try {
                untilOk(cluster, WELL, "REGISTER during");
                untilOk(cluster, WELL, "PUT " + open + " meanwhile");
                assertThat(leaderOf(cluster, open)).isNotEqualTo(FULL);
                await().atMost(WAIT)
                        .until(
                                () ->
                                        metrics(cluster, WELL).getValue("current_leader")
                                                        instanceof Integer leader
                                                && leader != FULL);
                await().atMost(WAIT)
                        .until(
                                () ->
                                        "disk_hangs"
                                                .equals(
                                                        metrics(cluster, FULL)
                                                                .getString("write_fault")));
                assertThat(cluster.ask(WELL, fetchHere)).endsWith(" before");
            } finally {
                disk.thaw();
            }

            untilOk(cluster, FULL, "PUT " + topicLedBy(cluster, FULL, "after") + " after");
            assertThat(cluster.ask(FULL, fetchOpen)).endsWith(" before");
            cluster.passed();
        }
    }

    private static JsonObject metrics(FaultyCluster cluster, int node) throws IOException {
        return new JsonObject(cluster.ask(node, "METRICS"));
    }

    /** It is a replica of what another node leads, and refuses entries until there is space. */
    @Test
    void followerWithAFullDiskHoldsNobodyUpAndCatchesUp() throws IOException {
        requireDisks();
        try (LoopDisk disk = LoopDisk.of("ext4", dir, DISK_MEGABYTES);
                FaultyCluster cluster =
                        FaultyCluster.start(
                                3,
                                dir,
                                NodesUnderTest.uncompressed(Map.of()),
                                Map.of(FULL, disk))) {
            String topic = topicLedBy(cluster, WELL);
            untilOk(cluster, WELL, "PUT " + topic + " first");
            disk.fill();
            for (int i = 0; i < PUTS_ON_A_FULL_FOLLOWER; i++) {
                untilOk(cluster, WELL, "PUT " + topic + " " + BULK);
            }
            untilOk(cluster, WELL, "PUT " + topic + " " + LAST);
            assertThat(cluster.files(FULL).has(LAST)).isFalse();

            disk.empty();
            untilOk(cluster, WELL, "ROLL " + topic);
            SegmentReplicas.awaitAll(cluster);
            await().atMost(WAIT).until(() -> cluster.files(FULL).has(LAST));
            assertThat(cluster.isRunning(FULL)).isTrue();
            cluster.passed();
        }
    }

    @Test
    void retentionRescuesADiskThatOneOpenSegmentHasFilled() throws IOException {
        requireDisks();
        try (LoopDisk disk = LoopDisk.of("ext4", dir, 96);
                FaultyCluster cluster = FaultyCluster.start(1, dir, Map.of(), Map.of(FULL, disk))) {
            untilOk(cluster, FULL, "REGISTER bulk");
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(WAIT)
                    .until(
                            () ->
                                    putMany(cluster, "bulk").stream()
                                            .allMatch(reply -> reply.startsWith(STORAGE_FULL)));
            assertThat(cluster.ask(FULL, "STATE bulk")).contains("\"current_segment\":1,");

            untilOk(cluster, FULL, "KEEP bulk bytes=" + (20 << 20));

            await().atMost(WAIT)
                    .until(() -> Files.getFileStore(disk.dir()).getUsableSpace() > 40 << 20);
            untilOk(cluster, FULL, "PUT bulk " + BULK);
            assertThat(logOf(FULL)).contains("A disk is full");
            cluster.passed();
        }
    }

    private static void requireDisks() throws IOException {
        List<String> missing = LoopDisk.missing("mkfs.ext4", "losetup");
        if (!missing.isEmpty()) {
            String why = "SKIPPED, a full disk was NOT tested: missing " + missing;
            System.err.println("[WARN] " + why);
            Assumptions.abort(why);
        }
    }

    /**
     * What fits into the reserved space is taken; then every entry is refused, by the code for that
     * and no other. A busy machine may cost the leader its lease: then all is tried again, and
     * nothing is asked any more once another node leads the topic.
     */
    private static void untilAllAreRefusedForRoom(FaultyCluster cluster, String topic) {
        await().atMost(WAIT.multipliedBy(2))
                .until(
                        () -> {
                            List<String> replies = putMany(cluster, topic);
                            assertThat(replies).allMatch(reply -> reply.matches(ON_A_FULL_DISK));
                            return replies.stream()
                                            .allMatch(reply -> reply.startsWith(STORAGE_FULL))
                                    || leaderOf(cluster, topic) != FULL;
                        });
    }

    private static List<String> putMany(FaultyCluster cluster, String topic) throws IOException {
        var replies = new ArrayList<String>();
        try (var wire = new Wire(cluster.clientPort(FULL))) {
            for (int i = 0; i < PUTS_AT_ONCE; i++) {
                replies.add(wire.ask("PUT " + topic + " " + BULK));
            }
        }
        return replies;
    }

    private static void putEntriesToCommit(FaultyCluster cluster, String topic) throws IOException {
        try (var wire = new Wire(cluster.clientPort(WELL))) {
            for (int put = 0; put <= COMMITS_MAX; put += AT_ONCE) {
                for (int i = 0; i < AT_ONCE; i++) {
                    wire.send("PUT " + topic + " x");
                }
                for (int i = 0; i < AT_ONCE; i++) {
                    assertThat(wire.receive()).isEqualTo("OK");
                }
            }
        }
    }

    /** How many commits it took until the node says that its disk is full. */
    private int commitUntil(FaultyCluster cluster, String topic, String said) throws IOException {
        int commits = 0;
        try (var wire = new Wire(cluster.clientPort(WELL))) {
            while (!logOf(FULL).contains(said)) {
                assertThat(commits).as("commits on a full disk").isLessThan(COMMITS_MAX);
                for (int i = 1; i <= AT_ONCE; i++) {
                    wire.send("COMMIT " + topic + " " + CURSOR + " 1 " + (commits + i));
                }
                for (int i = 1; i <= AT_ONCE; i++) {
                    wire.receive();
                }
                commits += AT_ONCE;
            }
        }
        return commits;
    }

    private static String commit(FaultyCluster cluster, String topic, int offset)
            throws IOException {
        return cluster.ask(WELL, "COMMIT " + topic + " " + CURSOR + " 1 " + offset);
    }

    private String logOf(int node) throws IOException {
        return Files.readString(dir.resolve("node" + node + ".log"));
    }

    /** Leaders rotate over the nodes that are alive. */
    private static String topicLedBy(FaultyCluster cluster, int node) {
        return topicLedBy(cluster, node, "led-by-" + node);
    }

    private static String topicLedBy(FaultyCluster cluster, int node, String prefix) {
        var number = new AtomicInteger();
        await().atMost(WAIT)
                .until(
                        () -> {
                            String topic = prefix + "-" + number.incrementAndGet();
                            untilOk(cluster, WELL, "REGISTER " + topic);
                            return leaderOf(cluster, topic) == node;
                        });
        return prefix + "-" + number.get();
    }

    private static int leaderOf(FaultyCluster cluster, String topic) throws IOException {
        return new JsonObject(cluster.ask(WELL, "STATE " + topic)).getInteger("leader_node");
    }

    /** Returns the request that fetches the entry. A retry may store it in a later segment. */
    private static String append(FaultyCluster cluster, String topic, String value) {
        String reply =
                await().atMost(WAIT)
                        .until(
                                () -> cluster.ask(FULL, "APPEND " + topic + " " + value),
                                answer -> answer.startsWith("OK "));
        return "FETCH " + topic + reply.substring("OK".length());
    }

    /** A busy machine may need another try. */
    private static void untilOk(FaultyCluster cluster, int node, String request) {
        await().pollDelay(Duration.ZERO)
                .atMost(WAIT)
                .until(() -> cluster.ask(node, request).equals("OK"));
    }
}
