package io.walrus.metadata.raft.lifecycle;

import io.walrus.metadata.raft.ClusterReplacedException;
import io.walrus.metadata.raft.CopiedDirectoryException;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.NodeRemovedException;
import io.walrus.metadata.raft.OutdatedDirectoryException;
import io.walrus.metadata.raft.SecondClusterException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Reports why a member has failed. */
final class MemberFailures {
    private static final System.Logger LOG = System.getLogger(MemberLifecycle.class.getName());

    private MemberFailures() {}

    /** Logs an expected cause as one line, and any other with its stack trace. */
    static void log(int nodeId, Throwable cause) {
        if (cause instanceof NodeRemovedException
                || cause instanceof SecondClusterException
                || cause instanceof CopiedDirectoryException
                || cause instanceof OutdatedDirectoryException
                || cause instanceof ClusterReplacedException
                || cause instanceof MetadataStartException) {
            LOG.log(System.Logger.Level.WARNING, cause.getMessage());
            return;
        }
        LOG.log(
                System.Logger.Level.ERROR,
                "the metadata member of node " + nodeId + " is stopping after a failure",
                cause);
    }

    /** Adds the storage's own failure, which the library leaves out of a failed start. */
    static MetadataStartException withCause(
            MetadataStartException start, CompletableFuture<Void> failure) {
        try {
            failure.join();
            return start;
        } catch (CompletionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            return new MetadataStartException(
                    start.getMessage() + ": " + cause.getMessage(), cause);
        }
    }
}
