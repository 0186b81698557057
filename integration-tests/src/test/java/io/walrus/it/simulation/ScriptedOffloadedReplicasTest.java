package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.backup.BackupCommands;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicSettings;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How repairs, removals, merges and losses treat segments that only the object store has. */
final class ScriptedOffloadedReplicasTest {
    private static final String TOPIC = Script.TOPIC;

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(ints = {1, 16})
    void everyNodeDeletesItsCopiesEvenAfterDowntime(int segments) {
        TieredScript.run(
                time,
                tiered -> {
                    Machine late = offloadWithoutOneNode(tiered, segments);
                    if (segments > 1) {
                        tiered.awaitManifest();
                    }

                    late.start();
                    time.runFor(4_000);

                    assertThat(tiered.cluster.serving())
                            .hasSize(3)
                            .flatMap(node -> node.store().segments())
                            .noneMatch(held -> held.number() <= segments);
                    assertThat(tiered.script.stalls()).isEmpty();
                });
    }

    @Test
    void returningNodeRescuesAMissingObject() {
        TieredScript.run(
                time,
                tiered -> {
                    Machine late = offloadWithoutOneNode(tiered, 1);
                    String key = lose(tiered, tiered.checks.referenced().first());

                    late.start();
                    tiered.awaitOffloaded();

                    assertThat(tiered.checks.referenced()).doesNotContain(key);
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void givenUpSegmentReturnsWithItsObject(boolean isFolded) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(isFolded ? 16 : 1);
                    time.runFor(30_000);
                    if (isFolded) {
                        // Otherwise, the manifest would be rebuilt.
                        tiered.checks.piecesOf(tiered.awaitManifest()).forEach(tiered.store::lose);
                    }
                    lose(
                            tiered,
                            isFolded ? tiered.awaitManifest() : tiered.checks.referenced().first());
                    time.runFor(2_000);
                    assertThat(new LossFaults(tiered.script.clients).acceptLoss(TOPIC))
                            .isEqualTo(1);
                    time.runFor(5_000);
                    assertThat(tiered.segments()).anyMatch(SegmentMetadata::isGivenUp);

                    tiered.store.repair();
                    tiered.awaitOffloaded();

                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void readOfAFoldedSegmentIsRetriableUntilItIsUnfolded() {
        TieredScript.run(
                time,
                tiered -> {
                    int number = markFoldedDuringOutage(tiered);

                    assertThat(((Reply.Err) tiered.read(number)).code())
                            .isEqualTo(ErrorCode.NO_LEADER);

                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.awaitOffloaded();
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void backupWaitsUntilAFoldedSegmentIsUnfolded(@TempDir Path dir) {
        TieredScript.run(
                time,
                tiered -> {
                    markFoldedDuringOutage(tiered);
                    time.afterMillis(1_000, () -> tiered.store.set(SimulatedStore.Condition.UP));
                    Clients clients = tiered.script.clients;

                    BackupCommands.Result result =
                            clients.await(
                                    BlockingClient.start(clients, new BackupCommands(dir)::backUp));

                    assertThat(result).isEqualTo(new BackupCommands.Result(1, ""));
                });
    }

    @Test
    void removalsNeedNoStore() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(3);
                    tiered.store.set(SimulatedStore.Condition.HANGING);
                    Script script = tiered.script;

                    new LossFaults(script.clients).removeByForce(tiered.cluster.machine(3));
                    assertThat(tiered.segments())
                            .noneMatch(one -> one.isLost(tiered.cluster.consensus.state()));
                    script.clients.insist(
                            new Command.Keep(TOPIC, Optional.of(new Retention(0, 0, 2, false))));
                    tiered.await("retention", () -> script.topic().startOffset() == 4);
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 6));
                    tiered.await("the trim", () -> script.topic().isRemoved(3));

                    tiered.store.set(SimulatedStore.Condition.UP);
                });
    }

    @Test
    void onlyLocalSegmentsAreMergedOnceTieringIsOff() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    tiered.store.set(SimulatedStore.Condition.DOWN);
                    tiered.fill(16);
                    time.runFor(25_000);
                    assertThat(tiered.segments()).noneMatch(SegmentMetadata::isMergeOnly);

                    tiered.script.clients.insist(
                            new ConfigCommand(
                                    TOPIC, Map.of(TopicSettings.REMOTE_STORAGE, "false")));
                    tiered.await(
                            "the merge",
                            () ->
                                    tiered.segments()
                                            .anyMatch(
                                                    one ->
                                                            one.isMergeOnly()
                                                                    && one.remote().isEmpty()));
                    tiered.store.set(SimulatedStore.Condition.UP);
                    time.runFor(5_000);

                    assertThat(tiered.segments().filter(SegmentMetadata::isOffloaded)).hasSize(1);
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void refusedCompactionChangesNothing() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(1);
                    time.runFor(500);
                    Clients clients = tiered.script.clients;
                    var compact =
                            new ConfigCommand(
                                    TOPIC,
                                    Map.of(
                                            TopicSettings.CLEANUP_POLICY,
                                            "compact",
                                            TopicSettings.REMOTE_STORAGE,
                                            "false"));

                    assertThat(clients.await(clients.connect().send(compact)).toString())
                            .contains("BAD_REQUEST", "object store");
                    assertThat(tiered.script.topic().isTiered()).isTrue();
                    assertThat(tiered.script.topic().retention()).isEmpty();
                });
    }

    @Test
    void adoptedObjectsAreDeletedEvenIfTheyExpiredBefore() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(3);
                    Set<String> former = tiered.checks.referenced();
                    recover(tiered, false);
                    tiered.offload(16);
                    tiered.awaitManifest();
                    tiered.script.clients.insist(new Command.Delete(TOPIC));
                    tiered.checks.skipToDeletion();
                    assertThat(tiered.store.keys()).containsAll(former);

                    recover(tiered, true);

                    tiered.checks.awaitSettled();
                    assertThat(tiered.store.keys()).allMatch(TieringChecks::isMarker);
                });
    }

    @Test
    void recoveredClusterKeepsItsReplicaOfADeletedObject() {
        TieredScript.run(
                time,
                tiered -> {
                    upload(tiered, 1);
                    tiered.store.lose(tiered.checks.referenced().first());

                    recover(tiered, true);
                    tiered.offload(0);

                    tiered.assertEveryNodeReadsAll();
                });
    }

    /** Returns the number of a segment that has its lost piece back, but cannot be unfolded yet. */
    private int markFoldedDuringOutage(TieredScript tiered) {
        tiered.offload(16);
        time.runFor(30_000);
        String key = tiered.awaitManifest();
        var id = new SegmentId(TOPIC, numberOf(tiered, key));
        tiered.store.lose(tiered.checks.piecesOf(key).get(1));
        tiered.store.set(SimulatedStore.Condition.DOWN);
        tiered.cluster
                .consensus
                .leader()
                .orElseThrow()
                .propose(new TieringCommand.MarkCopy(id, key, true));
        time.runFor(500);
        assertThat(tiered.missing()).hasSize(1);
        tiered.store.repair();
        return id.number();
    }

    private void recover(TieredScript tiered, boolean adopts) {
        new LossFaults(tiered.script.clients)
                .recover(tiered.cluster.machine(1), LossFaults.Joining.WITH, adopts);
        new Convergence(tiered.cluster).await();
    }

    private Machine offloadWithoutOneNode(TieredScript tiered, int segments) {
        upload(tiered, segments);
        Machine late = tiered.cluster.machine(3);
        late.kill();
        time.runFor(4_000);
        tiered.script.clients.insist(new ConfigCommand(TOPIC, TieredTopics.SETTINGS));
        tiered.awaitOffloaded();
        time.runFor(500);
        return late;
    }

    /** The segments keep their replicas. */
    private static void upload(TieredScript tiered, int segments) {
        tiered.script.clients.insist(
                new ConfigCommand(TOPIC, Map.of(TopicSettings.REMOTE_STORAGE, "true")));
        tiered.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
        tiered.fill(segments);
        tiered.checks.awaitSettled();
    }

    private static String lose(TieredScript tiered, String key) {
        tiered.store.lose(key);
        tiered.awaitMissing(numberOf(tiered, key), key);
        return key;
    }

    private static int numberOf(TieredScript tiered, String key) {
        return tiered.segments()
                .filter(one -> one.remote().map(RemoteCopy::key).equals(Optional.of(key)))
                .findFirst()
                .orElseThrow()
                .number();
    }
}
