package io.walrus.node.assembly;

import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.NodeRemovedException;
import io.walrus.metadata.raft.OutdatedDirectoryException;
import io.walrus.metadata.raft.SecondClusterException;
import io.walrus.node.NodeOptions;
import io.walrus.text.HostPort;
import java.net.BindException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
import java.util.concurrent.CompletionException;

/**
 * One clear line for a start that failed, or a node that stopped by itself: what was expected, what
 * was found, what to do.
 */
public final class StartFailure {

    private StartFailure() {}

    public static String explain(Throwable failure, NodeOptions options) {
        if (causeOf(failure, SecondClusterException.class)
                instanceof SecondClusterException second) {
            return "%s. Start it with --join %s to join with a new store id; you do not need to empty %s first"
                    .formatted(second.getMessage(), second.memberAddress(), options.directory());
        }
        if (causeOf(failure, MetadataStartException.class)
                instanceof MetadataStartException refused) {
            return refused.getMessage();
        }
        if (causeOf(failure, NodeRemovedException.class) instanceof NodeRemovedException removed) {
            return "%s; nothing in %s was changed. Start it with --join HOST:RAFTPORT to rejoin with its data, or with an empty --data-dir and --join HOST:RAFTPORT to join as a new member"
                    .formatted(removed.getMessage(), options.directory());
        }
        if (causeOf(failure, OutdatedDirectoryException.class)
                instanceof OutdatedDirectoryException outdated) {
            return outdated.getMessage() + ". Start it again to do so";
        }
        if (causeOf(failure, BindException.class) instanceof BindException taken) {
            return taken.getMessage();
        }
        if (causeOf(failure, FileSystemException.class) instanceof FileSystemException refused) {
            if (refused instanceof AccessDeniedException) {
                return notWritable(refused.getFile());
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

    static String notWritable(String file) {
        return "cannot use %s: permission denied; make the user '%s' the owner of the data directory (chown -R), or choose another --data-dir"
                .formatted(file, System.getProperty("user.name"));
    }

    /**
     * The same failure, with the option to change if the client or Raft port could not be bound.
     */
    public static Throwable withPortOption(Throwable failure, NodeOptions options) {
        if (!(causeOf(failure, BindException.class) instanceof BindException refused)
                || refused instanceof NodePort.Unavailable) {
            return failure;
        }
        if (causeOf(failure, MetadataStartException.class) instanceof MetadataStartException raft) {
            return new MetadataStartException(
                    raft.getMessage() + "; " + portAdvice("raft", refused), refused);
        }
        var named =
                new BindException(
                        "cannot listen on %s: %s; %s"
                                .formatted(
                                        HostPort.text(options.clientHost(), options.clientPort()),
                                        refused.getMessage(),
                                        portAdvice("client", refused)));
        return named.initCause(refused);
    }

    /**
     * @param port the prefix of the port's options: client, raft, http or kafka
     */
    static String portAdvice(String port, Throwable refusal) {
        String reason = String.valueOf(refusal.getMessage()).toLowerCase(Locale.ROOT);
        if (reason.contains("assign requested address")) {
            return "choose an address of this machine with --%1$s-host (option %1$sHost)"
                    .formatted(port);
        }
        return (reason.contains("in use")
                        ? "stop the process that uses the port, or choose"
                        : "choose")
                + " another port with --%1$s-port (option %1$sPort)".formatted(port);
    }

    private static String reasonOf(FileSystemException refused) {
        if (refused instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (refused instanceof NoSuchFileException) {
            return "no such file";
        }
        return refused.getReason() == null
                ? refused.getClass().getSimpleName()
                : refused.getReason();
    }

    public static Throwable causeOf(Throwable failure, Class<? extends Throwable> kind) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (kind.isInstance(cause)) {
                return cause;
            }
        }
        return null;
    }
}
