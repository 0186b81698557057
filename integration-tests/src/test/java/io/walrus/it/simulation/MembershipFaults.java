package io.walrus.it.simulation;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Takes nodes out of the cluster as {@code LEAVE safe} and {@code REMOVE safe} do. They join again
 * with empty disks.
 */
final class MembershipFaults {

    private final Cluster cluster;
    private final Timeline time;
    private final BiConsumer<Integer, Runnable> later;
    private final Set<Node> leaving = new HashSet<>();

    /** The metadata leader makes one change of the members at a time. */
    private Optional<Member> changing = Optional.empty();

    /**
     * @param later runs a step within that many milliseconds, unless all faults end before
     */
    MembershipFaults(Cluster cluster, BiConsumer<Integer, Runnable> later) {
        this.cluster = cluster;
        this.time = cluster.time;
        this.later = later;
    }

    boolean isLeaving(Node node) {
        return leaving.contains(node);
    }

    void leave() {
        Machine machine = cluster.anyMachine();
        machine.running()
                .filter(node -> node.isServing() && node.process().isRunning() && leaving.add(node))
                .ifPresent(
                        node -> {
                            time.note("FAULT: node " + node.id() + " leaves");
                            LeaseHolder self = node.member().holder;
                            node.plane()
                                    .membership()
                                    .drain()
                                    .request()
                                    .thenCompose(
                                            drained -> node.plane().membership().transfer().begin())
                                    .thenCompose(
                                            transferred ->
                                                    node.plane()
                                                            .membership()
                                                            .replication()
                                                            .copyToOthers())
                                    .thenRun(
                                            () ->
                                                    takeOut(
                                                            machine,
                                                            new MetadataCommand.RetireNode(
                                                                    self.nodeId(),
                                                                    self.storeId())));
                        });
    }

    /** Kills a minority, and removes those nodes one after the other. */
    void remove() {
        int count = cluster.machines.size() == 5 ? 2 : 1;
        for (int i = 0; i < count; i++) {
            Machine machine = cluster.anyMachine();
            time.note("FAULT: node " + machine.id + " is killed, to be removed");
            machine.kill();
            removeLater(machine, 20);
        }
    }

    private void removeLater(Machine machine, int triesLeft) {
        later.accept(
                500,
                () -> {
                    Optional<NodeMetadata> dead =
                            cluster.consensus
                                    .state()
                                    .node(machine.id)
                                    .filter(node -> machine.running().isEmpty());
                    if (dead.isEmpty()) {
                        return;
                    }
                    takeOut(
                            machine,
                            new MetadataCommand.ExpelNode(machine.id, dead.get().storeId()));
                    if (triesLeft > 0) {
                        removeLater(machine, triesLeft - 1);
                    } else {
                        machine.start();
                    }
                });
    }

    /** Proposes the command unless the node may have entries that no other node has. */
    private void takeOut(Machine machine, MetadataCommand command) {
        ClusterMetadata state = cluster.consensus.state();
        Optional<NodeMetadata> node = state.node(machine.id);
        if (node.isEmpty()
                || state.nodes().size() < 3
                || changing.filter(one -> one.process.isAlive()).isPresent()
                || !state.onlyAt(machine.id, node.get().storeId()).isEmpty()) {
            return;
        }
        Optional<Member> leader = cluster.consensus.leader().filter(one -> one.process.isRunning());
        if (leader.isEmpty()) {
            return;
        }
        changing = leader;
        leader.get()
                .propose(command)
                .thenAccept(
                        outcome -> {
                            changing = Optional.empty();
                            if (outcome.isApplied()
                                    && cluster.consensus.state().node(machine.id).isEmpty()) {
                                // A removed node that was started again meanwhile may be rejoining
                                // with its data.
                                boolean isBack =
                                        command instanceof MetadataCommand.ExpelNode
                                                && machine.running().isPresent();
                                machine.kill();
                                if (!isBack) {
                                    machine.wipe();
                                }
                                later.accept(8_000, machine::start);
                            }
                        });
    }
}
