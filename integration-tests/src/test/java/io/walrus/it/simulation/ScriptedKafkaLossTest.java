package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** Kafka clients of a partition whose only replica is down, missing or given up. */
final class ScriptedKafkaLossTest {
    private static final String TOPIC = "payments";

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void consumerWaitsAtAMissingSegmentAndReadsItWhenItReturns() {
        run(
                (script, partition) -> {
                    var faults = new LossFaults(script.clients);
                    Machine only = leader(script, partition);
                    produceAndRoll(script, partition);
                    produceAndRoll(script, partition);
                    Machine.Backup copy = faults.copyOf(only);
                    faults.replaceDisks(List.of(only));
                    KafkaReader reader = partition.newReader();
                    for (long end = time.millis() + 12_000; time.millis() < end; ) {
                        script.clients.await(reader.poll());
                    }

                    Node asked = leader(script, partition).running().orElseThrow();
                    assertThat(asked.plane().observed().failingRequests().stuck())
                            .singleElement()
                            .asString()
                            .contains("Kafka's Fetch on " + TOPIC);

                    faults.putBack(only, copy);
                    reader.finish();

                    partition.records.check();
                    partition.check();
                    NodeHealthCheck.awaitHealthy(script.cluster);
                });
    }

    @Test
    void producerIsRefusedUntilThePartitionHasOffsetsAgain() {
        run(
                (script, partition) -> {
                    long end = endOffset(script);
                    Machine only = leader(script, partition);
                    only.kill();
                    var writer = new KafkaWriter(partition);
                    for (int tries = 0; tries < 10; tries++) {
                        script.clients.await(writer.sendUnnumbered());
                        time.runFor(500);
                    }

                    var faults = new LossFaults(script.clients);
                    faults.replaceDisks(List.of(only));
                    faults.acceptLoss(LossCommand.ALL);

                    assertThat(endOffset(script))
                            .as("refused batches are not stored")
                            .isEqualTo(end);
                    produceAndRoll(script, partition);
                    assertThat(endOffset(script)).isGreaterThan(end);
                    partition.newReader().finish();
                });
    }

    @Test
    void consumerPassesAGivenUpSegmentAtTheEndOfThePartition() {
        run(
                (script, partition) -> {
                    long start = endOffset(script);
                    Machine only = leader(script, partition);
                    produceAndRoll(script, partition);
                    var epochs = new KafkaLeaderEpochs(script, partition.ports, TOPIC);
                    epochs.check();
                    var faults = new LossFaults(script.clients);
                    faults.replaceDisks(List.of(only));
                    faults.acceptLoss(TOPIC);
                    long end = endOffset(script);
                    assertThat(end).isGreaterThan(start);

                    KafkaLink link = partition.connect(leader(script, partition).id);
                    assertThat(ScriptedHolesTest.fetch(script, link, TOPIC, start, 1 << 20))
                            .singleElement()
                            .satisfies(
                                    batch -> {
                                        assertThat(batch.countOrNull()).isZero();
                                        assertThat(batch.nextOffset()).isEqualTo(end);
                                    });
                    epochs.check();
                });
    }

    /** The steps begin with an open segment that is in use, empty, and on a single node. */
    private void run(BiConsumer<Script, KafkaPartition> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 1));
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    var partition =
                            new KafkaPartition(new RecordClients(script.clients, TOPIC, 0), ports);
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    produceAndRoll(script, partition);
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    steps.accept(script, partition);
                });
    }

    private void produceAndRoll(Script script, KafkaPartition partition) {
        time.runFor(1_500);
        script.clients.await(new KafkaWriter(partition).sendUnnumbered());
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    private static Machine leader(Script script, KafkaPartition partition) {
        return script.cluster.machine(partition.records.metadata().lastSegment().leaderNode());
    }

    private static long endOffset(Script script) {
        var offsets = (Reply.Json) script.clients.insist(new RecordCommand.Offsets(TOPIC));
        return new JsonObject(offsets.text()).getLong("end");
    }
}
