package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static io.walrus.it.simulation.ShareConsumers.GROUP;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.GroupReport;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Share consumers work through a queue while its leader and its coordinator move or fail. */
@Tag("seeds")
final class ShareSimulationTest {
    private static final String LETTERS = TOPIC + "." + GROUP + ".dead";
    private static final String OTHER = "other";

    private int appends;

    static LongStream seeds() {
        return Seeds.of(2);
    }

    @Test
    void partitionKeepsItsLeaderOnlyWhileItHasShareConsumers() {
        var time = new Timeline(1, Seeds.trace());
        Script.run(
                time,
                3,
                script -> {
                    Clients clients = script.clients;
                    var group = new ShareConsumers(clients);
                    ShareConsumers.Consumer consumer = group.join(() -> ACCEPT);
                    clients.await(consumer.poll());
                    int leader = group.leader();
                    clients.insist(new Command.Register(OTHER));
                    var otherLeaders = new TreeSet<Integer>();

                    for (int round = 0; round < 6; round++) {
                        clients.await(append(clients));
                        clients.await(consumer.poll());
                        clients.insist(new Command.Roll(TOPIC));
                        assertThat(group.leader()).isEqualTo(leader);

                        clients.insist(new Command.Put(OTHER, Buffer.buffer("news")));
                        clients.insist(new Command.Roll(OTHER));
                        otherLeaders.add(script.cluster.leaderOf(OTHER).id);
                    }
                    assertThat(otherLeaders).hasSizeGreaterThan(1);
                    finish(clients, consumer::poll);
                    assertThat(group.delivered).isEqualTo(read(clients, TOPIC)).hasSize(6);

                    consumer.crash();
                    time.runFor(1_000);
                    clients.await(append(clients));
                    clients.insist(new Command.Roll(TOPIC));
                    assertThat(group.leader()).isNotEqualTo(leader);
                });
    }

    @Test
    void consumerThatArrivesAfterARolloverGetsRecordsOnlyFromTheNewLeader() {
        Script.run(
                new Timeline(1, Seeds.trace()),
                3,
                script -> {
                    Clients clients = script.clients;
                    var group = new ShareConsumers(clients);
                    ShareConsumers.Consumer consumer = group.join(() -> ACCEPT);
                    clients.await(append(clients));
                    clients.insist(new Command.Roll(TOPIC));
                    clients.time.runFor(500);

                    clients.await(consumer.pollFormerLeader());
                    assertThat(group.delivered).isEmpty();
                    finish(clients, consumer::poll);
                    assertThat(group.delivered).hasSize(1);
                    group.disconnect();
                });
    }

    @Test
    void fetchThatWaitsDuringAMoveGetsNothingFromTheFormerLeader() {
        var time = new Timeline(1, Seeds.trace());
        Script.run(
                time,
                3,
                script -> {
                    Clients clients = script.clients;
                    var group = new ShareConsumers(clients);
                    int leader = group.leader();
                    ShareConsumers.Consumer consumer = group.join(() -> ACCEPT);
                    clients.await(append(clients));
                    finish(clients, consumer::poll);
                    group.delivered.clear();
                    var _ =
                            clients.cluster
                                    .machine(leader)
                                    .running()
                                    .orElseThrow()
                                    .member()
                                    .drain();
                    time.runFor(500);
                    consumer.waitMillis = 1_500;
                    Future<?> waiting = consumer.poll();
                    time.runFor(200);

                    clients.insist(new Command.Roll(TOPIC));
                    assertThat(group.leader()).isNotEqualTo(leader);
                    clients.await(group.produce(1));
                    clients.await(waiting);

                    assertThat(group.delivered).isEmpty();
                    finish(clients, consumer::poll);
                    assertThat(group.delivered).hasSize(1);
                    group.disconnect();
                });
    }

