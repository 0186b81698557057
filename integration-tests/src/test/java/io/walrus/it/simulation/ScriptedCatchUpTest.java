package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A rolling update waits for a restarted node, but not for a node that will never return. */
final class ScriptedCatchUpTest {

    private final Timeline time = new Timeline(1, Optional.empty());
    private final List<String> entries = new ArrayList<>();

    @Test
    void nodeThatHasCaughtUpCanServeEverythingThatItMissed() {
        Script.run(
                time,
                3,
                script -> {
                    Machine restarted = script.replicas().get(2);
                    missSegments(script, restarted);

                    startAndCatchUp(script, restarted);

                    for (int segment = 1; segment <= 5; segment++) {
                        assertThat(script.segment(segment).replicas())
                                .as("segment %d", segment)
                                .contains(restarted.id);
                    }
                    assertThat(script.replicas()).contains(restarted);
                    assertThat(script.read(restarted)).isEqualTo(entries);
                });
    }

    @Test
    void deadNodeDoesNotKeepARestartedOneWaiting() {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> machines = script.replicas();
                    missSegments(script, machines.get(2));
                    assertThat(machines.get(1).shutDown()).isTrue();

                    startAndCatchUp(script, machines.get(1));

                    machines.get(2).start();
                });
    }

    @Test
    void fullDiskOfAnotherNodeDoesNotKeepARestartedOneWaiting() {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> machines = script.replicas();
                    machines.get(2).disk().leaveRoom(0);
                    script.cluster.serving().get(0).health().verdict();
                    time.runFor(5_000);
                    appendSegments(script);
                    assertThat(machines.get(1).shutDown()).isTrue();

                    startAndCatchUp(script, machines.get(1));

                    machines.get(2).disk().heal();
                });
    }

    @Test
    void nodeStaysCaughtUpWhileAnotherOneCatchesUp() {
        Script.run(
                time,
                3,
                script -> {
                    List<Machine> machines = script.replicas();
                    time.runFor(2_000);
                    assertThat(hasCaughtUp(script, machines.get(0))).isTrue();
                    missSegments(script, machines.get(2));

                    machines.get(2).start();

                    for (int i = 0; i < 100; i++) {
                        assertThat(hasCaughtUp(script, machines.get(0))).isTrue();
                        time.runFor(50);
                    }
                });
    }

    private void missSegments(Script script, Machine absent) {
        assertThat(absent.shutDown()).isTrue();
        appendSegments(script);
    }

    private void appendSegments(Script script) {
        for (int i = 0; i < 5; i++) {
            entries.add("entry " + i);
            script.append(List.of(entries.get(i)));
            script.clients.insist(new Command.Roll(Script.TOPIC));
        }
    }

    private void startAndCatchUp(Script script, Machine machine) {
        machine.start();
        long end = time.millis() + 60_000;
        while (!hasCaughtUp(script, machine)) {
            assertThat(time.millis()).as("node %d never caught up", machine.id).isLessThan(end);
            time.runFor(10);
        }
    }

    private static boolean hasCaughtUp(Script script, Machine machine) {
        return machine.running()
                .filter(script.cluster.serving()::contains)
                .map(node -> node.health().hasCaughtUp())
                .orElse(false);
    }
}
