package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that cannot write does not lead, unless no other node can do better. */
final class ScriptedWriteFaultsTest {

    private static final String TOPIC = Script.TOPIC;
    private static final String GROUP = "workers";
    private static final int HANDOVER_MILLIS = DiskFaults.HANDOVER_MILLIS_MAX;

    private final Timeline time =
            new Timeline(
                    1,
                    Boolean.getBoolean("walrus.trace")
                            ? Optional.of(System.out::println)
                            : Optional.empty());

    @ParameterizedTest
    @EnumSource(WriteFault.class)
    void nodeHandsOverItsTopicsAndTakesWorkAgainWhenItRecovers(WriteFault fault) {
        run(
                3,
                script -> {
                    Machine sick = script.replicas().get(0);
                    assertThat(script.clients.insist(new Command.Get(TOPIC)))
                            .isEqualTo(entry("first"));

                    inject(script, sick, fault);
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(DiskFaults.ledBy(script.cluster, sick)).isEmpty();
                    assertThat(
                                    nodeOf(script.replicas().get(0))
                                            .plane()
                                            .observed()
                                            .survey()
                                            .writeFaults())
                            .isEqualTo(Map.of(sick.id, fault));
                    assertThat(append(script, sick, TOPIC, "through the sick node"))
                            .isInstanceOf(Reply.Place.class);
                    assertThat(script.clients.insist(new Command.Get(TOPIC)))
                            .isEqualTo(entry("second"));
                    for (int round = 0; round < 4; round++) {
                        script.clients.insist(new Command.Register("new-" + round));
                        script.append(List.of("more"));
                        script.clients.insist(new Command.Roll(TOPIC));
                        assertThat(DiskFaults.ledBy(script.cluster, sick)).isEmpty();
                        assertThat(script.replicas()).doesNotContain(sick);
                    }

                    DiskFaults.repair(sick);
                    new Convergence(script.cluster).await();
                    assertThat(script.read(sick)).startsWith("first", "second").endsWith("more");
                    for (int round = 0; round < 3; round++) {
                        script.clients.insist(new Command.Register("later-" + round));
                    }
                    assertThat(DiskFaults.ledBy(script.cluster, sick)).isNotEmpty();
                });
    }

