package io.walrus.metadata.raft;

/**
 * Thrown when this node has founded a cluster on an empty directory, or was about to, and a member
 * of another cluster contacts its address. That cluster knows this node as a member, so the node
 * must have lost its directory. The node has not acknowledged anything.
 *
 * <p>The newly founded cluster is removed. Restart the node with that member's address to join, and
 * it returns as a new store.
 */
public final class SecondClusterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String memberAddress;

    /**
     * Creates the exception.
     *
     * @param nodeId this node's id
     * @param address this node's metadata address
     * @param callerCluster the cluster id of the member that made contact
     * @param callerId that member's node id
     * @param callerAddress that member's metadata address
     */
    public SecondClusterException(
            int nodeId, String address, String callerCluster, int callerId, String callerAddress) {
        super(
                "node %d refuses to create a second cluster: its address %s belongs to cluster %s, according to node %d at %s. This node has probably lost its data directory"
                        .formatted(nodeId, address, callerCluster, callerId, callerAddress));
        this.memberAddress = callerAddress;
    }

    /**
     * Returns the metadata address, as {@code host:port}, of the member that made contact. Use it
     * as the address to join.
     */
    public String memberAddress() {
        return memberAddress;
    }
}
