package io.walrus.it.simulation;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Injects faults at random. Crashes, pauses, partitions, delays, disk faults and wrong clocks hit
 * any number of nodes at once. Faults that destroy data stay within the run's {@link Setup.Risk}.
 */
final class Faults {

    /** Long enough for a failover, and for every follower to catch up. */
    private static final int CALM_MILLIS = 3_000;

    /** Long enough for a sick node to be drained. */
    private static final int SICK_MILLIS_MAX = 30_000;

    private final Cluster cluster;
    private final Timeline time;
    private final Machine bad;
    private final MembershipFaults membership;
    private final List<Runnable> choices = new ArrayList<>();
    private Optional<Machine.Backup> backup = Optional.empty();

    /** Grows when all faults are healed, which cancels their pending steps. */
    private int period;

    Faults(Cluster cluster) {
        this.cluster = cluster;
        this.time = cluster.time;
        this.bad = cluster.anyMachine();
        this.membership = new MembershipFaults(cluster, this::later);
        var disks = new DiskFaults(cluster, this::later);
        // Each run has only some kinds of fault, so that rare combinations get their turn.
        List<Runnable> harmless =
                List.of(
                        this::crash,
                        this::crashAll,
                        this::pause,
                        this::isolate,
                        this::cutLink,
                        this::slowLinks,
                        this::swapAddresses,
                        disks::fill,
                        this::setClock);
        harmless.stream().filter(fault -> time.chance(0.6)).forEach(choices::add);
        List<Runnable> rare =
                List.of(disks::failSync, disks::hang, () -> whenCalm(disks::checkOnlyWritersLead));
        rare.stream().filter(fault -> time.chance(0.3)).forEach(choices::add);
        choices.addAll(
                switch (cluster.setup.risk()) {
                    case NONE -> List.<Runnable>of(this::crash);
                    case ONE_BAD_DISK ->
                            List.<Runnable>of(
                                    this::damageStream,
                                    this::damageUnacknowledged,
                                    this::rot,
                                    this::damageAnyFile,
                                    this::loseFolder,
                                    this::backUpOrRestore,
                                    this::backUpOrRestore);
                    case MEMBERSHIP ->
                            List.<Runnable>of(
                                    membership::leave, membership::remove, membership::remove);
                    case UNSYNCED_POWER_CUTS -> List.<Runnable>of(this::crash, this::crashAll);
                });
    }

    /** Adds slow disks and partial links. One begins early, so that other faults meet its drain. */
    void addSickNodes() {
        List<Runnable> faults = List.of(this::slowDisk, this::impairLinks, this::impairLinks);
        choices.addAll(faults);
        time.oneOf(faults).run();
        time.runFor(time.between(0, 8_000));
    }

    /** Runs the cluster under faults for about that long, and then heals them all. */
    void runFor(long millis) {
        inject(millis);
        time.runFor(time.between(1, 3_000));
        heal();
    }

    /** Also puts the bad machine back to its present state, halfway through the faults. */
    void runWithOlderCopy(long millis) {
        backUp();
        inject(millis / 2);
        restore();
        runFor(millis / 2);
    }

    private void inject(long millis) {
        long end = time.millis() + millis;
        while (time.millis() < end) {
            time.runFor(time.chance(0.3) ? time.between(1, 100) : time.between(100, 2_500));
            time.oneOf(choices).run();
        }
    }

    void heal() {
        time.note("all faults end");
        period++;
        cluster.network.heal();
        for (Machine machine : cluster.machines) {
            DiskFaults.repair(machine);
            DiskFaults.slowDown(machine, 0);
            machine.running().ifPresent(node -> node.process().resume());
            if (machine.running().filter(membership::isLeaving).isPresent()) {
                machine.kill();
            }
            machine.start();
        }
    }

    private void later(int millisMax, Runnable step) {
        int begun = period;
        time.afterMillis(
                time.between(1, millisMax),
                () -> {
                    if (period == begun) {
                        step.run();
                    }
                });
    }