    /** A lock lasts 30 seconds, and the holder renews it after 20. */
    @Test
    void renewalKeepsARecordForAnotherLockDuration() {
        var time = new Timeline(1, Seeds.trace());
        Script.run(
                time,
                3,
                script -> {
                    Clients clients = script.clients;
                    var group = new ShareConsumers(clients);
                    ShareConsumers.Consumer holder = group.join(() -> ACCEPT);
                    ShareConsumers.Consumer rival = group.join(() -> ACCEPT);
                    clients.await(append(clients));
                    clients.await(holder.poll());
                    assertThat(group.delivered).hasSize(1);
                    time.runFor(20_000);

                    clients.await(holder.renew());

                    time.runFor(28_000);
                    clients.await(rival.poll());
                    assertThat(group.delivered).hasSize(1);
                    time.runFor(3_000);
                    clients.await(rival.poll());
                    assertThat(group.delivered).hasSize(2);
                    group.disconnect();
                });
    }

    @Test
    void memberExpiresWithoutHeartbeats() {
        var time = new Timeline(1, Seeds.trace());
        Script.run(
                time,
                1,
                script -> {
                    var group = new ShareConsumers(script.clients);
                    ShareConsumers.Consumer consumer = group.join(() -> ACCEPT);

                    time.runFor(44_000);
                    script.clients.await(consumer.heartbeat());
                    assertThat(consumer.isMember()).isTrue();

                    time.runFor(46_000);
                    script.clients.await(consumer.heartbeat());
                    assertThat(consumer.isMember()).isFalse();
                    group.disconnect();
                });
    }

