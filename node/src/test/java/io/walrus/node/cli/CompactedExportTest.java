package io.walrus.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.CliResult;
import io.walrus.node.operation.backup.BackupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Export and import of a topic that is compacted between and during the runs. */
@Tag("slow")
final class CompactedExportTest {

    private static final String FORGETFUL =
            "topic create t --compact --min-dirty-ratio 0 --tombstone-retention 0s";

    @TempDir private Path dir;

    @Test
    void exportResumesAfterARemovedRecordAndImportRebuildsTheTable() throws IOException {
        Path file = dir.resolve("t.jsonl");
        try (var one = new BackupCluster(dir.resolve("node"), 1)) {
            one.cli("topic create t --compact --min-dirty-ratio 0").succeeded();
            put(one, "a 1", "b 1", "c 1");
            one.cli("topic export t " + file).succeeded();
            put(one, "c 2", "b --null", "c 3");
            compact(one, 3);

            assertThat(one.cli("topic export t " + file).succeeded().err())
                    .contains("resuming after entry 1:2", "Exported 2 entries")
                    .doesNotContain("missing");

            one.cli("topic create copy --compact").succeeded();
            one.cli("topic import copy " + file).succeeded();
            assertThat(one.cli("table copy").succeeded().out())
                    .hasLineCount(2)
                    .isEqualTo(one.cli("table t").succeeded().out());
        }
    }

    @Test
    void exportIncludesTheRecordThatReplacesOneBeforeItIsRead() throws IOException {
        Path file = dir.resolve("t.jsonl");
        try (var one = new BackupCluster(dir.resolve("node"), 1)) {
            one.cli("topic create t --compact --min-dirty-ratio 0").succeeded();
            put(one, "a old", "b kept");

            one.cli(
                            "topic export t " + file,
                            "READX",
                            () -> {
                                put(one, "a new");
                                compact(one, 2);
                            })
                    .succeeded();

            assertThat(Files.readString(file)).contains("kept", "new").doesNotContain("\"old\"");
        }
    }

    @Test
    void exportDoesNotResumeAfterATombstoneHasExpired() throws IOException {
        Path file = dir.resolve("t.jsonl");
        try (var one = new BackupCluster(dir.resolve("node"), 1)) {
            one.cli(FORGETFUL).succeeded();
            put(one, "a 1", "b 1");
            one.cli("topic export t " + file).succeeded();
            put(one, "c 1");
            assertThat(one.cli("topic export t " + file).succeeded().err())
                    .contains("Exported 1 entry");
            put(one, "a --null");
            compact(one, 2);

            CliResult resumed = one.cli("topic export t " + file);

            assertThat(resumed.exitCode()).isEqualTo(2);
            assertThat(resumed.err()).contains("could keep deleted keys");
            assertThat(Files.readString(file)).hasLineCount(3);
            assertThat(one.cli("topic export t -").succeeded().out()).hasLineCount(2);
        }
    }

    @Test
    void exportFailsIfATombstoneExpiresBeforeItIsRead() throws IOException {
        try (var one = new BackupCluster(dir.resolve("node"), 1)) {
            one.cli(FORGETFUL).succeeded();
            put(one, "a 1", "b 1");
            var step = new AtomicInteger();

            CliResult export =
                    one.cli(
                            "topic export t -",
                            request -> {
                                if (request.contains("READX")) {
                                    step.compareAndSet(0, 1);
                                } else if (step.compareAndSet(1, 2)) {
                                    put(one, "a --null");
                                    compact(one, 1);
                                }
                                return request;
                            });

            assertThat(export.out()).hasLineCount(2);
            assertThat(export.exitCode()).isEqualTo(1);
            assertThat(export.err()).contains("may keep deleted keys");
        }
    }

    @Test
    void exportResumesByTopicOffsetIfItsLastPlaceNamesAnotherEntry() throws IOException {
        Path file = dir.resolve("t.jsonl");
        try (var one = new BackupCluster(dir.resolve("node"), 1)) {
            one.cli(FORGETFUL).succeeded();
            put(one, "a 0", "a 1", "b 1");
            one.run("PUT t plain");
            compact(one, 3);
            one.cli("topic export t " + file).succeeded();
            Files.writeString(file, Files.readString(file).replace("\"offset\":3", "\"offset\":0"));
            put(one, "c 1");

            assertThat(one.cli("topic export t " + file).succeeded().err())
                    .contains("Exported 1 entry");
        }
    }

    @Test
    void readerRepeatsNothingIfItsNextPlaceNamesAnEarlierEntry() throws IOException {
        try (var one = new BackupCluster(dir.resolve("node"), 1)) {
            one.cli(FORGETFUL).succeeded();
            put(one, "a 1", "b 2");
            var reads = new AtomicInteger();

            CliResult tail =
                    one.cli(
                            "tail t --from beginning",
                            request -> {
                                if (!request.contains("READX") || reads.incrementAndGet() != 2) {
                                    return request;
                                }
                                put(one, "c 3");
                                return request.replaceFirst("(READX \\S+ 1) 2", "$1 0");
                            });

            assertThat(tail.rows()).containsExactly("1", "2", "3");
        }
    }

    private static void put(BackupCluster cluster, String... records) {
        for (String record : records) {
            cluster.cli("put t --record-key " + record).succeeded();
        }
    }

    private static void compact(BackupCluster cluster, int survivors) {
        cluster.run("ROLL t");
        // Each attempt builds a command line, which is expensive.
        await().pollInterval(Duration.ofMillis(300))
                .atMost(Duration.ofSeconds(15))
                .untilAsserted(
                        () ->
                                assertThat(cluster.cli("topic list").succeeded().out())
                                        .containsPattern("\nt +\\d+ +\\d+ +" + survivors + " "));
    }
}
