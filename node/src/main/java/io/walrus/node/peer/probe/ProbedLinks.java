package io.walrus.node.peer.probe;

import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.Peer;
import io.walrus.node.peer.probe.LinkReport.Port;
import io.walrus.node.peer.probe.RoundTrips.Grade;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * This node's links, and which of them to probe. A round covers its four neighbours in the order of
 * ids, a few links that are in trouble, and one more in turn. That is every link of up to six
 * nodes, and a larger cluster costs each node no more. Not thread-safe.
 */
final class ProbedLinks {

    private static final int NEIGHBOURS_PER_SIDE = 2;
    private static final int TROUBLED_MAX = 4;

    record Link(NodeMetadata node, RoundTrips client, RoundTrips raft) {

        RoundTrips to(Port port) {
            return port == Port.RAFT ? raft : client;
        }

        boolean wasJustLate(long nowMillis) {
            return client.wasJustLate(nowMillis) || raft.wasJustLate(nowMillis);
        }

        Stream<LinkReport.Fault> faults(long nowMillis) {
            return Stream.of(Port.values())
                    .map(port -> new LinkReport.Fault(node.id(), port, to(port).grade(nowMillis)))
                    .filter(fault -> fault.grade() != Grade.GOOD);
        }

        boolean isTroubled(long nowMillis) {
            return wasJustLate(nowMillis) || faults(nowMillis).findAny().isPresent();
        }
    }

    private final int self;
    private final TreeMap<Integer, Link> byNode = new TreeMap<>();
    private int turn;

    ProbedLinks(int self) {
        this.self = self;
    }

    /** A member with a new address starts afresh, because it may be farther away. */
    void follow(Map<Integer, NodeMetadata> members) {
        byNode.keySet().retainAll(members.keySet());
        for (NodeMetadata member : members.values()) {
            Link known = byNode.get(member.id());
            if (member.id() != self && (known == null || !isSamePlace(known.node(), member))) {
                byNode.put(member.id(), new Link(member, new RoundTrips(), new RoundTrips()));
            }
        }
    }

    private static boolean isSamePlace(NodeMetadata before, NodeMetadata now) {
        return before.equals(now)
                || (Peer.of(before).equals(Peer.of(now))
                        && before.raftName().equals(now.raftName()));
    }

    /**
     * @param reporting the nodes that are known to run, whose troubled links come first
     */
    List<Link> nextRound(Set<Integer> reporting, long nowMillis) {
        var ring = new ArrayList<>(byNode.tailMap(self).values());
        ring.addAll(byNode.headMap(self).values());
        if (ring.size() <= 2 * NEIGHBOURS_PER_SIDE) {
            return ring;
        }
        List<Link> distant = ring.subList(NEIGHBOURS_PER_SIDE, ring.size() - NEIGHBOURS_PER_SIDE);
        var round = new LinkedHashSet<>(ring);
        distant.forEach(round::remove);
        round.add(distant.get(Math.floorMod(turn++, distant.size())));
        distant.stream()
                .filter(link -> link.isTroubled(nowMillis))
                .sorted(Comparator.comparing(link -> !reporting.contains(link.node().id())))
                .limit(TROUBLED_MAX)
                .forEach(round::add);
        return List.copyOf(round);
    }

    List<LinkReport.Fault> faults(long nowMillis) {
        return byNode.values().stream().flatMap(link -> link.faults(nowMillis)).toList();
    }

    boolean wasAnyJustLate(long nowMillis) {
        return byNode.values().stream().anyMatch(link -> link.wasJustLate(nowMillis));
    }
}
