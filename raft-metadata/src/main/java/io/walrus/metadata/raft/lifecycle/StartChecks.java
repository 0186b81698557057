package io.walrus.metadata.raft.lifecycle;

import io.walrus.metadata.ClusterIds;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.storage.MemberDirectory;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;

/**
 * What must be right before a member may start: the settings, and whose directory it is. Changes
 * nothing.
 */
public final class StartChecks {
    private StartChecks() {}

    public static void checkOptions(RaftMetadataOptions options) {
        if (options.nodeId() < 1) {
            throw new MetadataStartException(
                    "the node id must be at least 1, got " + options.nodeId());
        }
        if (options.heartbeatMillis() * 3L > options.leaseMillis() - options.leaseMarginMillis()) {
            throw new MetadataStartException(
                    "a lease must last at least three heartbeats, got "
                            + options.leaseMillis()
                            + " ms and "
                            + options.heartbeatMillis()
                            + " ms");
        }
        if (options.tlsRequired() && options.serverTls().isEmpty()) {
            throw new MetadataStartException(
                    "TLS is required on the metadata port, but no certificate is set");
        }
        for (String address : options.join()) {
            try {
                HostPort.parse(address);
            } catch (IllegalArgumentException e) {
                throw new MetadataStartException("invalid address to join: " + e.getMessage(), e);
            }
        }
        InetAddress bound;
        try {
            bound = InetAddress.getByName(HostPort.bare(options.raftHost()));
        } catch (UnknownHostException e) {
            throw new MetadataStartException(
                    "cannot resolve the Raft host " + options.raftHost(), e);
        }
        boolean isOpen = !bound.isLoopbackAddress();
        if (isOpen && options.sharedSecret().isEmpty() && !options.allowInsecure()) {
            throw new MetadataStartException(
                    "the metadata port on "
                            + options.raftHost()
                            + " would accept unauthenticated requests: set a shared secret"
                            + " (WALRUS_CLUSTER_SECRET), bind to a loopback address, or allow"
                            + " insecure access explicitly");
        }
        if (bound.isAnyLocalAddress() && options.advertiseHost().equals(options.raftHost())) {
            throw new MetadataStartException(
                    "a member bound to "
                            + options.raftHost()
                            + " needs an address that other nodes can reach: set the advertised"
                            + " host (--raft-advertise-host)");
        }
    }

    /**
     * The identity on disk, if this member may go on with it; empty for a directory that may become
     * its own.
     */
    static Optional<StoreIdentity> checkedIdentity(
            MemberDirectory directory, RaftMetadataOptions options) {
        Optional<StoreIdentity> known = directory.identity();
        if (known.isEmpty()) {
            if (!directory.isEmpty()) {
                throw new MetadataStartException(
                        directory.path()
                                + " contains files but no identity, so it is not a member's"
                                + " directory. Use an empty directory");
            }
            if (options.join().isEmpty() && !options.bootstrap()) {
                throw new MetadataStartException(
                        directory.path()
                                + " is empty, no address to join was given, and creating a new"
                                + " cluster is not enabled");
            }
            return known;
        }
        StoreIdentity identity = known.get();
        if (identity.nodeId() != options.nodeId()) {
            throw new MetadataStartException(
                    directory.path()
                            + " belongs to node "
                            + identity.nodeId()
                            + ", not to node "
                            + options.nodeId()
                            + "; use that id or another directory");
        }
        checkCluster(identity.clusterId(), options);
        boolean isMember = identity.stage() == StoreIdentity.Stage.MEMBER;
        if (isMember && !directory.hasMemberFiles()) {
            throw new MetadataStartException(
                    directory.path()
                            + " was a member of cluster "
                            + identity.clusterId()
                            + ", but its log or vote is missing. "
                            + MemberDirectory.REMEDY);
        }
        return known;
    }

    /** Refuses to enter a cluster other than the one whose data this node holds. */
    static void checkCluster(String clusterId, RaftMetadataOptions options) {
        String expected = options.expectedCluster();
        if (expected.isEmpty() || expected.equals(clusterId)) {
            return;
        }
        throw new MetadataStartException(
                "node %d holds data of cluster %s, but would join cluster %s%s"
                        .formatted(
                                options.nodeId(),
                                expected,
                                clusterId,
                                ClusterIds.replaces(clusterId, expected)
                                        ? ", which replaced it with 'walrus node recover'. Start the node with an empty data directory"
                                        : ". Give --join the address of a member of its own cluster, or use an empty data directory"));
    }
}
