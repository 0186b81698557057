package io.walrus.metadata;

import java.util.Objects;

/**
 * One registered node.
 *
 * @param id from 1
 * @param raftAddress {@code host:port} other nodes reach its metadata port at
 * @param clientHost host its clients connect to
 * @param clientPort port its clients connect to
 * @param storeId identity of its data directory; a node that lost its directory comes back with
 *     another one
 * @param boot identifies one run of that store; grows with every start, see {@link BootHistory}
 * @param raftName what the Raft group calls it, for the life of its store: the address that it
 *     joined with, unless another member had that name already
 */
public record NodeMetadata(
        int id,
        String raftAddress,
        String clientHost,
        int clientPort,
        String storeId,
        long boot,
        String raftName) {

    public NodeMetadata {
        Objects.requireNonNull(raftAddress, "raftAddress");
        Objects.requireNonNull(clientHost, "clientHost");
        Objects.requireNonNull(storeId, "storeId");
        Objects.requireNonNull(raftName, "raftName");
        if (id < 1) {
            throw new IllegalArgumentException("a node id must be at least 1, got " + id);
        }
        // Kept empty where it says nothing new: so it is written as before there were names.
        raftName = raftName.equals(raftAddress) ? "" : raftName;
    }

    /** A node at the address that it joined with. */
    public NodeMetadata(
            int id,
            String raftAddress,
            String clientHost,
            int clientPort,
            String storeId,
            long boot) {
        this(id, raftAddress, clientHost, clientPort, storeId, boot, "");
    }

    public String raftName() {
        return raftName.isEmpty() ? raftAddress : raftName;
    }

    /** Whether members of the first release would look for it at the wrong place. */
    boolean hasMoved() {
        return !raftName.isEmpty();
    }
}
