package io.walrus.node.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.testing.Effort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Enough topics that recoveries and repairs send BULK over TCP. */
@Tag("slow")
final class ManyTopicsFailoverTest {

    private static final int TOPICS = Effort.of(100, 1_000);
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    @Test
    void everyEntrySurvivesANodeAndIsCopiedBackToIt(@TempDir Path dir) {
        try (ThreeNodes three =
                        ThreeNodes.start(
                                dir,
                                draft -> {
                                    draft.rpcTimeoutMillis = 60_000;
                                    draft.monitorMillis = 10_000;
                                });
                RawClient client = three.connect(1)) {
            await().atMost(PATIENCE).until(() -> allOk(client, i -> "REGISTER t" + i));
            await().atMost(PATIENCE).until(() -> allOk(client, i -> "PUT t" + i + " v" + i));

            three.stopAtOnce(3);
            List<String> first = IntStream.range(0, TOPICS).mapToObj(i -> "OK v" + i).toList();

            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(askAll(client, i -> "PEEK t" + i)).isEqualTo(first));
            assertThat(missingReplicas(client)).isPositive();

            three.startAgain(3);

            await().atMost(PATIENCE).until(() -> missingReplicas(client) == 0);
        }
    }

    private static boolean allOk(RawClient client, IntFunction<String> request) {
        return askAll(client, request).stream().allMatch("OK"::equals);
    }

    private static List<String> askAll(RawClient client, IntFunction<String> request) {
        client.sendBytes(
                RawClient.frames(
                        IntStream.range(0, TOPICS).mapToObj(request).toArray(String[]::new)));
        return IntStream.range(0, TOPICS).mapToObj(i -> client.receive()).toList();
    }

    private static int missingReplicas(RawClient client) {
        return new JsonObject(client.ask("METRICS"))
                .getJsonObject("replicas")
                .getInteger("missing");
    }
}
