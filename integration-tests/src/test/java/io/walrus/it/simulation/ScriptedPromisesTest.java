package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.QueuedAppend;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The shortest scenarios that put a promise of the guarantees page at risk. Random runs reach them
 * only with some seeds, and those change whenever the simulation does.
 */
final class ScriptedPromisesTest {

    private static final String GROUP = "workers";
    private static final int FAILOVER_MILLIS = 5_000;
    private static final int HOLD_MILLIS = 30_000;

    private final Timeline time = new Timeline(1, Optional.empty());

    private void run(Consumer<Script> steps) {
        Script.run(time, 3, steps);
    }

    @Test
    void formerLeaderAcknowledgesNothingAfterATakeover() {
        run(
                script -> {
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    script.append(List.of("replicated"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    script.append(List.of("alone"));
                    Machine former = script.replicas().get(0);
                    cutOff(script, former);
                    time.runFor(FAILOVER_MILLIS);
                    assertThat(script.segment(2).state()).isEqualTo(SegmentState.SEALING);

                    assertThat(ask(script, former, append("late"))).isInstanceOf(Reply.Err.class);
                });
    }

    /**
     * One thread finds the segment open and is then preempted, while another one fences it. Only
     * the replica's writer can still refuse the entry.
     */
    @Test
    void fencedReplicaRefusesAnEntryThatHadPassedTheMetadataCheck() {
        Script.run(
                time,
                5,
                script -> {
                    script.append(List.of("first"));
                    List<Machine> replicas = script.replicas();
                    Node follower = replicas.get(1).running().orElseThrow();
                    ClusterMetadata whileOpen = follower.member().view();
                    var first =
                            (Reply.Batch)
                                    askAsPeer(replicas.get(0), new Command.Raw(TOPIC, 1, 0, 99));
                    var late =
                            new Command.Store(
                                    TOPIC, 1, script.segment(1).epoch(), 1, first.entries());
                    // With one replica left, the recovery fences it but cannot seal it.
                    replicas.get(0).kill();
                    replicas.get(2).kill();
                    time.runFor(FAILOVER_MILLIS);
                    assertThat(script.segment(1).state()).isEqualTo(SegmentState.SEALING);

                    List<Reply> replies = new ArrayList<>();
                    follower.member()
                            .withView(whileOpen, () -> follower.serve(late, true, replies::add));
                    time.runFor(1_000);

                    assertThat(replies).singleElement().isInstanceOf(Reply.Err.class);
                    replicas.get(2).start();
                    time.runFor(3 * FAILOVER_MILLIS);
                    assertThat(script.read(replicas.get(1))).containsExactly("first");
                });
    }

    @Test
    void recoveryKeepsAnEntryThatOnlyOneFollowerHas() {
        run(
                script -> {
                    List<Machine> replicas = leaveOneFollowerBehind(script);
                    script.append(List.of("third"));

                    replicas.get(0).kill();
                    time.runFor(FAILOVER_MILLIS);

                    assertThat(script.read(replicas.get(1)))
                            .containsExactly("first", "second", "third");
                });
    }

    @Test
    void recoveryKeepsACursorThatOnlyOneFollowerHas() {
        run(
                script -> {
                    List<Machine> replicas = leaveOneFollowerBehind(script);
                    assertThat(ask(script, replicas.get(0), new Command.Get(TOPIC)))
                            .isEqualTo(entry("first"));

                    replicas.get(0).kill();
                    time.runFor(FAILOVER_MILLIS);

                    assertThat(script.clients.insist(new Command.Get(TOPIC)))
                            .isEqualTo(entry("second"));
                });
    }

    @Test
    void getIsNotAnsweredBeforeAMajorityHasTheCursor() {
        run(
                script -> {
                    script.append(List.of("first"));
                    Machine leader = script.replicas().get(0);
                    cutOff(script, leader);

                    Reply early = ask(script, leader, new Command.Get(TOPIC));
                    leader.kill();
                    time.runFor(FAILOVER_MILLIS);

                    assertThat(List.of(early, script.clients.insist(new Command.Get(TOPIC))))
                            .containsOnlyOnce(entry("first"));
                });
    }

    @Test
    void entryThatOnlyTheLeaderHasCannotBeRead() {
        run(
                script -> {
                    script.append(List.of("first"));
                    Machine leader = script.replicas().get(0);
                    cutOff(script, leader);
                    script.clients.connect(leader).send(append("unconfirmed"));
                    time.runFor(100);

                    assertThat(ask(script, leader, new Command.Fetch(TOPIC, 1, 1)))
                            .isEqualTo(Reply.empty());
                });
    }

    @Test
    void appendsThatShareAWriteGetConsecutivePlaces() {
        run(
                script -> {
                    Clients.Session session = script.clients.connect(script.replicas().get(0));
                    // A small append is written alone, whereas larger ones wait for a worker.
                    String large = "v".repeat(QueuedAppend.AT_ONCE_BYTES_MAX);
                    List<String> values = IntStream.range(0, 20).mapToObj(n -> large + n).toList();

                    List<Future<Reply>> replies =
                            values.stream().map(value -> session.send(append(value))).toList();

                    for (int offset = 0; offset < values.size(); offset++) {
                        assertThat(script.clients.await(replies.get(offset)))
                                .isEqualTo(new Reply.Place(1, offset));
                    }
                    assertThat(script.read(script.replicas().get(1))).isEqualTo(values);
                });
    }

    @Test
    void appendsThatWaitForANewLeaderKeepTheirOrder() {
        run(
                script -> {
                    script.append(List.of("first"));
                    List<Machine> replicas = script.replicas();
                    replicas.get(0).kill();
                    time.runFor(1_000);

                    Clients.Session session = script.clients.connect(replicas.get(1));
                    List.of("a", "b", "c").forEach(value -> session.send(append(value)));
                    time.runFor(FAILOVER_MILLIS);

                    assertThat(script.read(replicas.get(1)))
                            .containsExactly("first", "a", "b", "c");
                });
    }

    @Test
    void topicThatIsCreatedAgainStartsAtAHigherEpoch() {
        run(
                script -> {
                    script.append(List.of("first"));
                    long before = script.segment(1).epoch();

                    script.clients.insist(new Command.Delete(TOPIC));
                    time.runFor(200);
                    script.clients.insist(new Command.Register(TOPIC));

                    assertThat(script.segment(1).epoch()).isGreaterThan(before);
                });
    }

    @Test
    void forwardedRequestIsNotForwardedAgain() {
        run(
                script -> {
                    script.append(List.of("first"));
                    List<Machine> replicas = script.replicas();

                    assertThat(askAsPeer(replicas.get(1), new Command.Get(TOPIC)))
                            .isInstanceOf(Reply.Err.class);

                    assertThat(replicas.get(0).running().orElseThrow().peerRequests(Verb.GET))
                            .isZero();
                });
    }

    @Test
    void acknowledgedEntryIsNotRedeliveredByTheNextCoordinator() {
        run(
                script -> {
                    script.append(List.of("done", "dropped"));
                    script.clients.insist(groupSettings());
                    List<Buffer> taken = take(script);
                    assertThat(taken).hasSize(2);
                    script.clients.insist(acknowledge(taken.get(0)));

                    killCoordinator(script);
                    time.runFor(HOLD_MILLIS);

                    assertThat(take(script))
                            .map(Receipt::payloadOf)
                            .containsExactly(Buffer.buffer("dropped"));
                });
    }

    @Test
    void coordinatorThatHasNotSeenItsOwnRolloverConfirmsNoAcknowledgement() {
        run(
                script -> {
                    script.clients.insist(groupSettings());
                    script.append(List.of("job"));
                    TopicMetadata log = groupLog(script);
                    Machine former = script.cluster.machine(log.lastSegment().leaderNode());
                    DiskFaults.stopRaftLog(former);
                    former.running()
                            .orElseThrow()
                            .plane()
                            .rollOver(StoredSegment.of(log, log.lastSegment().number()));
                    time.runFor(50);
                    Machine next =
                            script.cluster.machine(groupLog(script).lastSegment().leaderNode());
                    var take = new GroupCommand.Take(TOPIC, GROUP, 1, 1 << 16, HOLD_MILLIS, 0);
                    var taken = (Reply.Entries) ask(script, next, take);

                    assertThat(ask(script, former, acknowledge(taken.entries().get(0))))
                            .isInstanceOfSatisfying(
                                    Reply.Err.class,
                                    err ->
                                            assertThat(err.code())
                                                    .isIn(ErrorCode.NO_LEADER, ErrorCode.UNKNOWN));
                    DiskFaults.repair(former);
                });
    }

    @Test
    void entryWaitsForItsKeyAlsoUnderTheNextCoordinator() {
        run(
                script -> {
                    script.append(List.of(keyed("first")));
                    script.clients.insist(new GroupCommand.SetByKey(groupSettings()));
                    List<Buffer> taken = take(script);
                    assertThat(taken).hasSize(1);

                    killCoordinator(script);
                    script.append(List.of(keyed("second")));

                    assertThat(take(script)).isEmpty();
                    script.clients.insist(acknowledge(taken.get(0)));
                    assertThat(take(script)).hasSize(1);
                });
    }

    /** Returns the replicas, of which the second gets nothing after the first two entries. */
    private static List<Machine> leaveOneFollowerBehind(Script script) {
        script.append(List.of("first", "second"));
        List<Machine> replicas = script.replicas();
        script.cluster.network.cut(replicas.get(0).id, replicas.get(1).id, true);
        return replicas;
    }

    private static void cutOff(Script script, Machine machine) {
        for (Machine other : script.cluster.machines) {
            script.cluster.network.cut(machine.id, other.id, true);
            script.cluster.network.cut(other.id, machine.id, true);
        }
    }

    private static TopicMetadata groupLog(Script script) {
        String log = new GroupTopic(script.clients.idOf(TOPIC).orElseThrow(), GROUP).name();
        return script.cluster.consensus.state().topic(log).orElseThrow();
    }

    private void killCoordinator(Script script) {
        script.cluster.machine(groupLog(script).lastSegment().leaderNode()).kill();
        time.runFor(FAILOVER_MILLIS);
    }

    private static Reply ask(Script script, Machine machine, Command command) {
        return script.clients.await(script.clients.connect(machine).send(command));
    }

    private Reply askAsPeer(Machine machine, Command command) {
        List<Reply> replies = new ArrayList<>();
        machine.running().orElseThrow().serve(command, true, replies::add);
        time.runUntil(() -> !replies.isEmpty(), 2 * Node.RPC_MILLIS);
        return replies.get(0);
    }

    private static List<Buffer> take(Script script) {
        var take = new GroupCommand.Take(TOPIC, GROUP, 10, 1 << 16, HOLD_MILLIS, 0);
        return script.clients.insist(take) instanceof Reply.Entries some
                ? some.entries()
                : List.of();
    }

    private static GroupCommand.Set groupSettings() {
        return new GroupCommand.Set(TOPIC, GROUP, 1, 0, 0, "dead");
    }

    private static Command acknowledge(Buffer taken) {
        return new GroupCommand.Acknowledge(TOPIC, GROUP, List.of(Receipt.of(taken)));
    }

    private static Command append(String value) {
        return new Command.Append(TOPIC, Buffer.buffer(value));
    }

    private static Reply entry(String value) {
        return new Reply.OkPayload(Buffer.buffer(value));
    }

    private static String keyed(String value) {
        return new KeyedEntry("key", Buffer.buffer(value)).write().toString();
    }
}
