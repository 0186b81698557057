package io.walrus.metadata;

import java.util.Objects;

/**
 * A store that receives or holds the entries of a segment.
 *
 * @param node the node that owns the store
 * @param storeId the id of the data directory; a node that returns with an empty directory is a
 *     different replica
 */
public record Replica(int node, String storeId) {
    public Replica {
        // Each seal would otherwise leave its own copies of these few strings in the metadata.
        storeId = Objects.requireNonNull(storeId, "storeId").intern();
    }

    /** Returns whether the node is a member of the cluster and still has this store. */
    public boolean isIn(ClusterMetadata view) {
        return view.node(node).filter(member -> member.storeId().equals(storeId)).isPresent();
    }
}
