package io.walrus.node.observe.page;

import io.walrus.metadata.NodeMetadata;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.PlacementWarnings;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** What only each member knows about itself: its disk, and its progress in rebalancing. */
final class NodePages {

    record Nodes(List<String> warnings, List<Row> rows) {}

    record Row(int id, Optional<NodeLoad> load) {}

    private NodePages() {}

    /** Asks the live members for their figures. The other members have no row. */
    static CompletionStage<Nodes> nodes(NodeStatus status, ClusterQuery query) {
        List<NodeMetadata> live =
                status.view().nodes().values().stream()
                        .filter(
                                node ->
                                        status.liveNodes().contains(node.id())
                                                || status.view().isDraining(node.id()))
                        .toList();
        List<String> warnings = PlacementWarnings.of(status);
        return query.each(live, node -> row(node, query))
                .thenApply(rows -> new Nodes(warnings, rows));
    }

    private static CompletionStage<Row> row(NodeMetadata node, ClusterQuery query) {
        return query.loadOf(node)
                .thenApply(load -> new Row(node.id(), Optional.of(load)))
                .exceptionally(
                        failure -> {
                            query.problem(
                                    "Cannot fetch the state of node %d: %s."
                                            .formatted(
                                                    node.id(),
                                                    ClusterQuery.cause(Optional.empty(), failure)));
                            return new Row(node.id(), Optional.empty());
                        });
    }
}
