package io.walrus.metadata.lease;

/**
 * Notices that a member's leases expire before they arrive, as they do on a very slow link. The
 * leader would keep renewing them, so that neither this member nor another one could write its
 * segments. Not thread-safe.
 */
public final class LateHeartbeats {

    /** More than can be in flight during one pause or one failure of the leader. */
    public static final int IN_A_ROW_MAX = 20;

    private int inARow;

    /**
     * Records that a heartbeat was answered, has failed or has timed out.
     *
     * @param deadlineNanos the end of the lease that it could have brought
     */
    public void ended(long deadlineNanos, long nowNanos) {
        inARow =
                LeaseTerms.isReached(deadlineNanos, nowNanos)
                        ? Math.min(IN_A_ROW_MAX, inARow + 1)
                        : 0;
    }

    /** Whether the member should ask for no lease until a heartbeat ends in time again. */
    public boolean areTooMany() {
        return inARow == IN_A_ROW_MAX;
    }
}
