package io.walrus.metadata.raft;

/**
 * Thrown when a member cannot start. Nothing on disk has been changed. The message explains the
 * problem and what to do about it.
 */
public final class MetadataStartException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public MetadataStartException(String message) {
        super(message);
    }

    public MetadataStartException(String message, Throwable cause) {
        super(message, cause);
    }
}
