package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentState;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulated clusters under chosen faults, most of them beyond what random runs may do. */
final class ScriptedFaultsTest {

    private static final String TOPIC = Script.TOPIC;
    private static final List<String> ENTRIES = List.of("first", "second", "third");

    private final List<String> trace = new ArrayList<>();
    private final Timeline time = new Timeline(1, Optional.of(trace::add));

    private void run(int nodes, Consumer<Script> steps) {
        Script.run(time, nodes, steps);
    }

    @Test
    void sealWithoutProgressIsLoggedAndReportedUntilItRecovers() {
        run(
                5,
                script -> {
                    script.append(ENTRIES);
                    List<Machine> replicas = script.replicas();
                    replicas.subList(0, 2).forEach(Machine::kill);
                    time.runFor(20_000);
                    assertThat(script.stalls())
                            .singleElement()
                            .satisfies(
                                    stall -> {
                                        assertThat(stall.kind()).isEqualTo(Stalls.Kind.SEAL);
                                        assertThat(stall.cause())
                                                .contains("start the missing nodes");
                                    });

                    replicas.get(1).start();
                    time.runFor(8_000);

                    assertThat(script.stalls())
                            .filteredOn(stall -> stall.kind() == Stalls.Kind.SEAL)
                            .isEmpty();
                    assertThat(script.read(replicas.get(2))).isEqualTo(ENTRIES);
                    assertThat(trace)
                            .filteredOn(
                                    line -> line.contains("the seal of segment 1 of orders failed"))
                            .hasSize(1);
                    assertThat(trace)
                            .filteredOn(
                                    line ->
                                            line.contains(
                                                    "the seal of segment 1 of orders recovered"))
                            .hasSize(1);
                });
    }

    @Test
    void forcedRemovalKeepsWhatTheLastReplicaHas() {
        run(
                5,
                script -> {
                    script.append(ENTRIES);
                    List<Machine> replicas = script.replicas();
                    replicas.subList(0, 2).forEach(Machine::kill);
                    time.runFor(4_000);

                    replicas.subList(0, 2).forEach(script::expel);
                    time.runFor(8_000);

                    assertThat(script.read(replicas.get(2))).isEqualTo(ENTRIES);
                    assertThat(trace)
                            .anyMatch(line -> line.contains("so later entries may be lost"));
                });
    }

