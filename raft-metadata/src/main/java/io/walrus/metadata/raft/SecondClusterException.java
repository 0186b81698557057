package io.walrus.metadata.raft;

/**
 * This node has founded a cluster on an empty directory, or was about to, and a member of another
 * cluster calls its address: there it is a member that has lost its directory. It has promised
 * nothing to anybody.
 *
 * <p>What it founded is removed: started with that member to join, it comes back as a new store.
 */
public final class SecondClusterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String memberAddress;

    /**
     * @param nodeId this node
     * @param address where this node can be called
     * @param callerCluster the cluster of the member that called
     * @param callerId its node there
     * @param callerAddress where it can be called
     */
    public SecondClusterException(
            int nodeId, String address, String callerCluster, int callerId, String callerAddress) {
        super(
                "node %d refuses to create a second cluster: its address %s belongs to cluster %s, according to node %d at %s. This node has probably lost its data directory"
                        .formatted(nodeId, address, callerCluster, callerId, callerAddress));
        this.memberAddress = callerAddress;
    }

    /** Metadata address, {@code host:port}, of the member that called: one to join. */
    public String memberAddress() {
        return memberAddress;
    }
}
