package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deduplication and atomic batches in simulated clusters, under chosen faults. */
final class ScriptedProducersTest {

    private static final String TOPIC = Script.TOPIC;
    private static final Command ROLL = new Command.Roll(TOPIC);
    private static final Buffer ENTRY = Buffer.buffer("v");
    private static final long WRAP = 1L << 31;

    private final List<String> trace = new ArrayList<>();
    private final Timeline time = new Timeline(1, Optional.of(trace::add));

    private void run(Consumer<Script> steps) {
        Script.run(time, 3, steps);
    }

    @Test
    void resentRecordsKeepTheirPlaceAcrossRolloverFailoverAndRestart() {
        run(
                script -> {
                    assertThat(send(script, records(7, 0, 3))).isEqualTo(place(1, 0));
                    roll(script);
                    assertThat(send(script, records(7, 0, 3))).isEqualTo(place(1, 0));
                    assertThat(send(script, records(7, 3, 2))).isEqualTo(place(2, 0));

                    Machine leader = script.replicas().get(0);
                    leader.cutPower();
                    time.runFor(4_000);
                    assertThat(send(script, records(7, 3, 2))).isEqualTo(place(2, 0));
                    assertThat(send(script, records(7, 5, 1))).isEqualTo(place(3, 0));

                    script.cluster.machines.forEach(Machine::cutPower);
                    script.cluster.machines.forEach(Machine::start);
                    time.runFor(6_000);
                    assertThat(send(script, records(7, 0, 3))).isEqualTo(place(1, 0));
                    assertThat(send(script, records(7, 5, 1))).isEqualTo(place(3, 0));
                    assertThat(script.read(leader)).hasSize(6);
                });
    }

    @Test
    void segmentsWithoutNumberedAppendsCostNoCheckpointAndAreNotRead() {
        run(
                script -> {
                    send(script, records(7, 0, 1));
                    roll(script);
                    send(script, records(7, 1, 1));
                    for (int i = 0; i < 6; i++) {
                        roll(script);
                        script.append(List.of("plain"));
                    }
                    // After a restart, a node has to ask another one or read the segment.
                    script.cluster.machines.forEach(Machine::kill);
                    script.cluster.machines.forEach(Machine::start);
                    time.runFor(6_000);
                    assertThat(send(script, records(7, 1, 1))).isEqualTo(place(2, 0));
                    assertThat(trace)
                            .filteredOn(line -> line.contains("CheckpointProducers"))
                            .hasSize(2);
                    assertThat(trace)
                            .noneMatch(
                                    line ->
                                            line.matches(
                                                    ".*Producers\\[topic=orders, segment=[3-9]].*"));
                });
    }

    @Test
    void plainEntriesRaiseTheLevelOnlyWhenAProducerCrossesSegments() {
        run(
                script -> {
                    send(script, plain(1, 5, 0));
                    roll(script);
                    assertThat(send(script, plain(2, 6, 40))).isEqualTo(place(2, 0));
                    assertThat(script.cluster.consensus.state().featureLevel())
                            .isLessThan(FeatureLevel.RECORDS);

                    assertThat(send(script, plain(2, 5, 0))).isEqualTo(place(1, 0));
                    assertThat(script.cluster.consensus.state().featureLevel())
                            .isEqualTo(FeatureLevel.RECORDS);

                    roll(script);
                    assertThat(send(script, plain(3, 6, 40))).isEqualTo(place(2, 0));
                    assertThat(send(script, plain(3, 5, 0))).isEqualTo(place(1, 0));
                    assertThat(send(script, plain(3, 5, 100)))
                            .as("any start")
                            .isEqualTo(place(3, 0));
                    assertThat(send(script, plain(3, 6, 3)))
                            .as("any unused start")
                            .isEqualTo(place(3, 1));
                });
    }

