package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.write.SegmentLimits;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients and operators see of a topic without compaction whose old segments are merged. */
@Tag("slow")
final class ScriptedOldSegmentsTest {
    private static final String TOPIC = Script.TOPIC;
    private static final int SEGMENTS = 100;

    private final Timeline time = new Timeline(1, Optional.empty());
    private final List<String> written = new ArrayList<>();

    @Test
    void placesAndOffsetsSurviveAPowerCut() {
        Script.run(
                time,
                3,
                script -> {
                    fill(script);
                    script.clients.insist(new Command.Commit(TOPIC, "slow", 7, 1));

                    merge(script);
                    script.cluster.machines.forEach(Machine::cutPower);
                    script.cluster.machines.forEach(Machine::start);
                    time.runFor(8_000);

                    assertThat(script.topic().isMerged(7)).isTrue();
                    script.cluster.machines.forEach(
                            one -> assertThat(script.read(one)).isEqualTo(written));
                    assertThat(script.clients.insist(new Command.Fetch(TOPIC, 7, 1)))
                            .isEqualTo(new Reply.Fetched(2, Buffer.buffer("7b")));
                    assertThat(
                                    TopicOffsets.offsetIn(
                                            TopicOffsets.readable(script.topic(), open -> 0),
                                            script.topic(),
                                            script.topic()
                                                    .namedCursors()
                                                    .getOrDefault("slow", CursorPosition.START)))
                            .isEqualTo(13);
                });
    }

    @Test
    void nothingIsMergedWhileANodeMayBeDowngraded() {
        Script.run(
                time,
                3,
                script -> {
                    fill(script);
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    passTime();

                    assertThat(script.topic().segments()).hasSize(SEGMENTS + 1);
                    assertThat(script.topic().compaction()).isEmpty();
                });
    }

    /** With five nodes, the cleaner has to read some segments from the others. */
    @Test
    void requestsForOriginalSegmentsGetTheSameReplies() {
        Script.run(
                time,
                5,
                script -> {
                    fill(script);
                    List<Reply> before = askEachSegment(script);
                    List<Object> counts = countsInSnapshot(script);

                    merge(script);

                    assertThat(askEachSegment(script))
                            .isEqualTo(before)
                            .noneMatch(Reply.Err.class::isInstance);
                    assertThat(countsInSnapshot(script)).isEqualTo(counts);
                });
    }

    @Test
    void ruleThatIsSetLaterKeepsAtMostAQuarterMore() {
        Script.run(
                time,
                3,
                script -> {
                    fill(script);
                    merge(script);

                    for (int kept : List.of(150, 100, 60)) {
                        script.clients.insist(
                                new Command.Keep(
                                        TOPIC, Optional.of(new Retention(0, 0, kept, false))));
                        time.runFor(5_000);

                        assertThat(written.size() - (int) script.topic().startOffset())
                                .isBetween(kept, kept + kept / 4);
                    }
                });
    }

    @Test
    void mergeWaitsForAReplicaThatIsDown() {
        Script.run(
                time,
                3,
                script -> {
                    fill(script);
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    script.cluster.machine(3).kill();
                    passTime();
                    assertThat(script.topic().compaction()).isEmpty();

                    script.cluster.machine(3).start();
                    time.runFor(10_000);
                    assertThat(script.topic().isMerged(7)).isTrue();
                });
    }

    @Test
    void nodeThatFailsDuringAMergeCostsNoReplica() {
        Script.run(
                time,
                3,
                script -> {
                    fill(script);
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    assertThat(time.runUntil(() -> script.topic().compaction().isPresent(), 90_000))
                            .as("a pass begins")
                            .isTrue();
                    // The first holder runs the pass.
                    Machine other =
                            script.cluster.machine(script.topic().firstSegment().replicas().get(1));

                    other.kill();
                    time.runFor(10_000);

                    assertThat(script.topic().compaction().orElseThrow().isRunning()).isFalse();
                    assertThat(script.topic().segments())
                            .filteredOn(one -> one.number() <= SEGMENTS)
                            .allMatch(one -> one.replicas().size() == 3);
                });
    }

