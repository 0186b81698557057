package io.walrus.metadata;

import java.util.Objects;

/**
 * A registered node.
 *
 * @param id the node id, starting at 1
 * @param raftAddress the {@code host:port} at which other nodes reach its metadata port
 * @param clientHost the host that clients connect to
 * @param clientPort the port that clients connect to
 * @param storeId the id of its data directory; a node that has lost its directory returns with a
 *     new one
 * @param boot identifies one run of the store and increases with every start; see {@link
 *     BootHistory}
 * @param raftName its name in the Raft group, which is fixed for the life of the store; this is the
 *     address that it joined with, unless another member already had that name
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

    /** Creates a node that is still at the address that it joined with. */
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

    /**
     * Returns whether the node's address differs from its Raft name, in which case members that run
     * the first release cannot find it.
     */
    boolean hasMoved() {
        return !raftName.isEmpty();
    }
}
