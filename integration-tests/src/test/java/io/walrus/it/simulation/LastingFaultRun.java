package io.walrus.it.simulation;

import io.walrus.it.history.HistoryChecker;
import io.walrus.it.simulation.Features.Feature;
import io.walrus.it.simulation.LinkFault.Direction;
import io.walrus.it.simulation.Network.Port;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.HealthCode;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One run that holds a single fault under a {@link SteadyLoad}. After 15 seconds, the other nodes
 * must serve normally, health must name the faulty node, and that verdict must not change. Once the
 * fault ends, the node must lead again. If a seed draws the fault, the usual {@link Workloads} use
 * all nodes throughout, and their history is checked.
 */
final class LastingFaultRun {

    enum Role {
        METADATA_LEADER,
        FOLLOWER
    }

    private static final int RECOVERY_MILLIS = 15_000;
    private static final int PROBING_MILLIS = 20_000;
    private static final int NO_RELAPSE_MILLIS = 120_000;
    private static final int OVERLOAD_MILLIS = 40_000;
    private static final int HEALTH_CHECK_MILLIS = 5_000;
    private static final int HEAVY_BYTES_PER_SECOND = 1_500_000;
    private static final int STALL_MILLIS = 3_000;
    private static final int AFTER_CRASH_MILLIS = 29_000;
    private static final int RETURN_MILLIS_MAX = 60_000;

    /** A node that was sick only under load cannot show its recovery, so it may wait long. */
    private static final int TRIAL_MILLIS_MAX = 600_000;

    /** Within this time, a node may get back at most half of its share. */
    private static final int RETURN_STEP_MILLIS = 1_000;

    /** The links of a node that has just started do not count as broken. */
    private static final int STARTED_MILLIS = 6_000;

    private static final int REPORTED_FAILURES_MAX = 4;
    private static final Set<HealthCode> LINK_CODES =
            Set.of(
                    HealthCode.NODE_DOWN,
                    HealthCode.NO_LEASE,
                    HealthCode.CUT_OFF,
                    HealthCode.LINK_SLOW,
                    HealthCode.LINK_BROKEN);

    /** Only a bad disk must not be blamed for a sick process or a narrow link. */
    private static final Set<HealthCode> NODE_CODES =
            EnumSet.complementOf(EnumSet.of(HealthCode.DISK_SLOW, HealthCode.DISK_HANGS));

    private final Timeline time;
    private final Cluster cluster;
    private final Clients clients;
    private final KafkaPorts kafka;
    private final SteadyLoad load;

    /** They must lead nothing, but hold a lease whenever they are up. */
    private Set<Integer> crashing = Set.of();

    private @Nullable ServiceProbes probes;
    private String fault = "no fault yet";

    private LastingFaultRun(Timeline time, int nodes, int replicas, int segmentEntries) {
        this.time = time;
        var setup =
                new Setup(
                        nodes,
                        FsyncPolicy.each(),
                        Backend.FILE_CHANNEL,
                        segmentEntries,
                        Setup.Risk.NONE,
                        Setup.Rebalancing.DEFAULT,
                        0);
        this.cluster = new Cluster(time, setup, replicas);
        this.clients = new Clients(cluster);
        this.kafka = new KafkaPorts(cluster);
        this.load = new SteadyLoad(clients);
    }

    /** Describes the fault that a seed draws and the first broken promises, unless it passes. */
    static Optional<String> failuresOf(long seed) {
        var time = new Timeline(seed, Seeds.trace());
        int nodes = time.oneOf(List.of(3, 5));
        return new LastingFaultRun(time, nodes, Setup.REPLICAS, time.oneOf(List.of(60, 1_000)))
                .failuresOf(seed, run -> run.holdDrawnFault(seed));
    }

    /** Likewise for a given scenario, without the other workloads. */
    static Optional<String> failuresOf(
            long seed, int nodes, int replicas, Consumer<LastingFaultRun> scenario) {
        return new LastingFaultRun(new Timeline(seed, Seeds.trace()), nodes, replicas, 1_000)
                .failuresOf(seed, scenario);
    }

