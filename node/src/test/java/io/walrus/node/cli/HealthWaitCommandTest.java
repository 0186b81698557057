package io.walrus.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.operation.backup.BackupCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code cluster health --wait} against real nodes. */
@Tag("slow")
final class HealthWaitCommandTest {
    @Test
    void succeedsWithAllNodesAndFailsAsSoonAsOneHasDied(@TempDir Path dir) throws IOException {
        try (var three = new BackupCluster(dir, 3)) {
            three.run("REGISTER t", "PUT t a");
            assertThat(three.cli("cluster health --wait").succeeded().err())
                    .contains(
                            "It is safe to stop one node, except for any topic with fewer than three replicas.");

            NodeFixture.await(NodeFixture.stopAtOnce(three.node(3)));
            CliResult late = three.cli("cluster health --wait 0 -o json");

            assertThat(late.failedWith(1)).contains("not safe to stop a node");
            assertThat(late.out()).hasLineCount(1).contains("node_down");
        }
    }
}
