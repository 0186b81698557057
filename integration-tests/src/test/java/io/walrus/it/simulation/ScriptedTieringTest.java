package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients and operators see of a tiered topic when the store fails, or is shared. */
final class ScriptedTieringTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @EnumSource(names = {"DOWN", "REFUSING", "UNMOUNTED", "HANGING"})
    void outageDelaysOnlyReadersOfHistory(SimulatedStore.Condition outage) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    tiered.store.set(outage);
                    time.runFor(500);

                    for (int number = 2; number < 8; number++) {
                        assertThat(tiered.read(1))
                                .isInstanceOfSatisfying(
                                        Reply.Err.class,
                                        err ->
                                                assertThat(
                                                                err.code().mayRetry()
                                                                        || outage
                                                                                == SimulatedStore
                                                                                        .Condition
                                                                                        .HANGING)
                                                        .as("%s", err)
                                                        .isTrue());
                        tiered.fill(1);
                        assertThat(tiered.read(number))
                                .isInstanceOfSatisfying(
                                        Reply.Batch.class,
                                        batch -> assertThat(batch.entries()).hasSize(2));
                        time.runFor(1_000);
                    }

                    assertThat(tiered.segments().filter(SegmentMetadata::isOffloaded)).hasSize(1);
                    assertThat(tiered.missing()).isEmpty();
                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.awaitOffloaded();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void replicasStayWhileUploadsArriveDamaged() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.store.set(SimulatedStore.Condition.TRUNCATING);
                    tiered.fill(1);
                    tiered.tier();
                    tiered.await(
                            "a failed upload",
                            () -> tiered.checks.commands.contains("AbandonUploads"));

                    assertThat(tiered.segments()).noneMatch(SegmentMetadata::isUploaded);
                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.awaitOffloaded();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void failedRequestsThatTakeEffectLeakNothing() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    tiered.store.set(SimulatedStore.Condition.FLAKY);
                    tiered.fill(12);
                    time.runFor(30_000);
                    tiered.store.set(SimulatedStore.Condition.UP);
                    time.runFor(SimulatedStore.LATE_MILLIS_MAX);

                    tiered.awaitOffloaded();
                    tiered.assertEveryNodeReadsAll();
                    assertThat(tiered.checks.commands).contains("AbandonUploads");
                });
    }

    @Test
    void objectThatIsLostBeforeOffloadingIsUploadedAgain() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    tiered.script.clients.insist(
                            new ConfigCommand(
                                    Script.TOPIC, Map.of(TopicSettings.REMOTE_STORAGE, "true")));
                    tiered.fill(1);
                    tiered.checks.awaitUploads();
                    tiered.store.lose(tiered.checks.referenced().first());

                    tiered.offload(0);

                    tiered.assertEveryNodeReadsAll();
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"writes", "creates"})
    void stalledWriterThatCrashesAfterALateRequestLeaksNothing(String verb) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    int writer = tiered.script.replicas().get(0).id;
                    tiered.store.set(SimulatedStore.Condition.HANGING, writer);
                    tiered.fill(1);
                    time.runFor(500);
                    String key =
                            tiered.cluster
                                    .consensus
                                    .state()
                                    .tiering()
                                    .orElseThrow()
                                    .uploads()
                                    .firstKey();
                    tiered.cluster.machines.forEach(
                            other -> tiered.cluster.network.cut(other.id, writer, true));
                    tiered.cluster.machines.forEach(
                            other -> tiered.cluster.network.cut(writer, other.id, true));
                    tiered.checks.awaitUploads();
                    tiered.checks.skipToDeletion();
                    time.runFor(10_000);
                    tiered.store.afterRequest =
                            (node, request) -> {
                                if (request.equals(verb + " " + key)) {
                                    tiered.cluster.machine(writer).cutPower();
                                }
                            };

                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.await("the late write", () -> tiered.store.keys().contains(key));
                    tiered.cluster.network.heal();
                    tiered.cluster.machine(writer).start();

                    tiered.awaitOffloaded();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void damagedObjectIsMissingUntilItIsPutBack() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    String key = tiered.checks.referenced().first();
                    tiered.store.flipBit(key, 20);
                    tiered.awaitMissing(1, key);

                    tiered.store.repair();

                    tiered.checks.awaitSettled();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void onlyTheMissingPieceOfAFoldedSegmentIsGivenUp() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(16);
                    SegmentMetadata lost = tiered.losePiece();

                    assertThat(lost.count()).hasValue(2);
                    assertThat(tiered.read(lost.number() - 1)).isInstanceOf(Reply.Batch.class);
                    assertThat(tiered.read(lost.number())).isInstanceOf(Reply.Err.class);
                    assertThat(new LossFaults(tiered.script.clients).acceptLoss(Script.TOPIC))
                            .isEqualTo(1);
                    tiered.written.subList(2 * lost.number() - 2, 2 * lost.number()).clear();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void interruptedDeletionOfAFoldedSegmentLeaksNoPiece() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(16);
                    List<String> pieces = tiered.checks.piecesOf(tiered.awaitManifest());
                    tiered.store.afterRequest =
                            (node, request) -> {
                                if (request.equals("deletes " + pieces.get(0))) {
                                    tiered.store.set(SimulatedStore.Condition.DOWN);
                                }
                            };
                    tiered.script.clients.insist(new Command.Delete(Script.TOPIC));
                    tiered.checks.skipToDeletion();
                    tiered.await(
                            "the first deletion",
                            () -> !tiered.store.keys().contains(pieces.get(0)));
                    time.runFor(1_000);
                    assertThat(tiered.store.keys()).contains(pieces.get(1));

                    tiered.store.afterRequest = (node, request) -> {};
                    tiered.store.set(SimulatedStore.Condition.UP);

                    tiered.checks.awaitSettled();
                    assertThat(tiered.store.keys()).allMatch(TieringChecks::isMarker);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void piecesOfALostManifestAreDeletedOnlyByTheirOwner(boolean adopts) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(16);
                    tiered.awaitManifest();
                    tiered.checks.awaitSettled();
                    Set<String> former = tiered.checks.referenced();
                    new LossFaults(tiered.script.clients)
                            .recover(
                                    tiered.script.replicas().get(0),
                                    LossFaults.Joining.WITH,
                                    adopts);
                    tiered.offload(16);
                    time.runFor(20_000);

                    tiered.deleteTopicAndLoseManifests();
                    tiered.checks.awaitSettled();

                    assertThat(tiered.store.keys())
                            .filteredOn(former::contains)
                            .hasSize(adopts ? 0 : former.size());
                });
    }

    @Test
    void lostManifestSparesARestoredTopicWithTheSameId(@TempDir Path dir) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.fill(16);
                    tiered.script.backUp(dir);
                    tiered.offload(0);
                    String lost = tiered.awaitManifest();
                    long id = tiered.script.topic().id();
                    tiered.deleteTopicAndLoseManifests();

                    tiered.script.restore(dir, Map.of());
                    tiered.offload(0);
                    tiered.awaitManifest();
                    assertThat(tiered.script.topic().id()).isEqualTo(id);
                    assertThat(tiered.store.keys()).containsAll(tiered.checks.piecesOf(lost));

                    tiered.checks.awaitSettled();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    /** A trim relies on this check where STATE lacks the count. */
    @Test
    void placeBeyondAFoldedSegmentHasNoTopicOffset() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(16);
                    int first = ObjectKey.parse(tiered.awaitManifest()).orElseThrow().first();
                    tiered.assertEveryNodeReadsAll();
                    var clients = tiered.script.clients;

                    Reply reply =
                            clients.await(
                                    clients.connect()
                                            .send(
                                                    new RecordCommand.OffsetOf(
                                                            Script.TOPIC, first, 3)));

                    assertThat(reply).asString().contains("must be at most 2, got 3");
                });
    }

    @Test
    void secondClusterLeavesTheObjectsOfTheFirstAlone() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(2);
                    var second = new TieredScript(TieredScript.start(time, tiered.store));
                    second.offload(3);
                    second.assertEveryNodeReadsAll();
                    assertThat(second.checks.referenced())
                            .doesNotContainAnyElementsOf(tiered.checks.referenced());

                    second.deleteTopic();

                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void restoredClusterUploadsItsOwnObjects(@TempDir Path dir) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(16);
                    tiered.awaitManifest();
                    tiered.script.backUp(dir);
                    var restored = new TieredScript(TieredScript.start(time, tiered.store));
                    restored.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    restored.script.deleteAndRestore(dir);
                    restored.written.addAll(tiered.written);
                    restored.awaitOffloaded();
                    restored.assertEveryNodeReadsAll();
                    assertThat(restored.checks.referenced())
                            .doesNotContainAnyElementsOf(tiered.checks.referenced());

                    restored.deleteTopic();

                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void recoveredClusterReadsButNeverDeletesTheFormerObjects() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(2);
                    time.runFor(500);
                    Set<String> former = tiered.checks.referenced();
                    new LossFaults(tiered.script.clients)
                            .recover(tiered.script.replicas().get(0), LossFaults.Joining.WITH);
                    tiered.assertEveryNodeReadsAll();
                    tiered.offload(1);

                    tiered.deleteTopic();

                    assertThat(tiered.store.keys())
                            .filteredOn(key -> !TieringChecks.isMarker(key))
                            .hasSameElementsAs(former);
                });
    }

    @Test
    void replacedNodeCopiesOnlyLocalSegments() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(3);
                    tiered.script.clients.insist(
                            new ConfigCommand(
                                    Script.TOPIC,
                                    Map.of(TopicSettings.LOCAL_RETENTION_BYTES, "1000000")));
                    tiered.fill(1);
                    tiered.checks.awaitSettled();
                    List<String> requests = new ArrayList<>();
                    tiered.store.afterRequest = (node, request) -> requests.add(request);
                    Machine replaced = tiered.cluster.machine(2);

                    new LossFaults(tiered.script.clients).replaceDisks(List.of(replaced));
                    new Convergence(tiered.cluster).await();

                    assertThat(replaced.running().orElseThrow().store().segments())
                            .extracting(StoredSegment::number)
                            .contains(4)
                            .doesNotContain(1, 2, 3);
                    assertThat(requests).allMatch(TieringChecks::isMarker);
                    tiered.assertEveryNodeReadsAll();
                });
    }
}
