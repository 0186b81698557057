package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.core.State;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Decides which pre-votes a member gives and uses, so that a sick member neither deposes a leader
 * nor keeps winning. Withholding a pre-vote is always safe, because it can only delay an election.
 * Thread-safe; the lock guards all fields.
 */
final class PreVotes {
    /** Long enough for the other members to notice that there is no leader, and to elect one. */
    private static final int HOLD_BACK_TIMEOUTS = 4;

    private final int timeoutMillis;
    private final LongSupplier clockMillis;
    private final Set<String> supporters = new HashSet<>();
    private long holdsBackUntilMillis;
    private long awaitsWinnerUntilMillis;

    PreVotes(int timeoutMillis, LongSupplier clockMillis) {
        this.timeoutMillis = timeoutMillis;
        this.clockMillis = clockMillis;
        this.holdsBackUntilMillis = clockMillis.getAsLong();
        this.awaitsWinnerUntilMillis = holdsBackUntilMillis;
    }

    /**
     * Call this regularly while there is a leader.
     *
     * @param prefersOthers whether the next leader should be another member if possible
     */
    synchronized void leaderKnown(boolean prefersOthers) {
        long now = clockMillis.getAsLong();
        holdsBackUntilMillis =
                now + (prefersOthers ? (long) HOLD_BACK_TIMEOUTS * timeoutMillis : 0);
        awaitsWinnerUntilMillis = now;
    }

    /** Notes a new term or vote. Other voters may need as long again to store theirs. */
    synchronized void stored(long tookMillis) {
        supporters.clear();
        awaitsWinnerUntilMillis =
                clockMillis.getAsLong() + Math.min(tookMillis, ElectionWaits.WRITE_MILLIS_MAX);
    }

    synchronized void supportedBy(String voter) {
        supporters.add(voter);
    }

    /** Returns whether this member may use the pre-votes that it receives to begin a term. */
    synchronized boolean mayCampaign() {
        return clockMillis.getAsLong() >= holdsBackUntilMillis;
    }

    /** Returns whether to refuse a member's request, however complete its log is. */
    synchronized boolean refuses(State own, String requester) {
        return switch (own) {
            // JRaft's leader would agree whenever its slowest follower has almost timed out.
            case STATE_LEADER, STATE_TRANSFERRING -> true;
            // A voter with a fast disk times out while the slow ones are still storing their votes.
            case STATE_CANDIDATE -> supporters.contains(requester);
            default -> clockMillis.getAsLong() < awaitsWinnerUntilMillis;
        };
    }
}
