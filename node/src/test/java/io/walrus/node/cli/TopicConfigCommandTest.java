package io.walrus.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.operation.backup.BackupCluster;
import io.walrus.text.ByteSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compaction as the command line turns it on and shows it. */
@Tag("slow")
final class TopicConfigCommandTest {

    @TempDir private Path dir;

    @Test
    void tieringKeepsAnHourLocallyByDefaultAndWarnsWhereItHasNoEffect() throws IOException {
        try (var one = new BackupCluster(dir, 1)) {
            assertThat(one.cli("topic create t --tiered").succeeded().err())
                    .contains("has no object store");
            assertThat(one.cli("topic config t").rows()).contains("tiered on", "keep-local-age 1h");
            one.cli("topic config t --keep-local-age unlimited").succeeded();
            one.cli("topic config t --tiered").succeeded();
            assertThat(one.cli("topic config t").rows()).contains("keep-local-age unlimited");
            assertThat(one.cli("topic config t --compact --yes").succeeded().err())
                    .contains("compacted topics stay");

            assertThat(one.cli("topic create u --keep-local-bytes 1GiB").succeeded().err())
                    .contains("tiering is off");
            one.cli("topic config u --tiered").succeeded();
            assertThat(one.cli("topic config u").rows())
                    .contains(
                            "keep-local-age unlimited",
                            "keep-local-bytes " + ByteSize.text(1L << 30));
            assertThat(one.cli("topic config u --keep-local-bytes much").failedWith(2))
                    .contains("must be a size");
            assertThat(one.ask("CONFIG u local.retention.ms=-3")).startsWith("ERR BAD_REQUEST");
        }
    }

    @Test
    void topicIsCompactedAfterTheUpgradeAndCountsOnlyWhatRemains() throws IOException {
        try (var one = new BackupCluster(dir, 1, draft -> draft.initialFeatureLevel = 8)) {
            assertThat(one.cli("topic create t --compact --min-dirty-ratio 0").succeeded().err())
                    .contains("until you run 'walrus cluster upgrade'");
            for (int segment = 1; segment <= 3; segment++) {
                one.cli("put t --record-key a " + segment).succeeded();
                one.cli("put t --record-key b --null").succeeded();
                one.run("ROLL t");
            }
            one.run("COMMIT t reader 1 0");
            assertThat(one.cli("cluster health").succeeded().out())
                    .contains("Healthy", "compacting topics (level 9)");

            one.cli("cluster upgrade --yes").succeeded();

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(
                            () ->
                                    assertThat(one.cli("topic list").succeeded().out())
                                            .containsPattern("\nt +2 +1 +2 "));
            assertThat(one.cli("topic describe t").succeeded().out())
                    .hasLineCount(3)
                    .containsPattern("1 +compacted +1 +2 ");
            assertThat(new JsonObject(one.cli("topic describe t -o json").out()).fieldNames())
                    .contains("bytes", "stored_bytes");
            assertThat(one.cli("cursor list t").succeeded().out())
                    .containsPattern("reader .* 2\\b");
            assertThat(one.cli("topic config t").succeeded().out()).containsPattern("compact +on");
            assertThat(one.ask("CONFIG t retention.ms=1"))
                    .startsWith("ERR BAD_REQUEST expected one of the settings");
        }
    }
}
