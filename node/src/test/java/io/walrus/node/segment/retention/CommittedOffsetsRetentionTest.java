package io.walrus.node.segment.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.operation.kafkagroup.OneCoordinator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The offsets that Kafka consumer groups commit count for {@code --keep-unread}. */
class CommittedOffsetsRetentionTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(1).with(draft -> draft.monitorMillis = 100);

    @Test
    void entriesAreKeptUntilTheSlowestGroupHasCommittedThem() throws Exception {
        Admin admin = CLUSTER.admin();
        try (RawClient client = RawClient.connect(CLUSTER.node(1).clientPort())) {
            assertThat(client.ask("PARTS orders 2")).isEqualTo("OK");
            for (int segment = 1; segment <= 4; segment++) {
                assertThat(client.ask("PUT orders@1 entry")).isEqualTo("OK");
                assertThat(client.ask("ROLL orders@1")).isEqualTo("OK");
            }
            commit(admin, "slow", 1);
            commit(admin, "fast", 4);

            assertThat(client.ask("KEEP orders entries=1,unread")).isEqualTo("OK");
            awaitStartOffset(client, 1);
            assertThat(
                            new JsonObject(client.ask("EXCESS orders entries=1,unread"))
                                    .getLong("entries"))
                    .isZero();

            commit(admin, "slow", 2);
            awaitStartOffset(client, 2);
            assertThat(client.ask("TOPICS")).isEqualTo("[\"orders\"]");
        }
    }

    @Test
    void positionsAreUnknownWhileACoordinatorDoesNotAnswer() {
        var node = new OneCoordinator();
        node.create("orders", 1);
        TopicMetadata topic = node.topic("orders");
        var readers =
                new Readers(
                        stored -> CompletableFuture.completedStage(CursorPosition.START),
                        partition -> CompletableFuture.completedStage(List.of()),
                        partition ->
                                CompletableFuture.failedStage(
                                        new IllegalStateException("no leader")),
                        (partition, place) -> CompletableFuture.completedStage(place));

        assertThatThrownBy(readers.positions(topic).toCompletableFuture()::join)
                .hasRootCauseMessage("no leader");
    }

    private static void commit(Admin admin, String group, long offset) throws Exception {
        admin.alterConsumerGroupOffsets(
                        group,
                        Map.of(new TopicPartition("orders", 1), new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    private static void awaitStartOffset(RawClient client, long offset) {
        await().atMost(Duration.ofMinutes(1))
                .until(
                        () ->
                                new JsonObject(client.ask("STATE orders@1")).getLong("start_offset")
                                        == offset);
    }
}
