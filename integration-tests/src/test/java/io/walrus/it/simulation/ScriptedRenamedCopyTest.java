package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.GroupCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The golden backup has a tiered topic that was restored from {@code web}, and a group whose state
 * still has the old name.
 */
final class ScriptedRenamedCopyTest {

    @Test
    void goldenBackupRestoresAGroupWithItsOwnDeadLetters(@TempDir Path golden) throws IOException {
        Backups.copyGolden("renamed-backup", golden);
        assertThat(golden.resolve("snapshots/00000001.jsonl"))
                .content(UTF_8)
                .contains("remote_bytes", "walrus.renamed.segment");

        Script.run(
                new Timeline(1, Optional.empty()),
                1,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.deleteAndRestore(golden);

                    assertThat(script.read(script.cluster.machine(1))).containsExactly("milk");
                    assertThat(
                                    script.clients
                                            .insist(new GroupCommand.State(TOPIC, "mail"))
                                            .toString())
                            .contains("orders.mail.dead");
                });
    }
}
