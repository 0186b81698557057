package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.FirstAppendTime;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retention in simulated clusters with wrong clocks, partial copies and lost segments. */
final class ScriptedRetentionTest {

    private static final String TOPIC = Script.TOPIC;
    private static final long DAY = 86_400_000;
    private static final long AGE = 40_000;

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(longs = {8 * DAY, -8 * DAY})
    void entriesExpireOnTimeWhileOneClockIsWrong(long error) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SIZES);
                    Machine wrong = script.cluster.machine(2);
                    wrong.kill();
                    wrong.setClockError(error);
                    wrong.start();
                    time.runFor(5_000);
                    script.cluster.awaitMayLead(wrong);
                    keep(script, new Retention(AGE, 0, 0, false));
                    var written = new ArrayList<String>();
                    long start =
                            script.cluster
                                    .machine(1)
                                    .running()
                                    .orElseThrow()
                                    .process()
                                    .currentTimeMillis();
                    for (int i = 0; i < 3 || leader(script) != wrong; i++) {
                        written.add("entry " + i);
                        script.append(List.of("entry " + i));
                        roll(script);
                    }

                    for (int number = 1; number <= written.size(); number++) {
                        assertThat(script.segment(number).size().orElseThrow().oldestMillis())
                                .isGreaterThan(start - 1_000);
                    }

                    time.runFor(AGE - 5_000);
                    assertThat(script.read(wrong)).isEqualTo(written);
                    assertThat(script.cluster.serving())
                            .extracting(
                                    node ->
                                            Math.round(
                                                    node.plane()
                                                                    .observed()
                                                                    .survey()
                                                                    .clock()
                                                                    .skewMillis()
                                                            / 1_000.0))
                            .containsExactly(0L, error / 1_000, 0L);

                    time.runFor(10_000);
                    assertThat(script.read(wrong)).isEmpty();
                });
    }

    @ParameterizedTest
    @ValueSource(longs = {365 * DAY, -365 * DAY})
    void briefJumpOfAllClocksNeitherDeletesNorKeepsEntries(long error) {
        Script.run(
                time,
                3,
                script -> {
                    keep(script, new Retention(AGE, 0, 0, false));
                    script.append(List.of("before"));
                    roll(script);
                    script.cluster.machines.forEach(machine -> machine.setClockError(error));
                    script.append(List.of("during"));
                    roll(script);
                    time.runFor(5_000);
                    script.cluster.machines.forEach(machine -> machine.setClockError(0));

                    time.runFor(AGE - 10_000);
                    assertThat(script.read(leader(script))).containsExactly("before", "during");

                    time.runFor(15_000);
                    assertThat(script.read(leader(script))).isEmpty();
                });
    }

    /** A machine without a battery starts like this after a power cut. */
    @Test
    void firstEntryOfANodeThatStartsWithItsClockBehindDoesNotExpireEarly() {
        Script.run(
                time,
                3,
                script -> {
                    Machine wrong = leader(script);
                    restartAllWithOneClockBehind(script, wrong);

                    assertThat(append(script, wrong, "first")).isInstanceOf(Reply.Place.class);
                    assertThat(leader(script)).isSameAs(wrong);
                    roll(script);
                    time.runFor(AGE / 2);

                    assertThat(script.read(wrong)).containsExactly("first");
                });
    }

    @Test
    void nodeStoresNothingUntilItHasSeenAnotherClock() {
        Script.run(
                time,
                3,
                script -> {
                    Network network = script.cluster.network;
                    var firewall = new Network.Fault.Firewalled();
                    Machine wrong = script.cluster.machine(2);
                    network.impairFrom(wrong.id, firewall, Network.Port.DATA);
                    restartAllWithOneClockBehind(script, wrong);
                    assertThat(time.runUntil(() -> leader(script) == wrong, 1_000)).isTrue();

                    assertThat(append(script, wrong, "refused"))
                            .isInstanceOfSatisfying(
                                    Reply.Err.class,
                                    error -> assertThat(error.code().mayHaveHappened()).isFalse());
                    network.heal();
                    script.clients.insist(new Command.Append(TOPIC, Buffer.buffer("first")));
                    roll(script);
                    time.runFor(AGE / 2);

                    assertThat(script.read(wrong)).containsExactly("first");
                });
    }

    private void restartAllWithOneClockBehind(Script script, Machine wrong) {
        script.cluster.levels.upgrade(FeatureLevel.SIZES);
        keep(script, new Retention(AGE, 0, 0, false));
        script.cluster.machines.forEach(Machine::kill);
        wrong.setClockError(-365 * DAY);
        script.cluster.machines.forEach(Machine::start);
        assertThat(time.runUntil(() -> wrong.listening().isPresent(), 10_000)).isTrue();
    }

    private static Reply append(Script script, Machine through, String entry) {
        var connection = script.cluster.connect(through, 3 * Node.RPC_MILLIS);
        return script.clients.await(
                connection.send(new Command.Append(TOPIC, Buffer.buffer(entry))));
    }

    @Test
    void entriesAfterAJumpAheadGetTheRightTimeOnEveryReplica() {
        Script.run(
                time,
                3,
                script -> {
                    Machine leader = leader(script);
                    leader.setClockError(365 * DAY);
                    script.append(List.of("early"));
                    leader.setClockError(0);
                    long now = leader.running().orElseThrow().process().currentTimeMillis();
                    script.append(List.of("later"));
                    roll(script);

                    for (Node node : script.cluster.serving()) {
                        var dated = new FirstAppendTime(RecordSink.Isolation.COMMITTED);
                        var _ =
                                node.store()
                                        .reads()
                                        .read(StoredSegment.of(topic(script), 1), 1, dated);
                        time.runFor(10);
                        assertThat(dated.millis().orElse(0)).isBetween(now, now + 1_000);
                    }
                });
    }

    @Test
    void leaderWithAPartialCopyDoesNotDeleteYoungEntries() {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> replicas = script.replicas();
                    Machine late = replicas.get(1);
                    script.append(List.of("old"));
                    // After a crash, it would not lead until its copy is repaired.
                    late.running().orElseThrow().requestDrain();
                    time.runFor(2_000);
                    late.shutDown();
                    time.runFor(AGE);
                    script.append(List.of("young"));
                    assertThat(topic(script).segments()).hasSize(1);
                    late.start();
                    roll(script);
                    while (leader(script) != late) {
                        script.append(List.of("young"));
                        roll(script);
                    }

                    keep(script, new Retention(AGE, 0, 0, false));
                    time.runFor(10_000);

                    assertThat(script.read(late)).startsWith("old", "young");
                });
    }

    @Test
    void rolloverAndRecoveryRecordSizesAfterAnUpgrade() {
        Script.run(
                time,
                3,
                script -> {
                    script.append(List.of("a"));
                    roll(script);
                    assertThat(script.segment(1).size()).isEmpty();
                    assertThat(script.cluster.consensus.state().featureLevel())
                            .isLessThan(FeatureLevel.SIZES);

                    script.cluster.levels.upgrade(FeatureLevel.SIZES);
                    script.append(List.of("b"));
                    time.runFor(1_000);
                    script.append(List.of("c"));
                    roll(script);
                    script.append(List.of("d"));
                    leader(script).kill();
                    time.runFor(8_000);

                    SegmentSize rolled = script.segment(2).size().orElseThrow();
                    assertThat(rolled.entries()).isEqualTo(2);
                    assertThat(rolled.bytes()).isPositive();
                    assertThat(rolled.newestMillis() - rolled.oldestMillis())
                            .isBetween(1_000L, 2_000L);
                    assertThat(script.segment(3).size().orElseThrow().entries()).isOne();
                });
    }

    @Test
    void missingOpenSegmentIsRemovedOnlyAfterItIsGivenUp() {
        Script.run(
                time,
                3,
                script -> {
                    // Below this level, the metadata would refuse the removal anyway.
                    script.cluster.levels.upgrade(FeatureLevel.SIZES);
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    script.append(List.of("replicated"));
                    roll(script);
                    script.append(List.of("lost"));
                    Machine only = leader(script);
                    only.kill();
                    only.wipe();
                    only.start();
                    time.runFor(8_000);
                    assertThat(script.segment(2).isLost(script.cluster.consensus.state())).isTrue();

                    keep(script, new Retention(0, 0, 2, false));
                    script.append(List.of("a", "b"));
                    time.runFor(3_000);

                    assertThat(topic(script).isRemoved(2)).isFalse();

                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    new LossFaults(script.clients).acceptLoss(TOPIC);
                    time.runFor(3_000);

                    assertThat(topic(script).isRemoved(2)).isTrue();
                    assertThat(script.read(only)).containsExactly("a", "b");
                    assertThat(script.clients.insist(new Command.Get(TOPIC)))
                            .isEqualTo(new Reply.OkPayload(Buffer.buffer("a")));
                    assertThat(topic(script).firstSegment().baseOffset()).hasValue(1);
                });
    }

    @Test
    void busyNodeSpreadsTheRemovalsOfManyTopics() {
        Script.run(
                time,
                1,
                script -> {
                    List<String> names =
                            IntStream.range(0, 10).mapToObj(number -> "old" + number).toList();
                    for (String name : names) {
                        script.clients.insist(new Command.Register(name));
                        for (int i = 0; i < 16; i++) {
                            script.clients.insist(new Command.Append(name, Buffer.buffer("x")));
                            script.clients.insist(new Command.Roll(name));
                        }
                    }
                    time.runFor(10_000);
                    script.append(List.of("busy"));
                    var rule = Optional.of(new Retention(1, 0, 0, false));
                    names.forEach(name -> script.clients.insist(new Command.Keep(name, rule)));

                    var progress = new TreeSet<Long>();
                    for (int i = 0; i < 100; i++) {
                        script.append(List.of("busy"));
                        progress.add(
                                script.cluster.consensus.state().topics().values().stream()
                                        .filter(topic -> topic.isRemoved(16))
                                        .count());
                    }

                    assertThat(progress).endsWith(10L).hasSizeGreaterThan(7);
                });
    }

    private void keep(Script script, Retention rule) {
        script.clients.insist(new Command.Keep(TOPIC, Optional.of(rule)));
        time.runFor(100);
    }

    private void roll(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(100);
    }

    private static Machine leader(Script script) {
        return script.replicas().get(0);
    }

    private static TopicMetadata topic(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }
}
