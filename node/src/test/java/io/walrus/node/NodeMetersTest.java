package io.walrus.node;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded node without an HTTP port reports to the application's registry. */
@Tag("slow")
class NodeMetersTest {

    private static final Duration OFTEN = Duration.ofMillis(50);

    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    @Test
    void nodesShareARegistryAndTakeOnlyTheirOwnMetersAway(@TempDir Path dir) {
        registry.config().commonTags("application", "shop");
        registry.counter("orders").increment();
        try (NodeFixture north = start(dir.resolve("north"));
                NodeFixture south = start(dir.resolve("south"))) {
            new NodeMeters(north.node(), Tags.of("cluster", "north"), OFTEN).bindTo(registry);
            new NodeMeters(south.node(), Tags.of("cluster", "south"), OFTEN).bindTo(registry);
            assertThatThrownBy(
                            () ->
                                    new NodeMeters(north.node(), Tags.of("cluster", "north"))
                                            .bindTo(registry))
                    .hasMessageContaining("already has the meters of a node with the id 1");
            WalrusClient client = north.node().client();
            await(client.register("t"));
            await(client.appendBatch("t", List.of(Buffer.buffer("ab"), Buffer.buffer("cde"))));
            TopicGroup group = client.group("t", "g");
            await(group.create(new TopicGroupOptions()));

            awaitLines(
                    "walrus_appended_bytes_total{application=\"shop\",cluster=\"south\",node=\"1\"} 0.0",
                    "walrus_topics{application=\"shop\",cluster=\"north\",node=\"1\"} 1.0",
                    "walrus_group_waiting{application=\"shop\",cluster=\"north\",group=\"g\",node=\"1\",partition=\"\",topic=\"t\"} 2.0");
            assertThat(registry.get("walrus.append").tag("cluster", "north").timer().count())
                    .isPositive();
            assertThat(registry.scrape())
                    .contains("walrus_append_seconds_bucket")
                    .doesNotContain("jvm_");
            await(group.delete());
            Awaitility.await().until(() -> registry.find("walrus.group.waiting").meter() == null);

            await(north.node().stop());
            assertThat(registry.scrape()).contains("south").doesNotContain("north");
            assertThatThrownBy(() -> new NodeMeters(north.node()).bindTo(registry))
                    .hasMessageContaining("is not running");
        }
        assertThat(registry.getMeters())
                .map(meter -> meter.getId().getName())
                .containsExactly("orders");
        assertThat(registry.isClosed()).isFalse();
        Awaitility.await()
                .until(
                        () ->
                                Thread.getAllStackTraces().keySet().stream()
                                        .noneMatch(
                                                thread ->
                                                        thread.getName()
                                                                .startsWith("walrus-meters")));
    }

    @Test
    void restartedNodeReportsAgain(@TempDir Path dir) {
        for (int run = 0; run < 2; run++) {
            try (NodeFixture fixture = start(dir)) {
                new NodeMeters(fixture.node()).bindTo(registry);
                WalrusClient client = fixture.node().client();
                await(client.register("t"));
                await(client.put("t", Buffer.buffer("abc")));

                awaitLines("walrus_appended_bytes_total{node=\"1\"} 3.0");
            }
        }
    }

    private void awaitLines(String... lines) {
        Awaitility.await()
                .untilAsserted(() -> assertThat(registry.scrape().lines()).contains(lines));
    }

    private static NodeFixture start(Path dir) {
        return NodeFixture.start(dir, draft -> draft.httpPort = NodeOptions.NO_PORT);
    }
}
