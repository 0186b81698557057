package io.walrus.node.segment.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.node.operation.backup.BackupCluster;
import io.walrus.node.operation.transaction.RawTransaction;
import io.walrus.node.storage.producer.ProducerHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Offloading needs the checkpoints of producers and transactions, even if no append follows. */
@Tag("slow")
final class IdleOffloadingTest {

    @Test
    void everySealedSegmentIsOffloaded(@TempDir Path dir) throws IOException {
        try (var cluster =
                new BackupCluster(
                        dir.resolve("nodes"),
                        3,
                        draft -> draft.objectStore = dir.resolve("store").toString())) {
            WalrusClient client = cluster.node(1).client();
            List<String> topics = List.of("plain", "idempotent", "committed", "aborted-late");
            for (String topic : topics) {
                cluster.run(
                        "REGISTER " + topic,
                        "CONFIG " + topic + " remote.storage.enable=true local.retention.bytes=0");
            }
            var late = new RawTransaction(client, "late");
            for (int segment = 1; segment <= 2; segment++) {
                cluster.run("PUT plain a");
                NodeFixture.await(client.append("idempotent", Buffer.buffer("a")));
                new RawTransaction(client, "early").append("committed", "a").end(true);
                late.append("aborted-late", "a");
                topics.forEach(topic -> cluster.run("ROLL " + topic));
            }
            late.end(false);

            for (String topic : topics) {
                await().atMost(Duration.ofMinutes(1))
                        .untilAsserted(() -> assertOffloaded(cluster, topic));
            }
            TopicMetadata idempotent = cluster.node(1).view().topic("idempotent").orElseThrow();
            assertThat(ProducerHistory.checkpointOf(idempotent).producers()).isNotEmpty();
        }
    }

    private static void assertOffloaded(BackupCluster cluster, String topic) {
        assertThat(cluster.node(1).view().topic(topic).orElseThrow().segments())
                .as(topic)
                .filteredOn(row -> row.count().orElse(0) > 0)
                .hasSizeGreaterThanOrEqualTo(2)
                .allMatch(SegmentMetadata::isOffloaded);
    }
}