    private Optional<String> failuresOf(long seed, Consumer<LastingFaultRun> scenario) {
        ProductionLog.follow(time);
        try {
            start();
            scenario.accept(this);
        } catch (AssertionError thrown) {
            time.fail(thrown.toString());
        } catch (RuntimeException thrown) {
            throw new AssertionError("seed " + seed + " did not finish", thrown);
        }
        return time.failures().stream()
                .limit(REPORTED_FAILURES_MAX)
                .reduce((first, next) -> first + "\n" + next)
                .map(
                        lines ->
                                "%nseed %d, %d nodes, %s%n%s"
                                        .formatted(seed, cluster.machines.size(), fault, lines));
    }

    private void start() {
        cluster.consensus.useFeatureLevel(FeatureLevel.NEWEST);
        cluster.start();
        new Convergence(cluster).await();
        probes = new ServiceProbes(clients, kafka);
        probes.warmUp();
        load.start();
    }

    /** Holds a sickness for two minutes beyond the time in which it must be dealt with. */
    void holdSickness(Sickness sickness, Role... roles) {
        awaitStarted();
        Set<Integer> sick = new TreeSet<>();
        for (Role role : roles) {
            sick.add(nodeWith(role, sick));
        }
        describe("%s on the nodes %s".formatted(sickness, sick));
        crashing = sickness == Sickness.CRASH_LOOP ? sick : Set.of();
        List<Runnable> cures =
                sick.stream()
                        .map(
                                node ->
                                        sickness.begin(
                                                cluster,
                                                cluster.machine(node),
                                                load.bytesPerSecond()))
                        .toList();
        holdUntilCured(sick, cures);
    }

    /** Limits a node's processor, until it is too slow to drain itself in time. */
    void holdStarvedNode(Role role) {
        awaitStarted();
        int node = nodeWith(role, Set.of());
        describe("node %d is starved".formatted(node));
        Runnable cure = Sickness.CPU_LIMIT.begin(cluster, cluster.machine(node), 0);
        NodeProcess process = node(node).process();
        process.starve(300);
        time.afterMillis(5_000, () -> process.starve(12_000));
        holdUntilCured(Set.of(node), List.of(cure, () -> process.starve(0)));
    }

    private void holdUntilCured(Set<Integer> sick, List<Runnable> cures) {
        time.runFor(RECOVERY_MILLIS);
        checkService(sick, NODE_CODES, NO_RELAPSE_MILLIS);
        time.note("the fault ends");
        cures.forEach(Runnable::run);
        checkGradualReturn(sick);
        if (time.failures().isEmpty()) {
            NodeHealthCheck.awaitHealthy(cluster);
        }
    }

    /** Ends after the probes, because this load would soon fill the simulated disks. */
    void holdSicknessUnderHeavyLoad(Sickness sickness) {
        awaitStarted();
        load.setBytesPerSecond(HEAVY_BYTES_PER_SECOND);
        time.runFor(STARTED_MILLIS);
        int node = nodeWith(Role.FOLLOWER, Set.of());
        describe("%s on node %d".formatted(sickness, node));
        var _ = sickness.begin(cluster, cluster.machine(node), load.bytesPerSecond());
        time.runFor(RECOVERY_MILLIS);
        checkService(Set.of(node), NODE_CODES, PROBING_MILLIS);
    }

    /** Slows the links to the metadata leader, so that its peers lose their leases and work. */
    void holdSlowMetadataLeaderWhileTheLoadGrows() {
        awaitStarted();
        int leader = cluster.metadataLeader();
        load.setBytesPerSecond(2 * load.bytesPerSecond());
        holdAndHeal(
                LinkFault.ofAllLinks(
                        cluster,
                        leader,
                        new Network.Fault.Slow(800),
                        Direction.INCOMING,
                        Port.values()));
    }

    /** Slows the metadata leader's Raft port so much that no node keeps its lease. */
    void holdMetadataLeaderThatRenewsNoLease() {
        awaitStarted();
        int leader = cluster.metadataLeader();
        var slow = new Network.Fault.Slow(2_000);
        holdAndHeal(LinkFault.ofAllLinks(cluster, leader, slow, Direction.OUTGOING, Port.RAFT));
    }

