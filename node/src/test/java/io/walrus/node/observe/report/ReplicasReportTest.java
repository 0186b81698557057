package io.walrus.node.observe.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.assembly.NodeWiring;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What three real nodes tell about replicas while somebody changes their number. */
@Tag("slow")
class ReplicasReportTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String ADVICE = "'walrus cluster replicas 3'";

    @TempDir private Path dir;

    @Test
    void raisedNumberIsReportedUntilOlderSegmentsAreCopied() {
        try (ThreeNodes nodes =
                        ThreeNodes.start(
                                dir,
                                draft -> {
                                    draft.replicas = 1;
                                    draft.monitorMillis = 200;
                                });
                RawClient client = nodes.connect(1)) {
            client.ask("REGISTER orders");
            assertThat(client.ask("PUT orders first")).isEqualTo("OK");
            assertThat(client.ask("ROLL orders")).isEqualTo("OK");
            assertThat(state(client).getJsonObject("replicas").getJsonArray("1")).hasSize(1);
            assertThat(state(client).getJsonObject("missing_replicas")).isEmpty();

            assertThat(client.ask("FACTOR 3")).isEqualTo("OK");

            assertThat(state(client).getInteger("replicas_wanted")).isEqualTo(3);
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> {
                                JsonObject replicas = state(client).getJsonObject("replicas");
                                assertThat(replicas.getJsonArray("1")).hasSize(3);
                                assertThat(state(client).getJsonObject("missing_replicas"))
                                        .isEmpty();
                            });
            await().atMost(PATIENCE)
                    .until(
                            () ->
                                    new JsonObject(client.ask("METRICS"))
                                                    .getJsonObject("replicas")
                                                    .getInteger("segments_with_too_few")
                                            == 0);
        }
    }

    @Test
    void nodeOfAClusterWithOneReplicaSaysAtItsStartHowToGetMore() {
        var said = new ListAppender<ILoggingEvent>();
        Logger logger = (Logger) LoggerFactory.getLogger(NodeWiring.class);
        said.start();
        logger.addAppender(said);
        try (ThreeNodes nodes =
                        ThreeNodes.start(
                                dir,
                                draft -> {
                                    draft.replicas = 1;
                                    draft.initialFeatureLevel = FeatureLevel.FIRST;
                                });
                RawClient client = nodes.connect(1)) {
            said.list.clear();
            nodes.stop(3);
            nodes.startAgain(3);
            assertThat(said.list)
                    .filteredOn(event -> event.getFormattedMessage().contains(ADVICE))
                    .hasSize(1);

            assertThat(client.ask("FACTOR 1")).isEqualTo("OK");
            said.list.clear();
            nodes.stop(3);
            nodes.startAgain(3);
            assertThat(said.list).noneMatch(event -> event.getFormattedMessage().contains(ADVICE));
        } finally {
            logger.detachAppender(said);
        }
    }

    private static JsonObject state(RawClient client) {
        return new JsonObject(client.ask("STATE orders"));
    }
}
