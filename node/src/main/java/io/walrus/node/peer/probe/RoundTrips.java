package io.walrus.node.peer.probe;

/**
 * Grades the probes to one port of one node, of which one is in flight at a time.
 *
 * <p>A reply is late in comparison with the fastest that the link has ever delivered, so distance
 * alone is not a fault. Late replies in close succession form an episode. That also finds packet
 * loss, which leaves most replies fast and would not show in a median.
 *
 * <p>Not thread-safe. It does no I/O, and times come in as arguments.
 */
final class RoundTrips {

    /** The state of a link, from best to worst. */
    enum Grade {
        GOOD,
        /** It has had delays, but not for long enough to act on them. */
        DOUBTFUL,
        /** A probe is overdue, so it may soon count as broken. */
        SILENT,
        SLOW,
        BROKEN
    }

    /** A single stall of three seconds must not count. */
    private static final long LASTING_MILLIS = 4_000;

    /** Below the 200 ms that TCP waits before it retransmits a packet. */
    private static final long LATE_MILLIS = 120;

    /** The first reply includes connecting, and there is nothing to compare it with. */
    private static final long FIRST_REPLY_MILLIS = 1_000;

    /** An episode ends after this long without a late reply. */
    private static final long QUIET_MILLIS = 2_000;

    private static final long DOUBTFUL_DELAY_MILLIS = 400;
    private static final long SLOW_DELAY_MILLIS = 1_000;
    private static final int LATE_REPLIES_MIN = 3;

    private long fastestMillis = FIRST_REPLY_MILLIS;
    private boolean isInFlight;
    private boolean isUnanswered;

    /** When the first probe since the last reply was sent. */
    private long askedMillis;

    private long episodeStartMillis;
    private long episodeEndMillis;
    private int lateReplies;

    /** The sum of the late round trips in the episode; 0 if there is no episode. */
    private long delayMillis;

    /** Returns whether a probe may be sent now. If so, {@link #ended} must follow. */
    boolean begin(long nowMillis) {
        if (isInFlight) {
            return false;
        }
        isInFlight = true;
        if (!isUnanswered) {
            isUnanswered = true;
            askedMillis = nowMillis;
        }
        return true;
    }

    void ended(boolean isAnswered, long nowMillis) {
        isInFlight = false;
        if (!isAnswered) {
            return;
        }
        isUnanswered = false;
        long tookMillis = nowMillis - askedMillis;
        if (!continuesEpisode()) {
            delayMillis = 0;
            lateReplies = 0;
        }
        if (isLate(tookMillis)) {
            if (delayMillis == 0) {
                // One long wait was an outage, and says nothing about the link from now on.
                episodeStartMillis = tookMillis > QUIET_MILLIS ? nowMillis : askedMillis;
            }
            episodeEndMillis = nowMillis;
            delayMillis += tookMillis;
            lateReplies++;
        }
        fastestMillis = Math.min(fastestMillis, tookMillis);
    }

    Grade grade(long nowMillis) {
        long waitedMillis = isUnanswered ? nowMillis - askedMillis : 0;
        if (waitedMillis >= LASTING_MILLIS) {
            return Grade.BROKEN;
        }
        if (isSlow(lateReplies, delayMillis, episodeEndMillis) || willBeSlow(waitedMillis)) {
            return Grade.SLOW;
        }
        if (waitedMillis >= LASTING_MILLIS / 2) {
            return Grade.SILENT;
        }
        long totalMillis = delayMillis + (isLate(waitedMillis) ? waitedMillis : 0);
        return totalMillis >= DOUBTFUL_DELAY_MILLIS ? Grade.DOUBTFUL : Grade.GOOD;
    }

    /** A probe that is already late counts, because its reply may take several more seconds. */
    private boolean willBeSlow(long waitedMillis) {
        return isLate(waitedMillis)
                && continuesEpisode()
                && isSlow(lateReplies + 1, delayMillis + waitedMillis, askedMillis + waitedMillis);
    }

    private boolean isSlow(int replies, long totalMillis, long endMillis) {
        return replies >= LATE_REPLIES_MIN
                && totalMillis >= SLOW_DELAY_MILLIS
                && endMillis - episodeStartMillis >= LASTING_MILLIS;
    }

    private boolean continuesEpisode() {
        return askedMillis - episodeEndMillis <= QUIET_MILLIS;
    }

    /** Whether a late reply has just arrived. That is never true of a node that is down. */
    boolean wasJustLate(long nowMillis) {
        return delayMillis > 0 && nowMillis - episodeEndMillis <= QUIET_MILLIS;
    }

    private boolean isLate(long millis) {
        return millis >= 2 * fastestMillis + LATE_MILLIS;
    }
}
