package io.walrus.metadata.raft;

/**
 * This node's cluster was given up, and a new one was recovered from another node's directory. The
 * node was refused. Starting it again does not help.
 */
public final class ClusterReplacedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ClusterReplacedException(String message) {
        super(message);
    }
}