    /** Slows one or all of a follower's links so much that it loses its lease. */
    void holdVerySlowLinks(boolean isOneLink) {
        awaitStarted();
        var slow = new Network.Fault.Slow(2_000);
        holdAndHeal(
                isOneLink
                        ? linkToMetadataLeader(slow, Port.values())
                        : LinkFault.ofAllLinks(
                                cluster,
                                nodeWith(Role.FOLLOWER, Set.of()),
                                slow,
                                Direction.OUTGOING,
                                Port.values()));
    }

    /** Slows one Raft link of the metadata leader, just as that node gets the whole load. */
    void holdOneSlowLinkOfABusyNode() {
        awaitStarted();
        loadOnly(Role.METADATA_LEADER);
        holdAndHeal(linkToMetadataLeader(new Network.Fault.Slow(300), Port.RAFT));
    }

    private LinkFault linkToMetadataLeader(Network.Fault fault, Port... ports) {
        return new LinkFault(
                nodeWith(Role.FOLLOWER, Set.of()),
                List.of(cluster.metadataLeader()),
                fault,
                Direction.OUTGOING,
                List.of(ports));
    }

    private void holdAndHeal(LinkFault links) {
        hold(links);
        time.note("the fault ends");
        cluster.network.heal();
        awaitEvenLeaders();
    }

    /** A second crash or pause must not find the node leading again. */
    void failOnce(boolean crashes) {
        awaitStarted();
        int node = nodeWith(Role.FOLLOWER, Set.of());
        describe("one %s of node %d".formatted(crashes ? "crash" : "pause", node));
        if (crashes) {
            cluster.machine(node).kill();
            time.runFor(STALL_MILLIS);
            cluster.machine(node).start();
        } else {
            node(node).process().pause();
            time.runFor(STALL_MILLIS);
            node(node).process().resume();
        }
        checkWaitAfterFailover(node);
        awaitEvenLeaders();
    }

    /** The node has its lease again at once, so few of its peers' rounds find it without one. */
    void pauseOnlyUntilTheTakeover() {
        awaitStarted();
        int node = nodeWith(Role.FOLLOWER, Set.of());
        describe("a brief pause of node %d".formatted(node));
        node(node).process().pause();
        time.runUntil(
                () -> DiskFaults.ledBy(cluster, cluster.machine(node)).isEmpty(), STALL_MILLIS);
        node(node).process().resume();
        checkWaitAfterFailover(node);
        awaitEvenLeaders();
    }

    private void checkWaitAfterFailover(int node) {
        crashing = Set.of(node);
        watchRoles(crashing, cluster.metadataLeader(), time.millis() + AFTER_CRASH_MILLIS);
        time.runFor(AFTER_CRASH_MILLIS);
    }

    void setLoad(int bytesPerSecond) {
        load.setBytesPerSecond(bytesPerSecond);
    }

    /** Sends the whole load to the partitions that one node leads now. */
    void loadOnly(Role role) {
        int node = nodeWith(role, Set.of());
        load.partitions.removeIf(partition -> load.leaderOf(partition).id != node);
    }

    void stopLoad() {
        load.partitions.clear();
    }

    void holdOverload(Overload.Kind kind, Role role, long rampMillis) {
        awaitStarted();
        int node = nodeWith(role, Set.of());
        describe("%s on node %d".formatted(kind, node));
        var overload = new Overload(clients, rampMillis);
        overload.runFor(kind, node, rampMillis + OVERLOAD_MILLIS);
        overload.requireSaturation();
        checkNothingMoves();
    }

    private void awaitStarted() {
        time.runFor(STARTED_MILLIS + time.between(1_000, 3_000));
        load.flawsSince(0).ifPresent(time::fail);
    }

    private int nodeWith(Role role, Set<Integer> taken) {
        int leader = cluster.metadataLeader();
        return role == Role.METADATA_LEADER
                ? leader
                : IntStream.rangeClosed(1, cluster.machines.size())
                        .filter(id -> id != leader && !taken.contains(id))
                        .findFirst()
                        .orElseThrow();
    }

