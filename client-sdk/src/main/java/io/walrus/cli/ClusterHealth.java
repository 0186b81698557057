package io.walrus.cli;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Whether all is well: every node of the cluster answers, all name the same metadata leader, every
 * topic is led by a node that answers, no sealed segment is missing, and no seal, copy or rollover
 * is stalled.
 *
 * @param nodes what each node of the cluster said of itself
 * @param topics how many topics were looked at
 * @param partitions how many partitions those topics have; internal topics are checked, but not
 *     counted
 * @param draining nodes that are being emptied, which is no problem
 * @param replicas how the replicas stand, which is no problem either; null if the asked node says
 *     nothing
 * @param clusterWarnings the asked node's warnings about the whole cluster
 * @param problems what is not well, one sentence each; empty if all is
 */
record ClusterHealth(
        List<NodeAnswer> nodes,
        int topics,
        int partitions,
        Set<Integer> draining,
        ReplicaView replicas,
        List<String> clusterWarnings,
        List<String> problems) {

    /** One node: what it said, or null if it did not answer. */
    record NodeAnswer(int id, String address, ClusterView view) {}

    /** Asks all nodes at once, by the addresses that the connected one knows. */
    static ClusterHealth ask(ServerConnection connection) {
        ClusterView cluster = ClusterView.of(StateTable.parse(ClusterCommand.metrics(connection)));
        List<NodeAnswer> nodes = askNodes(connection, cluster);
        Map<String, Map<String, JsonObject>> topics =
                TopicStates.byTopic(connection, TopicStates.names(connection));
        Map<String, JsonObject> partitions = TopicStates.flatten(topics);
        int visible = partitions.size();
        partitions.putAll(TopicStates.hidden(connection));
        List<String> problems = new ArrayList<>();
        addNodeProblems(problems, nodes);
        addLeaderProblems(problems, cluster, nodes);
        addTopicProblems(problems, partitions, nodes);
        return new ClusterHealth(
                nodes,
                topics.size(),
                visible,
                cluster.draining(),
                replicas(cluster, nodes),
                cluster.clusterWarnings(),
                problems);
    }

    boolean isWell() {
        return problems.isEmpty();
    }

    long answering() {
        return nodes.stream().filter(node -> node.view() != null).count();
    }

    String sentence() {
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
        return isWell()
                ? "Healthy: " + scope + "."
                : "NOT healthy: " + String.join("; ", problems) + ". (" + scope + ")";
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

    private static void addNodeProblems(List<String> problems, List<NodeAnswer> nodes) {
        for (NodeAnswer node : nodes) {
            if (node.view() == null) {
                problems.add("node " + node.id() + " at " + node.address() + " is not responding");
            } else if (node.view().nodeId() != null && node.view().nodeId() != node.id()) {
                problems.add(
                        "node "
                                + node.view().nodeId()
                                + " responds at the address of node "
                                + node.id());
            } else {
                node.view()
                        .stalls()
                        .forEach(stall -> problems.add("on node " + node.id() + ", " + stall));
            }
        }
    }

    private static void addLeaderProblems(
            List<String> problems, ClusterView cluster, List<NodeAnswer> nodes) {
        if (!cluster.hasLeader()) {
            problems.add("node " + cluster.nodeId() + " does not know of a metadata leader");
        }
        Set<Integer> leaders =
                nodes.stream()
                        .filter(node -> node.view() != null && node.view().hasLeader())
                        .map(node -> node.view().leader())
                        .collect(Collectors.toSet());
        if (leaders.size() > 1) {
            problems.add("the nodes disagree about the metadata leader: " + leaders);
        }
    }

    private static void addTopicProblems(
            List<String> problems, Map<String, JsonObject> topics, List<NodeAnswer> nodes) {
        Set<Integer> silent =
                nodes.stream()
                        .filter(node -> node.view() == null)
                        .map(NodeAnswer::id)
                        .collect(Collectors.toSet());
        topics.forEach(
                (topic, state) -> {
                    Integer leader = state.getInteger("leader_node");
                    if (leader == null || silent.contains(leader)) {
                        problems.add("topic " + topic + " has no reachable leader");
                    }
                    JsonArray missing = state.getJsonArray("missing_segments");
                    if (missing != null && !missing.isEmpty()) {
                        problems.add("topic " + topic + " is missing segments " + missing.encode());
                    }
                });
    }
}
