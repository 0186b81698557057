package io.walrus.it.simulation;

import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.Verdict;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The promise HealthIsHonest while the metadata has no leader. If a connected majority of the
 * voters elects none, each of them must name a voter that is missing, and the command that gives it
 * up.
 */
final class BlockedElections {

    /** A member reports nothing during its first two seconds without a leader. */
    private static final int REPORT_MILLIS = 2_500;

    /** The nodes whose reports have been checked. */
    final Set<Integer> checkedNodes = new TreeSet<>();

    private final Cluster cluster;
    private final Timeline time;
    private List<Member> majority = List.of();
    private long sinceMillis;
    private boolean isChecked;

    BlockedElections(Cluster cluster) {
        this.cluster = cluster;
        this.time = cluster.time;
        time.afterMillis(Consensus.HEARTBEAT_MILLIS, this::tick);
    }

    private void tick() {
        time.afterMillis(Consensus.HEARTBEAT_MILLIS, this::tick);
        List<Member> now = cluster.consensus.leaderlessMajority();
        if (!now.equals(majority)) {
            majority = now;
            sinceMillis = time.millis();
            isChecked = false;
        } else if (!isChecked && time.millis() - sinceMillis >= REPORT_MILLIS) {
            isChecked = true;
            majority.forEach(this::askForVerdict);
        }
    }

    private void askForVerdict(Member member) {
        Node node = cluster.machine(member.process.id).running().orElseThrow();
        long blockedMillis = sinceMillis;
        if (node.isServing()) {
            var _ =
                    node.health()
                            .askForVerdict()
                            .thenAccept(verdict -> check(verdict, blockedMillis));
        } else if (member.raft.waits.isClusterWaiting()) {
            var reasons = HealthReason.ofUnsureVoters(member.raft.waits.byVoter());
            check(Verdict.notServing(node.id()).with(reasons), blockedMillis);
        } else {
            time.fail(
                    "HealthIsHonest: a majority elects no leader, but node %d keeps its client port closed"
                            .formatted(node.id()));
        }
    }

    private void check(Verdict verdict, long blockedMillis) {
        if (blockedMillis != sinceMillis
                || !cluster.consensus.leaderlessMajority().equals(majority)) {
            return;
        }
        var missing = new TreeSet<>(cluster.consensus.voters());
        majority.forEach(member -> missing.remove(member.process.id));
        if (verdict.reasons().stream().noneMatch(reason -> names(reason, missing))) {
            time.fail(
                    "HealthIsHonest: no leader is elected without the nodes %s, but health reports %s"
                            .formatted(missing, verdict));
        }
        time.note("node " + verdict.node() + " names the voter that the election needs");
        checkedNodes.add(verdict.node());
    }

    private static boolean names(HealthReason reason, Set<Integer> missing) {
        String message = reason.message();
        return message.contains("'walrus node recover'")
                && missing.stream()
                        .anyMatch(id -> message.matches(".*waits for.* node " + id + "\\b.*"));
    }
}
