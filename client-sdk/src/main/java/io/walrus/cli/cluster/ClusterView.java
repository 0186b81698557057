package io.walrus.cli.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What one node's reply to METRICS says about the cluster; what it leaves out is null or empty.
 *
 * @param nodeId who was asked
 * @param role what it is in the metadata's Raft group
 * @param leader the metadata leader it knows; null or 0 for none
 * @param term the Raft term
 * @param lastIndex its last log index
 * @param appliedIndex how far it has applied its log
 * @param voters the members that vote
 * @param nodes all nodes by id
 * @param replicated how far each member has the log, as the leader sees it
 * @param draining nodes that hand over what they lead and are given nothing new
 * @param replicas how the replicas of segments stand
 * @param warnings sentences about the node's disk, if it will soon be full, and about its clock
 * @param stalls one sentence for each seal, copy or rollover of the node that makes no progress
 * @param balance the node's progress in rebalancing
 * @param clusterWarnings sentences about zones and nearly full disks anywhere in the cluster
 */
record ClusterView(
        Integer nodeId,
        String role,
        Integer leader,
        Long term,
        Long lastIndex,
        Long appliedIndex,
        List<Integer> voters,
        Map<Integer, Node> nodes,
        Map<Integer, Long> replicated,
        Set<Integer> draining,
        ReplicaView replicas,
        List<String> warnings,
        List<String> stalls,
        ClusterBalance balance,
        List<String> clusterWarnings,
        boolean isDiskFull) {

    /** Where a node listens, and its zone and usage if they are known. */
    record Node(
            String raftAddress,
            String clientAddress,
            String kafkaAddress,
            String zone,
            Long partitionsLed,
            Long storedBytes,
            Long logicalBytes,
            Long freeBytes,
            Boolean raftTls) {

        /** The client address, with a host that can be reached where it names any interface. */
        String reachableAddress() {
            if (clientAddress == null || raftAddress == null) {
                return clientAddress;
            }
            int port = clientAddress.lastIndexOf(':');
            String host = port < 0 ? clientAddress : clientAddress.substring(0, port);
            boolean isAny = host.equals("0.0.0.0") || host.equals("::") || host.equals("[::]");
            int raftPort = raftAddress.lastIndexOf(':');
            return isAny && raftPort > 0
                    ? raftAddress.substring(0, raftPort) + clientAddress.substring(port)
                    : clientAddress;
        }
    }

    static ClusterView of(JsonObject metrics) {
        JsonObject membership = object(object(metrics, "membership_config"), "membership");
        Map<Integer, Node> nodes = new TreeMap<>();
        JsonObject listed = object(membership, "nodes");
        for (String id : listed.fieldNames()) {
            JsonObject node = object(listed, id);
            JsonObject usage = object(object(metrics, "node_usage"), id);
            nodes.put(
                    Integer.valueOf(id),
                    new Node(
                            node.getString("addr"),
                            node.getString("client_addr"),
                            node.getString("kafka_addr"),
                            node.getString("zone"),
                            usage.getLong("partitions_led"),
                            usage.getLong("stored_bytes"),
                            usage.getLong("logical_bytes"),
                            usage.getLong("free_bytes"),
                            node.getBoolean("raft_tls")));
        }
        Map<Integer, Long> replicated = new TreeMap<>();
        JsonObject replication = object(metrics, "replication");
        for (String id : replication.fieldNames()) {
            replicated.put(Integer.valueOf(id), object(replication, id).getLong("index"));
        }
        return new ClusterView(
                metrics.getInteger("id"),
                metrics.getString("state"),
                metrics.getInteger("current_leader"),
                metrics.getLong("current_term"),
                metrics.getLong("last_log_index"),
                object(metrics, "last_applied").getLong("index"),
                voters(membership),
                nodes,
                replicated,
                draining(metrics),
                ReplicaView.of(metrics),
                Stream.of("disk_forecast", "clock_warning")
                        .map(metrics::getString)
                        .filter(Objects::nonNull)
                        .toList(),
                stalls(object(metrics, "stalled")),
                ClusterBalance.of(metrics),
                metrics.getJsonArray("cluster_warnings", new JsonArray()).stream()
                        .map(String::valueOf)
                        .toList(),
                metrics.getBoolean("disk_full", false));
    }

    private static List<String> stalls(JsonObject stalled) {
        List<String> stalls = new ArrayList<>();
        JsonArray longest = stalled.getJsonArray("longest", new JsonArray());
        for (int i = 0; i < longest.size(); i++) {
            JsonObject stall = longest.getJsonObject(i);
            stalls.add(
                    "the %s of segment %d of %s has made no progress for %d s (%s)"
                            .formatted(
                                    stall.getString("operation"),
                                    stall.getInteger("segment"),
                                    stall.getString("topic"),
                                    stall.getLong("millis") / 1_000,
                                    stall.getString("cause")));
        }
        int more = stalled.getInteger("count", 0) - longest.size();
        if (more > 0) {
            stalls.add(
                    "%d more %s stalled"
                            .formatted(more, more == 1 ? "segment is" : "segments are"));
        }
        return stalls;
    }

    /** The addresses of the nodes that have a Kafka listener. */
    List<String> kafkaAddresses() {
        return nodes.values().stream().map(Node::kafkaAddress).filter(Objects::nonNull).toList();
    }

    boolean hasLeader() {
        return leader != null && leader > 0;
    }

    private static Set<Integer> draining(JsonObject metrics) {
        Set<Integer> draining = new TreeSet<>();
        for (Object node : metrics.getJsonArray("draining", new JsonArray())) {
            draining.add(((Number) node).intValue());
        }
        return draining;
    }

    /** A node's role, and whether it is being emptied. */
    String roleOf(int node, String role) {
        return draining.contains(node) ? role + ", draining" : role;
    }

    private static List<Integer> voters(JsonObject membership) {
        List<Integer> voters = new ArrayList<>();
        JsonArray configs = membership.getJsonArray("configs", new JsonArray());
        if (!configs.isEmpty()) {
            for (Object voter : configs.getJsonArray(0)) {
                voters.add(((Number) voter).intValue());
            }
        }
        return voters;
    }

    private static JsonObject object(JsonObject from, String key) {
        JsonObject found = from.getJsonObject(key);
        return found == null ? new JsonObject() : found;
    }
}
