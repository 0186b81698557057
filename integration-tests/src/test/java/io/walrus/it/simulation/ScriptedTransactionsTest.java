package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Transactions through the native verbs, across rollovers, restarts, retention and compaction. */
class ScriptedTransactionsTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void readersStopAtAnOpenTransactionAndSkipAnAbortedOne() {
        run(
                script -> {
                    var first = new ScriptedProducer(script, "first");
                    var second = new ScriptedProducer(script, "second one");
                    script.append(List.of("before"));
                    first.append(TOPIC, "a");
                    second.append(TOPIC, "x");
                    first.append(TOPIC, "b");
                    script.append(List.of("after"));
                    assertReads(script, "before");
                    first.commit();
                    assertReads(script, "before", "a");
                    second.abort();
                    assertReads(script, "before", "a", "b", "after");
                });
    }

    @Test
    void openTransactionsSurviveRolloversAndARestartOfAllNodes() {
        run(
                script -> {
                    var kept = new ScriptedProducer(script, "kept");
                    var dropped = new ScriptedProducer(script, "dropped");
                    for (String value : List.of("a", "b", "c")) {
                        kept.append(TOPIC, value);
                        dropped.append(TOPIC, "x");
                        script.clients.insist(new Command.Roll(TOPIC));
                    }
                    kept.append(TOPIC, "d");
                    restart(script);
                    assertReads(script);
                    kept.append(TOPIC, "e");
                    kept.commit();
                    dropped.abort();
                    assertReads(script, "a", "b", "c", "d", "e");
                    restart(script);
                    assertReads(script, "a", "b", "c", "d", "e");
                });
    }

    @Test
    void waitEndsWithTheCommitAndNotWithAMarker() {
        run(
                script -> {
                    var producer = new ScriptedProducer(script, "id");
                    List<Future<Reply>> waits =
                            script.cluster.machines.stream()
                                    .map(
                                            machine ->
                                                    script.clients
                                                            .connect(machine)
                                                            .send(
                                                                    new Command.Wait(
                                                                            TOPIC, 1, 0, 5_000)))
                                    .toList();
                    producer.append(TOPIC, "x");
                    producer.abort();
                    producer.append(TOPIC, "a");
                    time.runFor(200);
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(500);
                    assertThat(waits).noneMatch(Future::isComplete);
                    producer.commit();
                    time.runFor(200);
                    assertThat(waits).extracting(Future::result).containsOnly(Reply.ok());
                });
    }

    @Test
    void cursorMovesOnlyWithTheCommit() {
        run(
                script -> {
                    script.append(List.of("a", "b"));
                    var producer = new ScriptedProducer(script, "id");
                    var position = new Command.Cursor(TOPIC, "reader");
                    script.clients.insist(
                            new TransactionCommand.CommitCursor(
                                    TOPIC, "reader", 1, 2, producer.epoch()));
                    producer.abort();
                    script.clients.insist(
                            new TransactionCommand.CommitCursor(
                                    TOPIC, "reader", 1, 1, producer.epoch()));
                    assertThat(script.clients.insist(position)).isEqualTo(new Reply.Place(1, 0));
                    producer.commit();
                    assertThat(script.clients.insist(position)).isEqualTo(new Reply.Place(1, 1));

                    // The next coordinator must not repeat the move.
                    script.clients.insist(new Command.Seek(TOPIC, "reader", 1, 1, 1, 0));
                    restart(script);
                    assertThat(script.clients.insist(position)).isEqualTo(new Reply.Place(1, 0));
                });
    }

    @Test
    void commitIsPendingWhileAParticipantIsDown() {
        run(
                script -> {
                    var producer = new ScriptedProducer(script, "id");
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    script.append(List.of("plain"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    producer.append(TOPIC, "a");
                    var commit = new TransactionCommand.End(producer.epoch(), true);
                    Machine only = script.replicas().get(0);
                    only.kill();
                    time.runFor(5_000);
                    assertThat(((Reply.Json) script.clients.insist(commit)).text())
                            .contains("\"pending\":true");
                    only.start();
                    time.runFor(10_000);
                    assertThat(((Reply.Json) script.clients.insist(commit)).text())
                            .contains("\"pending\":false");
                    assertReads(script, "plain", "a");
                });
    }

    @Test
    void transactionThatItsCoordinatorHasLostIsAborted() {
        run(
                script -> {
                    new ScriptedProducer(script, "id").append(TOPIC, "x");
                    script.append(List.of("after"));
                    time.runFor(15_000);
                    assertReads(script);
                    script.clients.insist(new Command.Delete(TopicKind.TRANSACTIONS_TOPIC));
                    time.runFor(15_000);
                    assertReads(script, "after");
                });
    }

    @Test
    void retentionKeepsAnOpenTransaction() {
        run(
                script -> {
                    var producer = new ScriptedProducer(script, "id");
                    producer.append(TOPIC, "x");
                    for (int i = 0; i < 3; i++) {
                        script.clients.insist(new Command.Roll(TOPIC));
                        time.runFor(100);
                        script.append(List.of("a", "b"));
                    }
                    script.clients.insist(new Command.Keep(TOPIC, Retention.parse("entries=2")));
                    time.runFor(25_000);
                    assertThat(script.topic().isRemoved(1)).isFalse();
                    producer.abort();
                    time.runFor(25_000);
                    assertThat(script.topic().isRemoved(1)).isTrue();
                });
    }

    @Test
    void compactionNeverLetsAnUncommittedRecordReplaceAKey() {
        run(
                script -> {
                    script.compact();
                    var producer = new ScriptedProducer(script, "id");
                    producer.append(TOPIC, TopicRecord.of("key", "old"));
                    producer.append(TOPIC, TopicRecord.of("key", "committed"));
                    producer.commit();
                    script.clients.insist(new Command.Roll(TOPIC));
                    producer.append(TOPIC, TopicRecord.of("key", "aborted"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(20_000);
                    assertReads(script, "committed");
                    producer.abort();
                    time.runFor(30_000);
                    assertReads(script, "committed");
                    assertThat(
                                    script.topic().segments().stream()
                                            .filter(one -> one.count().isPresent())
                                            .mapToLong(SegmentMetadata::records)
                                            .sum())
                            .isEqualTo(1);
                    script.append(List.of("later"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(1_000);
                    assertThat(script.topic().transactions().orElseThrow().aborted()).isEmpty();
                });
    }

    /** One of the four nodes has no replica of each segment. */
    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                4,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    steps.accept(script);
                });
    }

    private void restart(Script script) {
        script.cluster.machines.forEach(Machine::kill);
        script.cluster.machines.forEach(Machine::start);
        time.runFor(10_000);
    }

    private static void assertReads(Script script, String... expected) {
        for (Machine machine : script.cluster.machines) {
            assertThat(script.read(machine)).containsExactly(expected);
        }
    }
}
