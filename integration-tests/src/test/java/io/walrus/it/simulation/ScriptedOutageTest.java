package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentState;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The requests and syncs that nodes leave out during an outage cost no entry and no cursor. */
final class ScriptedOutageTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void cursorReachesAReturningFollowerWhenTheOtherOneFails() {
        Script.run(
                time,
                3,
                script -> {
                    script.append(List.of("a", "b", "c", "d"));
                    List<Machine> replicas = script.replicas();
                    replicas.get(1).kill();
                    assertNext(script, replicas.get(0), "a");
                    assertNext(script, replicas.get(0), "b");
                    replicas.get(1).start();
                    time.runFor(3_000);

                    replicas.get(2).kill();
                    time.runFor(3_000);
                    assertNext(script, replicas.get(0), "c");
                    replicas.get(0).kill();
                    replicas.get(2).start();
                    time.runFor(10_000);

                    assertNext(script, replicas.get(2), "d");
                });
    }

    @Test
    void fencedReplicaKeepsItsEntriesAndCursorThroughAPowerCut() {
        Script.run(
                time,
                5,
                script -> {
                    List<Machine> replicas = script.replicas();
                    Machine fenced = replicas.get(1);
                    replicas.get(2).kill();
                    time.runFor(2_000);
                    script.append(List.of("a", "b"));
                    assertNext(script, replicas.get(0), "a");

                    // With one replica left, the recovery fences it but cannot seal it.
                    replicas.get(0).kill();
                    time.runFor(5_000);
                    assertThat(script.segment(1).state()).isEqualTo(SegmentState.SEALING);
                    fenced.cutPower();
                    fenced.start();
                    replicas.get(2).start();
                    time.runFor(15_000);

                    assertThat(script.read(fenced)).containsExactly("a", "b");
                    assertNext(script, fenced, "b");
                });
    }

    private static void assertNext(Script script, Machine through, String entry) {
        assertThat(
                        script.clients.await(
                                script.clients.connect(through).send(new Command.Get(TOPIC))))
                .isEqualTo(new Reply.OkPayload(Buffer.buffer(entry)));
    }
}
