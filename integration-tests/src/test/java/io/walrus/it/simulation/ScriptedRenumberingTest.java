package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CompactionCommand.BeginCompaction;
import io.walrus.metadata.CompactionCommand.BeginRenumbering;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Readers of a compacted topic whose oldest places are renumbered to limit the metadata. */
final class ScriptedRenumberingTest {

    private static final String TOPIC = Script.TOPIC;
    private static final int PARTS_MAX = 1_024;
    private static final int SEGMENTS = PARTS_MAX + 10;
    private static final int HOLD_MILLIS = 600_000;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    @Tag("scale")
    void readersContinueExactlyAndAnAbandonedGroupDoesNotDefeatTheLimit() {
        run(
                script -> {
                    write(script, 0, PARTS_MAX - 10);
                    script.pauseCleaners(TOPIC, 3_600_000);
                    write(script, PARTS_MAX - 10, SEGMENTS);
                    script.clients.insist(
                            new GroupCommand.Set(TOPIC, "abandoned", 1, 0, 0, "dead"));
                    assertThat(reject(script, "abandoned", 100)).hasSize(100);
                    script.clients.insist(new GroupCommand.Set(TOPIC, "failing", 1, 0, 1, "dead"));
                    assertThat(reject(script, "failing", 700)).hasSize(700);
                    time.runFor(2_000);
                    assertThat(work(script, "failing")).isEqualTo(values(700, SEGMENTS));
                    assertThat(get(script, 250)).isEqualTo(values(0, 250));
                    var epochs =
                            new KafkaLeaderEpochs(script, new KafkaPorts(script.cluster), TOPIC);
                    epochs.check();

                    script.pauseCleaners(TOPIC, 0);
                    time.runFor(10_000);

                    assertThat(
                                    topic(script).segments().stream()
                                            .mapToInt(one -> one.parts().size())
                                            .sum())
                            .isLessThan(PARTS_MAX);
                    epochs.check();
                    assertThat(get(script, SEGMENTS)).isEqualTo(values(250, SEGMENTS));
                    assertThat(work(script, "abandoned"))
                            .containsExactlyInAnyOrderElementsOf(values(0, SEGMENTS));
                    script.clients.insist(new GroupCommand.Redrive(TOPIC, "failing"));
                    assertThat(work(script, "failing"))
                            .containsExactlyInAnyOrderElementsOf(values(0, 700));
                });
    }

    @Test
    @Tag("scale")
    void redrivenEntriesSurviveRenumberingOfTheirDeadLetters() {
        run(
                script -> {
                    script.clients.insist(new Command.Register("dead"));
                    script.clients.insist(new GroupCommand.Set(TOPIC, "failing", 1, 0, 1, "dead"));
                    for (int entry = 0; entry < 5; entry++) {
                        write(script, entry, entry + 1);
                        assertThat(reject(script, "failing", 1)).hasSize(1);
                        time.runFor(2_000);
                        // The oldest parts are left alone for the shared cursor.
                        write(script, "dead", 100 + entry * 40, 140 + entry * 40);
                    }
                    write(script, "dead", 300, SEGMENTS + 100);
                    // Each request reads one segment with letters.
                    for (int entry = 0; entry < 5; entry++) {
                        script.clients.insist(new GroupCommand.Redrive(TOPIC, "failing"));
                    }
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 5));

                    script.clients.insist(
                            new ConfigCommand("dead", Map.of("cleanup.policy", "compact")));
                    time.runFor(20_000);

                    assertThat(work(script, "failing"))
                            .containsExactlyInAnyOrderElementsOf(values(0, 5));
                });
    }

    @Test
    void groupWaitsWhilePlacesAreRenumbered() {
        run(
                script -> {
                    write(script, 0, 3);
                    script.clients.insist(new GroupCommand.Set(TOPIC, "g", 1, 0, 0, "dead"));
                    time.runFor(5_000);
                    script.cluster
                            .serving()
                            .forEach(node -> node.plane().observed().cleaner().stop());
                    long generation = topic(script).compaction().orElseThrow().generation() + 1;
                    Member leader = script.cluster.consensus.leader().orElseThrow();
                    leader.propose(new BeginCompaction(TOPIC, topic(script).id(), generation));
                    time.runFor(100);
                    leader.propose(new BeginRenumbering(TOPIC, topic(script).id(), generation));
                    time.runFor(100);

                    Future<Reply> taken =
                            script.clients.connect(script.replicas().get(0)).send(takeOne("g"));
                    time.runFor(500);
                    assertThat(taken.isComplete()).isFalse();

                    // The next cleaner ends the abandoned pass.
                    script.cluster.machines.forEach(Machine::kill);
                    script.cluster.machines.forEach(Machine::start);
                    time.runFor(20_000);
                    assertThat(work(script, "g")).isEqualTo(values(0, 3));
                });
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.compact(Map.of("max.compaction.lag.ms", "1000"));
                    steps.accept(script);
                });
    }

    /** Each segment gets one record, whose key is never written again. */
    private static void write(Script script, int from, int end) {
        write(script, TOPIC, from, end);
    }

    private static void write(Script script, String topic, int from, int end) {
        for (String value : values(from, end)) {
            Buffer record = RecordFormat.encode(TopicRecord.of(value, value));
            script.clients.insist(new RecordCommand.Append(topic, 0, 0, 0, List.of(record)));
            script.clients.insist(new Command.Roll(topic));
        }
    }

    private static List<String> values(int from, int end) {
        return IntStream.range(from, end).mapToObj(String::valueOf).toList();
    }

    private static List<String> get(Script script, int countMax) {
        var got = new ArrayList<String>();
        while (got.size() < countMax
                && script.clients.insist(new Command.Get(TOPIC)) instanceof Reply.OkPayload entry) {
            got.add(entry.payload().toString());
        }
        return got;
    }

    /** Takes entries, and gives them all back at the end. */
    private static List<Receipt> reject(Script script, String group, int count) {
        var held = new ArrayList<Receipt>();
        while (held.size() < count
                && script.clients.insist(takeOne(group)) instanceof Reply.Entries taken) {
            held.add(Receipt.of(taken.entries().get(0)));
        }
        script.clients.insist(new GroupCommand.GiveBack(TOPIC, group, 0, held));
        return held;
    }

    private static List<String> work(Script script, String group) {
        var done = new ArrayList<String>();
        while (script.clients.insist(takeOne(group)) instanceof Reply.Entries taken) {
            Buffer entry = taken.entries().get(0);
            done.add(Receipt.payloadOf(entry).toString());
            script.clients.insist(
                    new GroupCommand.Acknowledge(TOPIC, group, List.of(Receipt.of(entry))));
        }
        return done;
    }

    private static Command takeOne(String group) {
        return new GroupCommand.Take(TOPIC, group, 1, 1 << 20, HOLD_MILLIS, 0);
    }

    private static TopicMetadata topic(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }
}