    @Test
    void lostReplicaIsReplaced() {
        Script.run(
                time,
                4,
                script -> {
                    fill(script);
                    merge(script);
                    Machine lost =
                            script.cluster.machine(script.topic().firstSegment().replicas().get(0));

                    lost.kill();
                    time.runFor(4_000);
                    script.expel(lost);
                    time.runFor(30_000);

                    assertThat(script.topic().segments())
                            .filteredOn(SegmentMetadata::isMergeOnly)
                            .isNotEmpty()
                            .allMatch(
                                    one ->
                                            one.holders(script.cluster.consensus.state()).size()
                                                    == 3);
                    assertThat(script.read(script.replicas().get(0))).isEqualTo(written);
                });
    }

    @Test
    void restoredTopicIsNotCompacted(@TempDir Path dir) {
        Script.run(
                time,
                3,
                script -> {
                    fill(script);
                    merge(script);

                    script.backUp(dir);
                    script.deleteAndRestore(dir);

                    assertThat(script.topic().mayBeCompacted()).isFalse();
                    assertThat(script.read(script.replicas().get(0))).isEqualTo(written);
                });
    }

    @Test
    void compactionCanBeTurnedOnAfterwards() {
        Script.run(
                time,
                3,
                script -> {
                    fill(script);
                    merge(script);

                    script.compact();
                    time.runFor(10_000);

                    assertThat(
                                    script.topic().segments().stream()
                                            .mapToLong(SegmentMetadata::records)
                                            .sum())
                            .isEqualTo(2);
                    assertThat(script.topic().wasCompacted()).isTrue();
                });
    }

    @Test
    void segmentAgeStillAppliesAfterHundredsOfSegments() {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    script.clients.insist(new ConfigCommand(TOPIC, Map.of("segment.ms", "1")));

                    for (int i = 0; i < 2 * SegmentLimits.SEGMENTS_MAX; i++) {
                        script.clients.insist(new Command.Append(TOPIC, Buffer.buffer("entry")));
                        time.runFor(50);
                    }

                    assertThat(script.topic().lastSegment().number())
                            .isGreaterThanOrEqualTo(2 * SegmentLimits.SEGMENTS_MAX);
                    assertThat(script.topic().segments())
                            .hasSizeLessThan(SegmentLimits.SEGMENTS_MAX);
                });
    }

    /** Each segment gets two records from a producer with the segment's number. */
    private void fill(Script script) {
        for (int number = 1; number <= SEGMENTS; number++) {
            var records = new ArrayList<Buffer>();
            for (String key : List.of("a", "b")) {
                written.add(number + key);
                records.add(RecordFormat.encode(TopicRecord.of(key, number + key)));
            }
            script.clients.insist(new RecordCommand.Append(TOPIC, 0, number, 0, records));
            script.clients.insist(new Command.Roll(TOPIC));
            time.runFor(20);
        }
    }

    private void merge(Script script) {
        script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
        passTime();
        assertThat(script.topic().segments().size()).isLessThan(SEGMENTS / 2);
    }

    private void passTime() {
        time.runFor(OldSegments.DEFAULTS.smallAgeMillis() + 15_000);
    }

    private static List<Reply> askEachSegment(Script script) {
        return IntStream.rangeClosed(1, 30)
                .boxed()
                .flatMap(
                        number ->
                                Stream.<Command>of(
                                        new Command.Find(TOPIC, number, number, 1),
                                        new Command.PlaceIn(TOPIC, number, 0),
                                        new Command.PlaceIn(TOPIC, number, Long.MAX_VALUE),
                                        new Command.Find(TOPIC, number, number + 1, 0),
                                        new BackupCommand.Dump(TOPIC, number, 1, 1 << 20),
                                        new BackupCommand.Dump(TOPIC, number, 2, 1 << 20),
                                        new BackupCommand.Digest(TOPIC, number, 0, 0, 9),
                                        new Command.ReadTimed(TOPIC, number, 0, 1 << 20)))
                .map(script.clients::insist)
                .toList();
    }

    private static List<Object> countsInSnapshot(Script script) {
        JsonObject snapshot = json(script, new BackupCommand.Snapshot(TOPIC));
        assertThat(snapshot.encode()).doesNotContain("compact");
        return snapshot.getJsonArray("segments").stream()
                .map(one -> ((JsonObject) one).getValue("count"))
                .toList();
    }

    private static JsonObject json(Script script, Command request) {
        return new JsonObject(((Reply.Json) script.clients.insist(request)).text());
    }
}
