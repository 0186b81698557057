package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static io.walrus.it.simulation.TransactionScript.OTHER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicName;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import io.walrus.wal.FsyncPolicy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions whose coordinator or participants lose more than their replicas cover. */
final class ScriptedTransactionLossTest {
    private static final int ORPHAN_MILLIS = 11_000;

    private final List<String> trace = new ArrayList<>();

    /**
     * A partition would take the new transaction's records for repetitions of the old one's. The
     * coordinator syncs its state, so it loses that only if the disks drop confirmed writes.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void coordinatorThatHasLostItsLatestStateDoesNotGrantAnEpochAgain(boolean dropsConfirmed) {
        Script.run(
                new Timeline(1, Optional.empty()),
                3,
                script -> commitAfterPowerCut(script, dropsConfirmed));
    }

    private static void commitAfterPowerCut(Script script, boolean dropsConfirmed) {
        Cluster cluster = script.cluster;
        restartWithoutSyncs(cluster);
        var before = new ScriptedProducer(script, "shop");
        script.clients.insist(new Command.Roll(TransactionScript.stateTopicOf("shop")));
        before.abort();
        cluster.time.runFor(200);
        Map<Machine, Map<Path, byte[]>> earlier = filesWith("shop", cluster);
        before.abort();
        before.append(Script.TOPIC, "old");
        before.commit();
        script.clients.insist(new Command.Roll(Script.TOPIC));
        cluster.time.runFor(200);

        blackOut(cluster, dropsConfirmed ? earlier : Map.of());
        var after = new ScriptedProducer(script, "shop");
        after.append(Script.TOPIC, "new");
        after.commit();

        assertThat(script.read(cluster.machine(1))).containsExactly("old", "new");
    }

    private static Map<Machine, Map<Path, byte[]>> filesWith(String text, Cluster cluster) {
        var all = new HashMap<Machine, Map<Path, byte[]>>();
        for (Machine machine : cluster.machines) {
            var files = new TreeMap<>(machine.disk().files());
            files.values().removeIf(bytes -> !new String(bytes, ISO_8859_1).contains(text));
            all.put(machine, files);
        }
        return all;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitIsCompletedIfAPowerCutTakesOnlyItsMarker(boolean dropsConfirmed) {
        Script.run(
                new Timeline(1, Optional.empty()),
                3,
                script -> loseOnlyTheMarker(script, dropsConfirmed));
    }

    private static void loseOnlyTheMarker(Script script, boolean dropsConfirmed) {
        restartWithoutSyncs(script.cluster);
        var producer = new ScriptedProducer(script, "shop");
        producer.append(Script.TOPIC, "synced");
        script.cluster.time.runFor(200);
        for (Node node : script.cluster.serving()) {
            script.clients.await(Future.fromCompletionStage(node.store().replicas().sync()));
        }
        Map<Machine, Map<Path, byte[]>> earlier = filesWith("synced", script.cluster);
        producer.commit();
        script.cluster.time.runFor(200);
        script.clients.insist(new Command.Roll(TransactionScript.stateTopicOf("shop")));

        blackOut(script.cluster, dropsConfirmed ? earlier : Map.of());

        assertThat(script.read(script.cluster.machine(1))).containsExactly("synced");
    }

    private static void restartWithoutSyncs(Cluster cluster) {
        cluster.levels.upgrade(FeatureLevel.NEWEST);
        for (Machine machine : cluster.machines) {
            machine.fsync = Optional.of(FsyncPolicy.none());
            machine.kill();
            machine.start();
        }
        new Convergence(cluster).await();
    }

    /** Cuts the power of all nodes, whose disks also drop the later writes to these files. */
    private static void blackOut(Cluster cluster, Map<Machine, Map<Path, byte[]>> earlier) {
        for (Machine machine : cluster.machines) {
            machine.loseUnsyncedWrites();
            earlier.getOrDefault(machine, Map.of()).forEach(machine.disk()::put);
        }
        cluster.machines.forEach(Machine::start);
        new Convergence(cluster).await();
        cluster.time.runFor(ORPHAN_MILLIS);
    }

