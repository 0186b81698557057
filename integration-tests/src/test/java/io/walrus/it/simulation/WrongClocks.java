package io.walrus.it.simulation;

import io.walrus.it.history.Exemption;
import io.walrus.node.task.ClusterClock;
import java.util.ArrayList;
import java.util.List;

/**
 * Sets wall clocks wrong, and bounds the error that a node cannot detect.
 *
 * <p>A node compares its clock with those of the others, so a single wrong clock has an effect only
 * within the tolerance of that comparison. A larger error needs a second clock that confirms it.
 */
final class WrongClocks {

    /** A round trip takes at most the tolerance, so a measured clock is off by half of it. */
    private static final long MEASURING_MILLIS = ClusterClock.TOLERANCE_MILLIS / 2;

    private record Jump(int node, long errorMillis, long atMillis) {}

    private final Cluster cluster;
    private final Timeline time;
    private final List<Jump> jumps = new ArrayList<>();
    private long correctedMillis = Long.MAX_VALUE;

    WrongClocks(Cluster cluster) {
        this.cluster = cluster;
        this.time = cluster.time;
    }

    void set(Machine machine, long errorMillis) {
        time.note("FAULT: the clock of node %d is off by %d ms".formatted(machine.id, errorMillis));
        jumps.add(new Jump(machine.id, errorMillis, time.millis()));
        machine.setClockError(errorMillis);
    }

    /**
     * Corrects all clocks. A node that has started with a wrong one would doubt the correction for
     * ten minutes, so it is restarted.
     */
    void correct() {
        if (jumps.isEmpty()) {
            return;
        }
        time.note("all clocks are corrected");
        for (Machine machine : cluster.machines) {
            machine.setClockError(0);
            if (machine.running().filter(this::doubtsTheTime).isPresent()) {
                machine.kill();
                machine.start();
            }
        }
        new Convergence(cluster).await();
        // The nodes compare their clocks once in each interval.
        time.runFor(2L * cluster.setup.monitorMillis());
        correctedMillis = time.millis();
    }

    private boolean doubtsTheTime(Node node) {
        return Math.abs(node.store().clock().steadyMillis() - time.wallMillis()) > 1;
    }

    /** Returns how far a node's time may have been ahead between two times of the simulation. */
    long aheadMillis(long fromMillis, long toMillis) {
        return undetectedMillis(1, fromMillis, toMillis);
    }

    /** Returns how much too old something may have seemed that was dated and expired meanwhile. */
    long ageErrorMillis(long fromMillis, long toMillis) {
        return aheadMillis(fromMillis, toMillis) + undetectedMillis(-1, fromMillis, toMillis);
    }

    /** A node may keep to an earlier error of its clock, so each counts until the correction. */
    private long undetectedMillis(int sign, long fromMillis, long toMillis) {
        List<Jump> earlier = jumps.stream().filter(jump -> jump.atMillis() <= toMillis).toList();
        long worst = 0;
        for (Jump jump : earlier) {
            long confirmed =
                    earlier.stream()
                            .filter(other -> other.node() != jump.node())
                            .mapToLong(other -> sign * other.errorMillis())
                            .reduce(0, Math::max);
            long error = sign * jump.errorMillis();
            long measured = confirmed + MEASURING_MILLIS;
            worst =
                    Math.max(
                            worst,
                            error <= measured + ClusterClock.TOLERANCE_MILLIS ? error : measured);
        }
        return Exemption.WRONG_CLOCKS.appliesIf(fromMillis < correctedMillis) ? worst : 0;
    }
}
