package io.walrus.it.simulation;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.health.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Leaves the newest acknowledged writes on a single node that is down.
 *
 * <ol>
 *   <li>One replica goes down and falls behind, while the other two acknowledge writes.
 *   <li>One of those goes down too, and stays intact.
 *   <li>The other one forgets its newest writes.
 *   <li>It returns with the one that is behind, so they have a majority before the intact one does.
 * </ol>
 */
final class LastCopyFault {

    /** Long enough for an election, a takeover and a recovery. */
    private static final int RETURN_MILLIS = 3_000;

    /** Health reports a seal after ten seconds without progress. */
    private static final int STALL_MILLIS = 14_000;

    private final Cluster cluster;
    private final Timeline time;
    private final BiConsumer<Integer, Runnable> later;
    private final List<Machine> cutOff = new ArrayList<>();

    /**
     * @param later runs a step within that many milliseconds, unless all faults end before
     */
    LastCopyFault(Cluster cluster, BiConsumer<Integer, Runnable> later) {
        this.cluster = cluster;
        this.time = cluster.time;
        this.later = later;
    }

    /**
     * @param forget stops the machine, and takes or damages its newest writes
     * @param checksHealth true only if the cluster has no other fault
     */
    void inject(Machine forgetful, Runnable forget, boolean checksHealth) {
        List<Machine> others = partnersOf(forgetful);
        Machine behind = others.remove(time.between(0, others.size() - 1));
        Machine intact = time.oneOf(others);
        time.note(
                "FAULT: node %d falls behind, node %d stays intact, and node %d forgets"
                        .formatted(behind.id, intact.id, forgetful.id));
        Runnable behindReturns = takeDown(behind);
        // The first is shorter than a lease, so the segments keep their replicas.
        time.runFor(time.chance(0.5) ? time.between(300, 1_200) : time.between(2_000, 3_500));
        Runnable intactReturns = takeDown(intact);
        forget.run();
        later.accept(500, forgetful::start);
        later.accept(500, behindReturns);
        time.runFor(RETURN_MILLIS);
        if (checksHealth) {
            checkHealthNames(intact);
        }
        later.accept(3_000, intactReturns);
    }

    /** Returns the other replicas of one of the machine's open segments, or else all others. */
    private List<Machine> partnersOf(Machine machine) {
        List<List<Integer>> sets =
                cluster.consensus.state().topics().values().stream()
                        .map(topic -> topic.lastSegment().replicas())
                        .filter(ids -> ids.size() >= Setup.REPLICAS && ids.contains(machine.id))
                        .toList();
        var partners =
                new ArrayList<>(
                        sets.isEmpty()
                                ? cluster.machines
                                : time.oneOf(sets).stream().map(cluster::machine).toList());
        partners.remove(machine);
        return partners;
    }

    /** Kills, pauses or cuts off a node, and returns what ends that. */
    private Runnable takeDown(Machine machine) {
        return switch (time.between(1, 3)) {
            case 1 -> {
                machine.note("FAULT: is killed");
                machine.kill();
                yield machine::start;
            }
            case 2 -> {
                machine.note("FAULT: is paused");
                var run = machine.running().map(Node::process);
                run.ifPresent(NodeProcess::pause);
                yield () -> run.ifPresent(NodeProcess::resume);
            }
            default -> {
                machine.note("FAULT: is cut off");
                cutOff.add(machine);
                cluster.isolate(machine, true);
                yield () -> reconnect(machine);
            }
        };
    }

    /** The links to another node that is cut off stay cut. */
    private void reconnect(Machine machine) {
        cutOff.remove(machine);
        cluster.isolate(machine, false);
        cutOff.forEach(other -> cluster.isolate(other, true));
    }

    /** If a recovery waits for the only node that is down, every other node must say so. */
    private void checkHealthNames(Machine intact) {
        List<String> waiting = sealingAt(intact);
        if (waiting.isEmpty()) {
            return;
        }
        time.runFor(STALL_MILLIS);
        waiting.retainAll(sealingAt(intact));
        if (cluster.consensus.leader().isEmpty()) {
            return;
        }
        String remedy = "walrus node remove %d --force".formatted(intact.id);
        for (Node node : cluster.serving()) {
            if (!waiting.isEmpty() && node.id() != intact.id) {
                // A rollover hands the recovery to another node, which a single check may miss.
                if (Stream.generate(node.health()::verdict)
                        .limit(2)
                        .noneMatch(verdict -> quotes(verdict, remedy))) {
                    time.fail(
                            "HealthIsHonest: %s wait for node %d, but node %d reports %s"
                                    .formatted(
                                            waiting,
                                            intact.id,
                                            node.id(),
                                            node.health().verdict()));
                }
                cluster.hasNamedAwaitedNode = true;
            }
        }
    }

    private static boolean quotes(Verdict verdict, String text) {
        return verdict.reasons().stream().anyMatch(reason -> reason.message().contains(text));
    }

    private List<String> sealingAt(Machine machine) {
        ClusterMetadata state = cluster.consensus.state();
        List<String> sealing = new ArrayList<>();
        for (TopicMetadata topic : state.topics().values()) {
            topic.segments().stream()
                    .filter(segment -> segment.state() == SegmentState.SEALING)
                    .filter(segment -> segment.holders(state).contains(machine.id))
                    .forEach(one -> sealing.add(topic.name() + "/" + one.number()));
        }
        return sealing;
    }
}