    private void crash() {
        stop(cluster.anyMachine());
    }

    private void crashAll() {
        cluster.machines.forEach(this::stop);
    }

    /** Stops a node, which starts again later. */
    private void stop(Machine machine) {
        boolean mayLosePower = cluster.setup.syncsEachAppend() || cluster.setup.mayLoseWrites();
        if (mayLosePower && time.chance(0.6)) {
            time.note("FAULT: power cut on node " + machine.id);
            machine.cutPower();
        } else {
            time.note("FAULT: node " + machine.id + " is killed");
            machine.kill();
        }
        later(time.chance(0.4) ? 300 : 5_000, machine::start);
    }

    private void pause() {
        cluster.anyMachine()
                .running()
                .ifPresent(
                        node -> {
                            time.note("FAULT: node " + node.id() + " is paused");
                            node.process().pause();
                            later(5_000, node.process()::resume);
                        });
    }

    private void isolate() {
        int one = cluster.anyMachine().id;
        time.note("FAULT: node " + one + " is cut off");
        Consumer<Boolean> cut =
                isCut ->
                        cluster.machines.forEach(
                                other -> {
                                    cluster.network.cut(one, other.id, isCut);
                                    cluster.network.cut(other.id, one, isCut);
                                });
        cut.accept(true);
        later(8_000, () -> cut.accept(false));
    }

    private void cutLink() {
        int from = cluster.anyMachine().id;
        int to = cluster.anyMachine().id;
        time.note("FAULT: nothing gets from node %d to node %d".formatted(from, to));
        cluster.network.cut(from, to, true);
        later(10_000, () -> cluster.network.cut(from, to, false));
    }

    /** Two nodes swap addresses, and each other node keeps the old ones for a while. */
    private void swapAddresses() {
        Machine one = cluster.anyMachine();
        Machine other = cluster.anyMachine();
        time.note("FAULT: nodes %d and %d swap addresses".formatted(one.id, other.id));
        cluster.machines.forEach(from -> misdirect(from.id, one, other));
        cluster.machines.forEach(from -> misdirect(from.id, other, one));
    }

    private void misdirect(int from, Machine meant, Machine reached) {
        cluster.network.misdirect(from, meant.id, reached.id);
        meant.running().ifPresent(Node::resetConnections);
        later(5_000, () -> cluster.network.misdirect(from, meant.id, 0));
    }

    private void slowLinks() {
        int from = time.between(Network.CLIENTS, cluster.machines.size());
        int millisMax = time.oneOf(List.of(20, 500, Network.DELAY_MILLIS_MAX));
        time.note("FAULT: messages from %d take up to %d ms".formatted(from, millisMax));
        cluster.machines.forEach(to -> cluster.network.slow(from, to.id, millisMax));
        later(5_000, () -> cluster.machines.forEach(to -> cluster.network.slow(from, to.id, 0)));
    }

    private void impairLinks() {
        LinkFault fault = LinkFault.draw(cluster, cluster.anyMachine().id, time.chance(0.5));
        fault.begin(cluster.network);
        later(SICK_MILLIS_MAX, () -> fault.end(cluster.network));
    }

    private void slowDisk() {
        Machine machine = cluster.anyMachine();
        int millis = time.oneOf(List.of(150, 500, 2_000));
        machine.note("FAULT: syncs take %d ms".formatted(millis));
        DiskFaults.slowDown(machine, millis);
        later(SICK_MILLIS_MAX, () -> DiskFaults.slowDown(machine, 0));
    }

    private void setClock() {
        Machine machine = cluster.anyMachine();
        long millis = time.between(-10_000, 10_000) * (time.chance(0.5) ? 1L : 3_000_000L);
        time.note("FAULT: the clock of node %d is off by %d ms".formatted(machine.id, millis));
        machine.setClockError(millis);
    }