    @Test
    void recoveryCompletesACommitWhoseDecisionSurvives() {
        run(
                FeatureLevel.RECOVERY,
                test -> {
                    test.appendToBoth("a");
                    refuse(test.leader(), Verb.TXMARK);
                    test.producer.commit();
                    test.assertReads(TOPIC);

                    recover(test, test.bystander());

                    test.assertBothRead("a");
                    assertLogged("was committed, but may be incomplete");
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {FeatureLevel.RECOVERY, FeatureLevel.SAFEGUARDS})
    void recoveryRepeatsAMarkerThatTheSurvivorLacks(int level) {
        run(
                level,
                test -> {
                    test.appendToBoth("a");
                    test.time.runFor(100);
                    refuse(test.coordinator(), Verb.STORE);
                    test.producer.commit();
                    test.time.runFor(500);

                    recover(test, test.coordinator());
                    test.time.runFor(level == FeatureLevel.RECOVERY ? ORPHAN_MILLIS : 0);

                    test.assertBothRead("a");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recoveryAbortsAnOpenTransactionThatHasLostARecord(boolean coordinatorSurvives) {
        run(
                FeatureLevel.RECOVERY,
                test -> {
                    Machine survivor = coordinatorSurvives ? test.coordinator() : test.bystander();
                    test.appendToBoth("x");
                    test.time.runFor(100);
                    refuse(survivor, Verb.STORE);
                    test.producer.append(TOPIC, "lost");

                    recover(test, survivor);

                    assertThat(test.errorOf(survivor, test.commitRequest()))
                            .isEqualTo(
                                    coordinatorSurvives ? ErrorCode.ABORTED : ErrorCode.FORGOTTEN);
                    test.script.append(List.of("after"));
                    test.assertReads(TOPIC, "after");
                    test.assertReads(OTHER);
                    assertLogged("is aborted, because");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionThatHasLostAPartitionCannotCommit(boolean isRemovedByForce) {
        run(
                FeatureLevel.SAFEGUARDS,
                test -> {
                    Machine only = keepOneReplica(test, TOPIC);
                    test.appendToBoth("x");
                    var faults = new LossFaults(test.clients);
                    if (isRemovedByForce) {
                        faults.removeByForce(only);
                        faults.rejoin(only);
                    } else {
                        faults.replaceDisks(List.of(only));
                    }
                    test.time.runFor(3_000);
                    var missing = (Reply.Json) test.clients.insist(new LossCommand.Missing(TOPIC));
                    assertThat(missing.text()).contains("\"uses_transactions\":true");

                    assertCannotCommit(test);
                    faults.acceptLoss(LossCommand.ALL);
                    test.producer.abort();

                    // The loss does not affect a later transaction, whichever term ends it.
                    test.appendToBoth("a");
                    test.roll(TransactionScript.stateTopicOf(test.id));
                    test.producer.commit();
                    test.assertReads(OTHER, "a");
                    assertThat(test.script.read(only)).endsWith("a").doesNotContain("x");
                });
    }

    @Test
    void lostAcknowledgementAbortsItsResultEvenAfterTheGroupHasMovedOn() {
        run(
                FeatureLevel.SAFEGUARDS,
                test -> {
                    test.script.append(List.of("job"));
                    test.clients.insist(new GroupCommand.Set(TOPIC, "mail", 1, 0, 0, "dead"));
                    String state = new GroupTopic(test.script.topic().id(), "mail").name();
                    Machine only = keepOneReplica(test, state);
                    var take = new GroupCommand.Take(TOPIC, "mail", 1, 1 << 16, 60_000, 0);
                    Receipt job =
                            Receipt.of(
                                    ((Reply.Entries) test.clients.insist(take)).entries().get(0));
                    test.clients.insist(
                            new GroupCommand.AcknowledgeInTransaction(
                                    TOPIC, "mail", test.producer.epoch(), List.of(job)));
                    test.producer.append(OTHER, "result");

                    var faults = new LossFaults(test.clients);
                    faults.replaceDisks(List.of(only));
                    faults.acceptLoss(LossCommand.ALL);
                    for (int term = 0; term < 3; term++) {
                        test.clients.insist(take);
                        test.roll(state);
                    }

                    assertCannotCommit(test);
                    test.assertReads(OTHER);
                });
    }

    @Test
    void transactionThatHasLostItsKafkaOffsetsCannotCommit() {
        run(
                FeatureLevel.SAFEGUARDS,
                test -> {
                    test.clients.insist(new Command.Register(TransactionWorkload.TASKS));
                    var kafka = new KafkaTransactor(test.clients, new KafkaPorts(test.cluster), 2);
                    test.time.runFor(1_000);
                    assertThat(test.clients.await(kafka.init())).isTrue();
                    Machine survivor = test.leaderOf(TransactionScript.stateTopicOf(kafka.id));
                    String offsets =
                            TopicName.ofPartition(
                                    OffsetsTopic.NAME,
                                    Math.floorMod(
                                            kafka.id.hashCode(), CoordinatorTopic.PARTITIONS));
                    if (test.leaderOf(offsets).id == survivor.id) {
                        test.roll(offsets);
                    }
                    refuse(survivor, Verb.STORE);
                    assertThat(
                                    test.clients.await(
                                            kafka.consume(
                                                    new TransactionChecker(test.cluster)
                                                            .begin(kafka.id))))
                            .isTrue();

                    recover(test, survivor);

                    assertThat(test.clients.await(kafka.end(true)))
                            .isEqualTo(TransactionChecker.Outcome.REFUSED);
                    assertLogged("of " + offsets + " may have lost entries");
                });
    }

    @Test
    void committedCursorSkipsNoEntryThatReusesALostOffset() {
        run(
                FeatureLevel.SAFEGUARDS,
                test -> {
                    Machine only = keepOneReplica(test, TOPIC);
                    test.script.append(List.of("lost"));
                    int segment = test.script.topic().lastSegment().number();
                    test.clients.insist(
                            new TransactionCommand.CommitCursor(
                                    TOPIC, "c", segment, 1, test.producer.epoch()));
                    only.kill();
                    test.send(test.coordinator(), test.commitRequest());

                    var faults = new LossFaults(test.clients);
                    faults.replaceDisks(List.of(only));
                    test.time.runFor(3_000);
                    test.script.append(List.of("unread"));
                    faults.acceptLoss(LossCommand.ALL);
                    test.heal();

                    assertLogged("was committed, but may be incomplete");
                    var cursor = (Reply.Place) test.clients.insist(new Command.Cursor(TOPIC, "c"));
                    assertThat(cursor.offset()).isZero();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionCannotCommitAfterItsTopicWasRestored(boolean isBackupEmpty, @TempDir Path dir) {
        run(
                FeatureLevel.SAFEGUARDS,
                test -> {
                    var backup = new BackupCommands(dir);
                    test.producer.append(isBackupEmpty ? TOPIC : OTHER, "x");
                    test.clients.await(BlockingClient.start(test.clients, backup::backUp));
                    test.appendToBoth("y");
                    test.clients.insist(new Command.Delete(OTHER));
                    test.clients.await(
                            BlockingClient.start(
                                    test.clients,
                                    link -> backup.restore(link, 1, Map.of(OTHER, OTHER))));
                    if (isBackupEmpty) {
                        test.send(
                                test.leader(),
                                test.producer.nextAppend(OTHER, TopicRecord.of("z", "z")));
                    }

                    assertCannotCommit(test);
                    test.assertBothRead();
                });
    }

    private void run(int level, Consumer<TransactionScript> steps) {
        Script.run(
                new Timeline(1, Optional.of(trace::add)),
                3,
                script -> {
                    var test = new TransactionScript(script);
                    test.cluster.levels.upgrade(level);
                    steps.accept(test);
                });
    }

    /** Returns the only node of a topic's open segment, which is not the coordinator. */
    private static Machine keepOneReplica(TransactionScript test, String topic) {
        test.clients.insist(new Command.Replicas(TOPIC, 1));
        for (int tries = 0; tries < 3; tries++) {
            // An empty segment is not rolled over.
            test.script.append(List.of("earlier"));
            test.roll(topic);
            if (test.leaderOf(topic).id != test.coordinator().id) {
                return test.leaderOf(topic);
            }
        }
        throw new AssertionError(topic + " stays on the coordinator's node");
    }

    private static void refuse(Machine machine, Verb verb) {
        machine.running().orElseThrow().refusePeers(verb, ErrorCode.BUSY);
    }

    private static void recover(TransactionScript test, Machine survivor) {
        new LossFaults(test.clients).recover(survivor, LossFaults.Joining.WITH);
        test.heal();
    }

    private static void assertCannotCommit(TransactionScript test) {
        assertThat(test.send(test.coordinator(), test.commitRequest()))
                .isInstanceOfSatisfying(
                        Reply.Err.class,
                        err -> {
                            assertThat(err.code()).isEqualTo(ErrorCode.ABORTED);
                            assertThat(err.message()).contains("a loss of data or a restore");
                        });
    }

    private void assertLogged(String text) {
        assertThat(trace.stream().filter(line -> line.contains("logs: Transaction")))
                .anyMatch(line -> line.contains(text));
    }
}
