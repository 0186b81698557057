package io.walrus.it.simulation;

import io.walrus.it.history.HistoryChecker;
import io.walrus.it.simulation.Features.Feature;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.HealthCode;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * One run that holds a single fault. After 15 seconds, the other nodes must serve normally, health
 * must name the faulty node, and that verdict must not change. Once the fault ends, the node must
 * lead again. The usual {@link Workloads} use all nodes throughout, and their history is checked.
 */
final class LastingFaultRun {

    private static final int RECOVERY_MILLIS = 15_000;
    private static final int PROBING_MILLIS = 20_000;
    private static final int STALL_MILLIS = 3_000;
    private static final int RETURN_MILLIS_MAX = 60_000;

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

    private final Timeline time;
    private final Cluster cluster;
    private final Clients clients;
    private final KafkaPorts kafka;
    private String fault = "no fault yet";

    private LastingFaultRun(Timeline time) {
        this.time = time;
        var setup =
                new Setup(
                        time.oneOf(List.of(3, 5)),
                        FsyncPolicy.each(),
                        Backend.FILE_CHANNEL,
                        time.oneOf(List.of(60, 1_000)),
                        Setup.Risk.NONE,
                        Setup.Rebalancing.DEFAULT,
                        0);
        this.cluster = new Cluster(time, setup);
        this.clients = new Clients(cluster);
        this.kafka = new KafkaPorts(cluster);
    }

    /** Describes the fault and the first broken promises, unless the run passes. */
    static Optional<String> failuresOf(long seed) {
        var time = new Timeline(seed, Seeds.trace());
        ProductionLog.follow(time);
        var run = new LastingFaultRun(time);
        try {
            run.run(seed);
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
                                        .formatted(
                                                seed,
                                                run.cluster.machines.size(),
                                                run.fault,
                                                lines));
    }

    private void run(long seed) {
        cluster.consensus.useFeatureLevel(FeatureLevel.NEWEST);
        cluster.start();
        new Convergence(cluster).await();
        var probes = new ServiceProbes(clients, kafka);
        var features =
                new Features(
                        Set.of(
                                time.oneOf(
                                        List.of(
                                                Feature.TRANSACTIONS,
                                                Feature.QUIET_TOPICS,
                                                Feature.DELAYS))));
        var workloads = new Workloads(clients, features, new TransactionChecker(cluster));
        cluster.machines.forEach(machine -> clients.repeat(400, probes::load));
        probes.warmUp();
        time.runFor(STARTED_MILLIS + time.between(1_000, 3_000));

        holdFault(seed, probes);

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
    private void holdFault(long seed, ServiceProbes probes) {
        int node = time.chance(0.4) ? metadataLeader() : cluster.anyMachine().id;
        switch (Math.floorMod(seed, 10)) {
            case 0 -> holdSlowDisk(node, probes);
            case 1, 6, 8 -> hold(LinkFault.draw(cluster, node, false), probes);
            case 2, 7, 9 -> hold(LinkFault.draw(cluster, node, true), probes);
            case 3 -> slowAllDown();
            case 4 -> stall(node);
            default -> hold(LinkFault.isolation(cluster, node), probes);
        }
    }

    private void holdSlowDisk(int node, ServiceProbes probes) {
        int millis = time.oneOf(List.of(200, 500, 1_000, 2_000));
        describe("syncs of %d ms on node %d".formatted(millis, node));
        DiskFaults.slowDown(cluster.machine(node), millis);
        time.runFor(RECOVERY_MILLIS);
        checkService(Set.of(node), Set.of(HealthCode.DISK_SLOW), probes);
    }

    private void hold(LinkFault links, ServiceProbes probes) {
        describe(links.toString());
        links.begin(cluster.network);
        time.runFor(RECOVERY_MILLIS);
        checkService(
                links.peers().size() == 1 ? blamedEnd(links) : Set.of(links.node()),
                LINK_CODES,
                probes);
    }

    /** The cluster may give up either end of a link. Two followers do not need their Raft link. */
    private Set<Integer> blamedEnd(LinkFault link) {
        List<Integer> ends = List.of(link.node(), link.peers().get(0));
        boolean isUsed =
                link.ports().contains(Network.Port.DATA) || ends.contains(metadataLeader());
        return ends.stream()
                .filter(excluded()::contains)
                .findFirst()
                .map(Set::of)
                .orElse(isUsed ? Set.of(link.node()) : Set.of());
    }

    private void checkService(Set<Integer> sick, Set<HealthCode> causes, ServiceProbes probes) {
        List<Machine> healthy =
                cluster.machines.stream().filter(machine -> !sick.contains(machine.id)).toList();
        long end = time.millis() + PROBING_MILLIS;
        watchRoles(sick, metadataLeader(), end);
        while (time.millis() < end) {
            probes.probe(healthy).forEach(time::fail);
            time.runFor(time.between(1, 1_000));
        }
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
            node(node).setSyncMillis(STALL_MILLIS);
            time.afterMillis(STALL_MILLIS, () -> node(node).setSyncMillis(0));
        } else {
            describe("the data links of node %d stall".formatted(node));
            cluster.network.impairFrom(node, new Network.Fault.Blocked(), Network.Port.DATA);
            time.afterMillis(STALL_MILLIS, cluster.network::heal);
        }
        checkNothingMoves();
    }

    private void checkNothingMoves() {
        List<Integer> before = partitionLeaders();
        watchRoles(Set.of(), metadataLeader(), time.millis() + PROBING_MILLIS);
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
        if (!excluded().equals(sick)) {
            time.fail("expected the nodes %s to be excluded, got %s".formatted(sick, excluded()));
        } else if (metadataLeader() != leader || sick.contains(leader)) {
            time.fail(
                    "the metadata leader was node %d, and is node %d"
                            .formatted(leader, metadataLeader()));
        } else if (!led.isEmpty()) {
            time.fail("the nodes %s lead %s".formatted(sick, led));
        } else if (time.millis() + Consensus.HEARTBEAT_MILLIS < endMillis) {
            time.afterMillis(Consensus.HEARTBEAT_MILLIS, () -> watchRoles(sick, leader, endMillis));
        }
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

    /** The nodes that get no new segments, because they are drained or have no lease. */
    private Set<Integer> excluded() {
        Set<Integer> nodes = new TreeSet<>(cluster.consensus.state().nodes().keySet());
        cluster.consensus.leader().map(Member::live).ifPresent(nodes::removeAll);
        return nodes;
    }

    private int metadataLeader() {
        return cluster.consensus.leader().map(leader -> leader.process.id).orElse(0);
    }

    private void describe(String what) {
        fault =
                "%s at %d ms, with metadata leader %d"
                        .formatted(what, time.millis(), metadataLeader());
        time.note("FAULT: " + fault);
    }

    private Node node(int id) {
        return cluster.machine(id).running().orElseThrow();
    }
}
