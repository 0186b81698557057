package io.walrus.node.routing;

import io.walrus.metadata.ReadRule;

/**
 * Settings of the router.
 *
 * @param rpcTimeoutMillis how long a request may wait for a leader before it is refused
 * @param leaseSyncMillis the interval at which pending work is retried
 * @param monitorMillis the interval of retention and the other slow checks; at least 10
 * @param topicsMax this node creates no topic once the cluster has this many
 * @param reads the read rule of shared cursors whose topic has none
 */
public record RoutingOptions(
        long rpcTimeoutMillis,
        long leaseSyncMillis,
        long monitorMillis,
        int topicsMax,
        ReadRule reads) {

    public RoutingOptions {
        if (rpcTimeoutMillis < 1 || leaseSyncMillis < 1) {
            throw new IllegalArgumentException(
                    "expected RPC and lease sync timeouts of at least 1 ms, got "
                            + rpcTimeoutMillis
                            + " and "
                            + leaseSyncMillis);
        }
        if (topicsMax < 1) {
            throw new IllegalArgumentException("expected at least 1 topic, got " + topicsMax);
        }
        if (monitorMillis < 10) {
            throw new IllegalArgumentException(
                    "expected a monitor interval of at least 10 ms, got " + monitorMillis);
        }
    }
}
