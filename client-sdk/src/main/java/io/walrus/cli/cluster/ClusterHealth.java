package io.walrus.cli.cluster;

import io.vertx.core.Future;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cluster's verdict, with what each node says about itself.
 *
 * @param nodes what each node of the cluster said of itself
 * @param draining nodes that are being emptied, which is no problem
 * @param replicas how the replicas stand; null if the asked node says nothing
 * @param clusterWarnings the asked node's warnings about the whole cluster
 */
record ClusterHealth(
        HealthVerdict verdict,
        List<NodeAnswer> nodes,
        Set<Integer> draining,
        ReplicaView replicas,
        List<String> clusterWarnings) {

    /** One node: what it said, or null if it did not answer. */
    record NodeAnswer(int id, String address, ClusterView view) {}

    /** Asks all nodes at once, by the addresses that the connected one knows. */
    static ClusterHealth ask(ServerConnection connection) {
        ClusterView cluster =
                ClusterView.of(ServerConnection.json(ClusterCommand.metrics(connection)));
        List<NodeAnswer> nodes = askNodes(connection, cluster);
        ReplicaView replicas = replicas(cluster, nodes);
        HealthVerdict verdict =
                askVerdict(connection, cluster, nodes)
                        .orElseGet(
                                () ->
                                        EarlierReleaseHealth.of(
                                                connection, cluster, nodes, replicas));
        return new ClusterHealth(
                verdict.plus(unreachable(nodes, verdict)),
                nodes,
                cluster.draining(),
                replicas == null ? null : replicas.asOf(verdict),
                cluster.clusterWarnings());
    }

    /** During an upgrade, another node may be able to make the check. */
    private static Optional<HealthVerdict> askVerdict(
            ServerConnection connection, ClusterView cluster, List<NodeAnswer> nodes) {
        Reply reply = connection.ask(new Command.Health());
        if (reply instanceof Reply.Err err && err.code() != ErrorCode.NO_COMMAND) {
            throw ServerConnection.refused(err);
        }
        Optional<HealthVerdict> verdict = HealthVerdict.in(reply);
        for (NodeAnswer node : nodes) {
            if (verdict.isEmpty()
                    && node.view() != null
                    && !Objects.equals(node.id(), cluster.nodeId())) {
                WalrusClient other =
                        connection.clientOf(cluster.nodes().get(node.id()).reachableAddress());
                verdict =
                        ServerConnection.await(
                                other.send(new Command.Health())
                                        .map(HealthVerdict::in)
                                        .otherwise(Optional.empty())
                                        .onComplete(done -> other.close()));
            }
        }
        return verdict;
    }

    /** No node can know that this client is unable to reach one that the others can reach. */
    private static List<HealthVerdict.Reason> unreachable(
            List<NodeAnswer> nodes, HealthVerdict verdict) {
        List<HealthVerdict.Reason> reasons = new ArrayList<>();
        for (NodeAnswer node : nodes) {
            Integer answeredBy = node.view() == null ? null : node.view().nodeId();
            boolean isReached =
                    node.view() != null && (answeredBy == null || answeredBy == node.id());
            if (!isReached
                    && verdict.withCode(HealthCode.NODE_DOWN)
                            .noneMatch(down -> down.node() == node.id())) {
                String message =
                        "Node %d at %s is not responding to this client%s. Check the node, and the network between the two."
                                .formatted(
                                        node.id(),
                                        node.address(),
                                        answeredBy == null
                                                ? ""
                                                : " (node " + answeredBy + " answers there)");
                reasons.add(HealthVerdict.Reason.of(HealthCode.NODE_DOWN, node.id(), 1, message));
            }
        }
        return reasons;
    }

    /** Whether the exit code is 0. A degraded cluster passes if all of its nodes work. */
    boolean passes() {
        return verdict.problems().isEmpty();
    }

    long answering() {
        return nodes.stream().filter(node -> node.view() != null).count();
    }

    String sentence() {
        int topics = verdict.topics();
        int partitions = verdict.partitions();
        String scope =
                "%d of %s, %s%s%s"
                        .formatted(
                                answering(),
                                counted(nodes.size(), "node")
                                        + (answering() == 1 ? " answers" : " answer"),
                                counted(topics, "topic")
                                        + (partitions == topics
                                                ? ""
                                                : ", " + counted(partitions, "partition")),
                                drained(),
                                replicated()
                                        + (balance().hasWork() ? "; " + balance().sentence() : "")
                                        + warnings().stream()
                                                .map(warning -> "; " + warning)
                                                .collect(Collectors.joining()));
        if (!passes()) {
            return "NOT healthy (" + verdict.word() + "): " + scope + ".";
        }
        return (verdict.reasons().isEmpty() ? "Healthy: " : "Degraded: ") + scope + ".";
    }

    private String drained() {
        if (draining.isEmpty()) {
            return "";
        }
        String ids = draining.stream().map(String::valueOf).collect(Collectors.joining(", "));
        return draining.size() == 1
                ? "; node " + ids + " is draining"
                : "; nodes " + ids + " are draining";
    }

    private String replicated() {
        return replicas == null ? "" : "; " + replicas.sentence();
    }

    /** The progress of rebalancing, summed over the nodes that answered. */
    ClusterBalance balance() {
        return nodes.stream()
                .filter(node -> node.view() != null)
                .map(node -> node.view().balance())
                .reduce(ClusterBalance.IDLE, ClusterBalance::plus);
    }

    /**
     * Shared zones, disks that are filling up and clocks that disagree. None of them prevents the
     * cluster from working.
     */
    List<String> warnings() {
        Stream<String> ofNodes =
                nodes.stream()
                        .filter(node -> node.view() != null)
                        .flatMap(
                                node ->
                                        node.view().warnings().stream()
                                                .map(
                                                        warning ->
                                                                "node " + node.id() + ": "
                                                                        + warning));
        return Stream.concat(clusterWarnings.stream(), ofNodes).toList();
    }

    /** Only a leader knows that its followers lag, and only a node knows what it copies. */
    private static ReplicaView replicas(ClusterView asked, List<NodeAnswer> nodes) {
        if (asked.replicas() == null) {
            return null;
        }
        return nodes.stream()
                .filter(node -> !Objects.equals(node.id(), asked.nodeId()))
                .filter(node -> node.view() != null && node.view().replicas() != null)
                .map(node -> node.view().replicas())
                .reduce(asked.replicas(), ReplicaView::plus);
    }

    private static String counted(int count, String what) {
        return count + " " + what + (count == 1 ? "" : "s");
    }

    private static List<NodeAnswer> askNodes(ServerConnection connection, ClusterView cluster) {
        Map<Integer, Future<ClusterView>> asked = new LinkedHashMap<>();
        cluster.nodes()
                .forEach((id, node) -> asked.put(id, ask(connection, node.reachableAddress())));
        List<NodeAnswer> answers = new ArrayList<>();
        asked.forEach(
                (id, view) ->
                        answers.add(
                                new NodeAnswer(
                                        id,
                                        cluster.nodes().get(id).clientAddress(),
                                        ServerConnection.await(view))));
        return answers;
    }

    /** What the node there says; null if it does not, or cannot be addressed. */
    private static Future<ClusterView> ask(ServerConnection connection, String address) {
        WalrusClient client;
        try {
            client = connection.clientOf(address == null ? "" : address);
        } catch (IllegalArgumentException noAddress) {
            return Future.succeededFuture();
        }
        return client.metrics()
                .map(ClusterView::of)
                .otherwise((ClusterView) null)
                .onComplete(done -> client.close());
    }
}
