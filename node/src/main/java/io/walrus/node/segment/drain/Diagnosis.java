package io.walrus.node.segment.drain;

import io.walrus.node.segment.drain.Delays.Grade;
import io.walrus.node.segment.drain.Report.Flag;
import io.walrus.node.segment.drain.Report.Kind;
import io.walrus.node.storage.engine.SyncTimes;
import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Sickness;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a node is to blame for delays. This is a pure function of the reports, so all
 * nodes reach the same result.
 *
 * <p>The node with the worst delays is set aside, and that is repeated until the rest answer each
 * other promptly. Such a node is sick only if its load does not explain its delays, and the rest
 * are a majority that can lead. If a single link is bad, the metadata leader is spared, because the
 * other end may already have lost its lease.
 */
final class Diagnosis {

    /** A disk is slow at this multiple of its peers' sync times, and remains so at half of it. */
    static final int SLOW_FACTOR = 4;

    /** Between a doubtful link and a slow one, so that noise does not shift the blame. */
    private static final int DRAINED_WEIGHT = 3;

    private static final int NAMED_LINKS_MAX = 4;

    /** Late requests from one node to another. */
    private record Delay(int from, int to, Kind kind, Grade grade) {

        boolean touches(int node) {
            return from == node || to == node;
        }

        int otherEnd(int node) {
            return from == node ? to : from;
        }

        boolean isProbe() {
            return kind != Kind.APPENDS;
        }

        /** If only one follower is late, it is a likelier cause than its leader. */
        int weightFor(int node) {
            int weight = grade == Grade.BROKEN ? 6 : grade == Grade.DOUBTFUL ? 2 : 4;
            return !isProbe() && node == from ? weight - 1 : weight;
        }

        String text() {
            return isProbe()
                    ? "from node %s to the %s port of node %s"
                            .formatted(from, kind == Kind.RAFT ? "Raft" : "client", to)
                    : "appends from node %s to node %s".formatted(from, to);
        }
    }

    private final Report self;
    private final Map<Integer, Report> reports;
    private final Set<Integer> members;
    private final Set<Integer> live;
    private final Set<Integer> draining;
    private final List<Delay> links = new ArrayList<>();

    /**
     * @param reports the current ones. A node without one is down or older than 0.6.0, and its
     *     links are not judged
     */
    Diagnosis(
            Report self,
            Map<Integer, Report> reports,
            Set<Integer> members,
            Set<Integer> live,
            Set<Integer> draining) {
        this.self = self;
        this.reports = reports;
        this.members = members;
        this.live = live;
        this.draining = draining;
        for (Report report : reports.values()) {
            Stream.concat(report.faults().stream(), report.measured().faults().stream())
                    .filter(one -> one.peer() != report.node() && reports.containsKey(one.peer()))
                    .map(one -> new Delay(report.node(), one.peer(), one.kind(), one.grade()))
                    .forEach(links::add);
        }
    }

    /**
     * @param before the node's current verdict, which takes less evidence to keep than to reach
     */
    Optional<Finding> finding(Optional<Finding> before) {
        List<Delay> own = linksBlamedOnSelf();
        List<Delay> proven = own.stream().filter(this::isProven).toList();
        boolean wasSick = before.isPresent();
        Optional<Finding> found = Optional.empty();
        if (proven.stream().anyMatch(link -> link.grade() == Grade.BROKEN)) {
            found = findingOf(Sickness.LINK_BROKEN, proven);
        } else if (!own.isEmpty() && is(before, Sickness.LINK_BROKEN)) {
            found = before;
        } else if (isDiskSlow(is(before, Sickness.DISK_SLOW)) && !self.isPausing()) {
            String detail = "a sync takes %s ms".formatted(syncMillisOf(self));
            found = Optional.of(new Finding(Sickness.DISK_SLOW, detail, false));
        } else if (!proven.isEmpty()) {
            boolean isNetwork = !self.isPausing() && proven.stream().anyMatch(Delay::isProbe);
            found = findingOf(isNetwork ? Sickness.LINK_SLOW : Sickness.PROCESS_SLOW, proven);
        } else if (!own.isEmpty() && !self.has(Flag.CANNOT_WRITE)) {
            found = before;
        }
        return found.filter(one -> isClearlyWorst(one.sickness(), wasSick)).map(this::withCause);
    }

