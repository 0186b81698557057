package io.walrus.node.observe.page;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.PlacementWarnings;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** What only each member knows about itself: its disk, and its progress in rebalancing. */
final class NodePages {

    private NodePages() {}

    /** Asks the live members for their figures. The other members have no row. */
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
        return query.each(live, node -> row(node, query))
                .thenApply(
                        rows -> {
                            page.putArray("rows").addAll(rows);
                            return page;
                        });
    }

    private static CompletionStage<ObjectNode> row(NodeMetadata node, ClusterQuery query) {
        ObjectNode row = JsonNodeFactory.instance.objectNode().put("id", node.id());
        return query.loadOf(node)
                .thenApply(
                        load ->
                                row.put("storedBytes", load.storedBytes())
                                        .put("logicalBytes", load.logicalBytes())
                                        .put("freeBytes", load.freeBytes())
                                        .put("pendingBytes", load.pendingBytes())
                                        .put("pendingLeaders", load.pendingLeaders())
                                        .put("movedBytes", load.movedBytes())
                                        .put("waitingFor", load.waitingFor()))
                .exceptionally(
                        failure -> {
                            query.problem(
                                    "Cannot fetch the state of node %d: %s."
                                            .formatted(
                                                    node.id(),
                                                    ClusterQuery.cause(Optional.empty(), failure)));
                            return row;
                        });
    }
}
