package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Planned stops neither skip nor repeat an entry for a reader that keeps reading. */
final class ScriptedStopsTest {

    private static final List<String> ENTRIES =
            IntStream.range(0, 40).mapToObj(Integer::toString).toList();

    private static final int PATIENCE_MILLIS = 10_000;

    private final Timeline time = new Timeline(1, Optional.empty());
    private final List<String> received = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({"at-most-once, 0", "at-most-once, 50", "at-least-once, 0", "at-least-once, 50"})
    void allReplicasStopAndTheLeaderReturnsLast(String rule, int leaderDelayMillis) {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> replicas = startReading(script, rule);

                    stop(replicas.get(1));
                    stop(replicas.get(2));
                    time.afterMillis(leaderDelayMillis, () -> stop(replicas.get(0)));
                    awaitStopped(replicas);
                    replicas.get(1).start();
                    replicas.get(2).start();

                    assertThatTheRestFollows(script, replicas.get(1));
                });
    }

    /** The leader has not heard of the first stop, as if it had started after it. */
    @ParameterizedTest
    @ValueSource(strings = {"at-most-once", "at-least-once"})
    void lastFollowerStopsWhileTheOtherIsDown(String rule) {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> replicas = script.replicas();
                    replicas.get(2).kill();
                    time.runFor(3_000);
                    startReading(script, rule);

                    stop(replicas.get(1));
                    awaitStopped(List.of(replicas.get(1)));
                    time.runFor(500);
                    stop(replicas.get(0));
                    awaitStopped(replicas);
                    replicas.forEach(Machine::start);

                    assertThatTheRestFollows(script, replicas.get(1));
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"at-most-once", "at-least-once"})
    void readsContinueWhileAMajorityStaysAndAfterAStoppedReplicaHasReturned(String rule) {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> replicas = startReading(script, rule);
                    for (Machine follower : replicas.subList(1, 3)) {
                        stop(follower);
                        awaitStopped(List.of(follower));
                        if (follower.equals(replicas.get(1))) {
                            follower.start();
                            time.runFor(1_000);
                        }
                    }
                    script.append(List.of("last"));
                    time.runFor(300);

                    assertThat(received)
                            .startsWith(ENTRIES.toArray(String[]::new))
                            .endsWith("last");
                    script.clients.stop();
                    time.runFor(200);
                });
    }

    @Test
    void stopWaitsForAReadThatIsConfirmedAfterSeveralSeconds() {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> replicas = startReading(script, "at-most-once");
                    List<Runnable> confirmations =
                            replicas.subList(1, 3).stream()
                                    .map(
                                            follower ->
                                                    follower.running()
                                                            .orElseThrow()
                                                            .holdPeerReplies(Verb.STORECUR))
                                    .toList();
                    time.runFor(100);

                    stop(replicas.get(0));
                    time.runFor(3_000);
                    confirmations.forEach(Runnable::run);
                    awaitStopped(List.of(replicas.get(0)));

                    assertThatTheRestFollows(script, replicas.get(1));
                });
    }

    /** Returns the replicas, the leader first, once the reader has received some entries. */
    private List<Machine> startReading(Script script, String rule) {
        script.clients.insist(new Command.Reads(Script.TOPIC, rule));
        script.append(ENTRIES);
        List<Machine> replicas = script.replicas();
        script.clients.repeat(1, () -> get(script, replicas.get(0)));
        while (received.size() < 5) {
            time.runFor(1);
        }
        return replicas;
    }

    /** The usual clients give up after two seconds, and would lose the entry of a slow read. */
    private Future<Reply> get(Script script, Machine through) {
        var get = new Command.Get(Script.TOPIC);
        return through.listening()
                .map(
                        node ->
                                new Socket(
                                                script.cluster.network,
                                                Network.CLIENTS,
                                                time::afterMillis,
                                                node,
                                                PATIENCE_MILLIS)
                                        .send(get))
                .orElseGet(() -> Socket.refused(time::afterMillis))
                .otherwise(Reply.empty())
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.OkPayload entry) {
                                received.add(entry.payload().toString());
                            }
                        });
    }

    /** The process ends once its last replies have left. */
    private void stop(Machine machine) {
        machine.running()
                .orElseThrow()
                .plane()
                .routing()
                .quiesceCursors()
                .get()
                .thenRun(() -> time.afterMillis(5, machine::kill));
    }

    private void awaitStopped(List<Machine> machines) {
        time.runFor(200);
        assertThat(machines).allMatch(machine -> machine.running().isEmpty());
    }

    private void assertThatTheRestFollows(Script script, Machine through) {
        script.clients.stop();
        assertThat(received).hasSizeLessThan(ENTRIES.size());
        time.runFor(8_000);
        ENTRIES.forEach(entry -> script.clients.await(get(script, through)));

        assertThat(received).isEqualTo(ENTRIES);
    }
}