    @Test
    void aGapIsOutOfOrderOnEveryNodeAndInEverySegment() {
        run(
                script -> {
                    send(script, records(7, 0, 3));
                    for (Machine through : script.cluster.machines) {
                        assertThat(send(script, through, records(7, 4, 1)))
                                .isEqualTo(
                                        new Reply.Err(
                                                ErrorCode.OUT_OF_ORDER,
                                                "expected sequence number 3 from producer 7, got 4; nothing was stored, send its batches in order"));
                        assertRefused(
                                send(script, through, records(8, 1, 1)), ErrorCode.OUT_OF_ORDER);
                        var named =
                                new RecordCommand.Append(
                                        TOPIC,
                                        topic(script).lastSegment().number(),
                                        7,
                                        4,
                                        encoded(1));
                        assertRefused(send(script, through, named), ErrorCode.NO_LEADER);
                        script.append(List.of("plain"));
                        roll(script);
                    }
                    assertThat(send(script, records(7, 3, 1))).isEqualTo(place(4, 0));
                });
    }

    @Test
    void producersAreRememberedAfterRetentionRemovedTheirSegment() {
        run(
                script -> {
                    send(script, records(7, 0, 1));
                    roll(script);
                    send(script, records(7, 1, 5));
                    roll(script);
                    script.append(List.of("plain"));
                    script.clients.insist(
                            new Command.Keep(TOPIC, Optional.of(new Retention(0, 0, 1, false))));
                    assertThat(time.runUntil(() -> topic(script).isRemoved(2), 20_000)).isTrue();
                    script.clients.insist(new Command.Keep(TOPIC, Optional.empty()));

                    roll(script);
                    assertThat(send(script, records(7, 1, 5))).isEqualTo(place(2, 0));
                    assertThat(send(script, records(7, 6, 1))).isEqualTo(place(4, 0));
                });
    }

    @Test
    void anUnreplicatedSegmentOnADeadNodeHoldsUpOnlyBlindProducers() {
        run(
                script -> {
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    script.append(List.of("plain"));
                    roll(script);
                    assertThat(send(script, records(7, 0, 2))).isEqualTo(place(2, 0));
                    Machine only = script.replicas().get(0);
                    only.kill();
                    time.runFor(4_000);
                    assertThat(script.segment(2).state()).isEqualTo(SegmentState.SEALING);

                    assertThat(send(script, plain(3, 5, 0))).isEqualTo(place(3, 0));
                    assertRefused(send(script, records(7, 0, 2)), ErrorCode.NO_LEADER);
                    roll(script);
                    assertThat(send(script, plain(4, 5, 0))).isEqualTo(place(3, 0));
                    assertThat(send(script, new RecordCommand.Append(TOPIC, 4, 9, 0, encoded(1))))
                            .isEqualTo(place(4, 0));

                    assertThat(topicOffsetOfFirstIn(script, 4)).isEqualTo(StoredRecord.NO_OFFSET);

                    only.start();
                    time.runFor(4_000);
                    assertThat(topicOffsetOfFirstIn(script, 4)).isEqualTo(4);
                    assertThat(send(script, records(7, 0, 2))).isEqualTo(place(2, 0));
                    assertThat(send(script, records(7, 2, 1))).isEqualTo(place(4, 1));
                });
    }

