package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MergeUploaded;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.storage.write.SegmentLimits;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.RecordCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A tiered topic whose uploaded segments stay on the nodes. */
final class ScriptedLocalTierTest {
    private final Timeline time = new Timeline(1, Seeds.trace());

    @Test
    void healthReportsLateSealsUntilAnUpgradeLetsTheSegmentsMerge() {
        TieredScript.run(
                time,
                tiered -> {
                    tier(tiered, FeatureLevel.OWNERSHIP);
                    tiered.fill(SegmentLimits.SEGMENTS_MAX);
                    set(tiered, TopicSettings.SEGMENT_MILLIS, "2000");
                    tiered.checks.awaitUploads();
                    time.runFor(70_000);
                    assertThat(tiered.cluster.serving().get(0).health().verdict().reasons())
                            .map(HealthReason::message)
                            .singleElement()
                            .asString()
                            .contains(
                                    "segment age of orders",
                                    "up to a day",
                                    "walrus cluster upgrade");
                    Set<String> objects = tiered.checks.referenced();

                    tiered.cluster.levels.upgrade(FeatureLevel.RESILIENCE);

                    tiered.await("merging", () -> tiered.segments().count() < 40);
                    int open = tiered.script.topic().lastSegment().number();
                    tiered.append();
                    time.runFor(10_000);
                    assertThat(tiered.script.segment(open).isUploaded()).isTrue();
                    assertThat(tiered.segments()).allMatch(one -> one.replicas().size() == 3);
                    assertThat(tiered.checks.referenced()).containsAll(objects);
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void mergedSegmentsAreMergedAgainAndOffloadedWithTheirFirstObjects() {
        TieredScript.run(
                time,
                tiered -> {
                    String manifest = merge(tiered);
                    tiered.fill(40);
                    tiered.await(
                            "another merge", () -> !tiered.checks.referenced().contains(manifest));

                    set(tiered, TopicSettings.LOCAL_RETENTION_BYTES, "0");

                    tiered.awaitOffloaded();
                    assertThat(tiered.checks.referenced())
                            .containsAll(tiered.checks.piecesOf(manifest));
                    tiered.assertEveryNodeReadsAll();
                    tiered.deleteTopic();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostObjectIsUploadedAgainBeforeTheOffload(boolean isManifest) {
        TieredScript.run(
                time,
                tiered -> {
                    String manifest = merge(tiered);
                    String lost = isManifest ? manifest : tiered.checks.piecesOf(manifest).get(1);
                    tiered.store.lose(lost);

                    set(tiered, TopicSettings.LOCAL_RETENTION_BYTES, "0");

                    tiered.awaitOffloaded();
                    assertThat(tiered.checks.referenced()).doesNotContain(lost);
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void pieceThatAScrubFindsLostCanBePutBackOrUploadedAgain() {
        TieredScript.run(
                time,
                tiered -> {
                    String piece = tiered.checks.piecesOf(merge(tiered)).get(1);
                    set(tiered, TopicSettings.REMOTE_STORAGE, "false");
                    tiered.store.lose(piece);
                    scrub(tiered);
                    tiered.await("the mark", () -> hasMissingCopy(tiered));
                    tiered.store.repair();
                    tiered.await("the return", () -> !hasMissingCopy(tiered));

                    set(tiered, TopicSettings.REMOTE_STORAGE, "true");
                    tiered.store.lose(piece);
                    scrub(tiered);

                    tiered.await("the upload", () -> !tiered.checks.referenced().contains(piece));
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                });
    }

    @Test
    void mergedSegmentsAreBackedUpAndRestored(@TempDir Path dir) {
        TieredScript.run(
                time,
                tiered -> {
                    merge(tiered);
                    tiered.script.backUp(dir);
                    tiered.script.deleteAndRestore(dir);
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @ParameterizedTest
    @CsvSource({
        "local.retention.ms, 18000, false",
        "local.retention.ms, 600000, true",
        "local.retention.bytes, 60, false",
        "local.retention.bytes, 100000, true"
    })
    void onlySegmentsFarFromTheirOffloadAreMerged(String limit, String value, boolean areMerged) {
        TieredScript.run(
                time,
                tiered -> {
                    var commands = new ArrayList<MetadataCommand>();
                    tiered.cluster.consensus.whenApplied(commands::add);
                    set(tiered, limit, value);
                    tier(tiered, FeatureLevel.RESILIENCE);
                    tiered.fill(20);
                    time.runFor(30_000);

                    assertThat(commands.stream().anyMatch(MergeUploaded.class::isInstance))
                            .isEqualTo(areMerged);
                });
    }

    @Test
    void abortedRecordsStayHiddenInTheReplicasAndInTheObjects() {
        TieredScript.run(
                time,
                tiered -> {
                    tier(tiered, FeatureLevel.RESILIENCE);
                    var producer = new ScriptedProducer(tiered.script, "shop");
                    producer.append(Script.TOPIC, "aborted early");
                    tiered.fill(1);
                    producer.append(Script.TOPIC, "aborted late");
                    producer.end(false);
                    producer.append(Script.TOPIC, "committed");
                    tiered.written.add("committed");
                    tiered.fill(1);
                    producer.end(true);
                    tiered.fill(30);
                    merge(tiered);
                    assertThat(tiered.script.segment(1).lastNumber()).isGreaterThan(1);
                    tiered.assertEveryNodeReadsAll();

                    set(tiered, TopicSettings.LOCAL_RETENTION_BYTES, "0");

                    tiered.awaitOffloaded();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void runIsMergedAfterATrimInsideAnAbortedTransaction() {
        TieredScript.run(
                time,
                tiered -> {
                    tier(tiered, FeatureLevel.RESILIENCE);
                    var producer = new ScriptedProducer(tiered.script, "shop");
                    producer.append(Script.TOPIC, "trimmed");
                    tiered.fill(1);
                    producer.append(Script.TOPIC, "aborted");
                    producer.end(false);
                    tiered.fill(30);
                    tiered.script.clients.insist(new RecordCommand.Trim(Script.TOPIC, 2));

                    merge(tiered);

                    assertThat(tiered.script.segment(1).lastNumber()).isGreaterThan(1);
                });
    }

    @Test
    void manifestThatCannotBeWrittenIsReportedAndRetried() {
        TieredScript.run(
                time,
                tiered -> {
                    tier(tiered, FeatureLevel.RESILIENCE);
                    tiered.fill(14);
                    tiered.checks.awaitUploads();
                    tiered.store.set(SimulatedStore.Condition.FAILING_UPLOADS);
                    tiered.await("a failed manifest", () -> tiered.store.failedUploads > 0);
                    time.runFor(1_000);
                    assertThat(tiered.cluster.serving().get(0).health().verdict())
                            .matches(verdict -> verdict.has(HealthCode.OBJECT_STORE_UNUSABLE));

                    tiered.store.set(SimulatedStore.Condition.UP);

                    tiered.awaitManifest();
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                });
    }

    /** Returns the key of the first manifest, once nothing is left to merge. */
    private String merge(TieredScript tiered) {
        tier(tiered, FeatureLevel.RESILIENCE);
        tiered.fill(14);
        time.runFor(25_000);
        return tiered.awaitManifest();
    }

    private static void tier(TieredScript tiered, int level) {
        set(tiered, TopicSettings.REMOTE_STORAGE, "true");
        tiered.cluster.levels.upgrade(level);
    }

    private static void set(TieredScript tiered, String name, String value) {
        tiered.script.clients.insist(new ConfigCommand(Script.TOPIC, Map.of(name, value)));
    }

    /** A pass that is still running would ignore the request. */
    private void scrub(TieredScript tiered) {
        time.runFor(5_000);
        tiered.script.clients.insist(new Command.Scrub(true));
    }

    private static boolean hasMissingCopy(TieredScript tiered) {
        return tiered.segments().anyMatch(one -> one.remote().isPresent() && !one.isUploaded());
    }
}
