package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static io.walrus.it.simulation.TransactionScript.OTHER;
import static io.walrus.it.simulation.TransactionScript.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults of the coordinator and of a partition, at each step of a transaction. */
final class ScriptedTransactionFaultsTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void openTransactionSurvivesAFailover(boolean ofCoordinator) {
        run(
                test -> {
                    test.appendToBoth("a");
                    test.failOver(ofCoordinator ? test.coordinator() : test.leader());
                    test.appendToBoth("b");
                    test.assertBothRead();

                    test.producer.commit();
                    test.assertBothRead("a", "b");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void decisionIsCarriedOutAfterAFailover(boolean ofCoordinator) {
        run(
                test -> {
                    test.appendToBoth("a");
                    Node leader = test.leader().running().orElseThrow();
                    leader.refusePeers(Verb.TXMARK, ErrorCode.BUSY);
                    test.producer.commit();
                    test.assertReads(TOPIC);

                    leader.servePeers(Verb.TXMARK);
                    test.failOver(ofCoordinator ? test.coordinator() : test.leader());

                    test.assertBothRead("a");
                });
    }

    @Test
    void repeatedStartIsRecognizedAfterTheUpgradeAndAFailover() {
        run(
                test -> {
                    var init = new TransactionCommand.Init(test.id, 60_000, 5);
                    // An older node could not read the instance, so it is dropped.
                    Reply beforeUpgrade = test.clients.insist(init);
                    assertThat(test.clients.insist(init)).isNotEqualTo(beforeUpgrade);

                    test.cluster.levels.upgrade(FeatureLevel.RESILIENCE);
                    test.heal();
                    Reply first = test.send(test.bystander(), init);
                    test.failOver(test.coordinator());

                    assertThat(test.clients.insist(init)).isEqualTo(first);
                });
    }

    @Test
    void decisionThatNoMajorityHasStoredTakesNoEffect() {
        run(
                test -> {
                    test.appendToBoth("x");
                    Machine former = test.coordinator();
                    List<Node> nodes = test.cluster.serving();
                    nodes.forEach(node -> node.refusePeers(Verb.STORE, ErrorCode.BUSY));
                    Future<Reply> commit = test.clients.connect(former).send(test.commitRequest());
                    test.time.runFor(50);
                    nodes.forEach(node -> node.servePeers(Verb.STORE));
                    test.failOver(former);

                    assertThat(commit.result()).isInstanceOf(Reply.Err.class);
                    test.producer.abort();
                    test.script.append(List.of("after"));
                    test.assertReads(TOPIC, "after");
                    test.assertReads(OTHER);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitCompletesWhileADiskIsFull(boolean ofCoordinator) {
        run(
                test -> {
                    test.appendToBoth("a");
                    Machine full = ofCoordinator ? test.coordinator() : test.leader();
                    DiskFaults.inject(full, WriteFault.DISK_FULL, 0);
                    // A new segment needs a new file, whereas the open one has space left.
                    test.send(
                            full,
                            new Command.Roll(
                                    ofCoordinator
                                            ? TransactionScript.stateTopicOf(test.id)
                                            : TOPIC));

                    test.producer.commit();
                    test.time.runFor(DiskFaults.HANDOVER_MILLIS_MAX);

                    assertThat(DiskFaults.ledBy(test.cluster, full)).isEmpty();
                    test.assertBothRead("a");
                });
    }

    @Test
    void recordThatItsMarkerHasOvertakenIsRefused() {
        run(
                test -> {
                    Runnable release =
                            test.coordinator().running().orElseThrow().holdPeerReplies(Verb.TXCALL);
                    Future<Reply> append =
                            test.clients.connect(test.leader()).send(test.nextAppend("x"));
                    test.time.runFor(100);
                    test.send(
                            test.coordinator(),
                            new TransactionCommand.End(test.producer.epoch(), false));
                    assertThat(test.leader().running().orElseThrow().peerRequests(Verb.TXMARK))
                            .isOne();
                    assertThat(append.isComplete()).isFalse();

                    release.run();

                    assertThat(test.clients.await(append))
                            .isInstanceOfSatisfying(
                                    Reply.Err.class,
                                    err -> assertThat(err.code()).isEqualTo(ErrorCode.ABORTED));
                    test.script.append(List.of("after"));
                    test.assertReads(TOPIC, "after");
                });
    }

    @Test
    void timeoutKeepsRunningAcrossAChangeOfCoordinator() {
        run(
                test -> {
                    test.producer.append(TOPIC, "x");
                    long expiryMillis = test.time.millis() + ScriptedProducer.TIMEOUT_MILLIS;
                    test.script.append(List.of("after"));
                    test.time.runFor(20_000);
                    test.failOver(test.coordinator());

                    test.time.runFor(expiryMillis - 2_000 - test.time.millis());
                    test.assertReads(TOPIC);
                    test.time.runFor(4_000);
                    test.assertReads(TOPIC, "after");
                    assertThat(test.errorOf(test.bystander(), test.commitRequest()))
                            .isEqualTo(ErrorCode.ABORTED);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionFinishesWithoutADeletedTopic(boolean isRecreated) {
        run(
                test -> {
                    test.appendToBoth("a");
                    test.clients.insist(new Command.Delete(OTHER));
                    if (isRecreated) {
                        test.clients.insist(new Command.Register(OTHER));
                    }
                    test.producer.commit();
                    test.producer.append(TOPIC, "b");
                    test.clients.insist(new Command.Register(OTHER));
                    test.producer.append(OTHER, "b");
                    test.producer.commit();

                    test.assertReads(TOPIC, "a", "b");
                    test.assertReads(OTHER, "b");
                });
    }

    @Test
    void producerIdsStayUniqueAfterAClockHasGoneBack() {
        run(
                test -> {
                    test.cluster.machines.forEach(machine -> machine.setClockError(-3_600_000));
                    // A running node would notice the jump and ignore it.
                    test.cluster.machines.forEach(Machine::kill);
                    test.cluster.machines.forEach(Machine::start);
                    test.heal();
                    String state = TransactionScript.stateTopicOf(test.id);
                    List<String> ids =
                            IntStream.range(0, 100)
                                    .mapToObj(number -> "id-" + number)
                                    .filter(id -> TransactionScript.stateTopicOf(id).equals(state))
                                    .limit(6)
                                    .toList();
                    for (String id : ids.subList(0, 3)) {
                        test.clients.insist(new TransactionCommand.Init(id, 1_000));
                    }
                    test.roll(state);

                    assertThat(
                                    ids.stream()
                                            .map(
                                                    id ->
                                                            new ScriptedProducer(test.script, id)
                                                                    .epoch()
                                                                    .producerId()))
                            .doesNotHaveDuplicates();
                });
    }

    @Test
    void appendThatWaitsForItsCoordinatorDelaysNoOtherAppend() {
        run(
                test -> {
                    Runnable release =
                            test.coordinator().running().orElseThrow().holdPeerReplies(Verb.TXCALL);
                    Future<Reply> waiting =
                            test.clients.connect(test.bystander()).send(test.nextAppend("a"));
                    test.time.runFor(10);
                    Future<Reply> plain =
                            test.clients
                                    .connect(test.bystander())
                                    .send(new Command.Append(TOPIC, Buffer.buffer("plain")));
                    test.time.runFor(50);

                    assertThat(plain.result()).isInstanceOf(Reply.Place.class);
                    assertThat(waiting.isComplete()).isFalse();
                    release.run();
                    assertThat(test.clients.await(waiting)).isInstanceOf(Reply.Place.class);
                });
    }
}
