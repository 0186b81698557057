package io.walrus.node.segment.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.CliResult;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.operation.backup.BackupCluster;
import io.walrus.node.operation.transaction.RawTransaction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A Kafka group and a cursor that have stopped before the marker at the end of a segment. */
@Tag("slow")
final class UnreadMarkerTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(1).with(draft -> draft.monitorMillis = 100);

    @Test
    void readersHaveNoLagKeepNothingAndMissNothing(@TempDir Path backups, @TempDir Path older)
            throws Exception {
        var partition = new TopicPartition("t", 0);
        cli("topic create t --keep-unread");
        new RawTransaction(CLUSTER.walrus(), "id").append("t", "read").end(true);
        cli("cursor commit t named offset:1");
        CLUSTER.admin()
                .alterConsumerGroupOffsets("g", Map.of(partition, new OffsetAndMetadata(1)))
                .all()
                .get();
        await().untilAsserted(() -> assertThat(cli("group list t").rows()).contains("g 0 1 2 0"));

        cli("topic roll t");
        await().atMost(Duration.ofMinutes(1))
                .until(() -> KafkaCluster.await(CLUSTER.walrus().offsets("t")).start() == 2);
        cli("put t new");

        var consumer = CLUSTER.consumer("group.id", "g", "auto.offset.reset", "none");
        consumer.assign(List.of(partition));
        assertThat(consumer.poll(Duration.ofMinutes(1)))
                .map(record -> record.value())
                .containsExactly("new");
        cli("backup " + backups);
        cli("restore " + backups + " --topic t --as copy");
        for (String topic : List.of("t", "copy")) {
            assertThat(cli("cursor list " + topic).rows()).contains("named 1 1 1");
        }
        try (var one = new BackupCluster(older, 1, draft -> draft.initialFeatureLevel = 9)) {
            one.cli("restore " + backups + " --topic t").succeeded();
            assertThat(one.cli("cursor list t").rows()).contains("named 1 1 1 1");
        }
    }

    private static CliResult cli(String line) {
        return CliResult.of("127.0.0.1:" + CLUSTER.node(1).clientPort(), line, "").succeeded();
    }
}
