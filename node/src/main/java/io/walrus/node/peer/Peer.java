package io.walrus.node.peer;

import io.vertx.core.json.JsonObject;
import io.walrus.client.ServerCheck;
import io.walrus.metadata.NodeMetadata;
import io.walrus.report.ReportJson;
import io.walrus.report.ServerReport;
import java.util.Optional;

/**
 * The member that a connection is meant for. An address alone does not identify one, because it can
 * pass to another node while a name still resolves to it.
 *
 * <p>The cluster needs no check here. Only its own nodes accept the token that is sent before
 * {@code HELLO}.
 *
 * @param address its client port, as {@code host:port}
 */
public record Peer(int nodeId, String storeId, String address) implements ServerCheck {

    public static Peer of(NodeMetadata node) {
        return new Peer(node.id(), node.storeId(), node.clientHost() + ":" + node.clientPort());
    }

    /** Releases before 0.3.0 report their node, but not their store. */
    @Override
    public Optional<String> mismatch(JsonObject hello) {
        ServerReport found = ReportJson.read(hello, ServerReport.class);
        int foundNode = found.node();
        if (foundNode != nodeId) {
            return Optional.of("expected node %d, found node %d".formatted(nodeId, foundNode));
        }
        String foundStore = found.store().orElse(storeId);
        return foundStore.equals(storeId)
                ? Optional.empty()
                : Optional.of(
                        "expected store %s of node %d, found store %s"
                                .formatted(storeId, nodeId, foundStore));
    }
}
