package io.walrus.node.segment.replica;

/**
 * Decides how long a backlog of recoveries gives way to the producers that resume after a takeover.
 *
 * <p>Each segment that joins the backlog, and each of its topics that resumes, extends the pause a
 * little. The pause therefore lasts only while hundreds of topics resume per second. Not
 * thread-safe.
 */
final class RecoveryPause {
    /** This many recoveries are too few to slow a client. */
    static final int SMALL_BACKLOG_MAX = 64;

    /** The total for one backlog, because its last entries may be on only one live node. */
    static final long TOTAL_MILLIS_MAX = 2_500;

    /** The longest pause after the last extension. */
    static final long QUIET_MILLIS_MAX = 400;

    private static final long MILLIS_PER_TOPIC = 2;

    private long leftMillis;
    private long totalMillis;

    boolean holds(int backlog) {
        return backlog > SMALL_BACKLOG_MAX && leftMillis > 0 && totalMillis < TOTAL_MILLIS_MAX;
    }

    void extend() {
        leftMillis = Math.min(QUIET_MILLIS_MAX, leftMillis + MILLIS_PER_TOPIC);
    }

    /** Allows no further pause until the backlog is empty. */
    void end() {
        totalMillis = TOTAL_MILLIS_MAX;
    }

    void tick(long millis, int backlog) {
        totalMillis = backlog == 0 ? 0 : totalMillis + millis;
        leftMillis = backlog == 0 ? 0 : Math.max(0, leftMillis - millis);
    }
}
