package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** TXCHECK and TXREAD, with which a table view passes open transactions. */
final class ScriptedReadPastTest {

    @Test
    void readPassesAnOpenTransactionButWaitsForTheMarkerOfACommit() {
        TransactionScript.run(
                test -> {
                    new ScriptedProducer(test.script, "open").append(TOPIC, "x");
                    test.script.append(List.of("before"));
                    test.producer.append(TOPIC, "a");
                    test.script.append(List.of("after"));
                    assertReads(test, "before", "after");

                    Node leader = test.leader().running().orElseThrow();
                    leader.refusePeers(Verb.TXMARK, ErrorCode.BUSY);
                    test.producer.commit();
                    assertReads(test, "before");

                    leader.servePeers(Verb.TXMARK);
                    test.failOver(test.leader());
                    test.script.append(List.of("last"));
                    assertReads(test, "before", "a", "after", "last");
                });
    }

    @Test
    void readSkipsOpenAndAbortedRecordsAcrossRollovers() {
        TransactionScript.run(
                test -> {
                    var open = new ScriptedProducer(test.script, "open");
                    var aborted = new ScriptedProducer(test.script, "aborted");
                    for (String value : List.of("a", "b")) {
                        open.append(TOPIC, "x");
                        aborted.append(TOPIC, "y");
                        test.producer.append(TOPIC, value);
                        test.roll(TOPIC);
                    }
                    assertReads(test);
                    aborted.abort();
                    test.producer.commit();
                    test.failOver(test.coordinator());
                    assertReads(test, "a", "b");
                });
    }

    @Test
    void refusalOfAnOlderReplicaReachesTheClient() {
        TransactionScript.run(
                test -> {
                    test.producer.append(TOPIC, "x");
                    test.leader()
                            .running()
                            .orElseThrow()
                            .refusePeers(Verb.TXREAD, ErrorCode.NO_COMMAND);
                    var read = new TransactionCommand.ReadPast(from(1, 0), Set.of(1L));

                    assertThat(test.errorOf(test.bystander(), read))
                            .isEqualTo(ErrorCode.NO_COMMAND);
                });
    }

    private static void assertReads(TransactionScript test, String... expected) {
        for (Machine machine : test.script.cluster.machines) {
            if (machine.running().isPresent()) {
                assertThat(readThrough(test, machine)).containsExactly(expected);
            }
        }
    }

    private static List<String> readThrough(TransactionScript test, Machine machine) {
        var status = (Reply.Json) test.send(machine, new TransactionCommand.Check(TOPIC));
        Set<Long> open =
                new JsonObject(status.text())
                        .getJsonArray("open").stream()
                                .map(one -> ((JsonObject) one).getLong("transaction"))
                                .collect(Collectors.toSet());
        var values = new ArrayList<String>();
        PlacedRead next = from(1, 0);
        PlacedRead read;
        do {
            read = next;
            var batch =
                    (Reply.Batch) test.send(machine, new TransactionCommand.ReadPast(read, open));
            PlacedRead.recordsIn(batch).stream()
                    .map(entry -> StoredRecord.decode(PlacedRead.recordOf(entry)))
                    .forEach(stored -> values.add(stored.record().payload().toString()));
            next = from(batch.nextSegment(), batch.nextOffset());
        } while (!next.equals(read));
        return values;
    }

    private static PlacedRead from(int segment, long offset) {
        return new PlacedRead(TOPIC, segment, offset, 1_000);
    }
}
