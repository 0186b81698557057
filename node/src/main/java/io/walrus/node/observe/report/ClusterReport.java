package io.walrus.node.observe.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.observe.status.NodeStatus;

/** The members and how the metadata group stands, as JSON. */
public final class ClusterReport {

    private ClusterReport() {}

    public static ObjectNode of(NodeStatus status) {
        ClusterMetadata view = status.view();
        RaftStatus raft = status.raft();
        ObjectNode cluster = JsonNodeFactory.instance.objectNode();
        cluster.put("id", view.clusterId());
        cluster.put("version", view.version());
        cluster.set("raft", raft(raft));
        ArrayNode nodes = cluster.putArray("nodes");
        view.nodes().values().forEach(node -> nodes.add(node(node, status, raft)));
        return cluster;
    }

    /** Returns only which members are up, without the counts that all topics contribute to. */
    public static ObjectNode members(NodeStatus status) {
        ObjectNode cluster = JsonNodeFactory.instance.objectNode();
        cluster.putObject("raft").put("leader", status.raft().leader());
        ArrayNode nodes = cluster.putArray("nodes");
        ClusterMetadata view = status.view();
        for (int id : view.nodes().keySet()) {
            nodes.addObject()
                    .put("id", id)
                    .put("live", status.liveNodes().contains(id))
                    .put("draining", view.isDraining(id));
        }
        return cluster;
    }

    private static ObjectNode raft(RaftStatus status) {
        ObjectNode raft = JsonNodeFactory.instance.objectNode();
        raft.put("role", status.role());
        raft.put("term", status.term());
        raft.put("leader", status.leader());
        raft.put("lastIndex", status.lastLogIndex());
        raft.put("appliedIndex", status.lastAppliedIndex());
        return raft;
    }

    private static ObjectNode node(NodeMetadata node, NodeStatus status, RaftStatus raft) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("id", node.id());
        row.put("clientAddress", node.clientHost() + ":" + node.clientPort());
        row.put("raftAddress", node.raftAddress());
        row.put("live", status.liveNodes().contains(node.id()));
        row.put("draining", status.view().isDraining(node.id()));
        row.put("voter", raft.voters().contains(node.id()));
        NodeTraits traits = status.view().traitsOf(node.id());
        row.put("zone", traits.zone());
        row.put("nearlyFull", traits.isNearlyFull());
        row.put("boot", node.boot());
        row.put("segmentsLed", status.topicCounts().ledBy(node.id()));
        Long index = raft.replicatedIndex().get(node.id());
        if (index != null) {
            row.put("replicatedIndex", index);
        }
        return row;
    }
}
