package io.walrus.node.operation.backup;

import static io.walrus.node.NodeFixture.httpGet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.adapter.kafka.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator's tools show a share group's progress, and a backup keeps it. */
@Tag("slow")
final class ShareGroupBackupTest {
    private static final String GROUP = "workers";
    private static final String LOCK = "share.record.lock.duration.ms";

    @Test
    void restoredGroupContinuesWithItsUnfinishedRecordsAndItsConfigs(@TempDir Path dir)
            throws Exception {
        Path backup = dir.resolve("backup");
        try (var source = start(dir.resolve("source"))) {
            source.run("REGISTER jobs", "PUT jobs accept", "PUT jobs release", "PUT jobs reject");
            configure(source, Map.of("share.auto.offset.reset", "earliest", LOCK, "45000"));
            try (var consumer = consumerAt(source)) {
                for (var record : poll(consumer)) {
                    consumer.acknowledge(
                            record,
                            AcknowledgeType.valueOf(record.value().toUpperCase(Locale.ROOT)));
                }
                assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
            }
            source.run("PUT jobs later");

            await().untilAsserted(
                            () ->
                                    assertThat(httpGet(source.node(1), "/metrics"))
                                            .containsPattern(
                                                    "walrus_group_dead_letters.*group=\"workers\".* 1\\b")
                                            .containsPattern(
                                                    "walrus_group_oldest_age_seconds.*group=\"workers\".* [0.]*[1-9]"));
            assertThat(source.cli("group show jobs workers").succeeded().out())
                    .containsIgnoringWhitespaces(
                            "WAITING TAKEN OVERDUE REDELIVERED DEAD", "jobs workers 2 0 0 0 1");
            assertThat(
                            new JsonObject(
                                            httpGet(
                                                    source.node(1),
                                                    "/api/v1/cluster/group?topic=jobs&group=workers"))
                                    .getJsonObject("summary")
                                    .getMap())
                    .containsEntry("waiting", 2)
                    .containsEntry("deadLetters", 1);
            source.cli("backup " + backup).succeeded();
        }

        try (var target = start(dir.resolve("target"))) {
            target.cli("restore " + backup).succeeded();

            try (var consumer = consumerAt(target)) {
                assertThat(poll(consumer))
                        .map(one -> one.offset() + " " + one.value())
                        .containsExactly("1 release", "3 later");
                assertThat(consumer.acquisitionLockTimeoutMs()).contains(45_000);
            }
        }
    }

    private static BackupCluster start(Path dir) throws IOException {
        return new BackupCluster(
                dir,
                1,
                draft -> {
                    draft.kafkaPort = 0;
                    draft.httpPort = 0;
                });
    }

    private static void configure(BackupCluster cluster, Map<String, String> configs)
            throws Exception {
        try (var admin =
                Admin.create(
                        Map.of("bootstrap.servers", cluster.node(1).kafkaBootstrapServers()))) {
            KafkaCluster.configureGroup(admin, GROUP, configs);
        }
    }

    private static KafkaShareConsumer<String, String> consumerAt(BackupCluster cluster) {
        var consumer =
                new KafkaShareConsumer<>(
                        Map.of(
                                "bootstrap.servers",
                                cluster.node(1).kafkaBootstrapServers(),
                                "group.id",
                                GROUP,
                                "share.acknowledgement.mode",
                                "explicit"),
                        new StringDeserializer(),
                        new StringDeserializer());
        consumer.subscribe(List.of("jobs"));
        return consumer;
    }

    /**
     * Polls only once. A poll that starts just as records arrive makes Kafka's client fetch again,
     * and that fetch would take the released record.
     */
    private static ConsumerRecords<String, String> poll(
            KafkaShareConsumer<String, String> consumer) {
        return consumer.poll(Duration.ofMinutes(1));
    }
}
