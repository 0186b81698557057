package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static io.walrus.it.simulation.TransactionScript.OTHER;
import static io.walrus.it.simulation.TransactionScript.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TransactionCommand;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The anomalies that Jepsen found in Redpanda 21.10.1 and Bufstream 0.1.0, each in a scenario that
 * could cause it here.
 */
final class ScriptedJepsenTest {

    @Test
    void retriedAppendIsStoredOnce() {
        run(
                test -> {
                    Command append = test.nextAppend("a");
                    Reply place = test.clients.insist(append);
                    assertThat(test.clients.insist(append)).isEqualTo(place);
                    test.failOver(test.leader());
                    assertThat(test.clients.insist(append)).isEqualTo(place);
                    test.producer.commit();

                    assertThat(test.errorOf(test.leader(), append)).isEqualTo(ErrorCode.ABORTED);
                    test.assertReads(TOPIC, "a");
                });
    }

    @Test
    void unreplicatedRecordChangesNoOffset() {
        run(
                test -> {
                    test.producer.append(TOPIC, "a");
                    Machine former = test.leader();
                    Command unreplicated = test.nextAppend("b");
                    test.isolate(former);
                    assertThat(test.errorOf(former, unreplicated)).isEqualTo(ErrorCode.UNKNOWN);
                    test.time.runFor(5_000);
                    test.script.append(List.of("plain"));
                    test.heal();
                    test.clients.insist(unreplicated);
                    test.producer.commit();

                    test.assertReads(TOPIC, "a", "plain", "b");
                    assertThat(Backups.read(test.clients, TOPIC).values())
                            .extracting(StoredRecord::topicOffset)
                            .containsExactly(0L, 1L, 2L);
                });
    }

    @Test
    void stableOffsetNeverPassesAnOpenTransaction() {
        run(
                test -> {
                    test.producer.append(TOPIC, "aborted");
                    var later = new ScriptedProducer(test.script, "later");
                    later.append(TOPIC, "a");
                    later.commit();
                    test.roll(TOPIC);
                    test.failOver(test.leader());

                    var status =
                            (Reply.Json) test.clients.insist(new TransactionCommand.Status(TOPIC));
                    assertThat(new JsonObject(status.text()).getLong("stable")).isZero();
                    test.assertReads(TOPIC);
                    test.producer.abort();
                    test.assertReads(TOPIC, "a");
                });
    }

    @Test
    void commitThatTookEffectIsNeverReportedAsFailed() {
        run(
                test -> {
                    test.appendToBoth("a");
                    test.cluster.network.cut(test.coordinator().id, Network.CLIENTS, true);
                    assertThat(test.errorOf(test.coordinator(), test.commitRequest()))
                            .isEqualTo(ErrorCode.UNKNOWN);
                    test.failOver(test.coordinator());
                    new ScriptedProducer(test.script, test.id).abort();

                    assertThat(test.send(test.bystander(), test.commitRequest()))
                            .isInstanceOf(Reply.Json.class);
                    test.assertBothRead("a");
                });
    }

    @Test
    void sendThatTookEffectIsNeverReportedAsNotLeader() {
        run(
                test -> {
                    Machine through = test.bystander();
                    var kafka = new ScriptedKafkaProducer(test.script, openPorts(test), through.id);
                    kafka.init();
                    kafka.produce("a", 12);
                    test.cluster.network.cut(test.leader().id, through.id, true);

                    assertThat(kafka.produce("b", 12)).isIn(Errors.NONE, Errors.REQUEST_TIMED_OUT);

                    test.heal();
                    assertThat(kafka.end(true, 5)).isEqualTo(Errors.NONE);
                    test.time.runFor(200);
                    test.assertReads(TOPIC, "a", "b");
                });
    }

    @Test
    void committedWritesSurviveWhenANodeLosesAndRegainsLeadership() {
        run(
                test -> {
                    Machine first = test.leader();
                    test.appendToBoth("a");
                    test.isolate(first);
                    test.time.runFor(5_000);
                    assertThat(test.leader()).isNotSameAs(first);
                    test.heal();
                    test.producer.commit();
                    test.appendToBoth("b");
                    for (int round = 0; round < 20 && test.leader().id != first.id; round++) {
                        test.failOver(test.leader());
                    }
                    assertThat(test.leader()).isSameAs(first);
                    test.appendToBoth("c");
                    test.producer.commit();

                    test.assertBothRead("a", "b", "c");
                });
    }

    @Test
    void transactionsInterleaveTheirWrites() {
        run(
                test -> {
                    var second = new ScriptedProducer(test.script, "second");
                    test.producer.append(TOPIC, "a");
                    second.append(TOPIC, "b");
                    second.append(OTHER, "b");
                    test.producer.append(OTHER, "a");
                    second.commit();
                    test.producer.commit();

                    test.assertReads(TOPIC, "a", "b");
                    test.assertReads(OTHER, "b", "a");
                });
    }

