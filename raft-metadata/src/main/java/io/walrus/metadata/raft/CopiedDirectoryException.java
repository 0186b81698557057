package io.walrus.metadata.raft;

/**
 * Thrown when this node is rejected because its metadata directory is a copy: the original member
 * is running elsewhere, or has been started since the copy was made. Restarting the node does not
 * help.
 */
public final class CopiedDirectoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public CopiedDirectoryException(String message) {
        super(message);
    }
}
