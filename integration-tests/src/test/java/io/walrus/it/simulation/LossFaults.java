package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.Outcome;
import io.walrus.node.adapter.verb.Losses;
import io.walrus.node.storage.directory.RecoveryPlan;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Faults beyond what the replicas tolerate, and the operator's commands that follow them. */
final class LossFaults {
    /** When the new nodes of a recovered cluster start, relative to the survivor. */
    enum Joining {
        BEFORE,
        WITH,
        AFTER
    }

    private static final int TAKEOVER_MILLIS = 4_000;
    private static final int START_MILLIS_MAX = 30_000;

    private final Clients clients;
    private final Cluster cluster;
    private final Timeline time;

    LossFaults(Clients clients) {
        this.clients = clients;
        this.cluster = clients.cluster;
        this.time = clients.time;
    }

    /** The machines lose their disks at the same time, and join as new stores. */
    void replaceDisks(List<Machine> machines) {
        for (Machine machine : machines) {
            time.note("FAULT: node " + machine.id + " loses its disk");
            machine.kill();
            machine.wipe();
        }
        startAll();
    }

    /** Returns a copy of the machine's directory that the cluster will recognise as outdated. */
    Machine.Backup copyOf(Machine machine) {
        machine.kill();
        Machine.Backup copy = machine.backUp();
        startAll();
        return copy;
    }

    void putBack(Machine machine, Machine.Backup copy) {
        time.note("FAULT: node " + machine.id + " is put back from a copy");
        machine.kill();
        machine.restore(copy);
        startAll();
    }

    /** Runs the node on an empty disk for a while, and then on its original one again. */
    void swapDisk(Machine machine, int millis) {
        machine.kill();
        Machine.Backup original = machine.backUp();
        replaceDisks(List.of(machine));
        time.runFor(millis);
        time.note("FAULT: node " + machine.id + " gets its original disk back");
        machine.kill();
        machine.restore(original);
        rejoin(machine);
    }

    /** Kills the node, and removes it as {@code REMOVE force} does. */
    void removeByForce(Machine machine) {
        time.note("FAULT: node " + machine.id + " is killed and removed by force");
        machine.kill();
        time.runFor(TAKEOVER_MILLIS);
        Node node = time.oneOf(cluster.serving());
        Losses losses = node.plane().membership().losses();
        String store = cluster.consensus.state().node(machine.id).orElseThrow().storeId();
        cluster.levels.expect(FeatureLevel.RECOVERY);
        await(losses.beforeRemoval(machine.id, true));
        Outcome outcome =
                await(node.member().propose(new MetadataCommand.ExpelNode(machine.id, store)));
        assertThat(outcome.isApplied()).as("%s", outcome).isTrue();
        assertThat(await(losses.giveUpThoseOf(machine.id))).isEqualTo(Reply.ok());
    }

    /** Starts a removed node with its data directory and {@code --join}. */
    void rejoin(Machine machine) {
        machine.forgetMembership();
        startAll();
    }

    /**
     * Destroys all other machines, runs {@code node recover} on the survivor, and starts new ones.
     */
    void recover(Machine survivor, Joining joining) {
        recover(survivor, joining, false);
    }

    void recover(Machine survivor, Joining joining, boolean adoptsObjects) {
        time.note(
                "FAULT: only node %d survives, and new nodes join %s it"
                        .formatted(survivor.id, joining));
        cluster.machines.forEach(Machine::kill);
        List<Machine> others =
                cluster.machines.stream().filter(one -> !one.equals(survivor)).toList();
        others.forEach(Machine::wipe);
        ClusterMetadata last = cluster.consensus.state();
        String store = last.node(survivor.id).orElseThrow().storeId();
        survivor.raft.lose();
        cluster.consensus.recover(
                RecoveryPlan.of(last, survivor.id, store, last.clusterId(), adoptsObjects)
                        .recovered());
        if (joining == Joining.BEFORE) {
            others.forEach(Machine::start);
            time.runFor(time.between(100, 2_000));
        } else if (joining == Joining.AFTER) {
            survivor.start();
            time.runFor(time.between(500, 3_000));
        }
        startAll();
    }

    /**
     * Does what {@code walrus cluster accept-loss --yes} does, and returns the number of segments.
     */
    int acceptLoss(String topics) {
        var missing = (Reply.Json) clients.insist(new LossCommand.Missing(topics));
        int count = new JsonObject(missing.text()).getInteger("count");
        clients.insist(new LossCommand.GiveUp(topics, count));
        time.runFor(Consensus.HEARTBEAT_MILLIS);
        return count;
    }

    private void startAll() {
        cluster.machines.forEach(Machine::start);
        assertThat(
                        time.runUntil(
                                () -> cluster.serving().size() == cluster.machines.size(),
                                START_MILLIS_MAX))
                .as("all nodes serve")
                .isTrue();
    }

    private <T> T await(CompletionStage<T> stage) {
        return clients.await(Future.fromCompletionStage(stage));
    }
}
