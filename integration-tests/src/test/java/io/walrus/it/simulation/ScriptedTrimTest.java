package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.RecordCommand.Trim;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import java.util.List;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.junit.jupiter.api.Test;

/** How the trims of both protocols treat transactions. */
final class ScriptedTrimTest {

    @Test
    void nativeTrimStopsAtAnOpenTransaction() {
        TransactionScript.run(
                test -> {
                    test.script.append(List.of("old"));
                    test.producer.append(TOPIC, "debit");
                    assertEveryNodeStopsAt(test, 1, 2);

                    test.failOver(test.leader());
                    test.producer.append(TOPIC, "credit");
                    assertEveryNodeStopsAt(test, 1, 3);
                    assertThat(test.errorOf(test.leader(), new Trim(TOPIC, 4)))
                            .isEqualTo(ErrorCode.BAD_REQUEST);

                    test.producer.commit();
                    test.heal();
                    test.assertReads(TOPIC, "debit", "credit");
                });
    }

    @Test
    void committedTransactionStopsNoTrimWhileItsMarkerIsMissing() {
        TransactionScript.run(
                test -> {
                    test.producer.append(TOPIC, "a");
                    test.cluster.network.cut(test.coordinator().id, test.leader().id, true);
                    test.send(test.coordinator(), test.commitRequest());

                    test.send(test.bystander(), new Trim(TOPIC, 1));

                    assertThat(test.script.topic().startOffset()).isEqualTo(1);
                    test.heal();
                });
    }

    @Test
    void trimRemovesDamageThatHidesTheOpenTransactions() {
        TransactionScript.run(
                test -> {
                    test.producer.append(TOPIC, "unreadable");
                    test.producer.commit();
                    test.time.runFor(500);
                    test.script.append(List.of("last"));
                    List<Machine> holders = test.script.replicas();
                    stopAtTheSeal(test);
                    holders.forEach(machine -> ScriptedFaultsTest.flip(machine, "unreadable"));
                    test.cluster.machines.forEach(Machine::start);
                    test.time.runFor(8_000);
                    assertThat(test.errorOf(test.leader(), new TransactionCommand.Status(TOPIC)))
                            .isIn(ErrorCode.NO_LEADER, ErrorCode.UNKNOWN);

                    assertThat(test.send(holders.get(0), new Trim(TOPIC, 3))).isEqualTo(Reply.ok());

                    test.heal();
                    test.producer.append(TOPIC, "next");
                    test.producer.commit();
                    test.heal();
                    test.assertReads(TOPIC, "next");
                });
    }

    @Test
    void deleteRecordsCutsIntoAnOpenTransactionAsInKafka() {
        TransactionScript.run(
                test -> {
                    var ports = new KafkaPorts(test.cluster);
                    test.time.runFor(500);
                    test.cluster.machines.forEach(machine -> test.producer.append(TOPIC, "cut"));
                    // This prevents a rollover, so the leader stays and all other nodes forward.
                    test.producer.append(TOPIC, "kept");
                    for (Machine machine : test.cluster.machines) {
                        var topic = new DeleteRecordsTopic().setName(TOPIC);
                        topic.partitions().add(new DeleteRecordsPartition().setOffset(machine.id));
                        var request = new DeleteRecordsRequestData().setTopics(List.of(topic));

                        test.clients.await(
                                ports.call(
                                        machine.id,
                                        request.setTimeoutMs(30_000),
                                        2,
                                        DeleteRecordsResponseData.class));

                        assertThat(test.script.topic().startOffset()).isEqualTo(machine.id);
                    }
                    test.producer.commit();
                    test.heal();
                    test.assertReads(TOPIC, "kept");
                });
    }

    /** Stops all nodes before the next leader has learned the transactions of the first segment. */
    private static void stopAtTheSeal(TransactionScript test) {
        test.cluster.consensus.limitFeatureLevel(FeatureLevel.RECOVERY - 1);
        test.roll(TOPIC);
        test.cluster.machines.forEach(Machine::shutDown);
        test.cluster.consensus.limitFeatureLevel(Integer.MAX_VALUE);
        assertThat(test.script.topic().isStable(1)).isFalse();
    }

    private static void assertEveryNodeStopsAt(TransactionScript test, long expected, long asked) {
        var trim = new Trim(TOPIC, asked);
        for (Machine machine : test.cluster.machines) {
            var preview = (Reply.Json) test.send(machine, new PreviewCommand(TOPIC, List.of(trim)));
            assertThat(new JsonObject(preview.text()).getLong("trim_offset")).isEqualTo(expected);
            assertThat(test.send(machine, trim)).isEqualTo(Reply.ok());
            assertThat(test.script.topic().startOffset()).isEqualTo(expected);
        }
    }
}
