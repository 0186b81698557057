package io.walrus.metadata.raft;

/**
 * Thrown when this node is rejected because its cluster was abandoned and a new one was recovered
 * from another node's directory. Restarting the node does not help.
 */
public final class ClusterReplacedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ClusterReplacedException(String message) {
        super(message);
    }
}
