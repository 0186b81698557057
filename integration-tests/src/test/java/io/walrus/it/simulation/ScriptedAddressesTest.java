package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentState;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Simulated clusters in which a node's name leads to another node. */
final class ScriptedAddressesTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void oneFollowerDoesNotConfirmForAnother() {
        Script.run(
                time,
                5,
                script -> {
                    script.clients.insist(new Command.Replicas(Script.TOPIC, 5));
                    script.append(List.of("first"));
                    script.clients.insist(new Command.Roll(Script.TOPIC));
                    script.append(List.of("second"));
                    List<Machine> replicas = script.replicas();
                    assertThat(replicas).hasSize(5);
                    for (Machine moved : replicas.subList(2, 5)) {
                        misdirect(script, replicas.get(0), moved, replicas.get(1));
                    }
                    time.runFor(10);

                    Future<Reply> reply =
                            script.clients
                                    .connect(replicas.get(0))
                                    .send(new Command.Append(Script.TOPIC, Buffer.buffer("third")));
                    time.runFor(500);
                    assertThat(reply.isComplete()).as("acknowledged by two of five").isFalse();

                    script.cluster.network.heal();
                    assertThat(script.clients.await(reply)).isInstanceOf(Reply.Place.class);
                });
    }

    @Test
    void oneReplicaDoesNotAnswerAFenceForAnother() {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> replicas = script.replicas();
                    Machine leader = replicas.get(0);
                    Machine complete = replicas.get(2);
                    Machine behind = replicas.get(1);
                    script.append(List.of("first"));
                    script.cluster.network.cut(leader.id, behind.id, true);
                    script.append(List.of("second"));
                    for (Machine from : replicas) {
                        misdirect(script, from, complete, behind);
                        misdirect(script, from, leader, behind);
                    }
                    leader.kill();
                    time.runFor(5_000);

                    script.cluster.network.heal();
                    leader.start();
                    time.runFor(10_000);

                    assertThat(script.segment(1).state()).isEqualTo(SegmentState.SEALED);
                    assertThat(script.read(behind)).containsExactly("first", "second");
                });
    }

    private static void misdirect(Script script, Machine from, Machine meant, Machine reached) {
        script.cluster.network.misdirect(from.id, meant.id, reached.id);
        meant.running().orElseThrow().resetConnections();
    }
}