    /** A process that hardly runs answers no probe in time, although its links are intact. */
    private Finding withCause(Finding found) {
        return found.sickness() == Sickness.LINK_BROKEN && self.isPausing()
                ? new Finding(Sickness.PROCESS_SLOW, found.detail(), false)
                : found;
    }

    /** Whether a majority serves promptly without this node. */
    boolean isReplaceable() {
        return leavesMajority(link -> link.grade().isAtLeast(Grade.SLOW), peer -> false);
    }

    /** Whether this node has delays that do not involve the given nodes. */
    boolean hasDelaysBeyond(Set<Integer> nodes) {
        int node = self.node();
        return self.gradeOf(Kind.SYNCS) != Grade.GOOD
                || links.stream()
                        .anyMatch(one -> one.touches(node) && !nodes.contains(one.otherEnd(node)));
    }

    private List<Delay> linksBlamedOnSelf() {
        var left = new ArrayList<>(links);
        while (!left.isEmpty()) {
            int worst = worstNode(left);
            if (worst == self.node()) {
                return left.stream().filter(link -> link.touches(worst)).toList();
            }
            left.removeIf(link -> link.touches(worst));
        }
        return List.of();
    }

    private int worstNode(List<Delay> among) {
        return among.stream()
                .flatMap(link -> Stream.of(link.from(), link.to()))
                .distinct()
                .max(
                        Comparator.<Integer>comparingInt(node -> weightOf(node, among))
                                .thenComparing(node -> !reportOf(node).has(Flag.METADATA_LEADER))
                                .thenComparingInt(node -> node))
                .orElseThrow();
    }

    private int weightOf(int node, List<Delay> among) {
        var worstByPeer = new HashMap<Integer, Integer>();
        for (Delay link : among) {
            if (link.touches(node)) {
                worstByPeer.merge(link.otherEnd(node), link.weightFor(node), Math::max);
            }
        }
        int grades = worstByPeer.values().stream().mapToInt(Integer::intValue).sum();
        return grades + (canLead(node) ? 0 : DRAINED_WEIGHT);
    }

    private boolean isProven(Delay link) {
        if (link.grade() == Grade.BROKEN) {
            return !eitherEndHas(link, Flag.RECONNECTING);
        }
        if ((link.grade() != Grade.SLOW && !pausesAlone()) || isExplainedByLoad(link)) {
            return false;
        }
        if (link.isProbe()) {
            return true;
        }
        // If a leader is the cause of late appends, its pauses or its probes show that.
        return (self.isPausing()
                        || (link.to() == self.node()
                                && !keepsUpWith(link.from())
                                && !mayLackMetadata()))
                && !eitherEndHas(link, Flag.RECONNECTING)
                && !eitherEndHas(link, Flag.CANNOT_WRITE);
    }

    /**
     * Peers that have taken over this node's work are busy, but still answer each other promptly.
     */
    private boolean isExplainedByLoad(Delay link) {
        int peer = link.otherEnd(self.node());
        return hasExcusingLoad(self)
                || (hasExcusingLoad(reportOf(peer))
                        && links.stream()
                                .noneMatch(
                                        one ->
                                                one.grade().isAtLeast(Grade.SLOW)
                                                        && one.touches(self.node())
                                                        && !one.touches(peer)));
    }

    /**
     * If most nodes have lost their leases, the metadata leader has inherited their work. Its load
     * is then an effect of its delays.
     */
    private boolean hasExcusingLoad(Report node) {
        return node.has(Flag.BUSY)
                && (!node.has(Flag.METADATA_LEADER) || live.size() > members.size() / 2);
    }

    /** Such pauses have already lasted, so the delays that they cause need not. */
    private boolean pausesAlone() {
        return self.isPausing()
                && reports.values().stream()
                        .allMatch(
                                one ->
                                        one.node() == self.node()
                                                || one.gradeOf(Kind.PAUSES) == Grade.GOOD);
    }

    /**
     * Whether a bad Raft link may keep this node from hearing of new segments. It cannot confirm
     * their entries until it has.
     */
    private boolean mayLackMetadata() {
        return self.faults().stream()
                .filter(fault -> fault.kind() == Kind.RAFT && reports.containsKey(fault.peer()))
                .anyMatch(fault -> fault.grade().isAtLeast(Grade.SILENT));
    }

    /** At a cluster's limit, some node falls behind first, although it is hardly slower. */
    private boolean keepsUpWith(int leader) {
        long rate = self.measured().diskRate();
        return rate >= Load.BYTE_RATE_MIN && 2 * rate >= reportOf(leader).measured().diskRate();
    }

