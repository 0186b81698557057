package io.walrus.it.simulation;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.wal.sim.DiskCall;
import java.util.List;
import java.util.function.BiConsumer;

/** Keeps nodes from writing, and checks the promise OnlyWritersLead. */
final class DiskFaults {

    /** Detecting a hang takes five seconds of this. */
    static final int HANDOVER_MILLIS_MAX = 12_000;

    private final Cluster cluster;
    private final Timeline time;
    private final BiConsumer<Integer, Runnable> later;

    /**
     * @param later runs a step within that many milliseconds, unless all faults end before
     */
    DiskFaults(Cluster cluster, BiConsumer<Integer, Runnable> later) {
        this.cluster = cluster;
        this.time = cluster.time;
        this.later = later;
    }

    void fill() {
        injectForAWhile(WriteFault.DISK_FULL, 8_000);
    }

    void failSync() {
        injectForAWhile(WriteFault.LOG_FAILED, 8_000);
    }

    void hang() {
        injectForAWhile(WriteFault.DISK_HANGS, 12_000);
    }

    private void injectForAWhile(WriteFault fault, int millisMax) {
        Machine machine = cluster.anyMachine();
        injectAtRandom(machine, fault);
        later.accept(millisMax, () -> repair(machine));
    }

    private void injectAtRandom(Machine machine, WriteFault fault) {
        inject(machine, fault, time.oneOf(List.of(0, 1 << 10, 16 << 10)));
        if (fault != WriteFault.LOG_FAILED && time.chance(0.3)) {
            stopRaftLog(machine);
        }
    }

    /** Gives one node a fault while all others are well, and checks that it gives up its topics. */
    void checkOnlyWritersLead() {
        if (!cluster.isAllLive()) {
            return;
        }
        Machine machine = cluster.anyMachine();
        WriteFault fault = time.oneOf(List.of(WriteFault.values()));
        injectAtRandom(machine, fault);
        // A sync fails only when there is one.
        if (fault != WriteFault.LOG_FAILED || time.runUntil(() -> hasFailedLog(machine), 1_000)) {
            if (time.runUntil(() -> isReplaced(machine), HANDOVER_MILLIS_MAX)) {
                time.runFor(1_000);
            }
            List<String> led = ledBy(cluster, machine);
            if (!led.isEmpty()) {
                time.fail(
                        "OnlyWritersLead: node %d leads %s although %s"
                                .formatted(machine.id, led, fault.reason()));
            }
        }
        repair(machine);
    }

    private boolean isReplaced(Machine machine) {
        return cluster.consensus.state().isDraining(machine.id)
                && ledBy(cluster, machine).isEmpty();
    }

    /** The topics whose open segment that node leads. */
    static List<String> ledBy(Cluster cluster, Machine machine) {
        ClusterMetadata state = cluster.consensus.state();
        return state.topics().values().stream()
                .filter(topic -> topic.lastSegment().leaderNode() == machine.id)
                .map(TopicMetadata::name)
                .toList();
    }

    /**
     * @param roomBytes what is left on a disk that is full
     */
    static void inject(Machine machine, WriteFault fault, int roomBytes) {
        machine.note("FAULT: %s".formatted(fault.label()));
        switch (fault) {
            case LOG_FAILED -> machine.disk().failOnce(DiskCall.FORCE, 0);
            case DISK_HANGS -> machine.running().ifPresent(node -> node.setDiskHangs(true));
            case DISK_FULL -> {
                machine.disk().leaveRoom(roomBytes);
                machine.setCapacity(1 << 10);
            }
        }
    }

    /** Makes each sync of the entries and of the Raft log take this long; 0 ends that. */
    static void slowDown(Machine machine, int syncMillis) {
        machine.running().ifPresent(node -> node.setSyncMillis(syncMillis));
        machine.running().ifPresent(node -> node.member().setSyncMillis(syncMillis));
    }

    /** The Raft log is on the same disk. */
    static void stopRaftLog(Machine machine) {
        machine.note("FAULT: the Raft log cannot be written");
        machine.running().ifPresent(node -> node.member().setLogStuck(true));
    }

    /** Ends all of these faults. A failed log needs a restart. */
    static void repair(Machine machine) {
        machine.disk().heal();
        machine.setCapacity(Machine.CAPACITY_BYTES);
        machine.running()
                .ifPresent(
                        node -> {
                            node.setDiskHangs(false);
                            node.member().setLogStuck(false);
                        });
        if (hasFailedLog(machine)) {
            machine.note("restarts after a failed sync");
            machine.kill();
            machine.start();
        }
    }

    private static boolean hasFailedLog(Machine machine) {
        return machine.running().filter(node -> node.store().stats().failed()).isPresent();
    }
}
