package io.walrus.metadata.raft;

/**
 * The metadata directory is an old copy, such as a restored backup, so this member has stopped.
 *
 * <p>Start it again on the same directory. It then sets the old metadata aside and joins its
 * cluster as a new store.
 */
public final class OutdatedDirectoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public OutdatedDirectoryException(String message) {
        super(message);
    }
}
