package io.walrus.node.observe.health;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.HealthStatus;
import io.walrus.report.HealthReport;
import io.walrus.report.ReportJson;
import io.walrus.text.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Whether the cluster is healthy, and why not. {@link #of} is the only place that decides this; the
 * command line, the console and the metrics show its result.
 *
 * @param node the node that made the check
 * @param reasons the most serious first; empty if the cluster is healthy
 * @param partlyChecked the nodes that run an earlier release, which does not report all faults
 * @param notes what an operator should know about the nodes, although it is not a fault
 */
public record Verdict(
        int node,
        List<HealthReason> reasons,
        List<Integer> partlyChecked,
        UpgradeStatus upgrade,
        List<String> notes) {

    /** These reasons say which data is out of reach, and therefore why requests fail. */
    private static final Set<HealthCode> UNREACHABLE =
            Set.of(
                    HealthCode.NO_OFFSETS,
                    HealthCode.SEGMENTS_UNAVAILABLE,
                    HealthCode.GROUP_NOT_LOADED);

    /** The details of these reasons may name any topic or group, or the object store's location. */
    private static final Set<HealthCode> CONFIDENTIAL =
            Set.of(HealthCode.LIMIT_REACHED, HealthCode.OBJECT_STORE_UNUSABLE);

    private static final Comparator<HealthReason> MOST_SERIOUS_FIRST =
            Comparator.comparing(HealthReason::code).thenComparingInt(HealthReason::node);

    /** The verdict of a node that is starting or stopping. */
    public static Verdict notServing(int node) {
        return new Verdict(
                node,
                List.of(HealthReason.of(HealthCode.NOT_SERVING, node)),
                List.of(),
                UpgradeStatus.UNKNOWN,
                List.of());
    }

    /**
     * Decides from what the nodes have reported; no I/O.
     *
     * @param nodes the condition of every member, starting with the node that asks
     * @param shortSegments the segments with too few live replicas, according to the metadata
     * @param topicFaults finds the partitions that cannot be served by the given nodes
     */
    public static Verdict of(
            List<NodeCondition> nodes,
            ClusterMetadata view,
            long shortSegments,
            Function<TopicFaults.Nodes, List<HealthReason>> topicFaults) {
        NodeCondition own = nodes.get(0);
        List<HealthReason> reasons = new ArrayList<>();
        nodes.forEach(node -> reasons.addAll(node.causes()));
        Set<Integer> up = idsOf(nodes, NodeCondition::isUp);
        // In the first two cases no topic can be written, and this node's view may be outdated.
        if (!own.hasLease() && nodes.size() > 1 && up.size() <= nodes.size() / 2) {
            reasons.add(HealthReason.of(HealthCode.CUT_OFF, own.id()));
        } else if (nodes.stream().noneMatch(node -> node.hasLease() && node.metadataLeader() > 0)) {
            reasons.add(HealthReason.of(HealthCode.NO_METADATA_LEADER, 0));
        } else {
            Set<Integer> writable = idsOf(nodes, NodeCondition::canWrite);
            addLeases(reasons, nodes);
            if (writable.isEmpty()) {
                reasons.add(HealthReason.of(HealthCode.NO_WRITABLE_NODE, 0));
            }
            reasons.addAll(topicFaults.apply(new TopicFaults.Nodes(up, writable)));
            long tooFew =
                    shortSegments + nodes.stream().mapToLong(NodeCondition::laggingSegments).sum();
            if (tooFew > 0) {
                reasons.add(new HealthReason(HealthCode.TOO_FEW_REPLICAS, 0, tooFew, "", ""));
            }
            if (view.restore().isPresent()) {
                reasons.add(HealthReason.of(HealthCode.RESTORE_UNFINISHED, 0));
            }
        }
        if (reasons.stream().anyMatch(reason -> UNREACHABLE.contains(reason.code()))) {
            // It names the node that received the requests, which is not the one at fault.
            reasons.removeIf(reason -> reason.code() == HealthCode.REQUESTS_FAILING);
        }
        reasons.sort(MOST_SERIOUS_FIRST);
        return new Verdict(
                own.id(),
                List.copyOf(reasons),
                List.copyOf(idsOf(nodes, node -> !node.isComplete())),
                UpgradeStatus.of(view, nodes),
                nodes.stream().flatMap(node -> notesOf(node, view)).toList());
    }

    private static Stream<String> notesOf(NodeCondition node, ClusterMetadata view) {
        return Stream.concat(
                node.setAsideSegments() > 0 ? Stream.of(setAsideNote(node, view)) : Stream.empty(),
                node.warnings().stream());
    }

    private static String setAsideNote(NodeCondition node, ClusterMetadata view) {
        String address =
                view.node(node.id())
                        .map(one -> HostPort.text(one.clientHost(), one.clientPort()))
                        .orElse("HOST:PORT");
        int count = node.setAsideSegments();
        return "Node %d has set aside lost entries of %d %s. To export or delete them, start with 'walrus node set-aside list --addr %s'."
                .formatted(node.id(), count, count == 1 ? "segment" : "segments", address);
    }

    private static void addLeases(List<HealthReason> reasons, List<NodeCondition> nodes) {
        SortedSet<Integer> leaders = new TreeSet<>();
        for (NodeCondition node : nodes) {
            if (node.hasLease()) {
                leaders.add(node.metadataLeader());
            } else if (node.isUp() && !node.hasWriteFault()) {
                reasons.add(HealthReason.of(HealthCode.NO_LEASE, node.id()));
            }
        }
        if (leaders.size() > 1) {
            reasons.add(
                    HealthReason.of(
                            HealthCode.NO_METADATA_LEADER, 0, "an election is in progress"));
        }
    }

    private static Set<Integer> idsOf(List<NodeCondition> nodes, Predicate<NodeCondition> test) {
        return nodes.stream()
                .filter(test)
                .map(NodeCondition::id)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Omits the nodes' notes and the details that a team without the overview rights must not see.
     */
    public Verdict confined() {
        List<HealthReason> general =
                reasons.stream()
                        .map(
                                one ->
                                        CONFIDENTIAL.contains(one.code())
                                                ? HealthReason.of(one.code(), one.node())
                                                : one)
                        .toList();
        return new Verdict(node, general, partlyChecked, upgrade, List.of());
    }

    /** Adds reasons that a node knows even while it cannot ask the others. */
    public Verdict with(List<HealthReason> more) {
        List<HealthReason> all =
                Stream.concat(reasons.stream(), more.stream()).sorted(MOST_SERIOUS_FIRST).toList();
        return new Verdict(node, all, partlyChecked, upgrade, notes);
    }

    public HealthStatus status() {
        return reasons.isEmpty() ? HealthStatus.HEALTHY : reasons.get(0).code().status();
    }

    public boolean has(HealthCode code) {
        return reasons.stream().anyMatch(reason -> reason.code() == code);
    }

    /**
     * The reply to HEALTH.
     *
     * @param visible whether the client may know of a topic
     */
    public HealthReport report(Predicate<String> visible, long topics, long partitions) {
        return new HealthReport(
                status().label(),
                reasons.stream().map(reason -> reason.report(visible)).toList(),
                node,
                partlyChecked,
                Stream.concat(notes.stream(), upgrade.notes(visible).stream()).toList(),
                upgrade.current() == 0 ? Optional.empty() : Optional.of(upgrade.report()),
                topics,
                partitions);
    }

    /** The form that the HTTP port returns, which does not count topics. */
    public JsonObject toJson(Predicate<String> visible) {
        JsonObject json = ReportJson.write(report(visible, 0, 0));
        json.remove("topics");
        json.remove("partitions");
        return json;
    }
}
