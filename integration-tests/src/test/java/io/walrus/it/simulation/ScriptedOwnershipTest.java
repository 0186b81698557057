package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand.PublishUpload;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Copies of a cluster, and nodes that cannot confirm an object, cost no history. */
final class ScriptedOwnershipTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void copyThatDeletesATopicLeavesItsObjectsAlone() {
        TieredScript.run(
                time,
                tiered -> {
                    Set<String> objects = offload(tiered);
                    Clients staging = start(tiered.cluster.copy());

                    staging.insist(new Command.Delete(Script.TOPIC));
                    tiered.checks.skipToDeletion();
                    tiered.checks.skipProbes(2);
                    assertThat(tiered.store.keys()).containsAll(objects);
                    assertThat(faultsOf(staging.cluster))
                            .contains(HealthCode.OBJECT_STORE_DISPUTED);
                    assertThat(faultsOf(tiered.cluster)).contains(HealthCode.OBJECT_STORE_DISPUTED);

                    staging.insist(new Command.ClaimStore(false));
                    tiered.script.clients.insist(new Command.ClaimStore(true));
                    tiered.checks.skipToDeletion();
                    NodeHealthCheck.awaitHealthy(staging.cluster);
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                    tiered.offload(1);
                    tiered.assertEveryNodeReadsAll();
                });
    }

    @Test
    void olderCopyReadsEverythingAndDeletesOnlyAfterAnAdoption() {
        Script.run(
                time,
                () -> TieredScript.start(time, new SimulatedStore(time)),
                script -> {
                    var tiered = new TieredScript(script);
                    Set<String> objects = offload(tiered);
                    Cluster older = tiered.cluster.copy();
                    tiered.checks.skipProbes(2);
                    tiered.cluster.machines.forEach(Machine::kill);

                    Clients users = start(older);
                    assertThat(new TopicClients(users, Script.TOPIC).readAll(older.machine(1)))
                            .hasSameSizeAs(tiered.written);
                    users.insist(new Command.Delete(Script.TOPIC));
                    tiered.checks.skipToDeletion();
                    assertThat(tiered.store.keys()).containsAll(objects);

                    users.insist(new Command.ClaimStore(true));
                    older.tiering.orElseThrow().awaitSettled();
                    assertThat(tiered.store.keys()).doesNotContainAnyElementsOf(objects);
                    NodeHealthCheck.awaitHealthy(older);
                });
    }

    @Test
    void olderCopyThatPublishesADeletedObjectKeepsItsReplicasAndUploadsAgain() {
        Script.run(
                time,
                () -> TieredScript.start(time, new SimulatedStore(time)),
                script -> {
                    var tiered = new TieredScript(script);
                    Consensus raft = tiered.cluster.consensus;
                    tiered.tier();
                    tiered.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    tiered.append();
                    for (Machine machine : tiered.cluster.machines) {
                        tiered.cluster.network.impairFrom(machine.id, new Network.Fault.Slow(10));
                    }
                    var _ = script.clients.connect().send(new Command.Roll(Script.TOPIC));
                    tiered.await(
                            "the proposal",
                            () -> raft.lastAppended().orElse(null) instanceof PublishUpload);
                    String key = ((PublishUpload) raft.lastAppended().orElseThrow()).copy().key();
                    assertThat(script.segment(1).remote()).isEmpty();
                    int proposer = tiered.cluster.metadataLeader();
                    Cluster older = tiered.cluster.copy();
                    tiered.deleteTopic();
                    tiered.cluster.machines.forEach(Machine::kill);
                    assertThat(tiered.store.stored(key)).isEmpty();

                    // The other two nodes lack the proposal, and could elect a leader without it.
                    older.machine(proposer).start();
                    older.machine(proposer % older.machines.size() + 1).start();
                    tiered.await("an election", () -> older.metadataLeader() == proposer);
                    Clients users = start(older);
                    TieringChecks checks = older.tiering.orElseThrow();
                    assertThat(checks.commands).contains("PublishUpload");
                    assertThat(checks.referenced()).containsExactly(key);
                    users.insist(new Command.ClaimStore(true));
                    tiered.await("the offload", () -> checks.commands.contains("Offload"));

                    assertThat(checks.referenced()).hasSize(1).doesNotContain(key);
                    assertThat(new TopicClients(users, Script.TOPIC).readAll(older.machine(1)))
                            .hasSameSizeAs(tiered.written);
                    NodeHealthCheck.awaitHealthy(older);
                });
    }

    @Test
    void outagesAndCrashesNeverLookLikeACopy() {
        TieredScript.run(
                time,
                tiered -> {
                    offload(tiered);
                    tiered.store.set(SimulatedStore.Condition.FLAKY);
                    for (int i = 0; i < 8; i++) {
                        Machine crashed = tiered.cluster.anyMachine();
                        time.afterMillis(30_000 + time.between(0, 40), crashed::kill);
                        tiered.checks.skipProbes(2);
                        crashed.start();
                        time.runFor(2_000);
                    }
                    tiered.store.set(SimulatedStore.Condition.UP);

                    tiered.deleteTopic();
                    NodeHealthCheck.awaitHealthy(tiered.cluster);
                });
    }

    @Test
    void olderNodesConfirmAnObjectThroughTheirHealth() {
        TieredScript.run(
                time,
                tiered -> {
                    List<Node> nodes = tiered.cluster.serving();
                    nodes.forEach(node -> node.refusePeers(Verb.HASOBJ, ErrorCode.NO_LEADER));
                    tiered.fill(1);
                    tiered.tier();
                    tiered.checks.awaitUploads();
                    time.runFor(3_000);
                    assertThat(tiered.segments()).noneMatch(SegmentMetadata::isOffloaded);

                    nodes.forEach(node -> node.refuseFromPeers(Set.of(Verb.HASOBJ)));
                    tiered.awaitOffloaded();
                });
    }

    private Set<String> offload(TieredScript tiered) {
        tiered.cluster.levels.upgrade(FeatureLevel.OWNERSHIP);
        tiered.offload(2);
        time.runFor(500);
        return tiered.checks.referenced();
    }

    private static Clients start(Cluster copy) {
        var clients = new Clients(copy);
        copy.machines.forEach(Machine::start);
        new Convergence(copy).await();
        return clients;
    }

    private static List<HealthCode> faultsOf(Cluster cluster) {
        new Convergence(cluster).await();
        return cluster.serving().get(0).health().verdict().reasons().stream()
                .map(HealthReason::code)
                .toList();
    }
}
