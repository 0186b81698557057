package io.walrus.node.operation.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.operation.backup.BackupCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The feature level of real nodes. */
@Tag("slow")
final class ClusterUpgradeTest {
    private static final String ABORT = "RESTORE {\"step\":\"abort\",\"backup\":\"none\"}";

    @TempDir private Path dir;

    @Test
    void newClusterStartsAtTheNewestLevel() throws IOException {
        try (var one = new BackupCluster(dir, 1, draft -> {})) {
            assertThat(one.cli("cluster upgrade").succeeded().out())
                    .contains("which is the newest");
            assertThat(new JsonObject(one.ask("METRICS")).getInteger("feature_level"))
                    .isEqualTo(FeatureLevel.NEWEST);
        }
    }

    @Test
    void requestsOfAReleaseRaiseTheLevelAndNewerOnesNeedAnUpgrade() throws IOException {
        try (var two = new BackupCluster(dir, 2, draft -> draft.initialFeatureLevel = 3)) {
            two.run("REGISTER t", "PUT t a");
            assertThat(levelOf(two)).isEqualTo(FeatureLevel.REPLICAS);
            two.run("KEEP t entries=100");
            assertThat(levelOf(two)).isEqualTo(FeatureLevel.RETENTION);
            two.run("PARTS u 2");
            assertThat(levelOf(two)).isEqualTo(FeatureLevel.RECORDS);
            two.run("CURSDEL t unused");
            assertThat(levelOf(two)).isEqualTo(FeatureLevel.OPERATIONS);
            assertThat(two.ask(ABORT)).startsWith("ERR UNSUPPORTED").contains("cluster upgrade");
            assertThat(two.cli("cluster health").succeeded().out())
                    .contains("'walrus cluster upgrade' can raise it to " + FeatureLevel.NEWEST);

            two.cli("cluster upgrade --yes").succeeded();

            assertThat(levelOf(two)).isEqualTo(FeatureLevel.NEWEST);
            assertThat(two.ask(ABORT)).isEqualTo("OK");
        }
    }

    @Test
    void javaClientUpgradesAndARestartDoesNot() {
        NodeFixture.start(dir, draft -> draft.initialFeatureLevel = 5).close();
        try (NodeFixture restarted = NodeFixture.start(dir)) {
            WalrusClient client = restarted.node().client();
            JsonObject levels = NodeFixture.await(client.featureLevels());
            assertThat(levels.getInteger("current")).isEqualTo(5);

            NodeFixture.await(client.upgradeCluster(levels.getInteger("possible")));

            assertThat(restarted.node().view().featureLevel()).isEqualTo(FeatureLevel.NEWEST);
        }
    }

    @Test
    void levelWithoutReplicationNeedsOneReplica() {
        assertThatThrownBy(() -> NodeOptions.DEFAULTS.with(draft -> draft.initialFeatureLevel = 1))
                .hasMessageContaining("use --replicas 1");
    }

    private static int levelOf(BackupCluster cluster) {
        return cluster.node(1).view().featureLevel();
    }
}
