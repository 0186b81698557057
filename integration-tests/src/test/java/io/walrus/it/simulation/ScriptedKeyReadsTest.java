package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.internal.PartitionGrowth;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * READKEY on every node. A history lists the topic offsets of the key "a", any gaps, and the offset
 * at which the read has ended.
 */
final class ScriptedKeyReadsTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void historyHidesAbortedRecordsAndStopsAtAnOpenTransaction() {
        TransactionScript.run(
                test -> {
                    put(test.script, "a", "ab");
                    test.producer.append(TOPIC, TopicRecord.of("a", "aborted"));
                    test.producer.abort();
                    test.producer.append(TOPIC, TopicRecord.of("a", "open"));
                    put(test.script, "a");
                    assertHistory(test.script, "0, end 4");

                    test.failOver(test.leader());
                    assertHistory(test.script, "0, end 4");

                    test.producer.commit();
                    test.time.runFor(1_000);
                    assertHistory(test.script, "0, 4, 5, end 7");
                });
    }

    @Test
    void holderScansWithinTheBudgetUnlessItIsTooOld() {
        Script.run(
                time,
                4,
                script -> {
                    put(script, "b", "a", "b");
                    roll(script);
                    script.append(List.of("a"));
                    put(script, "a", "");
                    KeyPage first = KeyPage.of(script.clients.insist(read(0, 1)));
                    assertThat(first.nextOffset()).isEqualTo(1);
                    assertThat(first.scannedBytes()).isPositive();

                    assertHistory(script, "1, 4, end 6");
                    assertThat(script.cluster.serving())
                            .allMatch(node -> node.peerRequests(Verb.READX, Verb.READZ) == 0);

                    script.cluster
                            .serving()
                            .forEach(node -> node.refusePeers(Verb.READKEY, ErrorCode.NO_COMMAND));
                    assertHistory(script, "1, 4, end 6");
                    for (Machine machine : script.cluster.machines) {
                        assertThat(errorOf(script, machine, 7)).isEqualTo(ErrorCode.BAD_REQUEST);
                    }
                });
    }

    @Test
    void formerLeaderDoesNotClaimTheEnd() {
        TransactionScript.run(
                test -> {
                    put(test.script, "a");
                    Machine former = test.leader();
                    test.isolate(former);
                    test.time.runFor(5_000);

                    assertThat(send(test.script, former, read(1, 100)))
                            .isInstanceOf(Reply.Err.class);
                    test.heal();
                });
    }

    @Test
    void compactionLeavesNoGapButATrimDoes() {
        Script.run(
                time,
                4,
                script -> {
                    for (String other : List.of("b", "c", "d")) {
                        put(script, "a", other);
                        roll(script);
                    }
                    script.compact();
                    time.runFor(10_000);
                    put(script, "a");
                    assertHistory(script, "4, 6, end 7");

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 5));
                    time.runFor(200);
                    assertHistory(script, "REMOVED at 0, 6, end 7");
                });
    }

    @Test
    void historyIncludesOffloadedAndFoldedSegments() {
        TieredScript.run(
                time,
                tiered -> {
                    Script script = tiered.script;
                    for (int i = 0; i < 3; i++) {
                        put(script, "a", "b");
                        roll(script);
                    }
                    tiered.offload(17);
                    tiered.awaitManifest();

                    assertHistory(script, "0, 2, 4, end 40");
                });
    }

    @Test
    void attachedTopicShowsHowItHasGrown() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(2);
                    tiered.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    for (int count : List.of(2, 4)) {
                        tiered.script.clients.insist(new RecordCommand.Partitions(TOPIC, count));
                    }
                    time.runFor(30_000);
                    for (TieredScript one :
                            List.of(tiered, tiered.startEmpty().attachFrom(tiered))) {
                        Map<Integer, Long> ids =
                                one.cluster.consensus.state().partitionsOf(TOPIC).stream()
                                        .collect(
                                                Collectors.toMap(
                                                        TopicMetadata::partition,
                                                        TopicMetadata::id));
                        assertThat(PartitionGrowth.of(4, ids).counts()).containsExactly(1, 2, 4);
                    }
                });
    }

    /** The entries of a segment that was lost before its seal get no offsets. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lossIsReported(boolean isSealed) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    put(script, "a");
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    roll(script);
                    put(script, "a", "a");
                    List<Machine> holders = script.replicas();
                    if (isSealed) {
                        roll(script);
                    }
                    var faults = new LossFaults(script.clients);
                    faults.replaceDisks(holders);
                    assertThat(send(script, script.cluster.machine(1), read(1, 100)))
                            .isInstanceOf(Reply.Err.class);

                    faults.acceptLoss(TOPIC);
                    put(script, "b", "a");
                    assertHistory(script, "0, LOST at 1, " + (isSealed ? "4, end 5" : "2, end 3"));
                });
    }

    private static void assertHistory(Script script, String expected) {
        for (Machine machine : script.cluster.machines) {
            assertThat(history(script, machine, from -> read(from, 1))).isEqualTo(expected);
            assertThat(history(script, machine, from -> read(from, 1 << 20))).isEqualTo(expected);
            assertThat(
                            history(
                                    script,
                                    machine,
                                    from -> new RecordCommand.History(read(from, 1 << 20))))
                    .isEqualTo(expected);
        }
    }

    private static String history(Script script, Machine through, LongFunction<Command> request) {
        var found = new ArrayList<String>();
        for (long from = 0; ; ) {
            Reply reply = send(script, through, request.apply(from));
            assertThat(reply).isInstanceOf(Reply.Batch.class);
            KeyPage page = KeyPage.of(reply);
            if (page.gap() != KeyPage.Gap.NONE) {
                found.add(page.gap() + " at " + from);
            }
            for (int at = 0; at < page.records().size(); at++) {
                Buffer placed = page.records().get(at);
                long offset = StoredRecord.decode(PlacedRead.recordOf(placed)).topicOffset();
                assertThat(send(script, through, new RecordCommand.Locate(TOPIC, offset)))
                        .isEqualTo(
                                new Reply.Place(page.segmentOf(at), PlacedRead.offsetOf(placed)));
                found.add(Long.toString(offset));
            }
            if (page.isAtEnd()) {
                return String.join(", ", found) + ", end " + page.nextOffset();
            }
            assertThat(page.nextOffset()).isGreaterThan(from);
            from = page.nextOffset();
        }
    }

    private static ErrorCode errorOf(Script script, Machine through, long from) {
        Reply reply = send(script, through, read(from, 100));
        assertThat(reply).isInstanceOf(Reply.Err.class);
        return ((Reply.Err) reply).code();
    }

    private static RecordCommand.ReadKey read(long from, int bytesMax) {
        return new RecordCommand.ReadKey(TOPIC, from, bytesMax, Buffer.buffer("a"));
    }

    private static Reply send(Script script, Machine through, Command request) {
        return script.clients.await(script.clients.connect(through).send(request));
    }

    private static void put(Script script, String... keys) {
        List<Buffer> records =
                Stream.of(keys).map(key -> RecordFormat.encode(TopicRecord.of(key, "a"))).toList();
        script.clients.insist(new RecordCommand.Append(TOPIC, 0, 0, 0, records));
    }

    private void roll(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }
}
