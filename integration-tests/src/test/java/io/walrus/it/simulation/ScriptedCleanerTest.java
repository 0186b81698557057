package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** When the cleaner works, what it leaves, and what holds it back. */
final class ScriptedCleanerTest {

    private static final String TOPIC = Script.TOPIC;
    private static final String LAG_MAX = "max.compaction.lag.ms";

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void idleTopicKeepsTheLatestRecordsAndThenLosesItsTombstones() {
        run(
                Map.of(LAG_MAX, "1000", "delete.retention.ms", "20000"),
                script -> {
                    put(script, "a=1", "b=1", "c=1", "=1");
                    time.runFor(5_000);
                    put(script, "a=2", "b", "=2", "a=3");
                    time.runFor(15_000);
                    assertThat(stored(script))
                            .containsExactly("2 c=1", "3 =1", "5 b", "6 =2", "7 a=3");

                    time.runFor(15_000);
                    assertThat(stored(script)).containsExactly("2 c=1", "3 =1", "6 =2", "7 a=3");
                    assertThat(topic(script).segments()).hasSize(2);

                    TopicMetadata settled = topic(script);
                    time.runFor(60_000);
                    assertThat(topic(script)).isEqualTo(settled);
                });
    }

    @Test
    void compactionResumesWhenTheLastPauseEnds() {
        run(
                Map.of(),
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    var begin = new BackupCommand.Pause(TOPIC, 60_000);
                    var end = new BackupCommand.Pause(TOPIC, 0);
                    script.clients.insist(new BackupCommand.OwnedPause(begin, 1));
                    script.clients.insist(new BackupCommand.OwnedPause(begin, 2));
                    put(script, "a=1", "a=2");
                    roll(script);

                    script.clients.insist(new BackupCommand.OwnedPause(end, 2));
                    script.clients.insist(end);
                    time.runFor(3_000);
                    assertThat(stored(script)).containsExactly("0 a=1", "1 a=2");

                    script.clients.insist(new BackupCommand.OwnedPause(end, 1));
                    time.runFor(3_000);
                    assertThat(stored(script)).containsExactly("1 a=2");
                });
    }

    @Test
    void resentBatchIsRecognizedAfterAllItsRecordsAreRemoved() {
        run(
                Map.of(),
                script -> {
                    script.pauseCleaners(TOPIC, 60_000);
                    put(script, "b=0");
                    roll(script);
                    var batch = new RecordCommand.Append(TOPIC, 0, 7, 0, encoded("a=1", "a=2"));
                    assertThat(script.clients.insist(batch)).isEqualTo(new Reply.Place(2, 0));
                    roll(script);
                    put(script, "a=3");
                    roll(script);
                    script.pauseCleaners(TOPIC, 0);
                    time.runFor(3_000);
                    assertThat(stored(script)).containsExactly("0 b=0", "3 a=3");

                    script.cluster.machines.forEach(Machine::kill);
                    script.cluster.machines.forEach(Machine::start);
                    time.runFor(6_000);

                    assertThat(script.clients.insist(new Command.Find(TOPIC, 2, 7, 1)))
                            .isEqualTo(new Reply.Place(2, 1));
                    assertThat(script.clients.insist(new Command.Find(TOPIC, 2, 7, 2)))
                            .isEqualTo(Reply.empty());
                    assertThat(script.clients.insist(batch)).isEqualTo(new Reply.Place(2, 0));
                    assertThat(topic(script).partFrom(2).orElseThrow().baseOffset()).hasValue(1);
                });
    }

    @Test
    void unreadRecordsAreKeptAndReadOnesAreNotDeleted() {
        run(
                Map.of(LAG_MAX, "1000"),
                script -> {
                    script.clients.insist(
                            new Command.Keep(TOPIC, Optional.of(new Retention(0, 0, 0, true))));
                    script.clients.insist(new Command.Commit(TOPIC, "slow", 1, 0));
                    put(script, "a=1", "a=2");
                    time.runFor(10_000);
                    assertThat(stored(script)).containsExactly("0 a=1", "1 a=2");

                    script.clients.insist(new Command.Commit(TOPIC, "slow", 1, 2));
                    time.runFor(10_000);
                    assertThat(stored(script)).containsExactly("1 a=2");
                });
    }

    @Test
    void retentionRemovesMergedSegmentsOfATopicThatKeepsGrowing() {
        run(
                Map.of(LAG_MAX, "1000"),
                script -> {
                    script.clients.insist(
                            new Command.Keep(
                                    TOPIC, Optional.of(new Retention(40_000, 0, 0, false))));
                    for (int i = 0; i < 25; i++) {
                        put(script, "k" + i + "=1", "same=" + i);
                        time.runFor(3_000);
                    }
                    assertThat(stored(script))
                            .contains("26 k13=1", "49 same=24")
                            .doesNotContain("10 k5=1", "27 same=13");
                    assertThat(topic(script).segments()).hasSizeLessThan(8);
                });
    }

    @Test
    void anotherNodeFinishesWhereverTheCleanerLosesPower() {
        run(
                Map.of("min.cleanable.dirty.ratio", "0"),
                script -> {
                    int interrupted = 0;
                    for (int round = 0; round < 8; round++) {
                        put(script, "a=old", "a=" + round);
                        Machine cleaner =
                                script.cluster.machine(
                                        topic(script).firstSegment().replicas().get(0));
                        script.clients.insist(new Command.Roll(TOPIC));
                        for (int millis = 0; millis < 2_000 && !isRunning(script); millis++) {
                            time.runFor(1);
                        }
                        time.runFor(round);
                        interrupted += isRunning(script) ? 1 : 0;
                        cleaner.cutPower();
                        time.runFor(8_000);
                        assertThat(isRunning(script)).isFalse();
                        assertThat(topic(script).firstSegment().records()).isEqualTo(1);
                        cleaner.start();
                        time.runFor(15_000);
                        assertThat(stored(script)).containsExactly((2 * round + 1) + " a=" + round);
                    }
                    assertThat(interrupted).isPositive();
                });
    }

    @Test
    void passContinuesWhenItsOldestSegmentIsRemoved() {
        run(
                Map.of(),
                script -> {
                    script.pauseCleaners(TOPIC, 60_000);
                    for (int i = 0; i < 12; i++) {
                        put(script, "a=" + i, "b=" + i);
                        roll(script);
                    }
                    int cleaner = script.segment(1).replicas().get(0);
                    int kept = 2;
                    while (script.segment(kept).replicas().get(0) == cleaner) {
                        kept++;
                    }
                    script.pauseCleaners(TOPIC, 0);
                    while (!isRunning(script)) {
                        time.runFor(1);
                    }
                    script.cluster
                            .consensus
                            .leader()
                            .orElseThrow()
                            .propose(
                                    new MetadataCommand.RemoveSegments(
                                            TOPIC,
                                            topic(script).id(),
                                            kept,
                                            script.cluster
                                                    .consensus
                                                    .state()
                                                    .retentionOf(topic(script))));
                    time.runFor(1);
                    // A pause of no length makes each node check the partition.
                    script.pauseCleaners(TOPIC, 0);
                    script.cluster
                            .serving()
                            .forEach(
                                    one ->
                                            one.plane()
                                                    .observed()
                                                    .cleaner()
                                                    .addTickers((period, ticker) -> ticker.tick()));
                    time.runFor(5_000);

                    assertThat(stored(script)).containsExactly("22 a=11", "23 b=11");
                    assertThat(topic(script).firstSegment().number()).isEqualTo(kept);
                    assertThat(topic(script).firstSegment().generation()).isEqualTo(1);
                });
    }

    @Test
    void quietSegmentIsSealedOnlyIfItIsWorthCompressing() {
        run(
                Map.of("cleanup.policy", "delete"),
                script -> {
                    put(script, "a=1");
                    time.runFor(2_000);
                    setClocks(script, 2);
                    assertThat(topic(script).segments()).hasSize(1);

                    put(script, "a=" + "x".repeat(600_000));
                    put(script, "a=" + "x".repeat(600_000));
                    setClocks(script, 4);
                    assertThat(topic(script).segments()).hasSize(2);

                    setClocks(script, 6);
                    assertThat(topic(script).segments()).hasSize(2);
                });
    }

    @Test
    void tombstonesExpireAlthoughAWrongClockHasDatedAPassInTheFuture() {
        run(
                Map.of(LAG_MAX, "1000", "delete.retention.ms", "10000"),
                script -> {
                    setClocks(script, 24);
                    put(script, "a=1", "a");
                    roll(script);
                    time.runFor(2_000);
                    assertThat(stored(script)).containsExactly("1 a");
                    setClocks(script, 0);

                    // Passes follow each other faster than a tombstone expires.
                    put(script, "b=1", "b");
                    for (int round = 0; round < 100; round++) {
                        put(script, "c=" + round);
                        roll(script);
                        if (round == 30) {
                            time.runFor(1_000);
                            assertThat(stored(script)).contains("3 b");
                        }
                    }
                    time.runFor(2_000);
                    assertThat(stored(script)).containsExactly("103 c=99");
                });
    }

    private void setClocks(Script script, int hours) {
        script.cluster.machines.forEach(machine -> machine.setClockError(hours * 3_600_000L));
        time.runFor(4_000);
    }

    private void run(Map<String, String> settings, Consumer<Script> steps) {

        Script.run(
                time,
                3,
                script -> {
                    script.compact(settings);
                    time.runFor(500);
                    steps.accept(script);
                });
    }

    private void roll(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    private static void put(Script script, String... records) {
        script.clients.insist(new RecordCommand.Append(TOPIC, 0, 0, 0, encoded(records)));
    }

    /** A record is written as key=value. The key may be left out, or the value for a tombstone. */
    private static List<Buffer> encoded(String... records) {
        return Arrays.stream(records)
                .map(text -> text.split("=", 2))
                .map(
                        one ->
                                TopicRecord.of(
                                        one[0].isEmpty() ? null : one[0],
                                        one.length == 1 ? null : one[1]))
                .map(RecordFormat::encode)
                .toList();
    }

    private static TopicMetadata topic(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }

    private static boolean isRunning(Script script) {
        return topic(script).compaction().filter(passes -> passes.isRunning()).isPresent();
    }

    /** Returns the sealed records with their topic offsets, which all replicas must agree on. */
    private static List<String> stored(Script script) {
        var all = new ArrayList<String>();
        TopicMetadata topic = topic(script);
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.records() > 0) {
                List<List<String>> copies =
                        segment.replicas().stream()
                                .map(node -> storedAt(script, node, segment))
                                .distinct()
                                .toList();
                assertThat(copies).hasSize(1);
                all.addAll(copies.get(0));
            }
        }
        return all;
    }

    private static List<String> storedAt(Script script, int node, SegmentMetadata segment) {
        var found = new ArrayList<String>();
        var sink =
                new RecordSink() {
                    @Override
                    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
                        int start = EntryHeader.bodyStart(offset, stored);
                        var body = new byte[stored.limit() - start];
                        stored.get(start, body);
                        TopicRecord record = RecordFormat.decode(Buffer.buffer(body));
                        return found.add(
                                (segment.baseOffset().orElseThrow() + offset)
                                        + " "
                                        + (record.key() == null ? "" : record.key())
                                        + (record.value() == null ? "" : "=" + record.value()));
                    }

                    @Override
                    public int bytesWanted() {
                        return Integer.MAX_VALUE;
                    }
                };
        var held =
                new StoredSegment(
                        StoredTopic.of(topic(script)), segment.number(), segment.generation());
        Node holder = script.cluster.machine(node).running().orElseThrow();
        script.clients.await(
                Future.fromCompletionStage(holder.store().reads().read(held, 0, sink)));
        return found;
    }
}
