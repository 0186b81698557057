package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class LocalClusterTest {

    @ParameterizedTest
    @CsvSource({"9092, 9093", "0, 0", "-1, -1"})
    void onlyAFixedKafkaPortIsCountedUp(int first, int second, @TempDir Path dir)
            throws IOException {
        Vertx vertx = Vertx.vertx();
        try {
            var cluster = LocalCluster.create(vertx, dir, 2, 0, draft -> draft.kafkaPort = first);

            assertThat(cluster.nodes())
                    .extracting(node -> node.options().kafkaPort())
                    .containsExactly(first, second);
        } finally {
            vertx.close().await();
        }
    }
}
