package io.walrus.it.upgrade;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.it.cluster.FaultyCluster;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.LoadedJar;
import io.walrus.it.process.NodesUnderTest;
import io.walrus.it.process.WalrusJar;
import io.walrus.it.process.Wire;
import io.walrus.it.released.Release;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What a released node has written is compressed after the upgrade, and compacted only on request.
 * The released jars write the data, because the recorded directories are too small to compress.
 */
@Tag("slow")
@Tag("upgrades")
final class StorageAfterUpgradeTest {

    private static final int SEGMENT_ENTRIES = 40;
    private static final int ENTRIES = 3 * SEGMENT_ENTRIES;
    private static final Map<String, String> SMALL_SEGMENTS =
            NodesUnderTest.smallSegments(SEGMENT_ENTRIES, 10_000_000);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    @ParameterizedTest
    @EnumSource(
            value = Release.class,
            names = {"B1F7DEC", "EE2936D", "V0_2_0"})
    void sealedSegmentsAreCompressedOnceTheClusterIsUpgraded(Release release) throws IOException {
        try (var cluster = FaultyCluster.start(1, dir, SMALL_SEGMENTS, ReleasedJar.path(release))) {
            assertThat(cluster.ask(1, "REGISTER events")).isEqualTo("OK");
            try (var wire = new Wire(cluster.clientPort(1))) {
                for (int number = 0; number < ENTRIES; number++) {
                    assertThat(wire.ask("PUT events " + events(number))).isEqualTo("OK");
                }
            }
            long writtenBytes = (long) ENTRIES * events(0).length();
            restartWithTodaysJar(cluster);
            checkEvents(cluster);
            assertThat(streamBytes(dir.toFile())).isGreaterThan(writtenBytes);

            run(cluster, "cluster", "upgrade", "--yes");

            await().atMost(TIMEOUT).until(() -> streamBytes(dir.toFile()) < writtenBytes / 4);
            checkEvents(cluster);
            restartWithTodaysJar(cluster);
            checkEvents(cluster);
            cluster.passed();
        }
    }

    @Test
    void topicThatWasPromisedEveryRecordKeepsThemUntilAnOperatorOptsIn() throws Exception {
        Path released = ReleasedJar.path(Release.V0_2_0);
        try (var cluster = FaultyCluster.startWithKafka(1, dir, SMALL_SEGMENTS, released)) {
            var kafka = new KafkaClients(cluster.kafkaBootstrapServers());
            List<Long> latest = List.of(ENTRIES - 2L, ENTRIES - 1L);
            writeTwoKeys(kafka, "promised");
            restartWithTodaysJar(cluster);
            run(cluster, "cluster", "upgrade", "--yes");

            // The cleaner has had its turn once it has compacted a younger topic.
            writeTwoKeys(kafka, "younger");
            await().atMost(TIMEOUT).until(() -> offsets(kafka, "younger"), latest::equals);
            assertThat(offsets(kafka, "promised")).hasSize(ENTRIES);
            await().atMost(TIMEOUT).until(() -> health(cluster), out -> out.contains("promised"));

            run(cluster, "topic", "config", "promised", "--compact");

            await().atMost(TIMEOUT).until(() -> offsets(kafka, "promised"), latest::equals);
            await().atMost(TIMEOUT).until(() -> health(cluster), out -> !out.contains("promised"));
            cluster.passed();
        }
    }

    /** About 40 kB of JSON. */
    private static String events(int number) {
        return IntStream.range(0, 600)
                .mapToObj(
                        n ->
                                "{\"type\":\"page-view\",\"batch\":%d,\"path\":\"/products/%d\",\"status\":200}"
                                        .formatted(number, n))
                .collect(Collectors.joining(",", "[", "]"));
    }

    private static void checkEvents(FaultyCluster cluster) {
        for (int number = 0; number < ENTRIES; number++) {
            int offset = number % SEGMENT_ENTRIES;
            String fetch = "FETCH events %d %d".formatted(1 + number / SEGMENT_ENTRIES, offset);
            String reply =
                    await().atMost(TIMEOUT)
                            .pollDelay(Duration.ZERO)
                            .until(
                                    () -> cluster.ask(1, fetch),
                                    text -> !text.startsWith("ERR NO_LEADER"));
            assertThat(reply).as(fetch).isEqualTo("OK %d %s", offset + 1, events(number));
        }
    }

    /** Uses {@link File}, which ignores files that disappear while they are being listed. */
    private static long streamBytes(File file) {
        File[] children = file.listFiles();
        if (children != null) {
            return Arrays.stream(children).mapToLong(StorageAfterUpgradeTest::streamBytes).sum();
        }
        return file.getPath().contains("/log/streams/") ? file.length() : 0;
    }

    private static void writeTwoKeys(KafkaClients kafka, String topic) throws Exception {
        Map<String, String> configs =
                Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1000");
        try (Admin admin = kafka.admin()) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs)))
                    .all()
                    .get();
        }
        try (var producer = kafka.producer(Map.of())) {
            for (int number = 0; number < ENTRIES; number++) {
                producer.send(new ProducerRecord<>(topic, "key " + number % 2, "value " + number))
                        .get();
            }
        }
    }

    private static List<Long> offsets(KafkaClients kafka, String topic) {
        return kafka.readAll(topic, 0).stream().map(ConsumerRecord::offset).toList();
    }

    private static void restartWithTodaysJar(FaultyCluster cluster) {
        cluster.kill(1);
        cluster.install(1, WalrusJar.path());
        cluster.launch(1);
        cluster.awaitReady(1);
    }

    private static String health(FaultyCluster cluster) {
        return command(cluster, "cluster", "health").out();
    }

    private static void run(FaultyCluster cluster, String... words) {
        WalrusJar.Result result = command(cluster, words);
        assertThat(result.exitCode()).as(result.err()).isZero();
    }

    private static WalrusJar.Result command(FaultyCluster cluster, String... words) {
        var args = new ArrayList<String>(List.of(words));
        args.addAll(List.of("--addr", "127.0.0.1:" + cluster.clientPort(1)));
        return LoadedJar.run(WalrusJar.path(), args.toArray(String[]::new));
    }
}
