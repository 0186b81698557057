package io.walrus.cli.cluster;

import io.vertx.core.json.JsonArray;
import io.walrus.cli.cluster.ClusterHealth.NodeAnswer;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicStates;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.HealthCode;
import io.walrus.report.HealthReport;
import io.walrus.report.HealthReport.Reason;
import io.walrus.report.MetricsReport;
import io.walrus.report.TopicState;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes a verdict from METRICS and STATE, for a cluster in which no node knows HEALTH. It uses the
 * same codes as a node, but cannot see a failed log, damage or the state of groups.
 */
final class EarlierReleaseHealth {

    private final List<Reason> reasons = new ArrayList<>();

    private EarlierReleaseHealth() {}

    /** The nodes that do not answer, and with them the overall verdict, are left to the caller. */
    static HealthReport of(
            ServerConnection connection,
            MetricsReport cluster,
            List<NodeAnswer> nodes,
            @Nullable ReplicaView replicas) {
        Map<String, Map<String, TopicState>> topics =
                TopicStates.byTopic(connection, TopicStates.names(connection));
        Map<String, TopicState> partitions = TopicStates.flatten(topics);
        int visible = partitions.size();
        partitions.putAll(TopicStates.hidden(connection));
        List<NodeAnswer> answering = nodes.stream().filter(node -> node.view() != null).toList();
        Set<Integer> unwritable =
                nodes.stream()
                        .filter(
                                node ->
                                        node.view() == null
                                                || node.view().host().diskFull().orElse(false))
                        .map(NodeAnswer::id)
                        .collect(Collectors.toSet());

        var health = new EarlierReleaseHealth();
        health.checkLeader(cluster, answering);
        partitions.forEach((name, state) -> health.checkPartition(name, state, unwritable));
        answering.forEach(health::checkNode);
        if (replicas != null && replicas.tooFew() > 0) {
            health.reasons.add(
                    Reason.of(
                            HealthCode.TOO_FEW_REPLICAS,
                            0,
                            replicas.tooFew(),
                            "Some segments have too few replicas. Stop no other node until they are copied."));
        }
        if (cluster.clusterWarnings().stream().anyMatch(ErrorToken::isReleasedRestoreWarning)) {
            health.add(
                    HealthCode.RESTORE_UNFINISHED,
                    0,
                    "A restore from a backup is unfinished. Wait for 'walrus restore', or run it again.");
        }
        return new HealthReport(
                "",
                health.reasons,
                0,
                answering.stream().map(NodeAnswer::id).toList(),
                List.of(),
                Optional.empty(),
                topics.size(),
                visible);
    }

    private void checkLeader(MetricsReport cluster, List<NodeAnswer> answering) {
        Set<Integer> leaders =
                answering.stream()
                        .map(NodeAnswer::view)
                        .filter(MetricsReport::hasLeader)
                        .map(MetricsReport::currentLeader)
                        .collect(Collectors.toSet());
        if (!cluster.hasLeader() || leaders.size() > 1) {
            String problem =
                    cluster.hasLeader()
                            ? "The nodes disagree about the metadata leader: " + leaders
                            : "Node " + cluster.id() + " does not know of a metadata leader";
            add(
                    HealthCode.NO_METADATA_LEADER,
                    0,
                    problem + ". Start the missing nodes, or check the network.");
        }
    }

    private void checkPartition(String name, TopicState state, Set<Integer> unwritable) {
        int leader = state.leaderNode();
        if (leader == 0 || unwritable.contains(leader)) {
            add(
                    HealthCode.NO_TOPIC_LEADER,
                    0,
                    "Topic %s has no reachable leader that can write. Bring back the nodes that are listed."
                            .formatted(name));
        }
        var missing = new JsonArray(state.missingSegments());
        if (!missing.isEmpty()) {
            add(
                    HealthCode.SEGMENTS_MISSING,
                    0,
                    "Topic %s is missing segments %s. Bring back the nodes that held them."
                            .formatted(name, JsonText.encode(missing)));
        }
    }

    private void checkNode(NodeAnswer node) {
        MetricsReport.Stalled stalled = node.view().stalled();
        for (MetricsReport.Stall stall : stalled.longest()) {
            boolean isSeal = List.of("seal", "rollover").contains(stall.operation());
            addStall(
                    isSeal ? HealthCode.SEAL_STALLED : HealthCode.COPY_STALLED,
                    node.id(),
                    "the %s of segment %d of %s has made no progress for %d s (%s)"
                            .formatted(
                                    stall.operation(),
                                    stall.segment(),
                                    stall.topic(),
                                    stall.millis() / 1_000,
                                    stall.cause()));
        }
        int more = stalled.count() - stalled.longest().size();
        if (more > 0) {
            String subject = more == 1 ? "1 more segment is" : more + " more segments are";
            addStall(HealthCode.COPY_STALLED, node.id(), subject + " stalled");
        }
        if (node.view().host().diskFull().orElse(false)) {
            add(
                    HealthCode.DISK_FULL,
                    node.id(),
                    "Node %d cannot write, because its disk is full. Free some space."
                            .formatted(node.id()));
        }
    }

    private void addStall(HealthCode code, int node, String stall) {
        add(code, node, "On node %d, %s. The node's log has the cause.".formatted(node, stall));
    }

    private void add(HealthCode code, int node, String message) {
        reasons.add(Reason.of(code, node, 1, message));
    }
}
