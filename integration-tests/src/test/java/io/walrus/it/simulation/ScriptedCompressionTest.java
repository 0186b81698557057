package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackReport;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the nodes compress a sealed segment, with the settings that they have in production. */
final class ScriptedCompressionTest {

    private static final List<String> EVENTS =
            IntStream.range(0, 1_000)
                    .mapToObj(i -> "order " + i + " was paid and shipped")
                    .toList();

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void nothingIsCompressedUntilTheClusterIsUpgraded() {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY - 1);
                    fillSegment(script);
                    time.runFor(10_000);
                    assertThat(script.cluster.machines).noneMatch(one -> isPacked(script, one));

                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    time.runFor(2_000);

                    for (Machine machine : script.cluster.machines) {
                        assertThat(script.read(machine)).isEqualTo(EVENTS);
                        PackReport report = report(machine);
                        assertThat(report.segments()).isOne();
                        assertThat(report.pendingSegments()).isZero();
                        assertThat(report.storedBytes()).isLessThan(report.logicalBytes() / 5);
                    }
                });
    }

    @Test
    void nodeWithANearlyFullDiskWaitsForSpace() {
        Script.run(
                time,
                3,
                script -> {
                    fillSegment(script);
                    Machine tight = script.cluster.machines.get(2);
                    tight.disk().leaveRoom(12 << 20);
                    var _ = tight.running().orElseThrow().store().disk().check();
                    time.runFor(1_000);
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    time.runFor(5_000);
                    assertThat(isPacked(script, tight)).isFalse();
                    assertThat(report(tight)).isEqualTo(new PackReport(1, 0, 0, 0, 0, 0, 1));

                    tight.disk().heal();

                    assertThat(time.runUntil(() -> isPacked(script, tight), 10_000)).isTrue();
                });
    }

    @Test
    void compressionThatKeepsFailingShowsInHealthUntilItSucceeds() {
        Script.run(
                time,
                3,
                script -> {
                    fillSegment(script);
                    Machine tight = script.cluster.machines.get(2);
                    tight.disk().leaveRoom(12 << 20);
                    var _ = tight.running().orElseThrow().store().disk().check();
                    time.runFor(1_000);
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    NodeHealthCheck other = script.cluster.serving().get(0).health();

                    time.runFor(50_000);
                    assertThat(other.verdict().reasons()).isEmpty();
                    time.runFor(20_000);
                    assertThat(other.verdict().reasons())
                            .map(HealthReason::message)
                            .singleElement()
                            .asString()
                            .contains(
                                    "On node 3, background work keeps failing",
                                    "segment 1 of orders",
                                    "too little free space");

                    tight.disk().heal();
                    NodeHealthCheck.awaitHealthy(script.cluster);
                });
    }

    @Test
    void replicaThatIsCopiedFromCompressedOnesIsCompressedToo() {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    fillSegment(script);
                    time.runFor(2_000);
                    assertThat(script.cluster.machines).allMatch(one -> isPacked(script, one));
                    Machine damaged = script.cluster.machines.get(1);
                    StoredSegment segment = first(script);
                    var _ = damaged.running().orElseThrow().store().replicas().drop(segment);
                    assertThat(time.runUntil(() -> !isPacked(script, damaged), 1_000)).isTrue();

                    assertThat(script.read(damaged)).isEqualTo(EVENTS);

                    assertThat(time.runUntil(() -> isPacked(script, damaged), 30_000)).isTrue();
                    assertThat(script.read(damaged)).isEqualTo(EVENTS);
                });
    }

    @ParameterizedTest
    @CsvSource({"RAW,false", "RAW,true", "BLOCKS,false"})
    void replicaIsCopiedAsBlocksOrElseAsEntries(Verb refused, boolean isFormat1) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS - (isFormat1 ? 1 : 0));
                    fillSegment(script);
                    time.runFor(2_000);
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    script.cluster.machines.forEach(
                            one ->
                                    one.running()
                                            .orElseThrow()
                                            .refusePeers(refused, ErrorCode.STORAGE_FAILED));
                    Machine damaged = script.cluster.machines.get(1);
                    var replicas = damaged.running().orElseThrow().store().replicas();
                    var _ = replicas.drop(first(script));
                    assertThat(time.runUntil(() -> !isPacked(script, damaged), 1_000)).isTrue();

                    assertThat(script.read(damaged)).isEqualTo(EVENTS);
                    assertThat(time.runUntil(() -> isPacked(script, damaged), 30_000)).isTrue();
                    time.runFor(2_000);

                    assertThat(report(damaged).segments()).isEqualTo(refused == Verb.RAW ? 1 : 2);
                    assertThat(replicas.damaged()).isEmpty();
                    assertThat(script.read(damaged)).isEqualTo(EVENTS);
                    script.cluster.machines.forEach(
                            one -> one.running().orElseThrow().servePeers(refused));
                });
    }

    private void fillSegment(Script script) {
        script.clients.insist(
                new Command.AppendBatch(
                        Script.TOPIC, EVENTS.stream().map(Buffer::buffer).toList()));
        assertThat(time.runUntil(() -> script.segment(1).count().isPresent(), 5_000)).isTrue();
    }

    private static StoredSegment first(Script script) {
        return StoredSegment.of(
                script.cluster.consensus.state().topic(Script.TOPIC).orElseThrow(), 1);
    }

    private static boolean isPacked(Script script, Machine machine) {
        return machine.running().orElseThrow().store().packed().isPacked(first(script));
    }

    private static PackReport report(Machine machine) {
        return machine.running().orElseThrow().plane().observed().packer().report();
    }
}
