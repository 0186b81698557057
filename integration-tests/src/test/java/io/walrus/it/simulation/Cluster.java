package io.walrus.it.simulation;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.peer.PeerTransport;
import io.walrus.node.segment.scrub.ScrubOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** The machines of a run, and what connects them. */
final class Cluster {

    private static final int CLIENT_TIMEOUT_MILLIS = 2_000;
    private static final int RELEASE_MILLIS_MAX = 60_000;

    final Timeline time;
    final Setup setup;
    final Network network;
    final Consensus consensus;
    final LevelChanges levels;
    final BatchTraffic batches;
    final LostWrites lostWrites;
    final WrongClocks clocks;
    final BlockedElections blockedElections;
    final List<Machine> machines = new ArrayList<>();

    /**
     * Whether a topic's name means all its partitions, as on a real connection. Otherwise it means
     * the first.
     */
    boolean servesWholeTopics;

    /** The nodes from whose disks a fault has removed synced data. */
    final Set<Integer> damagedNodes = new HashSet<>();

    /** Applies to the nodes that start from now on. */
    ScrubOptions scrubbing = ScrubOptions.DEFAULTS;

    /** Whether the nodes that start from now on have disks on which a log syncs in place. */
    boolean hasCloudDisks;

    /** The number of commit groups of which a part has skipped the journal. */
    long syncsInPlace;

    /** Present if the nodes have an object store. */
    Optional<TieringChecks> tiering = Optional.empty();

    /** Whether health was checked while a recovery waited for a node. */
    boolean hasNamedAwaitedNode;

    /** How long clients have waited for their quotas, in total. */
    long throttledNanos;

    /** The size at which the nodes that start from now on roll a segment over. */
    long segmentBytes = 1 << 20;

    Cluster(Timeline time, Setup setup) {
        this(time, setup, Setup.REPLICAS);
    }

    Cluster(Timeline time, Setup setup, int replicas) {
        this.time = time;
        this.setup = setup;
        this.network = new Network(time, setup.nodes());
        this.consensus = new Consensus(time, network, replicas);
        this.levels = new LevelChanges(this);
        this.batches = new BatchTraffic(this);
        this.lostWrites = new LostWrites(this);
        this.clocks = new WrongClocks(this);
        this.blockedElections = new BlockedElections(this);
    }

    void start() {
        growTo(setup.nodes());
    }

    /** Starts new machines until there are this many. */
    void growTo(int count) {
        int before = machines.size();
        for (int id = before + 1; id <= count; id++) {
            machines.add(new Machine(id, this));
        }
        machines.subList(before, count).forEach(Machine::start);
    }

    /**
     * Returns a stopped cluster with a snapshot of all disks at this moment. It has its own
     * network, and the same object store.
     */
    Cluster copy() {
        return copy(consensus.state());
    }

    /** Likewise, but the metadata continues from the given state, which may be an earlier one. */
    Cluster copy(ClusterMetadata state) {
        var copy = new Cluster(time, setup);
        tiering.ifPresent(checks -> checks.attachCopy(copy, state));
        copy.hasCloudDisks = hasCloudDisks;
        copy.consensus.continueFrom(consensus, state);
        copy.levels.continueFrom(levels);
        machines.forEach(machine -> copy.machines.add(machine.copyFor(copy)));
        return copy;
    }

    /** Starts an empty cluster at the newest feature level, with the same object store. */
    Cluster startAnother() {
        var other = new Cluster(time, setup);
        tiering.ifPresent(checks -> TieringChecks.attach(other, checks.store));
        other.consensus.useFeatureLevel(FeatureLevel.NEWEST);
        other.start();
        new Convergence(other).await();
        return other;
    }

    Machine machine(int id) {
        return machines.get(id - 1);
    }

    Machine leaderOf(String topic) {
        return machine(consensus.state().topic(topic).orElseThrow().lastSegment().leaderNode());
    }

    Machine anyMachine() {
        return time.oneOf(machines);
    }

    /** Cuts or restores the links between a machine and all others. */
    void isolate(Machine machine, boolean isCut) {
        for (Machine other : machines) {
            network.cut(machine.id, other.id, isCut);
            network.cut(other.id, machine.id, isCut);
        }
    }

    /** The nodes whose processes are running and serve. */
    List<Node> serving() {
        return machines.stream()
                .flatMap(machine -> machine.listening().stream())
                .filter(node -> node.process().isRunning())
                .toList();
    }

    /** The nodes that get no new segments, because they are drained or have no lease. */
    Set<Integer> excluded() {
        Set<Integer> nodes = new TreeSet<>(consensus.state().nodes().keySet());
        consensus.leader().map(Member::live).ifPresent(nodes::removeAll);
        return nodes;
    }

    /** Waits until a node that has crashed or lost its lease may be given partitions again. */
    void awaitMayLead(Machine machine) {
        BooleanSupplier mayLead =
                () ->
                        isAllLive()
                                && serving().stream()
                                        .allMatch(
                                                node ->
                                                        node.store()
                                                                .sickNodes()
                                                                .roomOf(machine.id)
                                                                .isEmpty());
        if (!time.runUntil(mayLead, 35_000)) {
            time.fail("node %d may still not lead after 35 s".formatted(machine.id));
        }
    }

    /** The id of the metadata leader, or 0 if there is none. */
    int metadataLeader() {
        return consensus.leader().map(leader -> leader.process.id).orElse(0);
    }

    /** Whether every node serves, and counts every other as live. */
    boolean isAllLive() {
        return serving().size() == machines.size()
                && serving().stream()
                        .allMatch(node -> node.member().live().size() >= machines.size());
    }

    /** Fails unless each running node returns all its memory; call it when the clients are done. */
    void awaitUnusedMemory() {
        for (Node node : serving()) {
            if (!time.runUntil(
                    () -> node.memory.usedBytes().isEmpty() || !node.process().isRunning(),
                    RELEASE_MILLIS_MAX)) {
                time.fail(
                        "node %d has not returned %s"
                                .formatted(node.id(), node.memory.usedBytes()));
            }
        }
    }

    /** Opens a client's connection to a node. */
    PeerTransport.Connection connect(Machine machine) {
        return connect(machine, CLIENT_TIMEOUT_MILLIS);
    }

    PeerTransport.Connection connect(Machine machine, int timeoutMillis) {
        Optional<Node> server = machine.listening();
        return server.isEmpty()
                ? command -> Socket.refused(time::afterMillis)
                : new Socket(
                                network,
                                Network.CLIENTS,
                                time::afterMillis,
                                server.get(),
                                timeoutMillis)
                        ::send;
    }
}
