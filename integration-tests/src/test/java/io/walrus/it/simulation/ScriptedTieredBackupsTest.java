package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.backup.BackupCommands;
import io.walrus.metadata.SegmentMetadata;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of offloaded history with bad objects that no reader has found yet. */
final class ScriptedTieredBackupsTest {
    private static final int SEGMENTS = 60;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void backupSkipsAnyNumberOfLostObjects(@TempDir Path dir) {
        TieredScript.run(time, tiered -> skipEveryOtherObject(tiered, new BackupCommands(dir)));
    }

    private void skipEveryOtherObject(TieredScript tiered, BackupCommands commands) {
        Clients clients = tiered.script.clients;
        tiered.tier();
        tiered.offload(SEGMENTS);
        tiered.awaitManifest();
        tiered.checks.awaitSettled();
        List<String> objects =
                tiered.segments()
                        .flatMap(row -> row.remote().stream())
                        .flatMap(
                                copy ->
                                        copy.isManifest()
                                                ? tiered.checks.piecesOf(copy.key()).stream()
                                                : Stream.of(copy.key()))
                        .toList();
        assertThat(objects).hasSize(SEGMENTS);
        for (int at = 0; at < SEGMENTS; at += 2) {
            tiered.store.lose(objects.get(at));
        }

        assertThat(clients.await(BlockingClient.start(clients, commands::backUp)).messages())
                .contains("has lost segment 1 ", "--skip-lost");
        var backup = BlockingClient.start(clients, link -> commands.backUp(link, true));
        tiered.await("the backup", backup::isComplete);
        assertThat(backup.result().isDone()).as(backup.result().messages()).isTrue();

        tiered.deleteTopic();
        clients.await(
                BlockingClient.start(
                        clients, link -> commands.restore(link, 1, Map.of(Script.TOPIC, "copy"))));
        assertThat(tiered.cluster.consensus.state().topic("copy").orElseThrow().segments())
                .filteredOn(SegmentMetadata::isGivenUp)
                .hasSize(SEGMENTS / 2)
                .allMatch(row -> row.number() % 2 == 1);
    }
}
