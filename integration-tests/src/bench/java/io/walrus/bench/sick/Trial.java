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
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * One fault or overload of one cluster, with its clients and results. One thread at a time uses it.
 */
final class Trial {
    static final int POLL_MILLIS = 200;

    private static final Duration NORMAL_BEFORE = Duration.ofSeconds(2);

    /** A crash loop leaves the other servers no processor time to compile their code. */
    private static final Duration WARM_UP = Duration.ofSeconds(30);

    private static final Duration OBSERVATION_INTERVAL = Duration.ofSeconds(1);

    /** An entry that is late after this much normal service is reported as a relapse. */
    private static final Duration RECOVERED = Duration.ofSeconds(10);

    /** A fault may do no harm until a server reacts to it. */
    private static final Duration HOLD_MIN = Duration.ofSeconds(20);

    private static final Duration OVERLOAD_MAX = Duration.ofMinutes(1);
    private static final int SATURATED_PERCENT = 80;

    /** The busiest node is chosen again for each window, since the work may move. */
    private static final Duration SATURATION_WINDOW = Duration.ofSeconds(5);

    /** The sick node's role in the metadata quorum when the fault starts. */
    enum Role {
        LEADER,
        FOLLOWER
    }

    /** An overload has no sick node, and so no role. */
    record Plan(Condition condition, Optional<Role> role, int round) {
        /** Returns the first cells of its row in the table. */
        String row() {
            return condition.title()
                    + role.map(at -> " | " + SickOptions.label(at.name())).orElse("");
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
    private final Set<Load> recovered = new HashSet<>();
    private final Set<Integer> drainedNodes = new TreeSet<>();
    private final long createdNanos = System.nanoTime();
    private long saturationPercent;
    private boolean hasReachedFault;
    private boolean hasResult;
    private boolean hasFailed;
    private List<Integer> sickNodes = List.of();
    private int healthyNode = 1;
    private long faultNanos = System.nanoTime();

    Trial(Lane.Product product, Plan plan, SickOptions options) throws IOException {
        String role = plan.role().map(at -> at + "-").orElse("");
        this.name =
                SickOptions.label(
                        product + "-" + plan.condition().name() + "-" + role + plan.round());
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
        // Every product gets the same total, however many kinds of client it serves.
        loads.forEach(load -> load.start((double) options.entriesPerSecond / loads.size()));
        if (plan.condition() == Fault.CRASH_LOOP) {
            Thread.sleep(WARM_UP.toMillis());
        }
        hosts.await(
                "normal service before the fault",
                () -> loads.stream().allMatch(load -> isNormalFor(NORMAL_BEFORE, load)));
        cluster.checkBeforeFault();
        loads.forEach(Load::takeLateCount);
        if (plan.condition() instanceof Fault fault) {
            holdFault(fault, cluster, hosts);
        } else if (plan.condition() instanceof Overload overload) {
            holdOverload(overload, cluster, hosts);
        }
        loads.forEach(load -> note(load.name + ": " + load.takeLateCount() + " entries were late"));
        hasResult = true;
        cluster.checkDuringFault(this);
        loads.forEach(Load::close);
    }

    private void holdFault(Fault fault, Cluster cluster, FaultyHosts hosts) throws Exception {
        startFault(fault, cluster.metadataLeader(), hosts);
        Duration holdMin = shorter(HOLD_MIN, options.watch.multipliedBy(2));
        while (!hasPassed(holdMin, faultNanos) || !loads.stream().allMatch(this::isDecided)) {
            observe(cluster);
            loads.forEach(this::noteRelapse);
        }
        loads.forEach(load -> secondsByLoad.put(load.name, secondsUntilNormal(load)));
    }

    private void noteRelapse(Load load) {
        if (hasRecoveredFor(RECOVERED, load)) {
            recovered.add(load);
        } else if (recovered.remove(load)) {
            note(load.name + ": a relapse " + secondsSinceFault() + " s after the fault started");
        }
    }

    private void holdOverload(Overload overload, Cluster cluster, FaultyHosts hosts)
            throws Exception {
        note("the overload started at " + Instant.now());
        hasReachedFault = true;
        overload.limit(hosts);
        double[] before = new double[NODES.size()];
        for (int node : NODES) {
            before[node - 1] = overload.busySeconds(hosts, node);
        }
        faultNanos = System.nanoTime();
        cluster.startHeavyClients();
        double busySeconds = 0;
        while (!hasPassed(shorter(OVERLOAD_MAX, options.watch), faultNanos)) {
            for (long start = System.nanoTime(); !hasPassed(SATURATION_WINDOW, start); ) {
                observe(cluster);
            }
            double busiest = 0;
            for (int node : NODES) {
                double total = overload.busySeconds(hosts, node);
                busiest = Math.max(busiest, total - before[node - 1]);
                before[node - 1] = total;
            }
            busySeconds += busiest;
        }
        saturationPercent = Math.round(100 * busySeconds * 1e9 / (System.nanoTime() - faultNanos));
        String text = "the busiest node was " + saturationPercent + "% saturated";
        if (saturationPercent < SATURATED_PERCENT) {
            fail(
                    text
                            + ", expected at least "
                            + SATURATED_PERCENT
                            + "%, so this trial proves nothing");
        } else {
            note(text);
        }
    }

    private void observe(Cluster cluster) throws InterruptedException {
        Thread.sleep(OBSERVATION_INTERVAL.toMillis());
        cluster.observe(this);
    }

    void heal(FaultyHosts hosts) throws IOException, InterruptedException {
        long affected = hosts.heal();
        if (plan.condition() instanceof Fault) {
            note(
                    "the fault lasted %s s, and hit a packet, a sync or a server %s times"
                            .formatted(secondsSinceFault(), affected));
            if (affected == 0) {
                fail("the fault had no effect, so this trial proves nothing");
            }
        }
        if (hosts.hasCrashed()) {
            fail("a server has exited");
        }
    }

    private void startFault(Fault fault, int leader, FaultyHosts hosts) throws IOException {
        if (!NODES.contains(leader)) {
            throw new IOException(
                    "expected a metadata leader before the fault, got node " + leader);
        }
        int node = plan.role().orElseThrow() == Role.LEADER ? leader : FaultyHosts.after(leader);
        int follower = FaultyHosts.after(node);
        healthyNode = FaultyHosts.after(follower);
        sickNodes = fault == Fault.ONE_LINK ? List.of(node, follower) : List.of(node);
        note(
                "the fault started at %s on %s"
                        .formatted(
                                Instant.now(),
                                sickNodes.stream().map(hosts::host).collect(joining(" and "))));
        faultNanos = System.nanoTime();
        hasReachedFault = true;
        fault.apply(hosts, node, follower, healthyNode);
    }

    private boolean isDecided(Load load) {
        return hasRecoveredFor(options.watch, load) || Double.isInfinite(secondsUntilNormal(load));
    }

    private boolean hasRecoveredFor(Duration time, Load load) {
        return hasPassed(time, faultNanos) && isNormalFor(time, load);
    }

    /** The newest entries cannot be judged until the bound has passed. */
    private boolean isNormalFor(Duration time, Load load) {
        return hasPassed(time.plus(options.bound), load.normalSinceNanos());
    }

    private double secondsUntilNormal(Load load) {
        long nanos = Math.max(0, load.normalSinceNanos() - faultNanos);
        return nanos > options.limit.toNanos() ? Double.POSITIVE_INFINITY : nanos / 1e9;
    }

    private long secondsSinceFault() {
        return (System.nanoTime() - faultNanos) / 1_000_000_000;
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    void sawDrained(int node) {
        if (drainedNodes.add(node)) {
            note("node " + node + " was drained after " + secondsSinceFault() + " s");
        }
    }

    Set<Integer> drainedNodes() {
        return drainedNodes;
    }

    long saturationPercent() {
        return saturationPercent;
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
        return hasReachedFault;
    }

    boolean hasResult() {
        return hasResult;
    }

    boolean hasFailed() {
        return hasFailed;
    }

    String report() {
        long seconds = (System.nanoTime() - createdNanos) / 1_000_000_000;
        return name + " (" + seconds + " s in all)\n" + String.join("\n", notes).indent(2);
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
