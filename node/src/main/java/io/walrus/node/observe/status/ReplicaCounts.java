package io.walrus.node.observe.status;

/**
 * How many replicas are missing in the cluster.
 *
 * @param segments those with too few replicas; 0: all entries have their replicas
 * @param replicas how many these lack together
 * @param lost the segments that neither a node nor the object store has any more
 * @param lagging how many of the segments count only because a follower lags behind this node;
 *     other nodes do not know of them
 */
public record ReplicaCounts(long segments, long replicas, long lost, long lagging) {

    /** Adds the followers that lag to the counts from the metadata. */
    public static ReplicaCounts of(NodeStatus status) {
        return new LiveReplicas(status.view(), status).count(status);
    }
}
