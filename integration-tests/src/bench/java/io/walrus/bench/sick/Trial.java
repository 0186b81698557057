package io.walrus.bench.sick;

import static io.walrus.bench.BenchCluster.hasPassed;
import static io.walrus.bench.sick.FaultyHosts.NODES;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * One fault at one node of one cluster, with its clients and results. One thread at a time uses it.
 */
final class Trial {
    static final int POLL_MILLIS = 200;

    private static final Duration NORMAL_BEFORE = Duration.ofSeconds(2);
    private static final Duration NORMAL_AFTER = Duration.ofSeconds(10);

    /** A fault may do no harm until a server reacts to it. */
    private static final Duration HOLD_MIN = Duration.ofSeconds(20);

    /** The sick node's role in the metadata quorum when the fault starts. */
    enum Role {
        LEADER,
        FOLLOWER
    }

    record Plan(Fault fault, Role role, int round) {
        /** Returns the first cells of its row in the table. */
        String row() {
            return fault.title + " | " + SickOptions.label(role);
        }
    }

    final String name;
    final Plan plan;
    final Path logs;
    private final SickOptions options;
    private final List<Load> loads = new ArrayList<>();
    private final Deque<AutoCloseable> clients = new ArrayDeque<>();
    private final Map<String, Double> secondsByLoad = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();
    private boolean hasFailed;
    private List<Integer> sickNodes = List.of();
    private int healthyNode;
    private long faultNanos = System.nanoTime();

    Trial(Lane.Product product, Plan plan, SickOptions options) throws IOException {
        this.name =
                Stream.of(product, plan.fault(), plan.role())
                                .map(SickOptions::label)
                                .collect(joining("-"))
                        + "-"
                        + plan.round();
        this.plan = plan;
        this.options = options;
        this.logs = Files.createDirectories(options.results.resolve(name));
    }

    Load addLoad(String loadName) {
        var load = new Load(loadName, name, options.bound);
        loads.add(load);
        return load;
    }

    void onClose(AutoCloseable client) {
        clients.push(client);
    }

    void hold(Cluster cluster, FaultyHosts hosts) throws Exception {
        loads.forEach(Load::start);
        hosts.await(
                "normal service before the fault",
                () -> loads.stream().allMatch(load -> isNormalFor(NORMAL_BEFORE, load)));
        cluster.checkBeforeFault();
        startFault(cluster.metadataLeader(), hosts);
        while (!hasPassed(HOLD_MIN, faultNanos) || !loads.stream().allMatch(this::isDecided)) {
            Thread.sleep(POLL_MILLIS);
        }
        loads.forEach(load -> secondsByLoad.put(load.name, secondsUntilNormal(load)));
        cluster.checkDuringFault(this);
        loads.forEach(Load::close);
    }

    void heal(FaultyHosts hosts) throws IOException {
        long affected = hosts.heal();
        note(
                "the fault lasted %s s, and hit %s packets, syncs or servers"
                        .formatted((System.nanoTime() - faultNanos) / 1_000_000_000, affected));
        if (affected == 0) {
            fail("the fault had no effect, so this trial proves nothing");
        }
        if (hosts.hasCrashed()) {
            fail("a server has exited");
        }
    }

    private void startFault(int leader, FaultyHosts hosts) throws IOException {
        if (!NODES.contains(leader)) {
            throw new IOException(
                    "expected a metadata leader before the fault, got node " + leader);
        }
        int node = plan.role() == Role.LEADER ? leader : FaultyHosts.after(leader);
        int follower = FaultyHosts.after(node);
        healthyNode = FaultyHosts.after(follower);
        sickNodes = plan.fault() == Fault.ONE_LINK ? List.of(node, follower) : List.of(node);
        note(
                "the fault started at %s on %s"
                        .formatted(
                                Instant.now(),
                                sickNodes.stream().map(hosts::host).collect(joining(" and "))));
        faultNanos = System.nanoTime();
        plan.fault().apply(hosts, node, follower, healthyNode);
    }

    private boolean isDecided(Load load) {
        return isNormalFor(NORMAL_AFTER, load) || Double.isInfinite(secondsUntilNormal(load));
    }

    /** The newest entries cannot be judged until the bound has passed. */
    private boolean isNormalFor(Duration time, Load load) {
        return hasPassed(time.plus(options.bound), load.normalSinceNanos());
    }

    private double secondsUntilNormal(Load load) {
        long nanos = Math.max(0, load.normalSinceNanos() - faultNanos);
        return nanos > options.limit.toNanos() ? Double.POSITIVE_INFINITY : nanos / 1e9;
    }

    /** Returns both ends if the fault is in one link. */
    List<Integer> sickNodes() {
        return sickNodes;
    }

    int healthyNode() {
        return healthyNode;
    }

    /** Returns the time until normal service, which is infinite if it exceeds the limit. */
    Map<String, Double> secondsByLoad() {
        return secondsByLoad;
    }

    void note(String text) {
        notes.add(text);
    }

    void fail(String reason) {
        hasFailed = true;
        note("FAILED: " + reason);
    }

    boolean hasReachedFault() {
        return !sickNodes.isEmpty();
    }

    boolean hasFailed() {
        return hasFailed;
    }

    String report() {
        return name + "\n" + String.join("\n", notes).indent(2);
    }

    void close() throws Exception {
        for (Load load : loads) {
            load.close();
            load.writeTimeline(logs, faultNanos);
        }
        for (AutoCloseable client : clients) {
            client.close();
        }
    }
}
