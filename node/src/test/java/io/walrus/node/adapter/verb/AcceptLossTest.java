package io.walrus.node.adapter.verb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.RawClient;
import io.walrus.node.operation.backup.BackupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code walrus cluster accept-loss} against real nodes. */
@Tag("slow")
final class AcceptLossTest {
    @Test
    void getReportsAForcedLeaveUntilTheLossIsAccepted(@TempDir Path dir) throws IOException {
        try (var three = new BackupCluster(dir, 3, draft -> draft.replicas = 1)) {
            three.run("REGISTER t", "PUT t a");
            while (new JsonObject(three.ask("STATE t")).getInteger("leader_node") != 2) {
                three.run("GET t", "ROLL t", "PUT t a");
            }
            three.run("ROLL t", "PUT t z");
            try (RawClient leaving = RawClient.connect(three.node(2).clientPort())) {
                await().atMost(Duration.ofSeconds(90))
                        .until(() -> leaving.ask("LEAVE force").equals("OK"));
            }
            assertThat(three.cli("cluster accept-loss t --dry-run").succeeded().out())
                    .contains("readers skip its 1 entry");
            assertThat(three.ask("GET t")).startsWith("ERR GONE").contains("accept-loss t");
            assertThat(three.ask("MISSING other")).startsWith("ERR NO_TOPIC");

            assertThat(three.cli("cluster accept-loss --yes").succeeded().err())
                    .contains("Gave up 1 segment.");

            await().atMost(Duration.ofSeconds(90)).until(() -> three.ask("GET t").equals("OK z"));
            assertThat(three.cli("topic describe t").succeeded().out()).contains("given-up");
            assertThat(three.cli("cluster accept-loss").succeeded().err())
                    .contains("No segment is missing");
        }
    }
}
