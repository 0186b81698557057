package io.walrus.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.it.history.HistoryChecker;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.it.process.NodesUnderTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Workers of a group in order by key, whose coordinator is killed, and again paused for longer than
 * its lease: no entry comes before the earlier ones of its key are done.
 */
@Tag("exhaustive")
@Tag("slow")
class OrderByKeyTest {

    private static final int KEYS = 20;
    private static final Duration WAIT = Duration.ofSeconds(90);
    private static final String TOPIC = "apples";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    private final HistoryRecorder recorder = new HistoryRecorder();

    @Test
    void keysWaitThoughTheirCoordinatorIsKilledAndPaused() throws IOException {
        try (FaultyCluster cluster =
                FaultyCluster.start(3, dir, NodesUnderTest.smallSegments(100, 10_000))) {
            await().atMost(WAIT).until(() -> cluster.ask(1, "REGISTER " + TOPIC).equals("OK"));
            try (var load = new RecordedClients(cluster, recorder, List.of(TOPIC), KEYS);
                    var workers =
                            new RecordedWorkers(
                                    cluster, recorder, List.of(TOPIC), load::newClient)) {
                workers.start(1);
                load.start(1, 0, 1);
                awaitMore(workers);
                int killed = coordinator(cluster);
                cluster.kill(killed);
                awaitMore(workers);
                cluster.launch(killed);
                cluster.awaitReady(killed);
                int paused = coordinator(cluster);
                cluster.pause(paused);
                awaitMore(workers);
                cluster.resume(paused);
                awaitMore(workers);
                load.end();
                workers.end();
                load.finish();
                workers.finish();
            }
            assertThat(HistoryChecker.check(recorder.history())).isEmpty();
            cluster.passed();
        }
    }

    private static void awaitMore(RecordedWorkers workers) {
        int before = workers.done();
        await().atMost(WAIT).until(() -> workers.done() > before + 200);
    }

    /** The leader of the group's own topic. */
    private static int coordinator(FaultyCluster cluster) throws IOException {
        long id = new JsonObject(cluster.ask(1, "STATE " + TOPIC)).getLong("topic_id");
        String own = "__group." + id + "." + RecordedWorkers.GROUP;
        return new JsonObject(cluster.ask(1, "STATE " + own)).getInteger("leader_node");
    }
}
