package io.walrus.metadata.raft;

/**
 * Thrown when this node is no longer a member of its cluster, because it left, was removed, or was
 * replaced by another directory with the same node id. This was reported by a leader that a
 * majority confirmed.
 *
 * <p>The data directory is unchanged. If the node is restarted with an address to join, it asks to
 * rejoin with its existing data. With an empty directory, it joins as a new node.
 */
public final class NodeRemovedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NodeRemovedException(int nodeId, String detail, String saidBy) {
        super(
                "node %d is no longer in its cluster: it was removed (%s, according to the member at %s)"
                        .formatted(nodeId, detail, saidBy));
    }
}
