package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.write.SegmentLimits;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** Kafka's topic configs, where they meet time, failures and rollovers. */
final class ScriptedTopicConfigsTest {

    private final Timeline time = new Timeline(1, Optional.empty());
    private int keys;

    @Test
    void recordsBeyondTheFrameLimitReachAReplicaThatWasDownAndSurviveTheirLeader() {
        run(
                Map.of("max.message.bytes", "4000000"),
                (script, partition) -> {
                    List<Machine> replicas =
                            partition.records.metadata().lastSegment().replicas().stream()
                                    .map(script.cluster::machine)
                                    .toList();
                    replicas.get(2).kill();
                    store(script, partition, 3 << 20);
                    store(script, partition, 1);
                    replicas.get(2).start();
                    new Convergence(script.cluster).await();
                    replicas.get(0).cutPower();
                    store(script, partition, 2 << 20);

                    partition.newReader().finish();
                    partition.records.check();
                    partition.check();
                    assertThat(partition.records.recordAt(0).orElseThrow().payload().length())
                            .isEqualTo(3 << 20);
                });
    }

    @Test
    void segmentEndsAtTheSizeThatItsTopicSets() {
        run(
                Map.of("segment.bytes", "1048576"),
                (script, partition) -> {
                    for (int i = 0; i < 5; i++) {
                        store(script, partition, 600_000);
                    }

                    assertThat(sealedCounts(partition)).containsExactly(2L, 2L);
                });
    }

    @Test
    void appendAfterTheAgeThatItsTopicSetsStartsANewSegment() {
        run(
                Map.of("segment.ms", "5000"),
                (script, partition) -> {
                    time.runFor(6_000);
                    store(script, partition, 1);
                    time.runFor(3_000);
                    store(script, partition, 1);
                    time.runFor(3_000);
                    assertThat(sealedCounts(partition)).isEmpty();

                    store(script, partition, 1);

                    assertThat(sealedCounts(partition)).containsExactly(2L);
                });
    }

    @Test
    void tinySegmentsStopAtALimit() {
        run(
                Map.of("segment.ms", "1"),
                (script, partition) -> {
                    for (int i = 0; i < SegmentLimits.SEGMENTS_MAX + 10; i++) {
                        store(script, partition, 1);
                        time.runFor(3);
                    }

                    assertThat(partition.records.metadata().segments())
                            .hasSize(SegmentLimits.SEGMENTS_MAX);
                });
    }

    @Test
    void batchIsRefusedWhileFewerReplicasAreLiveThanItsTopicRequires() {
        run(
                Map.of("min.insync.replicas", "3"),
                (script, partition) -> {
                    store(script, partition, 1);
                    for (int i = 0; i < 3; i++) {
                        Machine down = script.cluster.machines.get(i);
                        down.kill();
                        time.runFor(20_000);
                        assertThat(send(script, partition, 1))
                                .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

                        down.start();
                        new Convergence(script.cluster).await();

                        store(script, partition, 1);
                    }
                });
    }

    @Test
    void nodeWithASlowDiskCountsTowardsTheRequiredReplicas() {
        run(
                Map.of("min.insync.replicas", "3"),
                (script, partition) -> {
                    Node slow = script.cluster.machine(1).running().orElseThrow();
                    slow.setSyncMillis(200);
                    for (int batch = 0; batch < 60; batch++) {
                        send(script, partition, 1);
                        time.runFor(250);
                    }
                    assertThat(script.cluster.consensus.state().draining()).containsExactly(1);

                    var batch =
                            KafkaWriter.request(
                                    partition.records.metadata().topicName(),
                                    partition.index,
                                    MemoryRecords.withRecords(
                                            Compression.NONE, new SimpleRecord(new byte[1])));
                    var sent =
                            partition
                                    .connect(2)
                                    .send(batch.setAcks((short) -1), 12, ProduceResponseData.class);
                    var reply = script.clients.await(sent).orElseThrow();
                    assertThat(ScriptedKafkaCutOffTest.resultOf(reply).errorCode()).isZero();
                    slow.setSyncMillis(0);
                });
    }

    private static List<Long> sealedCounts(KafkaPartition partition) {
        return partition.records.metadata().segments().stream()
                .map(SegmentMetadata::count)
                .flatMapToLong(count -> count.stream())
                .boxed()
                .toList();
    }

    private void store(Script script, KafkaPartition partition, int valueBytes) {
        assertThat(send(script, partition, valueBytes)).isEqualTo(Errors.NONE);
    }

    /** Tries again if it chose a node that is down. */
    private Errors send(Script script, KafkaPartition partition, int valueBytes) {
        TopicRecord record =
                TopicRecord.of(Buffer.buffer(new byte[valueBytes]))
                        .withKey(Buffer.buffer("k" + keys++))
                        .withTimestamp(Instant.EPOCH);
        Errors error = Errors.NETWORK_EXCEPTION;
        for (int tries = 0; tries < 20 && error == Errors.NETWORK_EXCEPTION; tries++) {
            error = script.clients.await(new KafkaWriter(partition).sendAlone(record));
        }
        return error;
    }

    private void run(Map<String, String> configs, BiConsumer<Script, KafkaPartition> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.clients.insist(new RecordCommand.Partitions("payments", 1));
                    var records = new RecordClients(script.clients, "payments", 0);
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    TopicMetadata topic = records.metadata();
                    var _ =
                            script.cluster
                                    .consensus
                                    .leader()
                                    .orElseThrow()
                                    .propose(
                                            new PartitionCommand.ChangeSettings(
                                                    topic.name(),
                                                    topic.id(),
                                                    new TreeMap<>(configs),
                                                    new TreeSet<>()));
                    time.runFor(500);
                    steps.accept(script, new KafkaPartition(records, ports));
                });
    }
}
