package io.walrus.metadata.raft.replication;

import io.walrus.metadata.raft.transport.PortRpcClient;

/**
 * Decides how long a member waits for an election that has begun. A vote must be synced, which can
 * take far longer than the election timeout. That timeout still decides when a leader counts as
 * lost, and no lease depends on these waits. Thread-safe.
 */
final class ElectionWaits {
    /** A voter stores the term and then its vote, and its first write takes twice as long. */
    private static final int WRITES_PER_VOTE = 3;

    /** A longer write was a stall, which says little about the next one. */
    static final long WRITE_MILLIS_MAX = 2_000;

    /** One split vote is normal on any disk. */
    private static final int TERMS_WITHOUT_BACKOFF = 2;

    private final int timeoutMillis;
    private int backoffMillis;
    private long writeMillis;
    private long term;
    private long termsWithoutLeader;

    ElectionWaits(int timeoutMillis) {
        this.timeoutMillis = timeoutMillis;
        this.backoffMillis = timeoutMillis;
    }

    /** Notes that this member has stored a term or a vote. */
    synchronized void stored(long storedTerm, long tookMillis) {
        writeMillis = Math.min(tookMillis, WRITE_MILLIS_MAX);
        if (storedTerm != term && ++termsWithoutLeader > TERMS_WITHOUT_BACKOFF) {
            backoffMillis = limited(2L * backoffMillis);
        }
        term = storedTerm;
    }

    synchronized void leaderKnown() {
        termsWithoutLeader = 0;
        backoffMillis = timeoutMillis;
    }

    /**
     * The longest wait. It delays no other member, since a candidate grants the pre-votes of those
     * that have not voted for it.
     */
    int unopposedMillis() {
        return Math.max(timeoutMillis, PortRpcClient.SYNCED_REPLY_MILLIS);
    }

    /** How long a candidate waits for the remaining votes once a voter has opposed it. */
    synchronized int opposedMillis() {
        return limited(backoffMillis + WRITES_PER_VOTE * writeMillis);
    }

    /** How much longer than the election timeout a voter waits for the winner. */
    synchronized int voterDelayMillis() {
        return limited(backoffMillis + writeMillis) - timeoutMillis;
    }

    private int limited(long millis) {
        return (int) Math.min(millis, unopposedMillis());
    }
}