    @Test
    void staleStableOffsetStallsNoConsumer() {
        run(
                test -> {
                    test.producer.append(TOPIC, "a");
                    Machine stale =
                            test.script.replicas().stream()
                                    .skip(1)
                                    .filter(one -> one.id != test.coordinator().id)
                                    .findFirst()
                                    .orElseThrow();
                    test.roll(TOPIC);
                    List<String> values = new ArrayList<>();
                    var consumer = new CommittedConsumer(openPorts(test), TOPIC, 0, values::add);
                    assertThat(test.clients.await(consumer.fetch(stale, 1_000))).isFalse();
                    test.isolate(stale);
                    test.producer.commit();

                    assertThat(test.send(stale, new Command.Read(TOPIC, 1, 0, 1_000)))
                            .isInstanceOf(Reply.Err.class);
                    test.heal();
                    test.clients.await(consumer.fetch(stale, 1_000));
                    assertThat(values).containsExactly("a");
                });
    }

    @Test
    void coordinatorThatMissedTheExpiryOfItsLeaseStallsNoClient() {
        run(
                test -> {
                    test.appendToBoth("a");
                    Machine former = test.coordinator();
                    NodeProcess process = former.running().orElseThrow().process();
                    process.pause();
                    test.time.runFor(6_000);
                    assertThat(test.coordinator()).isNotSameAs(former);
                    Future<Reply> commit = test.clients.connect(former).send(test.commitRequest());
                    test.time.runFor(10);
                    process.resume();

                    assertThat(test.clients.await(commit)).isInstanceOf(Reply.Json.class);
                    test.heal();
                    test.assertBothRead("a");
                });
    }

    @Test
    void failedSendReportsNoOffset() {
        run(
                test -> {
                    var request =
                            new KafkaTransactionRequests(
                                            test.id,
                                            "",
                                            test.producer.epoch().producerId(),
                                            (short) 0)
                                    .produce(TOPIC, 0, 0, new SimpleRecord(new byte[1]));
                    test.producer.abort();

                    var reply =
                            test.clients
                                    .await(
                                            openPorts(test)
                                                    .call(
                                                            test.bystander().id,
                                                            request,
                                                            12,
                                                            ProduceResponseData.class))
                                    .orElseThrow();

                    var result = reply.responses().iterator().next().partitionResponses().get(0);
                    assertThat(result.errorCode()).isEqualTo(Errors.INVALID_PRODUCER_EPOCH.code());
                    assertThat(result.baseOffset()).isEqualTo(-1);
                });
    }

    @Test
    void olderEpochNeitherWritesNorEndsTheTransactionOfANewerOne() {
        run(
                test -> {
                    test.appendToBoth("zombie");
                    var successor = new ScriptedProducer(test.script, test.id);
                    successor.append(TOPIC, "a");
                    test.roll(TransactionScript.stateTopicOf(test.id));

                    for (Command late :
                            List.of(
                                    test.nextAppend("zombie"),
                                    test.commitRequest(),
                                    new TransactionCommand.End(test.producer.epoch(), false))) {
                        assertThat(test.errorOf(test.bystander(), late))
                                .isEqualTo(ErrorCode.FENCED);
                    }
                    successor.append(OTHER, "a");
                    successor.commit();
                    test.assertBothRead("a");
                });
    }

    @Test
    void sizeLimitOfAFetchSkipsNoRecord() {
        run(
                test -> {
                    List<String> committed = List.of("a", "b".repeat(200), "c", "d");
                    var aborting = new ScriptedProducer(test.script, "aborting");
                    for (String value : committed) {
                        aborting.append(TOPIC, "x".repeat(100));
                        test.producer.append(TOPIC, value);
                        if (value.equals("c")) {
                            test.roll(TOPIC);
                        }
                        aborting.abort();
                    }
                    test.producer.commit();
                    KafkaPorts ports = openPorts(test);

                    for (Machine machine : test.cluster.machines) {
                        for (int bytesMax : List.of(1, 80, 150, 280)) {
                            List<String> values = new ArrayList<>();
                            var consumer = new CommittedConsumer(ports, TOPIC, 0, values::add);
                            test.time.runUntil(
                                    () -> !test.clients.await(consumer.fetch(machine, bytesMax)),
                                    5_000);
                            assertThat(values).isEqualTo(committed);
                        }
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void delayedEndDoesNotTearTheNextTransaction(boolean commits) {
        run(
                test -> {
                    test.appendToBoth("a");
                    Command delayed = new TransactionCommand.End(test.producer.epoch(), commits);
                    test.producer.end(commits);
                    test.producer.append(TOPIC, "b");

                    test.clients.insist(delayed);

                    test.producer.append(OTHER, "b");
                    test.producer.end(!commits);
                    test.assertBothRead(commits ? "a" : "b");
                });
    }

    private static KafkaPorts openPorts(TransactionScript test) {
        var ports = new KafkaPorts(test.cluster);
        test.time.runFor(500);
        return ports;
    }
}
