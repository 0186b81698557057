package io.walrus.node.segment.drain;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.segment.ReplacedLeaders;
import io.walrus.node.task.SickNodes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tells {@link SickNodes} how many more partitions this node may give to each node. A node sets its
 * own limit in its {@link Report}, and its peers set one after its {@link Absences}.
 *
 * <p>Any thread; nothing blocks.
 */
final class LeaderLimits {

    private static final int ROUNDS_PER_TURN = 4;

    private final int self;
    private final SickNodes sickNodes;
    private final Absences absences = new Absences();
    private Map<Integer, Report> reports = Map.of();
    private volatile Optional<Integer> own = Optional.empty();

    LeaderLimits(int self, SickNodes sickNodes) {
        this.self = self;
        this.sickNodes = sickNodes;
    }

    /** Returns how many partitions this node may lead, if that is limited. */
    Optional<Integer> own() {
        return own;
    }

    void setOwn(Optional<Integer> limit, ClusterMetadata view) {
        own = limit;
        sickNodes.limit(self, limit.map(max -> roomBelow(max, view, self)));
    }

    /** Renews the room of each peer. */
    synchronized void onRound(
            ClusterMetadata view, Set<Integer> live, Map<Integer, Report> current, long nowMillis) {
        reports = current;
        absences.follow(view, nowMillis);
        absences.followLeases(view, self, live, nowMillis);
        limitPeers(view, nowMillis);
    }

    synchronized void onChange(ClusterMetadata view, long nowMillis) {
        if (absences.follow(view, nowMillis)) {
            limitPeers(view, nowMillis);
        }
    }

    synchronized void onTakeover(ReplacedLeaders.Leader leader, long nowMillis) {
        if (absences.followTakeover(leader, nowMillis) && leader.node() != self) {
            sickNodes.limit(leader.node(), Optional.of(0));
        }
    }

    private void limitPeers(ClusterMetadata view, long now) {
        sickNodes.recordCrashing(absences.crashing(now));
        for (int node : view.nodes().keySet()) {
            if (node != self) {
                Optional<Integer> room = absences.roomOf(node, now).or(() -> roomOf(view, node));
                sickNodes.limit(node, room.map(all -> shareOf(all, view, node)));
            }
        }
    }

    private Optional<Integer> roomOf(ClusterMetadata view, int node) {
        return reportOf(node).flatMap(Report::leadersMax).map(max -> roomBelow(max, view, node));
    }

    /** Counts in the metadata, because a report would show a handover only a second later. */
    private static int roomBelow(int limit, ClusterMetadata view, int node) {
        if (limit <= 0 || view.isDraining(node)) {
            return limit;
        }
        long led =
                view.topics().values().stream()
                        .filter(topic -> topic.lastSegment().leaderNode() == node)
                        .limit(limit)
                        .count();
        return limit - (int) led;
    }

    /**
     * Each peer would spend the same room, so they take turns in pairs, and each spends half. The
     * last round of a turn is left out, because the next pair may already have heard that its own
     * has begun.
     */
    private int shareOf(int room, ClusterMetadata view, int node) {
        List<Integer> givers = view.nodes().keySet().stream().filter(id -> id != node).toList();
        long round = reportOf(node).map(Report::sequence).orElse(0L);
        long turn = round / ROUNDS_PER_TURN;
        boolean hasTurn =
                round % ROUNDS_PER_TURN < ROUNDS_PER_TURN - 1
                        && Math.floorMod(givers.indexOf(self) - 2 * turn, givers.size()) < 2;
        return givers.size() <= 2 || hasTurn ? Math.ceilDiv(room, 2) : 0;
    }

    private Optional<Report> reportOf(int node) {
        return Optional.ofNullable(reports.get(node));
    }
}