    @Test
    void restoredNodeBringsBackSegmentsThatOnlyItHad() {
        run(
                3,
                script -> {
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    script.append(List.of("replicated"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    Machine only = script.replicas().get(0);
                    script.append(ENTRIES);
                    script.clients.insist(new Command.Roll(TOPIC));
                    only.kill();
                    Machine.Backup backup = only.backUp();
                    only.start();
                    time.runFor(2_000);

                    only.kill();
                    only.restore(backup);
                    only.start();
                    time.runFor(8_000);

                    Verdict verdict = only.running().orElseThrow().health().verdict();
                    assertThat(verdict.upgrade().current()).isEqualTo(FeatureLevel.REPLICAS);
                    assertThat(verdict.upgrade().waiting())
                            .anyMatch(work -> work.contains("lost segments"));

                    script.cluster.levels.upgrade(FeatureLevel.RESTORE);
                    time.runFor(8_000);

                    assertThat(trace).anyMatch(line -> line.contains("RestoreSegment"));
                    assertThat(script.read(only)).containsSubsequence(ENTRIES);
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void damagedLeaderIsReplacedByTheOtherReplicas(int nodes) {
        run(
                nodes,
                script -> {
                    script.append(ENTRIES);
                    Machine leader = script.replicas().get(0);
                    assertThat(leader.shutDown()).isTrue();
                    flip(leader, "second");
                    leader.start();
                    time.runFor(8_000);

                    assertThat(script.segment(1).replicas()).hasSize(nodes);
                    assertThat(leader.running().orElseThrow().store().replicas().damaged())
                            .isEmpty();
                    assertThat(script.read(leader)).isEqualTo(ENTRIES);
                });
    }

    @Test
    void recoveryWaitsForTheThirdReplicaInsteadOfTrustingADamagedOne() {
        run(
                3,
                script -> {
                    List<Machine> replicas = script.replicas();
                    replicas.get(2).kill();
                    script.append(ENTRIES);
                    replicas.get(0).kill();
                    assertThat(replicas.get(1).shutDown()).isTrue();
                    flip(replicas.get(1), "second");
                    replicas.subList(1, 3).forEach(Machine::start);
                    time.runFor(20_000);
                    assertThat(script.segment(1).state()).isEqualTo(SegmentState.SEALING);

                    replicas.get(0).start();
                    time.runFor(8_000);

                    assertThat(script.read(replicas.get(2))).isEqualTo(ENTRIES);
                });
    }

    @Test
    void recoveryWaitsForTheThirdReplicaInsteadOfTrustingADamagedCursor() {
        run(
                3,
                script -> {
                    List<Machine> replicas = script.replicas();
                    script.append(ENTRIES);
                    replicas.get(2).kill();
                    time.runFor(4_000);
                    assertThat(script.clients.insist(new Command.Get(TOPIC)))
                            .isEqualTo(new Reply.OkPayload(Buffer.buffer("first")));
                    replicas.get(0).kill();
                    assertThat(replicas.get(1).shutDown()).isTrue();
                    // Segment 1, offset 1, term 1.
                    flip(replicas.get(1), "\0\0\0\0\0\0\0\1".repeat(3));
                    replicas.subList(1, 3).forEach(Machine::start);
                    time.runFor(20_000);
                    assertThat(script.segment(1).state()).isEqualTo(SegmentState.SEALING);

                    replicas.get(0).start();
                    time.runFor(8_000);

                    assertThat(script.clients.insist(new Command.Get(TOPIC)))
                            .isEqualTo(new Reply.OkPayload(Buffer.buffer("second")));
                });
    }

    @Test
    void leaderThatIsCutOffDoesNotSayThatNothingIsThere() {
        run(
                3,
                script -> {
                    Machine old = script.replicas().get(0);
                    for (Machine other : script.cluster.machines) {
                        script.cluster.network.cut(old.id, other.id, true);
                        script.cluster.network.cut(other.id, old.id, true);
                    }
                    time.runFor(4_000);

                    for (Command request :
                            List.of(
                                    new Command.Read(TOPIC, 1, 0, 100),
                                    new Command.Read(TOPIC, 2, 0, 100),
                                    new Command.Fetch(TOPIC, 1, 0),
                                    new Command.Wait(TOPIC, 1, 0, 10),
                                    new Command.Wait(TOPIC, 0, 0, 10),
                                    new Command.Peek(TOPIC),
                                    new Command.PlaceAt(TOPIC, 0))) {
                        List<Reply> replies = new ArrayList<>();
                        old.running().orElseThrow().serve(request, false, replies::add);
                        time.runFor(8_000);
                        assertThat(replies)
                                .as("%s", request)
                                .singleElement()
                                .isInstanceOfSatisfying(
                                        Reply.Err.class,
                                        err ->
                                                assertThat(err.code())
                                                        .isEqualTo(ErrorCode.NO_LEADER));
                    }
                });
    }

    @Test
    void delayedForwardedAppendDoesNotReachALaterTopicOfTheSameName() {
        run(
                3,
                script -> {
                    Machine leader = script.replicas().get(0);
                    Member raftLeader = script.cluster.consensus.leader().orElseThrow();
                    Machine forwarder =
                            script.replicas()
                                    .get(
                                            script.replicas().get(1).id == raftLeader.process.id
                                                    ? 2
                                                    : 1);
                    long id = script.clients.idOf(TOPIC).orElseThrow();
                    var append =
                            new Command.AppendNumbered(
                                    TOPIC, 1, 7, 0, List.of(Buffer.buffer("late")));
                    // Opens the connection, so that the append waits in it.
                    script.clients.await(
                            script.clients
                                    .connect(forwarder)
                                    .send(new Command.Append(TOPIC, Buffer.buffer("early"))));
                    script.cluster.network.cut(forwarder.id, leader.id, true);
                    Future<Reply> reply =
                            script.clients
                                    .connect(forwarder)
                                    .send(new PinnedCommand(id, 0, append));
                    time.runFor(20);

                    Placement same =
                            ReplicaPlacement.first(
                                    script.cluster.consensus.state(),
                                    3,
                                    leader.id,
                                    Set.of(1, 2, 3));
                    raftLeader.propose(new MetadataCommand.DeleteTopic(TOPIC, id));
                    time.runFor(20);
                    raftLeader.propose(new MetadataCommand.CreateTopic(TOPIC, same));
                    time.runFor(100);
                    script.cluster.network.cut(forwarder.id, leader.id, false);

                    assertThat(script.clients.await(reply))
                            .isInstanceOfSatisfying(
                                    Reply.Err.class,
                                    err -> assertThat(err.code().mayHaveHappened()).isFalse());
                    assertThat(script.read(leader)).isEmpty();
                });
    }

    static void flip(Machine machine, String entry) {
        machine.disk()
                .files(file -> file.startsWith(Machine.LOG.resolve("streams")))
                .forEach(
                        (file, bytes) -> {
                            int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(entry);
                            if (at >= 0) {
                                machine.disk().flipBit(file, 8L * at);
                            }
                        });
    }
}