    private void holdDrawnFault(long seed) {
        var features =
                new Features(
                        Set.of(
                                time.oneOf(
                                        List.of(
                                                Feature.TRANSACTIONS,
                                                Feature.QUIET_TOPICS,
                                                Feature.DELAYS))));
        var workloads = new Workloads(clients, features, new TransactionChecker(cluster));
        time.runFor(STARTED_MILLIS + time.between(1_000, 3_000));

        holdFault(seed);

        time.note("the fault ends");
        cluster.network.heal();
        cluster.machines.forEach(machine -> DiskFaults.slowDown(machine, 0));
        clients.stop();
        awaitEvenLeaders();
        time.runUntil(clients::isIdle, RETURN_MILLIS_MAX);
        time.runFor(Network.DELAY_MILLIS_MAX);
        workloads.finish();
        new Convergence(cluster).await();
        NodeHealthCheck.awaitHealthy(cluster);
        workloads.check();
        HistoryChecker.check(clients.history.history())
                .forEach(violation -> time.fail(violation.toString()));
        cluster.awaitUnusedMemory();
    }

    /** Consecutive seeds take the kinds of fault in turn. Links have the most variants. */
    private void holdFault(long seed) {
        int node = time.chance(0.4) ? cluster.metadataLeader() : cluster.anyMachine().id;
        switch (Math.floorMod(seed, 10)) {
            case 0 -> holdSlowDisk(node);
            case 1, 6, 8 -> hold(LinkFault.draw(cluster, node, false));
            case 2, 7, 9 -> hold(LinkFault.draw(cluster, node, true));
            case 3 -> slowAllDown();
            case 4 -> stall(node);
            default -> hold(LinkFault.isolation(cluster, node));
        }
    }

    private void holdSlowDisk(int node) {
        int millis = time.oneOf(List.of(200, 500, 1_000, 2_000));
        describe("syncs of %d ms on node %d".formatted(millis, node));
        DiskFaults.slowDown(cluster.machine(node), millis);
        time.runFor(RECOVERY_MILLIS);
        checkService(Set.of(node), Set.of(HealthCode.DISK_SLOW), PROBING_MILLIS);
    }

    private void hold(LinkFault links) {
        describe(links.toString());
        links.begin(cluster.network);
        time.runFor(RECOVERY_MILLIS);
        checkService(
                links.peers().size() == 1 ? blamedEnd(links) : Set.of(links.node()),
                LINK_CODES,
                PROBING_MILLIS);
    }

    /** The cluster may give up either end of a link. Two followers do not need their Raft link. */
    private Set<Integer> blamedEnd(LinkFault link) {
        List<Integer> ends = List.of(link.node(), link.peers().get(0));
        boolean isUsed =
                link.ports().contains(Port.DATA) || ends.contains(cluster.metadataLeader());
        return ends.stream()
                .filter(cluster.excluded()::contains)
                .findFirst()
                .map(Set::of)
                .orElse(isUsed ? Set.of(link.node()) : Set.of());
    }

    private void checkService(Set<Integer> sick, Set<HealthCode> causes, long millis) {
        List<Machine> healthy =
                cluster.machines.stream().filter(machine -> !sick.contains(machine.id)).toList();
        long start = time.millis();
        watchRoles(sick, cluster.metadataLeader(), start + millis);
        while (time.millis() < start + PROBING_MILLIS) {
            Objects.requireNonNull(probes).probe(healthy).forEach(time::fail);
            time.runFor(time.between(1, 1_000));
        }
        checkHealth(sick, causes, healthy);
        while (time.millis() < start + millis && time.failures().isEmpty()) {
            time.runFor(HEALTH_CHECK_MILLIS);
            checkHealth(sick, causes, healthy);
        }
        load.flawsSince(start).ifPresent(time::fail);
    }

    private void checkHealth(Set<Integer> sick, Set<HealthCode> causes, List<Machine> healthy) {
        for (int node : sick) {
            var reasons = node(time.oneOf(healthy).id).health().verdict().reasons();
            if (reasons.stream()
                    .noneMatch(reason -> reason.node() == node && causes.contains(reason.code()))) {
                time.fail("health does not name node %d: %s".formatted(node, reasons));
            }
        }
    }

    private void slowAllDown() {
        int millis = time.oneOf(List.of(150, 300));
        if (time.chance(0.5)) {
            describe("all syncs take %d ms".formatted(millis));
            cluster.machines.forEach(machine -> DiskFaults.slowDown(machine, millis));
        } else {
            describe("all round trips take %d ms".formatted(millis));
            var slow = new Network.Fault.Slow(millis / 2);
            cluster.machines.forEach(machine -> cluster.network.impairFrom(machine.id, slow));
        }
        checkNothingMoves();
    }