    /**
     * Damages a segment or a cursor log. The files of a closed log know their length, so this is
     * always noticed.
     */
    private void damageStream() {
        if (bad.shutDown()) {
            for (int left = time.between(1, 4); left > 0; left--) {
                damage(Faults::isStream, time.chance(0.2));
            }
        }
        later(3_000, bad::start);
    }

    /**
     * The machine first writes entries that no other replica gets, which the damage may then hit.
     */
    private void damageUnacknowledged() {
        cluster.machines.forEach(other -> cluster.network.cut(bad.id, other.id, true));
        time.runFor(time.between(100, 1_000));
        damageStream();
        crashAll();
        cluster.machines.forEach(other -> cluster.network.cut(bad.id, other.id, false));
    }

    /** Flips a bit under the running node. */
    private void rot() {
        calm(() -> damage(Faults::isStream, false));
    }

    private static boolean isStream(Path file) {
        return file.startsWith(Machine.LOG.resolve("streams"));
    }

    private void damageAnyFile() {
        calm(
                () -> {
                    bad.kill();
                    damage(path -> true, time.chance(0.5));
                    later(2_500, bad::start);
                });
    }

    /**
     * Damage at the end of a file looks like a torn write, so the replica loses entries without
     * knowing. That is one failure, and the promises cover it only while the other replicas are up.
     */
    private void calm(Runnable damage) {
        whenCalm(damage);
        time.runFor(CALM_MILLIS);
    }

    private void whenCalm(Runnable step) {
        heal();
        time.runFor(CALM_MILLIS);
        step.run();
    }

    private void damage(Predicate<Path> which, boolean truncates) {
        SortedMap<Path, byte[]> files = bad.disk().files(which);
        files.values().removeIf(bytes -> usedBytes(bytes) == 0);
        if (files.isEmpty()) {
            return;
        }
        // The newest files hold the open segments.
        List<Path> paths = List.copyOf(files.keySet());
        Path file =
                time.oneOf(
                        time.chance(0.5)
                                ? paths
                                : paths.subList(Math.max(0, paths.size() - 6), paths.size()));
        int used = usedBytes(Objects.requireNonNull(files.get(file)));
        int position = time.between(time.chance(0.5) ? 0 : Math.max(0, used - 200), used - 1);
        time.note(
                "FAULT: %s of node %d is %s at byte %d"
                        .formatted(file, bad.id, truncates ? "truncated" : "changed", position));
        if (truncates) {
            bad.disk().truncate(file, position);
        } else {
            bad.disk().flipBit(file, 8L * position + time.between(0, 7));
        }
    }

    private static int usedBytes(byte[] file) {
        int end = file.length;
        while (end > 0 && file[end - 1] == 0) {
            end--;
        }
        return end;
    }

    private void loseFolder() {
        stop(bad);
        int which = time.between(0, 2);
        time.note(
                "FAULT: node %d loses %s"
                        .formatted(
                                bad.id, List.of("log/", "metadata/", "both folders").get(which)));
        List.<Runnable>of(bad::loseLog, bad::loseMetadata, bad::wipe).get(which).run();
    }

    /**
     * A backup is made of a stopped node, and is old once the node has registered its next start.
     */
    private void backUpOrRestore() {
        if (backup.isEmpty() || time.chance(0.2)) {
            backUp();
        } else {
            restore();
        }
    }

    private void backUp() {
        bad.kill();
        time.note("node " + bad.id + " is backed up");
        Machine.Backup made = bad.backUp();
        bad.start();
        if (time.runUntil(
                () -> bad.listening().filter(node -> node.process().isAlive()).isPresent(),
                CALM_MILLIS)) {
            backup = Optional.of(made);
        }
    }

    private void restore() {
        if (time.chance(0.5)) {
            crashAll();
        } else {
            stop(bad);
        }
        boolean isWhole = time.chance(0.8);
        time.note(
                "FAULT: node %d gets %s from its backup"
                        .formatted(bad.id, isWhole ? "both folders" : "log/"));
        backup.ifPresent(isWhole ? bad::restore : bad::restoreLog);
    }
}
