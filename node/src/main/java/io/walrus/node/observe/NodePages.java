package io.walrus.node.observe;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.NodeMetadata;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What only each member knows about itself: its disk, and its progress in rebalancing. */
final class NodePages {

    private NodePages() {}

    /** Asks the live members for their METRICS. The other members have no row. */
    static CompletionStage<ObjectNode> nodes(NodeStatus status, ClusterQuery query) {
        List<NodeMetadata> live =
                status.view().nodes().values().stream()
                        .filter(
                                node ->
                                        status.liveNodes().contains(node.id())
                                                || status.view().isDraining(node.id()))
                        .toList();
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        PlacementWarnings.of(status).forEach(page.putArray("warnings")::add);
        return query.each(
                        live,
                        node -> query.metrics(node).thenApply(reply -> row(node, reply, query)))
                .thenApply(
                        rows -> {
                            page.putArray("rows").addAll(rows);
                            return page;
                        });
    }

    /** A member that runs an earlier release reports none of these figures. */
    private static ObjectNode row(NodeMetadata node, Reply reply, ClusterQuery query) {
        ObjectNode row = JsonNodeFactory.instance.objectNode().put("id", node.id());
        if (!(reply instanceof Reply.Json json)) {
            query.problem(
                    "Cannot fetch the state of node %d: %s."
                            .formatted(node.id(), ClusterQuery.reason(reply)));
            return row;
        }
        var metrics = new JsonObject(json.text());
        JsonObject rebalance = metrics.getJsonObject("rebalance", new JsonObject());
        return row.put("storedBytes", metrics.getLong("stored_bytes"))
                .put("freeBytes", metrics.getLong("disk_free_bytes"))
                .put("pendingBytes", rebalance.getLong("pending_bytes"))
                .put("pendingLeaders", rebalance.getLong("pending_leaders"))
                .put("movedBytes", rebalance.getLong("moved_bytes"))
                .put("waitingFor", rebalance.getString("waiting_for"));
    }
}
