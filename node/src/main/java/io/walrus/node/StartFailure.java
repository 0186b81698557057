package io.walrus.node;

import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.NodeRemovedException;
import io.walrus.metadata.raft.OutdatedDirectoryException;
import io.walrus.metadata.raft.SecondClusterException;
import io.walrus.text.HostPort;
import java.net.BindException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.concurrent.CompletionException;

/**
 * One clear line for a start that failed, or a node that stopped by itself: what was expected, what
 * was found, what to do.
 */
final class StartFailure {

    private StartFailure() {}

    static String explain(Throwable failure, NodeOptions options) {
        if (causeOf(failure, SecondClusterException.class)
                instanceof SecondClusterException second) {
            return "%s. Start it with --join %s to join as a new store; nothing in %s keeps it from that"
                    .formatted(second.getMessage(), second.memberAddress(), options.directory());
        }
        if (causeOf(failure, MetadataStartException.class)
                instanceof MetadataStartException refused) {
            return refused.getMessage()
                    + (causeOf(refused, BindException.class) == null
                            ? ""
                            : "; stop what listens there, or choose another --raft-port");
        }
        if (causeOf(failure, NodeRemovedException.class) instanceof NodeRemovedException removed) {
            return "%s; nothing in %s was changed. Start it with --join HOST:RAFTPORT to come back with what it holds, or with an empty --data-dir and --join HOST:RAFTPORT as a new member"
                    .formatted(removed.getMessage(), options.directory());
        }
        if (causeOf(failure, OutdatedDirectoryException.class)
                instanceof OutdatedDirectoryException outdated) {
            return outdated.getMessage() + ". Start it again to do so";
        }
        if (causeOf(failure, BindException.class) instanceof BindException taken) {
            return "cannot listen on %s: %s; stop what listens there, or choose another --client-port"
                    .formatted(
                            HostPort.text(options.clientHost(), options.clientPort()),
                            taken.getMessage());
        }
        if (causeOf(failure, FileSystemException.class) instanceof FileSystemException refused) {
            for (Map.Entry<String, String> read : filesToRead(options).entrySet()) {
                if (read.getValue().equals(refused.getFile())) {
                    return "%s: cannot read %s: %s"
                            .formatted(read.getKey(), refused.getFile(), reasonOf(refused));
                }
            }
            return "cannot use %s: %s; choose another --data-dir"
                    .formatted(refused.getFile(), reasonOf(refused));
        }
        Throwable root = failure;
        while (root.getCause() != null && root instanceof CompletionException) {
            root = root.getCause();
        }
        return root.getMessage() == null ? root.toString() : root.getMessage();
    }

    /** Files outside the data directory, by the flag that names them. */
    private static Map<String, String> filesToRead(NodeOptions options) {
        return Map.of(
                "--tokens", options.tokensFile(),
                "--tls-cert", options.tlsCert(),
                "--tls-key", options.tlsKey(),
                "--tls-ca", options.tlsCa());
    }

    private static String reasonOf(FileSystemException refused) {
        if (refused instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (refused instanceof NoSuchFileException) {
            return "there is no such file";
        }
        return refused.getReason() == null
                ? refused.getClass().getSimpleName()
                : refused.getReason();
    }

    static Throwable causeOf(Throwable failure, Class<? extends Throwable> kind) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (kind.isInstance(cause)) {
                return cause;
            }
        }
        return null;
    }
}