    /** Without a faster measurement, all disks may be equally slow. */
    private boolean isDiskSlow(boolean wasSlow) {
        if (self.has(Flag.CANNOT_WRITE) || wasSlow) {
            return !self.has(Flag.CANNOT_WRITE) && self.gradeOf(Kind.SYNCS) != Grade.GOOD;
        }
        return self.gradeOf(Kind.SYNCS) == Grade.SLOW
                && syncMillisOf(self) >= SyncTimes.SLOW_MILLIS
                && reports.values().stream()
                        .flatMap(report -> report.measured().syncMillis().stream())
                        .anyMatch(millis -> millis * SLOW_FACTOR <= syncMillisOf(self));
    }

    /**
     * The other nodes need only be clearly better than the sick one. One that has just died still
     * has a current report, and only its silence shows that it cannot take over.
     */
    private boolean isClearlyWorst(Sickness sickness, boolean wasSick) {
        Grade unusable = wasSick ? Grade.SLOW : Grade.SILENT;
        Grade tooBad = wasSick || pausesAlone() ? unusable : Grade.DOUBTFUL;
        int factor = wasSick ? SLOW_FACTOR / 2 : SLOW_FACTOR;
        return switch (sickness) {
            case LINK_BROKEN ->
                    leavesMajority(
                            link ->
                                    link.isProbe()
                                            && link.grade()
                                                    .isAtLeast(
                                                            wasSick ? Grade.BROKEN : Grade.SILENT),
                            peer -> false);
            case DISK_SLOW ->
                    leavesMajority(
                            link -> link.grade().isAtLeast(unusable),
                            peer -> syncMillisOf(peer) * factor > syncMillisOf(self));
            case LINK_SLOW, PROCESS_SLOW ->
                    leavesMajority(
                            link -> link.grade().isAtLeast(tooBad),
                            peer ->
                                    peer.isPausing()
                                            || peer.has(Flag.SLOW_SYNCS)
                                            || (!wasSick && isAtItsLimit(peer)));
        };
    }

    private boolean leavesMajority(Predicate<Delay> isBad, Predicate<Report> isNoBetter) {
        var blamed = new HashSet<>(Set.of(self.node()));
        reports.values().stream().filter(isNoBetter).forEach(one -> blamed.add(one.node()));
        var left = new ArrayList<>(links);
        left.removeIf(isBad.negate().or(link -> blamed.stream().anyMatch(link::touches)));
        while (!left.isEmpty()) {
            int worst = worstNode(left);
            blamed.add(worst);
            left.removeIf(link -> link.touches(worst));
        }
        long fit = members.stream().filter(node -> !blamed.contains(node) && canLead(node)).count();
        return fit > members.size() / 2;
    }

    /**
     * A node that reports needs no lease, since a sick metadata leader may be why it has none. If
     * one that does not report is unreachable, the wrong end of a link could be blamed.
     */
    private boolean canLead(int node) {
        if (reports.containsKey(node) || draining.contains(node)) {
            return !draining.contains(node) && !reportOf(node).isUnfit();
        }
        return live.contains(node)
                && reports.values().stream()
                        .flatMap(report -> report.faults().stream())
                        .noneMatch(fault -> fault.peer() == node);
    }

    private boolean eitherEndHas(Delay link, Flag flag) {
        return reportOf(link.from()).has(flag) || reportOf(link.to()).has(flag);
    }

    private Report reportOf(int node) {
        return Objects.requireNonNull(reports.get(node));
    }

    /** If the work moves from node to node, each one's links recover for a moment. */
    private static boolean isAtItsLimit(Report report) {
        return report.has(Flag.BUSY) && report.gradeOf(Kind.PAUSES) != Grade.GOOD;
    }

    /** An idle disk counts as fast, since a large cluster may have only a few busy ones. */
    private static long syncMillisOf(Report report) {
        return report.measured().syncMillis().orElse(0L);
    }

    private static boolean is(Optional<Finding> found, Sickness sickness) {
        return found.filter(one -> one.sickness() == sickness).isPresent();
    }

    private static Optional<Finding> findingOf(Sickness sickness, List<Delay> evidence) {
        String detail =
                evidence.stream()
                        .sorted(Comparator.comparing(Delay::grade).reversed())
                        .limit(NAMED_LINKS_MAX)
                        .map(Delay::text)
                        .collect(Collectors.joining(", "));
        return Optional.of(new Finding(sickness, detail, false));
    }
}