    @ParameterizedTest
    @EnumSource(WriteFault.class)
    void groupContinuesOnAnotherCoordinator(WriteFault fault) {
        run(
                3,
                script -> {
                    script.clients.insist(new GroupCommand.Set(TOPIC, GROUP, 1, 0, 0, "dead"));
                    var take = new GroupCommand.Take(TOPIC, GROUP, 1, 1 << 16, 60_000, 0);
                    assertThat(script.clients.insist(take)).isInstanceOf(Reply.Entries.class);
                    String state = new GroupTopic(topic(script, TOPIC).id(), GROUP).name();
                    Machine sick = script.cluster.leaderOf(state);

                    inject(script, sick, fault);
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(script.cluster.leaderOf(state)).isNotEqualTo(sick);
                    assertThat(send(script, script.cluster.leaderOf(state), take))
                            .isInstanceOf(Reply.Entries.class);
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"LOG_FAILED", "DISK_FULL"})
    void nodeKeepsServingReads(WriteFault fault) {
        run(
                3,
                script -> {
                    Machine sick = script.replicas().get(0);
                    inject(script, sick, fault);
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(script.read(sick)).startsWith("first", "second");
                });
    }

    @Test
    void nodeWhoseDiskHangsReadsFromOtherReplicas() {
        run(
                3,
                script -> {
                    Machine sick = script.replicas().get(1);
                    script.clients.insist(new Command.Roll(TOPIC));
                    inject(script, sick, WriteFault.DISK_HANGS);
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(send(script, sick, new Command.Read(TOPIC, 1, 0, 1 << 16)))
                            .isInstanceOfSatisfying(
                                    Reply.Batch.class,
                                    batch -> assertThat(batch.entries()).hasSize(2));
                    DiskFaults.repair(sick);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodeWhoseRaftLogIsStuckLosesItsTopics(boolean leadsMetadata) {
        run(
                3,
                script -> {
                    int metadataLeader = script.cluster.consensus.leader().orElseThrow().process.id;
                    Machine sick =
                            script.cluster.machine(
                                    leadsMetadata ? metadataLeader : metadataLeader % 3 + 1);
                    while (!script.replicas().get(0).equals(sick)) {
                        script.append(List.of("more"));
                        script.clients.insist(new Command.Roll(TOPIC));
                    }

                    DiskFaults.stopRaftLog(sick);
                    inject(script, sick, WriteFault.DISK_HANGS);
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(DiskFaults.ledBy(script.cluster, sick)).isEmpty();
                    script.append(List.of("last"));
                    DiskFaults.repair(sick);
                    new Convergence(script.cluster).await();
                    assertThat(script.read(sick)).startsWith("first", "second").endsWith("last");
                });
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, true", "3, false"})
    void idleTopicMovesWhileItsCursorWaitsForAHungDisk(int replicas, boolean isUnused) {
        run(
                3,
                script -> {
                    script.cluster.consensus.useFeatureLevel(FeatureLevel.BATCHES);
                    time.runFor(200);
                    script.clients.insist(new Command.Replicas(TOPIC, replicas));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(1_000);
                    assertThat(topic(script, TOPIC).lastSegment().isUnused()).isEqualTo(isUnused);
                    Machine sick = script.replicas().get(0);
                    List<Reply> replies = new ArrayList<>();

                    nodeOf(sick).setDiskHangs(true);
                    nodeOf(sick).serve(new Command.Get(TOPIC), false, replies::add);
                    nodeOf(sick).store().disk().check();
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(DiskFaults.ledBy(script.cluster, sick)).isEmpty();
                    assertThat(send(script, script.replicas().get(0), new Command.Get(TOPIC)))
                            .isEqualTo(entry("first"));
                    DiskFaults.repair(sick);
                    new Convergence(script.cluster).await();
                    assertThat(replies).hasSize(1).doesNotContain(entry("first"));
                });
    }

    @Test
    void appendThatWaitsForAHungDiskIsAnswered() {
        run(
                1,
                script -> {
                    Node node = nodeOf(script.cluster.machine(1));
                    node.setDiskHangs(true);
                    List<Reply> replies = new ArrayList<>();
                    Runnable append =
                            () ->
                                    node.serve(
                                            new Command.Append(TOPIC, Buffer.buffer("x")),
                                            false,
                                            replies::add);

                    append.run();
                    time.runFor(HANDOVER_MILLIS);
                    append.run();
                    time.runFor(HANDOVER_MILLIS);
                    node.setDiskHangs(false);
                    append.run();
                    time.runFor(1_000);

                    assertThat(replies.stream().map(ScriptedWriteFaultsTest::codeOf))
                            .containsExactly("UNKNOWN", "NO_LEADER", "OK");
                    assertThat(script.read(script.cluster.machine(1)))
                            .containsExactly("first", "second", "x", "x");
                });
    }

    @ParameterizedTest
    @EnumSource(WriteFault.class)
    void unreplicatedTopicAcceptsWritesElsewhereAndLosesNothing(WriteFault fault) {
        run(
                3,
                script -> {
                    makeUnreplicated(script);
                    Machine sick = script.replicas().get(0);
                    int segment = topic(script, TOPIC).lastSegment().number();

                    inject(script, sick, fault);
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(script.replicas()).doesNotContain(sick);
                    script.append(List.of("last"));
                    if (fault != WriteFault.DISK_HANGS) {
                        assertThat(
                                        send(
                                                        script,
                                                        script.replicas().get(0),
                                                        new Command.Fetch(TOPIC, segment, 0))
                                                .toString())
                                .doesNotContain("Err");
                    }
                    DiskFaults.repair(sick);
                    time.runFor(HANDOVER_MILLIS);
                    assertThat(script.segment(segment).state()).isEqualTo(SegmentState.SEALED);
                    assertThat(script.read(sick))
                            .startsWith("first", "second", "alone")
                            .endsWith("last");
                });
    }

    @Test
    void unreplicatedTopicMovesToTheOnlyNodeThatCanWrite() {
        run(
                3,
                script -> {
                    makeUnreplicated(script);
                    Machine well =
                            script.cluster.machine(
                                    script.replicas().get(0).id == 1
                                            ? 3
                                            : script.replicas().get(0).id - 1);
                    script.cluster.machines.stream()
                            .filter(machine -> !machine.equals(well))
                            .forEach(machine -> inject(script, machine, WriteFault.DISK_FULL));
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(script.replicas()).containsExactly(well);
                    assertThat(state(script).draining()).isEmpty();
                    script.append(List.of("last"));
                });
    }

    @ParameterizedTest
    @EnumSource(WriteFault.class)
    void leadershipDoesNotCircleIfNoNodeCanWrite(WriteFault fault) {
        run(
                3,
                script -> {
                    script.cluster.machines.forEach(machine -> inject(script, machine, fault));
                    time.runFor(HANDOVER_MILLIS);
                    long version = state(script).version();

                    time.runFor(60_000);

                    assertThat(state(script).version()).isEqualTo(version);
                    script.cluster.machines.forEach(DiskFaults::repair);
                    new Convergence(script.cluster).await();
                    script.append(List.of("last"));
                });
    }

    @Test
    void disksThatFillOneAfterTheOtherStillServeConsumersAndDeletions() {
        run(
                3,
                script -> {
                    for (Machine machine : script.replicas()) {
                        inject(script, machine, WriteFault.DISK_FULL);
                        time.runFor(HANDOVER_MILLIS);
                    }
                    long version = state(script).version();
                    time.runFor(60_000);

                    assertThat(state(script).version()).isEqualTo(version);
                    assertThat(state(script).draining()).isEmpty();
                    Machine any = script.cluster.machine(1);
                    assertThat(send(script, any, new Command.Get(TOPIC))).isEqualTo(entry("first"));
                    assertThat(send(script, any, new Command.Get(TOPIC)))
                            .isEqualTo(entry("second"));
                    assertThat(send(script, any, new Command.Delete(TOPIC))).isEqualTo(Reply.ok());
                    time.runFor(2_000);
                    assertThat(nodeOf(any).store().topics()).isEmpty();
                });
    }

    @Test
    void nodeAtTheEdgeOfFullStaysDrained() {
        run(
                3,
                script -> {
                    Machine sick = script.replicas().get(0);
                    inject(script, sick, WriteFault.DISK_FULL);
                    time.runFor(HANDOVER_MILLIS);

                    sick.disk().leaveRoom(9 << 20);
                    time.runFor(HANDOVER_MILLIS);
                    assertThat(nodeOf(sick).store().writeFault()).isEmpty();
                    assertThat(state(script).draining()).containsExactly(sick.id);

                    sick.disk().leaveRoom(20 << 20);
                    time.runFor(HANDOVER_MILLIS);
                    assertThat(state(script).draining()).isEmpty();
                });
    }

    @Test
    void recoveryDoesNotUndoTheDrainOfAnOperator() {
        run(
                3,
                script -> {
                    Machine sick = script.replicas().get(0);
                    inject(script, sick, WriteFault.DISK_FULL);
                    time.runFor(HANDOVER_MILLIS);
                    nodeOf(sick).requestDrain();

                    DiskFaults.repair(sick);
                    time.runFor(HANDOVER_MILLIS);
                    assertThat(state(script).draining()).containsExactly(sick.id);

                    nodeOf(sick).undoDrain();
                    time.runFor(1_000);
                    assertThat(state(script).draining()).isEmpty();
                });
    }

    @Test
    void operatorCannotUndoTheDrainOfANodeThatCannotWrite() {
        run(
                3,
                script -> {
                    Machine sick = script.replicas().get(0);
                    inject(script, sick, WriteFault.DISK_FULL);
                    time.runFor(HANDOVER_MILLIS);

                    nodeOf(sick).undoDrain();
                    time.runFor(1_000);

                    assertThat(state(script).draining()).containsExactly(sick.id);
                });
    }

    @Test
    void pausedProcessIsNotTakenForAHungDisk() {
        run(
                3,
                script -> {
                    Node node = nodeOf(script.replicas().get(0));
                    List<Optional<WriteFault>> reported = new ArrayList<>();
                    node.store().disk().onChange(() -> reported.add(node.store().writeFault()));
                    node.store().disk().check();

                    node.process().pause();
                    time.runFor(30_000);
                    node.process().resume();
                    time.runFor(HANDOVER_MILLIS);

                    assertThat(reported).isEmpty();
                });
    }

    private void run(int nodes, Consumer<Script> steps) {
        Script.run(
                time,
                nodes,
                script -> {
                    script.append(List.of("first", "second"));
                    steps.accept(script);
                });
    }

    /** A sync fails only when there is one, so the node is made to sync. */
    private void inject(Script script, Machine machine, WriteFault fault) {
        DiskFaults.inject(machine, fault, 0);
        if (fault == WriteFault.LOG_FAILED) {
            nodeOf(machine).store().replicas().sync();
        }
        if (script.replicas().contains(machine)) {
            Future<Reply> _ =
                    script.clients
                            .connect(machine)
                            .send(new Command.Append(TOPIC, Buffer.buffer("in flight")));
        }
    }

    private void makeUnreplicated(Script script) {
        script.clients.insist(new Command.Replicas(TOPIC, 1));
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
        assertThat(script.replicas()).hasSize(1);
        script.append(List.of("alone"));
    }

    private static Reply append(Script script, Machine through, String topic, String value) {
        return send(script, through, new Command.Append(topic, Buffer.buffer(value)));
    }

    private static Reply send(Script script, Machine through, Command command) {
        return script.clients.await(script.clients.connect(through).send(command));
    }

    private static String codeOf(Reply reply) {
        return reply instanceof Reply.Err err ? err.code().name() : "OK";
    }

    private static Reply entry(String value) {
        return new Reply.OkPayload(Buffer.buffer(value));
    }

    private static ClusterMetadata state(Script script) {
        return script.cluster.consensus.state();
    }

    private static TopicMetadata topic(Script script, String name) {
        return state(script).topic(name).orElseThrow();
    }

    private static Node nodeOf(Machine machine) {
        return machine.running().orElseThrow();
    }
}
