package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.UsageCommand;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No request waits for a replica that is cut off while another one can answer. */
final class ScriptedSickReplicaTest {

    private static final String TOPIC = Script.TOPIC;
    private static final int NORMAL_MILLIS = 100;

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void sealedSegmentIsReadAtALiveReplica(int position) {
        askWithoutReplica(position, new Command.Read(TOPIC, 1, 0, 100));
    }

    @Test
    void producersAreReadAtALiveReplicaInsteadOfTheFormerLeader() {
        askWithoutReplica(0, idempotentAppend(1));
    }

    @Test
    void sizesAreMeasuredAtTheLiveReplicas() {
        askWithoutReplica(0, new UsageCommand(TOPIC));
    }

    @Test
    void nodeWhoseLeasesArriveTooLateGetsNoSegments() {
        Script.run(
                time,
                3,
                script -> {
                    Machine sick = script.cluster.machine(2);
                    var slow = new Network.Fault.Slow(6_000);
                    script.cluster.network.impairTo(sick.id, slow, Network.Port.RAFT);
                    script.cluster.network.impairFrom(sick.id, slow, Network.Port.RAFT);

                    time.runFor(15_000);

                    assertThat(script.cluster.consensus.leader().orElseThrow().live())
                            .doesNotContain(sick.id);
                    assertThat(DiskFaults.ledBy(script.cluster, sick)).isEmpty();
                    script.append(List.of("b"));
                    script.cluster.network.heal();
                    new Convergence(script.cluster).await();
                });
    }

    private static Command idempotentAppend(int sequence) {
        return new RecordProducer.Batch("p", 1, sequence, 1).request(TOPIC);
    }

    /** Cuts off one replica of a sealed segment, and asks a node that has no copy. */
    private void askWithoutReplica(int position, Command request) {
        Script.run(
                time,
                5,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.clients.insist(idempotentAppend(0));
                    List<Machine> replicas = script.replicas();
                    // The leaders take turns, so the fourth has no copy of the first segment.
                    for (int left = replicas.size(); left > 0; left--) {
                        script.clients.insist(new Command.Roll(TOPIC));
                        script.append(List.of("later"));
                    }
                    LinkFault.isolation(script.cluster, replicas.get(position).id)
                            .begin(script.cluster.network);
                    time.runFor(4_000);

                    for (Machine machine : script.cluster.machines) {
                        if (!replicas.contains(machine)) {
                            var reply = script.clients.connect(machine).send(request);
                            time.runFor(NORMAL_MILLIS);
                            assertThat(reply.result()).isNotNull().isNotInstanceOf(Reply.Err.class);
                        }
                    }
                    script.cluster.network.heal();
                });
    }
}
