package io.walrus.internal;

import io.vertx.core.json.JsonObject;

/**
 * The part of the reply to HELLO by which clients choose a node.
 *
 * @param fingerprint the same for all nodes of a cluster; empty for an older node
 * @param leaseExpiredMillis 0 while the node has a lease, and -1 for an older node
 * @param isSick whether the node's disk or links keep it from serving normally
 */
public record NodeGreeting(String fingerprint, long leaseExpiredMillis, boolean isSick) {

    /** METRICS has this key too, beside the addresses to which it applies. */
    public static final String FINGERPRINT = "cluster_fingerprint";

    private static final String LEASE_EXPIRED = "lease_expired_millis";
    private static final String SICK = "sick";

    /** An ordinary election interrupts the leases for less than this. */
    private static final long LEASE_EXPIRED_MILLIS_MAX = 2_000;

    /** Reads the reply of a node of any release. */
    public static NodeGreeting in(JsonObject reply) {
        return new NodeGreeting(
                reply.getValue(FINGERPRINT) instanceof String text ? text : "",
                reply.getValue(LEASE_EXPIRED) instanceof Number millis ? millis.longValue() : -1,
                reply.getValue(SICK) instanceof Boolean sick && sick);
    }

    /** Adds its keys to a reply, and returns that reply. */
    public JsonObject addTo(JsonObject reply) {
        return reply.put(FINGERPRINT, fingerprint)
                .put(LEASE_EXPIRED, leaseExpiredMillis)
                .put(SICK, isSick);
    }

    /** Returns whether clients may move to this node. */
    public boolean isServing() {
        return leaseExpiredMillis == 0 && !isSick;
    }

    /** Returns whether a new connection should try the other nodes first. */
    public boolean shouldBeSkipped() {
        return leaseExpiredMillis > 0 || isSick;
    }

    /** Returns whether open connections should move to a node that is serving. */
    public boolean shouldBeLeft() {
        return leaseExpiredMillis > LEASE_EXPIRED_MILLIS_MAX || isSick;
    }
}
