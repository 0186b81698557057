package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.segment.replica.Replication;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A seal ends although the node with the most entries fails while it is under way. */
class ScriptedSealTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void followersSealWhileTheLeadersDiskIsBusyAndTheirCountSurvivesIt() {
        Script.run(time, 3, this::loseLeaderDuringItsSeal);
    }

    @Test
    void recoveryStartsAgainIfTheReplicaWithTheLongestLogDiesAfterItsAnswer() {
        Script.run(time, 3, this::loseSourceDuringTheRecovery);
    }

    private void loseSourceDuringTheRecovery(Script script) {
        script.rollTo(Script.TOPIC, script.cluster.metadataLeader() % 3 + 1);
        script.append(List.of("acknowledged"));
        SegmentMetadata open = script.topic().lastSegment();
        Machine leader = script.replicas().getFirst();
        Node former = leader.running().orElseThrow();
        Node next = script.replicas().getLast().running().orElseThrow();
        Network network = script.cluster.network;
        network.impairFrom(leader.id, new Network.Fault.Firewalled(), Network.Port.DATA);
        network.impairTo(leader.id, new Network.Fault.Slow(20), Network.Port.DATA);
        var append = new Command.Append(Script.TOPIC, Buffer.buffer("only on the leader"));
        former.serve(append, false, reply -> {});
        time.runFor(100);

        var id = new SegmentId(Script.TOPIC, open.number());
        var placement = Optional.of(new Placement(next.id(), open.replicas().reversed()));
        var _ = former.member().propose(new BeginSeal(id, open.epoch(), placement));
        Replication replication = next.plane().observed().replication();
        assertThat(time.runUntil(() -> !replication.copying().isEmpty(), 1_000)).isTrue();
        leader.kill();
        time.runFor(5_000);

        assertThat(script.segment(open.number()).count()).hasValue(1);
        assertThat(script.read(script.cluster.machine(next.id()))).endsWith("acknowledged");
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
