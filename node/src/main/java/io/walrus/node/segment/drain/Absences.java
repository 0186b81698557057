package io.walrus.node.segment.drain;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.segment.ReplacedLeaders;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps leaders away from a peer that has just crashed or lost its lease. It may do so again, and
 * has forgotten that or not noticed it yet. A planned stop begins with a drain, and does not count.
 * Not thread-safe.
 */
final class Absences {

    /** Nothing tells the first of many absences from a single one, so each costs this wait. */
    private static final long WAIT_MILLIS_MIN = 30_000;

    /** A node that has run for this long is not in a crash loop. */
    private static final long STABLE_MILLIS = 120_000;

    private static final int LOOP_CRASHES = 3;

    private static final class Peer {
        long boot;
        long startedMillis;
        boolean isLeaving;
        int crashesInARow;

        /** The time between the last two of those crashes, or 0. */
        long loopMillis;

        long waitEndMillis = Long.MIN_VALUE;

        void restarted(long now) {
            boolean isRepeated =
                    !isLeaving && crashesInARow > 0 && now - startedMillis < STABLE_MILLIS;
            loopMillis = isRepeated ? now - startedMillis : 0;
            crashesInARow = isRepeated ? crashesInARow + 1 : isLeaving ? 0 : 1;
            startedMillis = now;
            waitEndMillis = isLeaving ? now : now + Math.max(WAIT_MILLIS_MIN, 2 * loopMillis);
        }

        void waitFrom(long now) {
            waitEndMillis = Math.max(waitEndMillis, now + WAIT_MILLIS_MIN);
        }

        boolean isExpectedToCrash(long now) {
            return crashesInARow >= LOOP_CRASHES && now - startedMillis < loopMillis * 5 / 4;
        }
    }

    /** Only the nodes that this one has seen alive, so that old metadata shows no crash. */
    private final Map<Integer, Peer> peers = new HashMap<>();

    private boolean wasLive;

    /** Returns whether a node has restarted. */
    boolean follow(ClusterMetadata view, long nowMillis) {
        boolean hasRestart = false;
        peers.keySet().retainAll(view.nodes().keySet());
        for (NodeMetadata node : view.nodes().values()) {
            Peer peer = peers.get(node.id());
            if (peer != null && peer.boot != node.boot()) {
                peer.boot = node.boot();
                peer.restarted(nowMillis);
                hasRestart = true;
            } else if (peer != null) {
                peer.isLeaving |= view.isDraining(node.id());
            }
        }
        return hasRestart;
    }

    /**
     * Returns whether the replaced leader must wait. Its lease may be back before the next round,
     * which would then miss the failover.
     */
    boolean followTakeover(ReplacedLeaders.Leader leader, long nowMillis) {
        Peer peer = peers.get(leader.node());
        if (peer == null || peer.isLeaving || peer.boot != leader.boot()) {
            return false;
        }
        peer.waitFrom(nowMillis);
        return true;
    }

    /** Call it in each round. Just after an election, even a healthy node may not be live yet. */
    void followLeases(ClusterMetadata view, int self, Set<Integer> live, long nowMillis) {
        for (NodeMetadata node : view.nodes().values()) {
            Peer peer = peers.get(node.id());
            if (live.contains(node.id())) {
                peer = peers.computeIfAbsent(node.id(), id -> new Peer());
                peer.boot = node.boot();
                peer.isLeaving = view.isDraining(node.id());
            } else if (peer != null && !peer.isLeaving && wasLive && live.contains(self)) {
                peer.waitFrom(nowMillis);
            }
        }
        wasLive = live.contains(self);
    }

    /** Returns the nodes that are in a crash loop, until their next crash is overdue. */
    List<Integer> crashing(long nowMillis) {
        return peers.entrySet().stream()
                .filter(one -> one.getValue().isExpectedToCrash(nowMillis))
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns how many partitions the node may be given in this round, if that is limited. A node
     * that has crashed repeatedly waits twice as long as it last ran, and then gets one at a time.
     */
    Optional<Integer> roomOf(int node, long nowMillis) {
        return Optional.ofNullable(peers.get(node))
                .filter(peer -> nowMillis - 2 * peer.loopMillis < peer.waitEndMillis)
                .map(peer -> nowMillis < peer.waitEndMillis ? 0 : 1);
    }
}
