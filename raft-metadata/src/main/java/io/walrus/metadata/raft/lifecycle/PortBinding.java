package io.walrus.metadata.raft.lifecycle;

import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.FreePort;
import io.walrus.metadata.raft.transport.HostPort;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortSecurity;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Chooses where a member listens, where the others reach it, and how its port is protected. */
final class PortBinding {
    private PortBinding() {}

    /**
     * Listens on the port that was asked for, else on the one that the member had before, else on a
     * free one; blocking.
     */
    static int bind(MemberPort port, RaftMetadataOptions options, Optional<StoreIdentity> known) {
        int wanted = options.raftPort();
        if (wanted == 0 && options.advertisePort() == 0 && known.isPresent()) {
            wanted = HostPort.parse(known.get().raftAddress()).port();
        }
        return listen(port, options, wanted == 0 ? freePort(options) : wanted);
    }

    static PortSecurity security(RaftMetadataOptions options) {
        return new PortSecurity(
                options.sharedSecret(),
                options.serverTls()
                        .map(
                                server ->
                                        new PortSecurity.Tls(
                                                server,
                                                options.clientTls().orElseThrow(),
                                                options.tlsRequired())),
                options.refusedCallers());
    }

    static String advertised(RaftMetadataOptions options, int boundPort) {
        int port = options.advertisePort() == 0 ? boundPort : options.advertisePort();
        return new HostPort(HostPort.bare(options.advertiseHost()), port).toString();
    }

    /** What cannot be found here is told by the attempt to listen. */
    private static int freePort(RaftMetadataOptions options) {
        try {
            return FreePort.free(options.raftHost());
        } catch (IOException none) {
            return 0;
        }
    }

    private static int listen(MemberPort port, RaftMetadataOptions options, int wanted) {
        try {
            return port.listen(HostPort.bare(options.raftHost()), wanted)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(10, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
            throw new MetadataStartException(
                    "cannot listen on "
                            + new HostPort(HostPort.bare(options.raftHost()), wanted)
                            + ": "
                            + cause.getMessage(),
                    cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MetadataStartException("interrupted while binding the metadata port", e);
        }
    }
}