    /** The node keeps its lease, without which it could not be told from a dead one. */
    private void stall(int node) {
        if (time.chance(0.5)) {
            describe("the disk of node %d stalls".formatted(node));
            node(node).slowSyncsFor(STALL_MILLIS, STALL_MILLIS);
        } else {
            describe("the data links of node %d stall".formatted(node));
            cluster.network.impairFrom(node, new Network.Fault.Blocked(), Port.DATA);
            time.afterMillis(STALL_MILLIS, cluster.network::heal);
        }
        checkNothingMoves();
    }

    private void checkNothingMoves() {
        List<Integer> before = partitionLeaders();
        watchRoles(Set.of(), cluster.metadataLeader(), time.millis() + PROBING_MILLIS);
        time.runFor(PROBING_MILLIS);
        if (!partitionLeaders().equals(before)) {
            time.fail("the leaders moved from %s to %s".formatted(before, partitionLeaders()));
        }
    }

    /** Until the end, exactly the sick nodes must be excluded, and there must be no election. */
    private void watchRoles(Set<Integer> sick, int leader, long endMillis) {
        List<String> led =
                sick.stream()
                        .flatMap(node -> DiskFaults.ledBy(cluster, cluster.machine(node)).stream())
                        .toList();
        Set<Integer> excluded = cluster.excluded();
        excluded.addAll(crashing);
        if (!excluded.equals(sick)) {
            time.fail("expected the nodes %s to be excluded, got %s".formatted(sick, excluded));
        } else if (cluster.metadataLeader() != leader || sick.contains(leader)) {
            time.fail(
                    "the metadata leader was node %d, and is node %d"
                            .formatted(leader, cluster.metadataLeader()));
        } else if (!led.isEmpty()) {
            time.fail("the nodes %s lead %s".formatted(sick, led));
        } else if (time.millis() + Consensus.HEARTBEAT_MILLIS < endMillis) {
            time.afterMillis(Consensus.HEARTBEAT_MILLIS, () -> watchRoles(sick, leader, endMillis));
        }
    }

    private void checkGradualReturn(Set<Integer> nodes) {
        int share = ServiceProbes.PARTITIONS / cluster.machines.size();
        long start = time.millis();
        while (!areLeadersEven() && time.failures().isEmpty()) {
            List<Integer> before = partitionLeaders();
            time.runFor(RETURN_STEP_MILLIS);
            List<Integer> after = partitionLeaders();
            if (nodes.stream()
                    .anyMatch(
                            node ->
                                    Collections.frequency(after, node)
                                                    - Collections.frequency(before, node)
                                            > (share + 1) / 2)) {
                time.fail("the leaders changed from %s to %s at once".formatted(before, after));
            } else if (time.millis() > start + TRIAL_MILLIS_MAX) {
                time.fail("after the fault, the leaders remain " + after);
            }
        }
        time.note("the leaders are even after %d ms".formatted(time.millis() - start));
        load.flawsSince(start).ifPresent(time::fail);
    }

    private void awaitEvenLeaders() {
        if (!time.runUntil(this::areLeadersEven, RETURN_MILLIS_MAX)) {
            time.fail("after the fault, the leaders remain " + partitionLeaders());
        }
    }

    private boolean areLeadersEven() {
        List<Integer> leaders = partitionLeaders();
        int share = leaders.size() / cluster.machines.size();
        return cluster.machines.stream()
                .allMatch(machine -> Collections.frequency(leaders, machine.id) == share);
    }

    private List<Integer> partitionLeaders() {
        return cluster.consensus.state().topics().values().stream()
                .filter(topic -> topic.topicName().equals(ServiceProbes.PARTITIONED))
                .map(topic -> topic.lastSegment().leaderNode())
                .toList();
    }

    private void describe(String what) {
        fault =
                "%s at %d ms, with metadata leader %d"
                        .formatted(what, time.millis(), cluster.metadataLeader());
        time.note("FAULT: " + fault);
    }

    private Node node(int id) {
        return cluster.machine(id).running().orElseThrow();
    }
}