    @Test
    void storedBatchArrivesWholeWhereverTheCoordinatorIs() {
        Script.run(
                new Timeline(1, Seeds.trace()),
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    Clients clients = script.clients;
                    var group = new ShareConsumers(clients);
                    ShareConsumers.Consumer consumer = group.join(() -> ACCEPT);
                    consumer.recordsMax = () -> 3;
                    for (int leader = 0; leader < 3; leader++) {
                        clients.time.runFor(1_000);
                        clients.await(group.produce(3));
                        finish(clients, consumer::poll);
                        group.disconnect();
                        clients.time.runFor(1_000);
                        clients.insist(new Command.Roll(TOPIC));
                    }

                    assertThat(group.delivered).isEqualTo(read(clients, TOPIC)).hasSize(9);
                    assertThat(group.nodesWithWholeBatches).containsExactly(1, 2, 3);
                });
    }

    @Test
    void consumerPollsWhileTheNodeHasTooManyWaitingTakes() {
        Script.run(
                new Timeline(1, Seeds.trace()),
                1,
                script -> {
                    Clients clients = script.clients;
                    var group = new ShareConsumers(clients);
                    ShareConsumers.Consumer consumer = group.join(() -> ACCEPT);
                    clients.insist(new Command.Register("idle"));
                    clients.insist(new GroupCommand.Set("idle", GROUP, 1, 0, 0, "dead"));
                    var take = new GroupCommand.Take("idle", GROUP, 1, 1, 1_000, 5_000);
                    var replies = new ArrayList<Reply>();
                    for (int i = 0; i <= 20_000; i++) {
                        script.cluster
                                .serving()
                                .get(0)
                                .plane()
                                .verbs()
                                .answer(take, false, () -> true, replies::add);
                    }
                    clients.await(append(clients));

                    clients.await(consumer.poll());

                    assertThat(replies)
                            .as("only the last take was refused, and the others still wait")
                            .hasSize(1);
                    assertThat(group.delivered).hasSize(1);
                    group.disconnect();
                    clients.time.runFor(5_000);
                });
    }

    @Test
    void confirmedRejectionSurvivesAPowerCutOfEveryNode() {
        var time = new Timeline(1, Seeds.trace());
        Script.run(
                time,
                3,
                script -> {
                    Clients clients = script.clients;
                    var group = new ShareConsumers(clients);
                    ShareConsumers.Consumer consumer = group.join(() -> REJECT);
                    clients.await(append(clients));
                    clients.await(consumer.poll());

                    clients.await(
                            consumer.commit()
                                    .onSuccess(
                                            replied ->
                                                    script.cluster.machines.forEach(
                                                            Machine::cutPower)));
                    assertThat(group.rejected).hasSize(1);
                    script.cluster.machines.forEach(Machine::start);
                    new Convergence(script.cluster).await();

                    assertThat(unfinished(clients)).isZero();
                    assertThat(letters(clients)).containsExactlyElementsOf(group.rejected);
                    group.disconnect();
                });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void nothingAcknowledgedReturnsAndNothingElseIsLost(long seed) {
        ConditionSimulationTest.simulate(
                seed,
                clients -> {
                    Timeline time = clients.time;
                    var group = new ShareConsumers(clients);
                    for (int i = 0; i < 3; i++) {
                        ShareConsumers.Consumer consumer =
                                group.join(
                                        () ->
                                                time.chance(0.8)
                                                        ? ACCEPT
                                                        : time.chance(0.5) ? RELEASE : REJECT);
                        clients.repeat(3_000, consumer::heartbeat);
                        clients.repeat(
                                100,
                                () -> {
                                    if (time.chance(0.03)) {
                                        consumer.crash();
                                    }
                                    return consumer.poll();
                                });
                    }
                    clients.repeat(60, () -> append(clients));
                    clients.repeat(300, () -> group.produce(3));
                    clients.repeat(2_000, () -> clients.connect().send(new Command.Roll(TOPIC)));
                    time.runFor(2_000);
                    new Faults(clients.cluster).runFor(15_000);
                    clients.stop();
                    assertThat(time.runUntil(clients::isIdle, 60_000)).isTrue();
                    time.runFor(Network.DELAY_MILLIS_MAX);
                    new Convergence(clients.cluster).await();
                    finish(clients, group.join(() -> ACCEPT)::poll);

                    check(clients, group);
                    group.disconnect();
                });
    }

    private static void check(Clients clients, ShareConsumers group) {
        List<String> log = read(clients, TOPIC);
        List<String> letters = clients.idOf(LETTERS).isPresent() ? letters(clients) : List.of();
        group.valuesByOffset.forEach(
                (offset, value) -> assertThat(log.get(offset.intValue())).isEqualTo(value));
        assertThat(log)
                .isNotEmpty()
                .allMatch(value -> group.accepted.contains(value) || letters.contains(value));
        // A consumer whose lock has expired may accept a record before another one rejects it.
        assertThat(group.rejected)
                .allMatch(value -> letters.contains(value) || group.accepted.contains(value));
    }

    private Future<?> append(Clients clients) {
        return clients.connect().send(new Command.Put(TOPIC, Buffer.buffer("mail " + ++appends)));
    }

    private static void finish(Clients clients, Supplier<Future<?>> poll) {
        long deadlineMillis = clients.time.millis() + 120_000;
        while (unfinished(clients) > 0) {
            assertThat(clients.time.millis())
                    .as("the queue is finished in time")
                    .isLessThan(deadlineMillis);
            clients.await(poll.get());
        }
    }

    private static long unfinished(Clients clients) {
        GroupReport report =
                ReplyCodecs.GROUP.decode(clients.insist(new GroupCommand.State(TOPIC, GROUP)));
        return report.waiting() + report.taken() + report.overdue();
    }

    /** A dead letter's value follows the line that describes it. */
    private static List<String> letters(Clients clients) {
        return read(clients, LETTERS).stream()
                .map(letter -> letter.substring(letter.indexOf('\n') + 1))
                .toList();
    }

    private static List<String> read(Clients clients, String topic) {
        return new TopicClients(clients, topic)
                .readAll(clients.cluster.anyMachine()).stream()
                        .map(entry -> entry.value())
                        .toList();
    }
}
