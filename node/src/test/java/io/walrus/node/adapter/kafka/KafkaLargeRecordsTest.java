package io.walrus.node.adapter.kafka;

import static io.walrus.node.adapter.kafka.KafkaCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.Entry;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.CliResult;
import io.walrus.protocol.FrameParser;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The largest record of a Kafka producer, on nodes and with readers that have default limits. */
@Tag("scale")
final class KafkaLargeRecordsTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3)
                    .with(
                            options -> {
                                options.memoryBytesMax = 128 << 20;
                                options.httpPort = 0;
                            });

    private static final String DOCUMENT = "x".repeat(FrameParser.RECORD_BYTES_MAX - 30);

    @TempDir private Path dir;

    /** The backup would otherwise copy the records of the other tests too. */
    @AfterEach
    void deleteTopics() {
        WalrusClient client = CLUSTER.walrus();
        await(client.topics()).forEach(topic -> await(client.delete(topic)));
    }

    @Test
    void everyNodeServesItThroughBothProtocolsAndTheConsole() throws Exception {
        store("read");

        assertIsOnlyRecordOf("read");
        for (int id = 1; id <= 3; id++) {
            assertThat(cli(id, "fetch read 1 0").length()).isEqualTo(DOCUMENT.length() + 1);
        }
        var page =
                URI.create(
                        "http://127.0.0.1:"
                                + CLUSTER.node(2).httpPort()
                                + "/api/v1/topics/read/entries?segment=1&offset=0");
        try (var in = page.toURL().openStream()) {
            assertThat(in.readAllBytes()).asString().contains("eHh4").hasSizeLessThan(100_000);
        }
    }

    @Test
    void groupDeliversItAndItsDeadLetterIsImportedAndRedriven() throws Exception {
        store("jobs");
        TopicGroup group = CLUSTER.walrus().group("jobs", "g");
        await(group.create(new TopicGroupOptions().setDeliveriesMax(1).setDeadLetters("dead")));

        List<TakenEntry> taken = await(group.take(new TakeOptions()));
        await(group.giveBack(taken, 0, "too long"));
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> await(group.state()).getLong("dead_letters") == 1);
        copy("dead", "dead-copy");
        cli(2, "group redrive jobs g");

        assertThat(
                        await(CLUSTER.walrus().fetch("dead-copy", 1, 0))
                                .map(Entry::payload)
                                .orElseThrow()
                                .length())
                .isGreaterThan(DOCUMENT.length());
        assertThat(cli(3, "group take jobs g --wait 60s").length())
                .isEqualTo(DOCUMENT.length() + 1);
    }

    @Test
    void itIsExportedImportedBackedUpAndRestored() throws Exception {
        store("moved");

        copy("moved", "imported");
        cli(1, "backup " + dir.resolve("backup"));
        cli(2, "restore --topic moved --as restored " + dir.resolve("backup"));

        assertIsOnlyRecordOf("imported");
        assertIsOnlyRecordOf("restored");
    }

    private static void store(String topic) throws Exception {
        await(CLUSTER.walrus().register(topic));
        CLUSTER.producer("compression.type", "gzip", "max.request.size", 32 << 20)
                .send(new ProducerRecord<>(topic, "key", DOCUMENT))
                .get();
    }

    private void copy(String from, String to) {
        Path file = dir.resolve(from + ".gz");
        cli(1, "topic export " + from + " " + file);
        await(CLUSTER.walrus().register(to));
        cli(3, "topic import " + to + " " + file);
    }

    private static void assertIsOnlyRecordOf(String topic) {
        assertThat(CLUSTER.consume(topic, 1))
                .extracting(record -> record.value().equals(DOCUMENT))
                .containsExactly(true);
        var partition = new TopicPartition(topic, 0);
        assertThat(CLUSTER.consumer().endOffsets(List.of(partition))).containsEntry(partition, 1L);
    }

    private static String cli(int node, String line) {
        return CliResult.of(
                        "127.0.0.1:" + CLUSTER.node(node).clientPort(), line + " --timeout 60s", "")
                .succeeded()
                .out();
    }
}
