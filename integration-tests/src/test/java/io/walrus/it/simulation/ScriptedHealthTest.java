package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GiveUpSegment;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.HealthStatus;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import io.walrus.wal.sim.DiskCall;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Each cause gives its reason on every node, and the verdict is healthy again after the cure. */
final class ScriptedHealthTest {

    private static final String TOPIC = Script.TOPIC;
    private static final List<String> ENTRIES = List.of("first", "second");

    private final Timeline time = new Timeline(1, Optional.empty());

    private void run(int nodes, Consumer<Script> steps) {
        Script.run(
                time,
                nodes,
                script -> {
                    script.append(ENTRIES);
                    assertThat(expect(script, HealthStatus.HEALTHY).reasons()).isEmpty();
                    steps.accept(script);
                    NodeHealthCheck.awaitHealthy(script.cluster);
                });
    }

    /** Asks every running node, and returns the last verdict. */
    private static Verdict expect(Script script, HealthStatus status, HealthCode... codes) {
        List<Verdict> verdicts =
                script.cluster.serving().stream().map(node -> node.health().verdict()).toList();
        for (Verdict verdict : verdicts) {
            assertThat(verdict.status()).as("%s", verdict).isEqualTo(status);
            assertThat(List.of(codes)).as("%s", verdict).allMatch(verdict::has);
        }
        return verdicts.get(verdicts.size() - 1);
    }

    private static String message(Verdict verdict, HealthCode code) {
        return verdict.reasons().stream()
                .filter(reason -> reason.code() == code)
                .map(HealthReason::message)
                .findFirst()
                .orElseThrow();
    }

    private static void send(Script script, Machine through, Command command) {
        script.clients.await(script.clients.connect(through).send(command));
    }

    private void propose(Script script, MetadataCommand command) {
        var outcome = script.cluster.consensus.leader().orElseThrow().propose(command);
        time.runFor(200);
        assertThat(outcome.toCompletableFuture().join()).matches(one -> one.isApplied());
    }

    /** Returns the node that has the only replica of the topic's segment 2, which is sealed. */
    private Machine sealSingleReplica(Script script) {
        script.clients.insist(new Command.Replicas(TOPIC, 1));
        script.clients.insist(new Command.Roll(TOPIC));
        Machine only = script.replicas().get(0);
        script.append(List.of("only copy"));
        script.clients.insist(new Command.Roll(TOPIC));
        return only;
    }

    @Test
    void deadLeaderIsFailingUntilTheFailoverAndThenDegraded() {
        run(
                3,
                script -> {
                    Machine leader = script.replicas().get(0);
                    leader.kill();
                    assertThat(script.cluster.serving().get(0).health().verdict())
                            .matches(verdict -> verdict.has(HealthCode.NO_TOPIC_LEADER));

                    time.runFor(8_000);

                    Verdict verdict =
                            expect(
                                    script,
                                    HealthStatus.DEGRADED,
                                    HealthCode.NODE_DOWN,
                                    HealthCode.TOO_FEW_REPLICAS);
                    assertThat(message(verdict, HealthCode.NODE_DOWN))
                            .contains("walrus node remove " + leader.id);
                    leader.start();
                    time.runFor(8_000);
                });
    }

    @Test
    void nodeThatIsCutOffSaysSo() {
        run(
                3,
                script -> {
                    for (int other = 1; other <= 2; other++) {
                        script.cluster.network.cut(3, other, true);
                        script.cluster.network.cut(other, 3, true);
                    }
                    time.runFor(8_000);

                    List<Node> nodes = script.cluster.serving();
                    assertThat(nodes.get(2).health().verdict().reasons().get(0).code())
                            .isEqualTo(HealthCode.CUT_OFF);
                    assertThat(nodes.get(0).health().verdict().reasons().get(0).code())
                            .isEqualTo(HealthCode.NODE_DOWN);
                    script.cluster.network.heal();
                });
    }

    @Test
    void failedLogIsReportedByEveryNode() {
        run(
                3,
                script -> {
                    Machine follower = script.replicas().get(1);
                    follower.disk().failAlways(DiskCall.FORCE, file -> true);
                    script.append(ENTRIES);
                    time.runFor(10_000);

                    expect(script, HealthStatus.DEGRADED, HealthCode.LOG_FAILED);
                    follower.disk().heal();
                    follower.kill();
                    follower.start();
                    time.runFor(8_000);
                });
    }

