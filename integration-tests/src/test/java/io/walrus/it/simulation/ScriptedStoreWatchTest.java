package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.health.LocalFaults;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.HealthCode;
import io.walrus.report.ScrubReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A cluster fills its object store, and notices faults there, without any help from clients. */
final class ScriptedStoreWatchTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void oneNodeScrubsAndReportsALostPiece() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(16);
                    String piece = tiered.checks.piecesOf(tiered.awaitManifest()).get(1);
                    tiered.store.lose(piece);

                    tiered.script.clients.insist(new Command.Scrub(true));
                    awaitScrub(tiered, 1);

                    assertThat(tiered.missing())
                            .map(row -> row.remote().orElseThrow().key())
                            .containsExactly(piece);
                    assertThat(node(tiered, 2).health().verdict().has(HealthCode.SEGMENTS_MISSING))
                            .isTrue();
                    try (var bridge = new CommandLineBridge(tiered.script.clients)) {
                        var result = bridge.run(List.of("cluster", "scrub", "--status", "--wait"));
                        assertThat(result.exitCode()).isOne();
                        assertThat(result.out())
                                .containsOnlyOnce("Objects in")
                                .contains("1 missing or damaged");
                        assertThat(result.err()).contains(piece);
                    }
                    tiered.store.repair();
                });
    }

    @Test
    void requestDuringTheScrubOfADiskChecksTheObjectsAgain() {
        TieredScript.run(time, this::scrubTwice);
    }

    private void scrubTwice(TieredScript tiered) {
        tiered.offload(1);
        tiered.script.clients.insist(
                new ConfigCommand(Script.TOPIC, Map.of(TopicSettings.REMOTE_STORAGE, "false")));
        tiered.fill(40);
        tiered.script.clients.insist(new Command.Scrub(true));
        awaitScrub(tiered, 1);
        assertThat(report(tiered, 1).running()).isPresent();
        tiered.store.lose(tiered.checks.referenced().first());

        tiered.script.clients.insist(new Command.Scrub(true));

        tiered.await("the scrub of the disk", () -> report(tiered, 1).running().isEmpty());
        assertThat(awaitScrub(tiered, 1).damagedObjects()).isOne();
        tiered.store.repair();
    }

    @Test
    void scrubOutlastsAnOutageAndARestart() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(2);
                    tiered.append();
                    tiered.store.set(SimulatedStore.Condition.UNMOUNTED);
                    tiered.script.clients.insist(new Command.Scrub(true));
                    time.runFor(3_000);
                    assertThat(report(tiered, 1).last()).isPresent();
                    assertThat(report(tiered, 1).store().orElseThrow().problem()).isPresent();

                    tiered.cluster.machine(1).kill();
                    tiered.store.set(SimulatedStore.Condition.UP);
                    time.runFor(5_000);
                    node(tiered, 2).plane().observed().scrubber().start();
                    assertThat(awaitScrub(tiered, 2).readObjects()).isGreaterThanOrEqualTo(2);

                    tiered.cluster.machine(1).start();
                    time.runFor(5_000);
                    assertThat(awaitScrub(tiered, 1).readObjects()).isGreaterThanOrEqualTo(2);
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"TRUNCATING", "HANGING"})
    void healthStaysDegradedUntilAnUploadSucceeds(SimulatedStore.Condition fault) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    tiered.store.set(fault);
                    tiered.fill(1);
                    time.runFor(12_000);
                    for (int second = 0; second < 20; second++) {
                        assertThat(
                                        node(tiered, 1)
                                                .health()
                                                .verdict()
                                                .has(HealthCode.OBJECT_STORE_UNUSABLE))
                                .isTrue();
                        time.runFor(1_000);
                    }

                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.awaitOffloaded();
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                });
    }

    @Test
    void failedUploadIsStillReportedAfterItsNodeHasGivenUpTheReplica() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    tiered.store.set(SimulatedStore.Condition.FAILING_UPLOADS);
                    tiered.fill(1);
                    assertThat(time.runUntil(() -> tiered.store.failedUploads > 0, 20_000))
                            .isTrue();
                    time.runFor(100);
                    TopicMetadata topic =
                            tiered.cluster.consensus.state().topic(Script.TOPIC).orElseThrow();
                    SegmentMetadata row =
                            topic.segment(topic.lastSegment().number() - 1).orElseThrow();
                    Node uploader = node(tiered, row.leaderNode());

                    var _ =
                            tiered.cluster
                                    .consensus
                                    .leader()
                                    .orElseThrow()
                                    .propose(
                                            new MetadataCommand.ChangeReplica(
                                                    new SegmentId(Script.TOPIC, row.number()),
                                                    topic.id(),
                                                    new Replica(
                                                            row.leaderNode(), row.leaderStore()),
                                                    false));

                    for (int step = 0; step < 100; step++) {
                        time.runFor(20);
                        assertThat(
                                        uploader.health()
                                                .verdict()
                                                .has(HealthCode.OBJECT_STORE_UNUSABLE))
                                .isTrue();
                    }
                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.awaitOffloaded();
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                });
    }

    @Test
    void failedDownloadIsReportedUntilItsReadersHaveLeft() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    time.runFor(1_000);
                    tiered.store.set(SimulatedStore.Condition.DOWN);
                    tiered.read(1);
                    tiered.store.set(SimulatedStore.Condition.UP);
                    time.runFor(3_000);

                    assertThat(tiered.cluster.serving())
                            .anyMatch(ScriptedStoreWatchTest::reportsADownload);
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                });
    }

    @ParameterizedTest
    @CsvSource({
        "local.retention.ms, 2000",
        "local.retention.bytes, 0",
        "local.retention.bytes, 4000"
    })
    void slowTopicLeavesTheDisks(String limit, String value) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    var settings =
                            Map.of(
                                    TopicSettings.REMOTE_STORAGE,
                                    "true",
                                    TopicSettings.COMPRESSION_TYPE,
                                    "uncompressed",
                                    limit,
                                    value);
                    tiered.script.clients.insist(new ConfigCommand(Script.TOPIC, settings));
                    tiered.append();
                    time.runFor(5_000);
                    List<String> large = List.of("x".repeat(5_000));
                    tiered.script.append(large);
                    tiered.written.addAll(large);

                    tiered.await(
                            "offloading",
                            () -> tiered.segments().anyMatch(SegmentMetadata::isOffloaded));

                    assertThat(tiered.segments()).hasSize(2);
                    tiered.assertEveryNodeReadsAll();
                });
    }

    private static boolean reportsADownload(Node node) {
        RemoteStore remote = node.store().remote();
        return LocalFaults.ofObjectStore(node.id(), remote)
                .filter(reason -> reason.detail().startsWith("downloading"))
                .isPresent();
    }

    private static ScrubReport.Store awaitScrub(TieredScript tiered, int id) {
        tiered.await(
                "the scrub",
                () -> report(tiered, id).store().filter(pass -> !pass.isRunning()).isPresent());
        return report(tiered, id).store().orElseThrow();
    }

    private static ScrubReport.Node report(TieredScript tiered, int id) {
        return node(tiered, id).plane().observed().scrubber().report();
    }

    private static Node node(TieredScript tiered, int id) {
        return tiered.cluster.machine(id).running().orElseThrow();
    }
}
