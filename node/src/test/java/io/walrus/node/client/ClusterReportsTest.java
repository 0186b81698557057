package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.report.HealthReport;
import io.walrus.report.MetricsReport;
import io.walrus.report.ServerReport;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterReportsTest {
    @Test
    void clientReadsTheReportsOfANode(@TempDir Path dir) {
        try (NodeFixture fixture = NodeFixture.start(dir)) {
            WalrusClient client = fixture.node().client();
            await(client.register("orders"));
            await(client.put("orders", Buffer.buffer("first")));

            MetricsReport metrics = await(client.metricsReport());
            assertThat(metrics.voters()).containsExactly(1);
            assertThat(metrics.nodes().values())
                    .singleElement()
                    .extracting(MetricsReport.Member::clientAddr)
                    .asString()
                    .endsWith(":" + fixture.node().clientPort());
            assertThat(metrics.openSegments().entries()).isOne();

            HealthReport health = await(client.healthReport());
            assertThat(health.checkedBy()).isOne();
            assertThat(health.featureLevel().orElseThrow().current())
                    .isEqualTo(metrics.featureLevel());

            ServerReport server = await(client.serverReport());
            assertThat(server.verbs()).contains("PUT");
            assertThat(server.store()).isEmpty();

            assertThat(await(client.missingSegments()).segments()).isEmpty();
            assertThat(await(client.setAsideList(0)).copies()).isEmpty();
        }
    }
}