    @Test
    void producersContinueAfterTheirSegmentIsLostAndTheirNumbersWrap() {
        run(
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    send(script, records(7, 0, 1));
                    roll(script);
                    send(script, records(7, 1, 2));
                    Machine only = script.replicas().get(0);
                    new LossFaults(script.clients).removeByForce(only);
                    time.runFor(1_000);

                    assertThat(send(script, records(7, 0, 1))).isEqualTo(place(1, 0));
                    assertThat(send(script, records(7, 3, 1))).isEqualTo(place(3, 0));

                    assertThat(send(script, records(8, WRAP - 2, 5))).isEqualTo(place(3, 1));
                    assertThat(send(script, records(8, 3, 2))).isEqualTo(place(3, 6));
                    roll(script);
                    assertThat(send(script, records(8, WRAP - 2, 5))).isEqualTo(place(3, 1));
                    assertThat(send(script, records(8, 3, 2))).isEqualTo(place(3, 6));
                    assertRefused(send(script, records(8, 6, 1)), ErrorCode.OUT_OF_ORDER);
                    assertThat(send(script, records(8, 5, 1))).isEqualTo(place(4, 0));
                });
    }

    @Test
    void aBatchThatIsTooLargeToReplicateIsRefusedOnEveryNode() {
        Buffer record = RecordFormat.encode(TopicRecord.of(Buffer.buffer(new byte[1 << 20])));
        var batch = new RecordCommand.Append(TOPIC, 0, 7, 0, Collections.nCopies(24, record));
        run(
                script -> {
                    script.cluster.machines.forEach(
                            through ->
                                    assertRefused(
                                            send(script, through, batch), ErrorCode.TOO_LARGE));
                    assertThat(send(script, records(7, 0, 1))).isEqualTo(place(1, 0));
                });
    }

    /** The leader loses power at ever later moments, until the batch has survived one. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLargeBatchSurvivesAFailoverWholeOrNotAtAll(boolean isRecords) {
        int count = isRecords ? 4_500 : Command.BATCH_ENTRIES_MAX;
        Command batch =
                isRecords
                        ? records(0, 0, count)
                        : new Command.AppendBatch(TOPIC, Collections.nCopies(count, ENTRY));
        run(
                script -> {
                    send(script, records(0, 0, 1));
                    Set<Long> counts = new HashSet<>();
                    for (long nanos = 100; !counts.contains((long) count); nanos *= 4) {
                        roll(script);
                        int segment = topic(script).lastSegment().number();
                        Machine leader = script.replicas().get(0);
                        script.clients.connect(leader).send(batch);
                        time.at(time.nanos() + nanos, leader::cutPower);
                        time.runFor(4_000);
                        leader.start();
                        new Convergence(script.cluster).await();
                        counts.add(script.segment(segment).count().orElseThrow());
                        assertThat(counts).isSubsetOf(0L, (long) count);
                    }
                    assertThat(counts).hasSize(2);
                });
    }

    @Test
    void aFollowerThatMissedALargeBatchGetsItFromTheLeadersLog() {
        run(
                script -> {
                    send(script, records(0, 0, 1));
                    roll(script);
                    List<Machine> replicas = script.replicas();
                    replicas.stream().skip(1).forEach(follower -> follower.disk().leaveRoom(0));
                    Future<Reply> reply =
                            script.clients.connect(replicas.get(0)).send(records(7, 0, 40_000));
                    time.runFor(300);
                    assertThat(reply.isComplete()).isFalse();
                    replicas.forEach(follower -> follower.disk().heal());
                    assertThat(script.clients.await(reply)).isEqualTo(place(2, 0));
                });
    }

    private static Reply send(Script script, Command command) {
        return send(script, script.replicas().get(0), command);
    }

    private static Reply send(Script script, Machine through, Command command) {
        return script.clients.await(script.clients.connect(through).send(command));
    }

    private static long topicOffsetOfFirstIn(Script script, int segment) {
        var batch = (Reply.Batch) send(script, new RecordCommand.Read(TOPIC, segment, 0, 1));
        return StoredRecord.decode(batch.entries().get(0)).topicOffset();
    }

    private void roll(Script script) {
        assertThat(send(script, ROLL)).isEqualTo(Reply.ok());
        time.runFor(200);
    }

    private static void assertRefused(Reply reply, ErrorCode code) {
        assertThat(reply)
                .isInstanceOfSatisfying(
                        Reply.Err.class, err -> assertThat(err.code()).isEqualTo(code));
    }

    private static TopicMetadata topic(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }

    private static Command records(long producer, long sequence, int count) {
        return new RecordCommand.Append(TOPIC, 0, producer, sequence, encoded(count));
    }

    private static List<Buffer> encoded(int count) {
        return Collections.nCopies(count, RecordFormat.encode(TopicRecord.of("k", "v")));
    }

    private static Command plain(int segment, long producer, long sequence) {
        return new Command.AppendNumbered(TOPIC, segment, producer, sequence, List.of(ENTRY));
    }

    private static Reply place(int segment, long offset) {
        return new Reply.Place(segment, offset);
    }
}
