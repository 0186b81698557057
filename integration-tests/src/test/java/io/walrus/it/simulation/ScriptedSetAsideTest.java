package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.Loss;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.SetAsideRequest;
import io.walrus.protocol.TopicRecord;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a returning node does with entries that the cluster has lost. */
// Each test sets the fields through run.
@SuppressWarnings("NullAway.Init")
final class ScriptedSetAsideTest {
    private static final String TOPIC = Script.TOPIC;

    /** The metadata keeps its majority when a segment loses two of three replicas. */
    private static final int NODES = 5;

    /** Long enough for a node to have dropped or compressed a copy. */
    private static final int SETTLE_MILLIS = 12_000;

    private final Timeline time = new Timeline(1, Optional.empty());
    private Script script;
    private LossFaults faults;

    /** The node that returns, and its copy of the second segment. */
    private Machine leader;

    private StoredSegment copy;

    @Test
    void surplusCopyKeepsItsTailAcrossARestartUntilItIsDeleted() {
        run(
                () -> {
                    loseTail(1);
                    rejoin();
                    leader.cutPower();
                    leader.start();
                    time.runFor(SETTLE_MILLIS);

                    assertThat(setAside()).containsExactly("lost 1", "lost 2");
                    assertThat(script.read(leader)).doesNotContain("lost 1");
                    assertThat(notes())
                            .singleElement()
                            .asString()
                            .contains("Node " + leader.id, "walrus node set-aside list");

                    ask(new SetAsideRequest.DeleteSetAside(TOPIC, 2, 0));
                    assertThat(notes()).isEmpty();
                    await(() -> !store().replicas().isHeld(copy));
                });
    }

    @Test
    void replicaIsNotCompressedUntilItsTailIsDeleted() {
        run(
                () -> {
                    loseTail(NODES);
                    rejoin();
                    assertThat(script.segment(2).holders(script.cluster.consensus.state()))
                            .contains(leader.id);
                    assertThat(setAside()).containsExactly("lost 1", "lost 2");
                    List<String> entries = script.read(leader);
                    assertThat(entries).doesNotContain("lost 1");

                    ask(new SetAsideRequest.DeleteSetAside(TOPIC, 2, 0));
                    leader.cutPower();
                    leader.start();
                    time.runFor(SETTLE_MILLIS);

                    assertThat(setAside()).isEmpty();
                    assertThat(store().packed().isPacked(copy)).isTrue();
                    assertThat(script.read(leader)).isEqualTo(entries);
                });
    }

    @Test
    void damagedCopyIsReplacedAndKeepsItsTail() {
        run(
                () -> {
                    loseTail(NODES);
                    rejoin();
                    assertThat(leader.shutDown()).isTrue();
                    ScriptedFaultsTest.flip(leader, "kept");
                    ScriptedFaultsTest.flip(leader, "lost 1");
                    leader.start();
                    await(() -> script.cluster.serving().size() == NODES);
                    assertThat(script.read(leader)).hasSize(21);
                    new Convergence(script.cluster).await();
                    assertThat(setAside()).containsExactly("1 damaged", "lost 2");

                    leader.cutPower();
                    leader.start();
                    new Convergence(script.cluster).await();
                    assertThat(setAside()).containsExactly("1 damaged", "lost 2");

                    new SetAsideEntries(script.clients, leader).delete(TOPIC);
                    assertThat(setAside()).isEmpty();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tailOutlastsCompactionButNotTheRemovalOfItsSegment(boolean deletesTopic) {
        run(
                () -> {
                    loseTail(3);
                    put("later");
                    roll();
                    script.compact();
                    await(() -> script.topic().isSuperseded(2, 0));
                    rejoin();

                    assertThat(setAside()).containsExactly("lost 1", "lost 2");

                    script.clients.insist(
                            deletesTopic
                                    ? new Command.Delete(TOPIC)
                                    : new RecordCommand.Trim(
                                            TOPIC, script.topic().sealedEndOffset()));
                    await(() -> !store().replicas().isHeld(copy));
                    assertThat(notes()).isEmpty();
                });
    }

    @Test
    void givenUpSegmentThatCompactionHasOutdatedIsSetAside() {
        run(
                () -> {
                    beginSecondSegment(1);
                    put("a");
                    put("b");
                    roll();
                    faults.removeByForce(leader);
                    faults.acceptLoss(TOPIC);
                    append(List.of(TopicRecord.of("key", null)));
                    roll();
                    script.compact(
                            Map.of("max.compaction.lag.ms", "1000", "delete.retention.ms", "1000"));
                    await(() -> script.segment(2).generation() > 0);
                    rejoin();

                    assertThat(setAside()).containsExactly("a", "b");
                    assertThat(script.read(leader)).doesNotContain("a", "b");

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 2));
                    assertThat(setAside()).containsExactly("b");
                    ask(new SetAsideRequest.DeleteSetAside(TOPIC, 2, 0));
                    assertThat(store().replicas().isHeld(copy)).isFalse();
                });
    }

    /** While a member runs an older release, the metadata cannot record the loss. */
    @Test
    void segmentThatWasCountedAsEmptyIsNotMerged() {
        runBeforeUpgrade(
                () -> {
                    script.cluster.consensus.limitFeatureLevel(FeatureLevel.OPERATIONS);
                    beginSecondSegment(1);
                    put("a");
                    put("b");
                    faults.removeByForce(leader);
                    await(() -> script.segment(2).isSealedEmpty());
                    assertThat(script.segment(2).loss()).isEqualTo(Loss.NONE);
                    script.cluster.consensus.limitFeatureLevel(FeatureLevel.NEWEST);
                    put("later");
                    roll();
                    script.compact();
                    await(() -> script.topic().isSuperseded(1, 0));

                    rejoin();

                    assertThat(setAside()).containsExactly("a", "b");

                    long passes = script.topic().compaction().orElseThrow().generation();
                    put("latest");
                    roll();
                    time.runFor(SETTLE_MILLIS);

                    assertThat(script.topic().compaction().orElseThrow().generation())
                            .isGreaterThan(passes);
                    assertThat(setAside()).as("after another pass").containsExactly("a", "b");
                });
    }

    @Test
    void earlierGenerationOfALostSegmentIsSetAside() {
        run(
                () -> {
                    beginSecondSegment(1);
                    put("a");
                    put("b");
                    roll();
                    Machine.Backup uncompacted = faults.copyOf(leader);
                    script.compact();
                    await(() -> script.topic().isSuperseded(2, 0));
                    int merged = script.topic().partFrom(2).orElseThrow().segment().number();
                    faults.replaceDisks(
                            script.segment(merged).replicas().stream()
                                    .map(script.cluster::machine)
                                    .toList());
                    faults.putBack(leader, uncompacted);
                    time.runFor(SETTLE_MILLIS);

                    assertThat(setAside()).endsWith("a", "b");
                });
    }

    @Test
    void abortedRecordsAreLeftOutAndUndecidedOnesAreMarked() {
        run(
                () -> {
                    var producer = new ScriptedProducer(script, "shop");
                    beginSecondSegment(1);
                    producer.append(TOPIC, "committed");
                    List<String> pages =
                            IntStream.range(0, 4).mapToObj(n -> ("" + n).repeat(100_000)).toList();
                    pages.forEach(this::put);
                    producer.commit();
                    producer.append(TOPIC, "aborted");
                    producer.abort();
                    producer.append(TOPIC, "open");
                    faults.removeByForce(leader);
                    rejoin();

                    assertThat(setAside())
                            .hasSize(6)
                            .startsWith("committed")
                            .containsSequence(pages)
                            .endsWith("undecided open");
                });
    }

    @Test
    void ordinaryFailoverSetsNothingAside() {
        run(
                () -> {
                    beginSecondSegment(3);
                    put("kept");
                    script.replicas()
                            .subList(1, 3)
                            .forEach(one -> script.cluster.network.cut(leader.id, one.id, true));
                    var _ =
                            script.clients
                                    .connect(leader)
                                    .send(new Command.Put(TOPIC, Buffer.buffer("unacknowledged")));
                    time.runFor(300);
                    assertThat(store().replicas().count(copy)).isEqualTo(2);
                    leader.kill();
                    await(() -> script.segment(2).count().isPresent());
                    assertThat(script.segment(2).count()).hasValue(1);
                    script.cluster.network.heal();
                    leader.start();
                    new Convergence(script.cluster).await();
                    script.compact();

                    await(() -> !store().replicas().isHeld(copy));
                    assertThat(notes()).isEmpty();
                });
    }

    private void run(Runnable steps) {
        runBeforeUpgrade(
                () -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    steps.run();
                });
    }

