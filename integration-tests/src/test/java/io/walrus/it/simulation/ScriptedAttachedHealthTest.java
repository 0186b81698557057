package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.LocalFaults;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster distinguishes an outage, an expiry and a loss of the history that it has attached. */
final class ScriptedAttachedHealthTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void outageIsReportedWithoutReadersWhileTheLocationIsNeeded() {
        run(
                1,
                (owner, other) -> {
                    forbidMarks(other);
                    owner.cluster.machines.forEach(Machine::cutPower);
                    owner.store.set(SimulatedStore.Condition.UNMOUNTED, 2);
                    other.checks.skipProbes(1);
                    assertThat(faultOf(other, 1)).isEmpty();
                    assertThat(faultOf(other, 2))
                            .contains("the attached location s3://simulated/walrus");

                    owner.store.set(SimulatedStore.Condition.UP);
                    other.await("the recovery", () -> faultOf(other, 2).isEmpty());

                    owner.store.set(SimulatedStore.Condition.REFUSING);
                    other.checks.skipProbes(1);
                    assertThat(faultOf(other, 2)).contains("access is denied");
                    other.script.clients.insist(new Command.Delete(Script.TOPIC));
                    other.await("the end of the watch", () -> faultOf(other, 2).isEmpty());
                });
    }

    @Test
    void readersFollowTheOwnersTrimOfFoldedHistory() {
        run(
                16,
                (owner, other) -> {
                    forbidMarks(other);
                    other.fill(1);
                    owner.offload(2);
                    trim(owner, 36);
                    owner.checks.awaitSettled();

                    readUntil(other, 1, () -> startOf(other) > 0);

                    assertThat(startOf(other)).isEqualTo(32);
                    other.written.subList(0, 32).clear();
                    other.assertEveryNodeReadsAll();
                    NodeHealthCheck.awaitHealthy(other.cluster);
                });
    }

    @Test
    void expiredHistoryStaysWhileItsObjectsExist() {
        run(
                4,
                (owner, other) -> {
                    forbidMarks(other);
                    trimAndStop(owner, 6);
                    lose(other, 2);
                    assertThat(other.read(2))
                            .isInstanceOfSatisfying(
                                    Reply.Err.class,
                                    err -> assertThat(err.code()).isNotEqualTo(ErrorCode.GONE));
                    time.runFor(2_000);
                    assertThat(startOf(other)).isZero();

                    lose(other, 1);
                    other.await("the trim", () -> startOf(other) > 0);

                    other.written.subList(0, 4).clear();
                    other.assertEveryNodeReadsAll();
                });
    }

    @Test
    void expiredHoleThatStaysIsReported() {
        run(
                2,
                (owner, other) -> {
                    trimAndStop(owner, 4);
                    lose(other, 2);
                    other.read(2);
                    other.checks.skipProbes(4);

                    assertThat(other.missing()).map(SegmentMetadata::number).containsExactly(2);
                });
    }

    @Test
    void scrubDoesNotCountAnExpiryAsDamage() {
        run(
                2,
                (owner, other) -> {
                    forbidMarks(other);
                    trimAndStop(owner, 2);
                    lose(other, 1);

                    other.script.clients.insist(new Command.Scrub(true));

                    other.await("the trim", () -> startOf(other) == 2);
                });
    }

    @Test
    void expiryThatAnOlderNodeHasMarkedIsTrimmedButALossIsNot() {
        run(
                3,
                (owner, other) -> {
                    trimAndStop(owner, 3);
                    lose(other, 1, 2);

                    propose(
                            other,
                            new TieringCommand.MarkCopy(
                                    new SegmentId(Script.TOPIC, 1), keyOf(other, 1), true));

                    other.await(
                            "one loss",
                            () ->
                                    other.missing().stream()
                                            .map(SegmentMetadata::number)
                                            .toList()
                                            .equals(List.of(2)));
                    assertThat(startOf(other)).isEqualTo(2);
                });
    }

    @Test
    void onlyAClusterThatHasAdoptedAnObjectCanExpireIt() {
        run(
                2,
                (owner, other) -> {
                    rename(owner, "copy-n1", false);
                    trim(owner, 2);
                    lose(other, 1);
                    other.awaitMissing(1, keyOf(other, 1));
                    assertThat(startOf(other)).isZero();

                    rename(owner, "heir-n1", true);
                    time.skipTo(time.millis() + 300_000);

                    other.await("the trim", () -> startOf(other) == 2);
                });
    }

    @Test
    void separatedCopyFollowsItsOriginal() {
        run(
                2,
                (owner, other) -> {
                    Cluster copy = owner.cluster.copy();
                    owner.checks.skipProbes(1);
                    trimAndStop(owner, 2);
                    lose(other, 1);
                    copy.machines.forEach(Machine::start);
                    new Convergence(copy).await();
                    String former = copy.consensus.state().tiering().orElseThrow().owner();
                    var _ =
                            copy.consensus
                                    .leader()
                                    .orElseThrow()
                                    .propose(
                                            new TieringCommand.ChangeOwner(
                                                    former, "copy-n1", false));
                    time.runFor(2_000);

                    new Clients(copy).insist(new Command.Read(Script.TOPIC, 1, 0, 1 << 20));

                    assertThat(
                                    copy.consensus
                                            .state()
                                            .topic(Script.TOPIC)
                                            .orElseThrow()
                                            .startOffset())
                            .isEqualTo(2);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readersFollowAnObjectThatItsOwnerHasUploadedAgain(boolean isReportedFirst) {
        TieredScript.run(
                time,
                owner -> {
                    owner.cluster.levels.upgrade(FeatureLevel.INTEGRITY);
                    owner.fill(2);
                    owner.script.clients.insist(
                            new ConfigCommand(
                                    Script.TOPIC, Map.of(TopicSettings.REMOTE_STORAGE, "true")));
                    owner.checks.awaitUploads();
                    owner.checks.skipProbes(1);
                    TieredScript other = attachWithoutOwnStore(owner);
                    other.cluster.levels.upgrade(FeatureLevel.INTEGRITY);
                    String lost = keyOf(owner, 2);
                    lose(owner, 2);
                    if (isReportedFirst) {
                        other.awaitMissing(2, keyOf(other, 2));
                    }

                    owner.tier();
                    owner.awaitOffloaded();
                    owner.checks.awaitSettled();
                    assertThat(keyOf(owner, 2)).isNotEqualTo(lost);

                    if (isReportedFirst) {
                        other.checks.skipProbes(11);
                    } else {
                        other.read(2);
                        time.runFor(2_000);
                    }
                    assertThat(other.missing()).isEmpty();
                    assertThat(keyOf(other, 2)).endsWith(keyOf(owner, 2));
                    other.assertEveryNodeReadsAll();
                    NodeHealthCheck.awaitHealthy(other.cluster);
                });
    }

    @Test
    void lossOfADeletedTopicIsAcceptedAtOnce() {
        run(
                16,
                (owner, other) -> {
                    other.append();
                    owner.deleteTopic();

                    acceptLossAt(other, 1);

                    assertThat(startOf(other)).isZero();
                    other.written.subList(0, 32).clear();
                    other.assertEveryNodeReadsAll();
                });
    }

    @Test
    void lossOfSeveralOwnObjectsIsAcceptedAtOnce() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(4);
                    lose(tiered, 1, 2, 3);

                    acceptLossAt(tiered, 1);

                    assertThat(tiered.segments().filter(SegmentMetadata::isGivenUp))
                            .map(SegmentMetadata::number)
                            .containsExactly(1, 2, 3);
                });
    }

    /**
     * Runs steps on the owner of some segments, and on a cluster without a store that attaches
     * them.
     */
    private void run(int segments, BiConsumer<TieredScript, TieredScript> steps) {
        Script.run(
                time,
                () -> TieredScript.start(time, new SimulatedStore(time)),
                script -> {
                    var owner = new TieredScript(script);
                    owner.cluster.levels.upgrade(FeatureLevel.OWNERSHIP);
                    owner.offload(segments);
                    if (segments >= 16) {
                        owner.awaitManifest();
                        owner.checks.skipProbes(1);
                    }
                    steps.accept(owner, attachWithoutOwnStore(owner));
                });
    }

    private TieredScript attachWithoutOwnStore(TieredScript owner) {
        var other = new TieredScript(TieredScript.start(time, owner.store));
        for (Node node : other.cluster.serving()) {
            RemoteStore.Setup usual = other.checks.setupOf(node.member());
            node.store()
                    .remote()
                    .connect(
                            new RemoteStore.Setup(
                                    "",
                                    usual.opener(),
                                    usual.threads(),
                                    usual.view(),
                                    usual.random()));
        }
        other.prepareToAttach();
        other.attachFrom(owner);
        time.runFor(500);
        assertThat(other.cluster.consensus.state().tiering()).isEmpty();
        return other;
    }

    /** A mark makes health fail, and ends the readers with an error that they do not retry. */
    private void forbidMarks(TieredScript tiered) {
        tiered.cluster.consensus.whenApplied(
                command -> {
                    if (command instanceof TieringCommand.OfCopy) {
                        time.fail("nothing is lost, but a node has proposed " + command);
                    }
                });
    }

    private void acceptLossAt(TieredScript tiered, int segment) {
        readUntil(tiered, segment, () -> !tiered.missing().isEmpty());
        time.runFor(2_000);
        tiered.script.clients.insist(new LossCommand.GiveUp(Script.TOPIC, 100));
    }

    private void readUntil(TieredScript tiered, int segment, BooleanSupplier condition) {
        tiered.read(segment);
        tiered.await("the decision", condition);
    }

    private static void trim(TieredScript owner, long offset) {
        owner.script.clients.insist(new RecordCommand.Trim(Script.TOPIC, offset));
        owner.checks.skipProbes(1);
    }

    /** The test then deletes the objects in the owner's place. */
    private static void trimAndStop(TieredScript owner, long offset) {
        trim(owner, offset);
        owner.cluster.machines.forEach(Machine::cutPower);
    }

    private void rename(TieredScript tiered, String name, boolean adopts) {
        String former = tiered.owner();
        propose(tiered, new TieringCommand.ChangeOwner(former, name, adopts));
        time.runFor(1_000);
        tiered.checks.skipProbes(1);
    }

    private static void propose(TieredScript tiered, MetadataCommand command) {
        var _ = tiered.cluster.consensus.leader().orElseThrow().propose(command);
    }

    private static void lose(TieredScript tiered, int... segments) {
        for (int segment : segments) {
            tiered.store.lose(RemoteCopy.withoutLocation(keyOf(tiered, segment)));
        }
    }

    private static String keyOf(TieredScript tiered, int segment) {
        return tiered.script.topic().segment(segment).orElseThrow().remote().orElseThrow().key();
    }

    private static long startOf(TieredScript tiered) {
        return tiered.script.topic().startOffset();
    }

    private static String faultOf(TieredScript tiered, int node) {
        RemoteStore remote = tiered.cluster.serving().get(node - 1).store().remote();
        return LocalFaults.ofObjectStore(node, remote).map(HealthReason::message).orElse("");
    }
}
