package io.walrus.node.segment.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.CliResult;
import io.walrus.node.adapter.console.ConsoleCluster;
import io.walrus.node.operation.transaction.RawTransaction;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes merge the old segments of a topic, which looks the same to its clients afterwards. */
@Timeout(180)
@Tag("scale")
final class MergedTopicsTest {
    /** Enough that the oldest do not wait to be merged. */
    private static final int SEGMENTS = 170;

    @TempDir private static Path dir;
    private static ConsoleCluster cluster;

    @BeforeAll
    static void start() {
        cluster = new ConsoleCluster(dir);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void stateListsEverySegmentAndReadersContinueWhereTheyWere() {
        cluster.run(
                "REGISTER plain",
                "PUT plain first",
                "ROLL plain",
                "PUT plain second",
                "ROLL plain",
                "COMMIT plain slow 2 0",
                "GROUPSET plain g 2 0 0 dead");

        TopicState state = age("plain");

        assertThat(state.hasHoles()).isFalse();
        assertThat(state.sealedSegments()).hasSize(state.currentSegment() - 1);
        assertThat(state.segmentLeaders()).hasSize(state.currentSegment());
        assertThat(cli("topic describe plain").out())
                .containsPattern("\\d+-\\d+ +merged")
                .doesNotContain("compacted");
        assertThat(cli("cursor list plain").rows()).contains("slow 2 0 " + (SEGMENTS + 1));
        assertThat(cli("group take plain g -n 1 --wait 20s").rows()).containsExactly("second");
        assertThat(cli("tail --from beginning plain").rows()).hasSize(SEGMENTS + 2);
        assertThat(new JsonObject(cluster.ask("STATE plain")).getMap())
                .containsAllEntriesOf(new JsonObject(cluster.ask("LEADER plain")).getMap());
    }

    @Test
    void abortedRecordsStayHidden() {
        cluster.run("REGISTER mixed", "PUT mixed first", "ROLL mixed");
        for (boolean commits : List.of(false, true)) {
            var transaction = new RawTransaction(cluster.nodes.node(1).client(), "id");
            transaction.append("mixed", commits ? "a" : "hidden");
            cluster.run("ROLL mixed");
            transaction.append("mixed", commits ? "b" : "hidden").end(commits);
        }

        age("mixed");

        assertThat(cli("tail --from beginning mixed").rows())
                .startsWith("first", "a", "b", "0")
                .hasSize(SEGMENTS + 3);
    }

    /** Adds segments, and waits until the second one is merged. */
    private static TopicState age(String topic) {
        for (int i = 0; i < SEGMENTS; i++) {
            cluster.run("PUT " + topic + " " + i, "ROLL " + topic);
        }
        return await().atMost(Duration.ofSeconds(100))
                .until(
                        () -> state(topic),
                        state ->
                                state.mergedSegments().containsKey(1)
                                        || state.mergedSegments().containsKey(2));
    }

    private static TopicState state(String topic) {
        return ReportJson.read(new JsonObject(cluster.ask("STATE " + topic)), TopicState.class);
    }

    private static CliResult cli(String line) {
        return CliResult.of(
                        "127.0.0.1:" + cluster.nodes.node(1).clientPort(),
                        line,
                        "",
                        new ByteArrayOutputStream())
                .succeeded();
    }
}