    private void runBeforeUpgrade(Runnable steps) {
        Script.run(
                time,
                NODES,
                started -> {
                    script = started;
                    faults = new LossFaults(script.clients);
                    steps.run();
                });
    }

    private void beginSecondSegment(int replicas) {
        put("first");
        script.clients.insist(new Command.Replicas(TOPIC, replicas));
        roll();
        leader = script.replicas().get(0);
        copy = StoredTopic.of(script.topic()).segment(2);
    }

    /**
     * Two entries reach only the leader and one follower, and the cluster then loses both disks.
     */
    private void loseTail(int replicasAfterwards) {
        beginSecondSegment(3);
        append(Collections.nCopies(20, TopicRecord.of("key", "kept ".repeat(200))));
        List<Machine> replicas = script.replicas();
        script.cluster.network.cut(leader.id, replicas.get(2).id, true);
        put("lost 1");
        put("lost 2");
        leader.kill();
        replicas.get(1).kill();
        replicas.get(1).wipe();

        replicas.get(1).start();
        await(() -> script.cluster.serving().size() == NODES - 1);
        faults.removeByForce(leader);
        await(() -> script.segment(2).count().isPresent());
        script.cluster.network.heal();
        assertThat(script.segment(2).loss()).isEqualTo(Loss.TAIL);
        assertThat(script.segment(2).count()).hasValue(20);
        script.clients.insist(new Command.Replicas(TOPIC, replicasAfterwards));
    }

    private void rejoin() {
        faults.rejoin(leader);
        time.runFor(SETTLE_MILLIS);
    }

    private List<String> setAside() {
        return new SetAsideEntries(script.clients, leader).values(TOPIC);
    }

    /** What another node reports. */
    private List<String> notes() {
        return script.cluster
                .machine(leader.id % NODES + 1)
                .running()
                .orElseThrow()
                .health()
                .verdict()
                .notes();
    }

    private Reply ask(Command request) {
        Reply reply = script.clients.await(script.clients.connect(leader).send(request));
        assertThat(reply).isNotInstanceOf(Reply.Err.class);
        return reply;
    }

    private void put(String value) {
        append(List.of(TopicRecord.of("key", value)));
    }

    private void append(List<TopicRecord> records) {
        var append =
                new RecordCommand.Append(
                        TOPIC, 0, 0, 0, records.stream().map(RecordFormat::encode).toList());
        assertThat(
                        script.clients.await(
                                script.clients.connect(script.replicas().get(0)).send(append)))
                .isInstanceOf(Reply.Place.class);
        time.runFor(100);
    }

    private void roll() {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    private SegmentStore store() {
        return leader.running().orElseThrow().store();
    }

    private void await(BooleanSupplier condition) {
        assertThat(time.runUntil(condition, 90_000)).isTrue();
    }
}
