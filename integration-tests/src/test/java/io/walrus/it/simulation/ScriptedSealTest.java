package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** All replicas seal a segment at the same time. */
class ScriptedSealTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void followersSealWhileTheLeadersDiskIsBusyAndTheirCountSurvivesIt() {
        Script.run(time, 3, this::loseLeaderDuringItsSeal);
    }

    private void loseLeaderDuringItsSeal(Script script) {
        script.append(List.of("first", "second"));
        List<Machine> replicas = script.replicas();
        StoredSegment segment = StoredSegment.of(script.topic(), 1);
        Node leader = replicas.get(0).running().orElseThrow();
        leader.store().writers().stopWriting(segment);
        time.runFor(1);

        leader.setDiskHangs(true);
        leader.serve(new Command.Roll(Script.TOPIC), false, reply -> {});
        time.runFor(100);

        assertThat(replicas)
                .extracting(one -> one.running().orElseThrow().store().replicas().isSealed(segment))
                .containsExactly(false, true, true);
        assertThat(script.segment(1).count()).isEmpty();
        replicas.get(0).cutPower();
        replicas.get(0).start();
        new Convergence(script.cluster).await();
        assertThat(script.segment(1).count()).hasValue(2);
        assertThat(script.read(replicas.get(0))).containsExactly("first", "second");
    }
}