    @Test
    void compactionThatCannotFinishNamesItsPartition() {
        run(
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    Buffer record = RecordFormat.encode(TopicRecord.of("key", "value"));
                    script.clients.insist(
                            new RecordCommand.Append(TOPIC, 0, 0, 0, List.of(record, record)));
                    List<Node> holders =
                            script.replicas().stream()
                                    .map(one -> one.running().orElseThrow())
                                    .toList();
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(2_000);
                    holders.subList(1, 3).forEach(node -> node.setDiskHangs(true));
                    script.clients.insist(
                            new ConfigCommand(TOPIC, Map.of("cleanup.policy", "compact")));
                    time.runFor(30_000);
                    assertThat(holders.get(0).health().verdict())
                            .matches(verdict -> !verdict.has(HealthCode.COMPACTION_STALLED));

                    time.runFor(100_000);

                    assertThat(
                                    message(
                                            holders.get(1).health().verdict(),
                                            HealthCode.COMPACTION_STALLED))
                            .contains("the compaction of 1 partition cannot finish (orders: ");
                    holders.forEach(node -> node.setDiskHangs(false));
                    time.runFor(40_000);
                });
    }

    @Test
    void hangingDiskIsReportedByEveryNode() {
        run(
                3,
                script -> {
                    Node follower = script.replicas().get(1).running().orElseThrow();
                    follower.setDiskHangs(true);
                    script.append(ENTRIES);
                    time.runFor(10_000);

                    expect(script, HealthStatus.DEGRADED, HealthCode.DISK_HANGS);
                    follower.setDiskHangs(false);
                    time.runFor(10_000);
                });
    }

    @Test
    void fullDiskIsDegradedOnOneNodeAndFailingOnAll() {
        run(
                3,
                script -> {
                    script.replicas().get(1).disk().leaveRoom(0);
                    expect(script, HealthStatus.DEGRADED, HealthCode.DISK_FULL);

                    script.cluster.machines.forEach(machine -> machine.disk().leaveRoom(0));
                    expect(script, HealthStatus.FAILING, HealthCode.NO_WRITABLE_NODE);
                    script.cluster.machines.forEach(machine -> machine.disk().heal());
                });
    }

    @Test
    void sealWithoutEnoughReplicasLeavesTheTopicWithoutOffsetsAndStalls() {
        run(
                5,
                script -> {
                    List<Machine> dead = script.replicas().subList(0, 2);
                    dead.forEach(Machine::kill);
                    time.runFor(20_000);

                    Verdict verdict =
                            expect(
                                    script,
                                    HealthStatus.FAILING,
                                    HealthCode.NO_OFFSETS,
                                    HealthCode.SEAL_STALLED);
                    assertThat(message(verdict, HealthCode.NO_OFFSETS))
                            .contains("segment 1 of orders");
                    dead.forEach(Machine::start);
                    time.runFor(8_000);
                });
    }

    @Test
    void segmentIsUnavailableThenMissingAndNoReasonOnceGivenUp() {
        run(
                3,
                script -> {
                    Machine only = sealSingleReplica(script);
                    only.kill();
                    time.runFor(5_000);
                    expect(script, HealthStatus.FAILING, HealthCode.SEGMENTS_UNAVAILABLE);

                    only.wipe();
                    only.start();
                    time.runFor(8_000);
                    expect(script, HealthStatus.FAILING, HealthCode.SEGMENTS_MISSING);

                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    long id = script.clients.idOf(TOPIC).orElseThrow();
                    for (var segment :
                            script.cluster
                                    .consensus
                                    .state()
                                    .topic(TOPIC)
                                    .orElseThrow()
                                    .segments()) {
                        if (segment.isMissing(script.cluster.consensus.state())) {
                            propose(
                                    script,
                                    new GiveUpSegment(
                                            new SegmentId(TOPIC, segment.number()), id, true));
                        }
                    }
                });
    }

    @Test
    void damageToTheOnlyReplicaIsFailing() {
        run(
                3,
                script -> {
                    Machine only = sealSingleReplica(script);
                    assertThat(only.shutDown()).isTrue();
                    ScriptedFaultsTest.flip(only, "only copy");
                    only.start();
                    time.runFor(3_000);
                    send(script, only, new Command.Fetch(TOPIC, 2, 0));
                    time.runFor(12_000);

                    expect(
                            script,
                            HealthStatus.FAILING,
                            HealthCode.ENTRIES_UNREADABLE,
                            HealthCode.COPY_STALLED);
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 3));
                });
    }

    @Test
    void damagedCursorIsReportedWhileItCannotBeRepaired() {
        run(
                3,
                script -> {
                    script.clients.insist(new Command.Get(TOPIC));
                    time.runFor(100);
                    List<Machine> replicas = script.replicas();
                    replicas.get(0).kill();
                    ScriptedCursorDamageTest.damageCursor(replicas.get(1), 1);
                    replicas.get(1).start();
                    time.runFor(17_000);

                    expect(
                            script,
                            HealthStatus.FAILING,
                            HealthCode.SEAL_STALLED,
                            HealthCode.SEALING,
                            HealthCode.REPLICAS_DAMAGED);
                    replicas.get(0).start();
                    time.runFor(8_000);
                });
    }

    @Test
    void groupWhoseStateIsDownOrLostIsFailing() {
        run(
                5,
                script -> {
                    propose(script, new MetadataCommand.SetReplicas("", 0, 1));
                    script.clients.insist(new GroupCommand.Set(TOPIC, "billing", 1, 0, 0, "dead"));
                    String own =
                            new GroupTopic(script.clients.idOf(TOPIC).orElseThrow(), "billing")
                                    .name();

                    loseStateOf(script, own, "group billing of orders");
                    script.clients.insist(new Command.Delete(TOPIC));
                });
    }

    @Test
    void kafkaOffsetsThatAreDownOrLostAreFailing() {
        run(
                5,
                script -> {
                    Node node = script.cluster.serving().get(0);
                    script.clients.insist(new Command.Factor(1));
                    node.plane()
                            .requests()
                            .dataPlane()
                            .create(new NewTopic(OffsetsTopic.NAME, 3, 1));
                    time.runFor(2_000);

                    loseStateOf(script, OffsetsTopic.NAME, "committed offsets");
                    script.clients.insist(new Command.Factor(3));
                    script.clients.insist(new Command.Delete(OffsetsTopic.NAME));
                });
    }

    /** Stops and then wipes the only node that has the state in an internal topic. */
    private void loseStateOf(Script script, String own, String named) {
        ClusterMetadata state = script.cluster.consensus.state();
        Machine only =
                script.cluster.machine(state.topic(own).orElseThrow().lastSegment().leaderNode());
        only.kill();
        time.runFor(8_000);
        expect(script, HealthStatus.FAILING, HealthCode.GROUP_NOT_LOADED);

        only.wipe();
        only.start();
        time.runFor(8_000);
        assertThat(
                        message(
                                expect(script, HealthStatus.FAILING, HealthCode.GROUP_STATE_LOST),
                                HealthCode.GROUP_STATE_LOST))
                .contains(named, "'walrus ");
    }

    @Test
    void unfinishedRestoreIsDegraded() {
        Script.run(
                time,
                3,
                script -> {
                    script.clients.insist(new Command.Delete(TOPIC));
                    ClusterMetadata state = script.cluster.consensus.state();
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    propose(
                            script,
                            new OperationsCommand.BeginRestore(
                                    "backup", 100, 1, 3, state.retention()));

                    expect(script, HealthStatus.DEGRADED, HealthCode.RESTORE_UNFINISHED);
                });
    }

    @Test
    void requestsThatWaitForMemoryAreReported() {
        run(
                3,
                script -> {
                    var budget =
                            script.cluster
                                    .serving()
                                    .get(0)
                                    .health()
                                    .memory()
                                    .budget(NodeMemory.Use.REQUESTS);
                    var held = budget.newReservation();
                    var waiting = budget.newReservation();
                    held.add(budget.limitBytes());
                    waiting.addLater(1, false, () -> {});

                    expect(script, HealthStatus.DEGRADED, HealthCode.MEMORY_EXHAUSTED);
                    held.close();
                    waiting.close();
                });
    }

    /** The third node reaches both ends of the broken link, and sees nothing wrong with either. */
    @Test
    void clientBehindABrokenLinkIsReportedByAThirdNode() {
        run(
                5,
                script -> {
                    Machine leader = script.replicas().get(0);
                    int metadataLeader = script.cluster.consensus.leader().orElseThrow().process.id;
                    Machine forwarder =
                            script.cluster.machines.stream()
                                    .filter(
                                            one ->
                                                    !script.replicas().contains(one)
                                                            && one.id != metadataLeader)
                                    .findFirst()
                                    .orElseThrow();
                    script.cluster.network.cut(forwarder.id, leader.id, true);
                    script.clients.repeat(
                            100,
                            () ->
                                    script.clients
                                            .connect(forwarder)
                                            .send(new Command.Append(TOPIC, Buffer.buffer("x"))));
                    time.runFor(10_000);

                    assertThat(script.replicas().get(1).running().orElseThrow().health().verdict())
                            .matches(verdict -> verdict.has(HealthCode.REQUESTS_FAILING));
                    script.clients.stop();
                    script.cluster.network.heal();
                });
    }
}
