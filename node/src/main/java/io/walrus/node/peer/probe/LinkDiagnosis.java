package io.walrus.node.peer.probe;

import io.walrus.node.peer.probe.LinkReport.Flag;
import io.walrus.node.peer.probe.LinkReport.Port;
import io.walrus.node.peer.probe.RoundTrips.Grade;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.Sickness;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a node is to blame for bad links. This is a pure function of the reports, so all
 * nodes reach the same result.
 *
 * <p>The node with the worst links is set aside, and that is repeated until the rest are fully
 * connected. Such a node is sick only if the rest are a majority that can lead. If a single link is
 * bad, the metadata leader is spared, because the other end may already have lost its lease.
 *
 * @param reports the current ones. A node without one is down or runs an earlier release, and its
 *     links are not judged
 */
record LinkDiagnosis(
        Map<Integer, LinkReport> reports,
        Set<Integer> members,
        Set<Integer> live,
        Set<Integer> draining) {

    /**
     * More than a doubtful link and less than a slow one, so that noise does not shift the blame.
     */
    private static final int DRAINED_WEIGHT = 3;

    private static final int NAMED_LINKS_MAX = 4;

    private record Link(int from, int to, Port port, Grade grade) {

        boolean touches(int node) {
            return from == node || to == node;
        }

        int otherEnd(int node) {
            return from == node ? to : from;
        }

        boolean isAtLeast(Grade floor) {
            return grade.compareTo(floor) >= 0;
        }

        int weight() {
            return switch (grade) {
                case GOOD -> 0;
                case DOUBTFUL -> 2;
                case SILENT, SLOW -> 4;
                case BROKEN -> 6;
            };
        }

        String text() {
            return "from node %s to the %s port of node %s"
                    .formatted(from, port == Port.RAFT ? "Raft" : "client", to);
        }
    }

    /**
     * @param before the node's current sickness, if its links are the cause. It takes less evidence
     *     to keep a verdict than to reach it
     */
    Optional<SickNodes.Finding> of(int node, Optional<Sickness> before) {
        List<Link> links = badLinks();
        Set<Integer> blamed = new HashSet<>();
        List<Link> own = List.of();
        while (!links.isEmpty() && own.isEmpty()) {
            int worst = worstNode(links);
            if (worst == node) {
                own = links.stream().filter(link -> link.touches(node)).toList();
            }
            setAside(worst, links, blamed);
        }
        List<Link> evidence =
                own.stream()
                        .filter(link -> before.isPresent() || isProven(link))
                        .sorted(Comparator.comparing(Link::grade).reversed())
                        .toList();
        if (evidence.isEmpty()) {
            return Optional.empty();
        }
        boolean isBroken =
                evidence.get(0).grade() == Grade.BROKEN
                        || before.equals(Optional.of(Sickness.LINK_BROKEN));
        Grade tooBad = tooBadFor(isBroken, before.isPresent());
        links.removeIf(link -> !link.isAtLeast(tooBad));
        while (!links.isEmpty()) {
            setAside(worstNode(links), links, blamed);
        }
        return leavesMajority(blamed)
                ? Optional.of(findingOf(isBroken, evidence))
                : Optional.empty();
    }

    /** The other nodes' links need only be clearly better than those of the sick one. */
    private static Grade tooBadFor(boolean isBroken, boolean wasSick) {
        if (isBroken) {
            return wasSick ? Grade.BROKEN : Grade.SILENT;
        }
        return wasSick ? Grade.SLOW : Grade.DOUBTFUL;
    }

    private List<Link> badLinks() {
        var links = new ArrayList<Link>();
        for (LinkReport report : reports.values()) {
            for (LinkReport.Fault fault : report.faults()) {
                if (reports.containsKey(fault.peer())) {
                    links.add(new Link(report.node(), fault.peer(), fault.port(), fault.grade()));
                }
            }
        }
        return links;
    }

    private int worstNode(List<Link> links) {
        return links.stream()
                .flatMap(link -> Stream.of(link.from(), link.to()))
                .distinct()
                .max(
                        Comparator.<Integer>comparingInt(node -> weightOf(node, links))
                                .thenComparing(node -> !has(node, Flag.METADATA_LEADER))
                                .thenComparingInt(node -> node))
                .orElseThrow();
    }

    private int weightOf(int node, List<Link> links) {
        var worstByPeer = new HashMap<Integer, Integer>();
        for (Link link : links) {
            if (link.touches(node)) {
                worstByPeer.merge(link.otherEnd(node), link.weight(), Math::max);
            }
        }
        int grades = worstByPeer.values().stream().mapToInt(Integer::intValue).sum();
        return grades + (canLead(node) ? 0 : DRAINED_WEIGHT);
    }

    private static void setAside(int node, List<Link> links, Set<Integer> blamed) {
        blamed.add(node);
        links.removeIf(link -> link.touches(node));
    }

    private boolean isProven(Link link) {
        Flag excuse = link.grade() == Grade.BROKEN ? Flag.RECONNECTING : Flag.BUSY;
        return link.isAtLeast(Grade.SLOW) && !has(link.from(), excuse) && !has(link.to(), excuse);
    }

    private boolean leavesMajority(Set<Integer> blamed) {
        long left =
                members.stream().filter(node -> !blamed.contains(node) && canLead(node)).count();
        return left > members.size() / 2;
    }

    /** A node that reports needs no lease, since a sick metadata leader may be why it has none. */
    private boolean canLead(int node) {
        LinkReport report = reports.get(node);
        return !draining.contains(node)
                && (report == null
                        ? live.contains(node) && !isUnreachable(node)
                        : !report.isUnfit());
    }

    /** The links of an earlier release are unknown, so the wrong end of a link could be blamed. */
    private boolean isUnreachable(int node) {
        return reports.values().stream()
                .flatMap(report -> report.faults().stream())
                .anyMatch(fault -> fault.peer() == node);
    }

    private boolean has(int node, Flag flag) {
        LinkReport report = reports.get(node);
        return report != null && report.has(flag);
    }

    private static SickNodes.Finding findingOf(boolean isBroken, List<Link> evidence) {
        String detail =
                evidence.stream()
                        .limit(NAMED_LINKS_MAX)
                        .map(Link::text)
                        .collect(Collectors.joining(", "));
        return new SickNodes.Finding(
                isBroken ? Sickness.LINK_BROKEN : Sickness.LINK_SLOW, detail, false);
    }
}
