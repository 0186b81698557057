package io.walrus.node.segment.drain;

/**
 * Grades one kind of request. Late requests in close succession form an episode, which also finds
 * faults that leave most requests fast, such as packet loss and pauses.
 *
 * <p>Thread-safe. A prompt request takes no lock.
 */
final class Delays {

    /** From best to worst. Nodes exchange these names. */
    enum Grade {
        GOOD,
        /** There have been delays, but not for long enough to act on them. */
        DOUBTFUL,
        /** A probe has failed or is overdue, so its link may soon count as broken. */
        SILENT,
        SLOW,
        BROKEN;

        boolean isAtLeast(Grade floor) {
            return compareTo(floor) >= 0;
        }
    }

    /** A single stall of three seconds must not count. */
    static final long LASTING_MILLIS = 4_000;

    /** Below the 200 ms that TCP waits before it retransmits a packet. */
    static final long LATE_MILLIS = 120;

    /** An episode ends after this long without a late request. */
    private static final long QUIET_MILLIS = LASTING_MILLIS / 2;

    private static final long DOUBTFUL_TOTAL_MILLIS = 400;
    private static final long SLOW_TOTAL_MILLIS = 1_000;

    /** Prompt service makes up for occasional delays, such as garbage collections, at this rate. */
    private static final long PROMPT_MILLIS_PER_LATE = 5;

    /**
     * @param lastSent when the latest late request was sent; it ended at {@code end}
     * @param total the time in which some late request was waiting
     */
    private record Episode(long start, long lastSent, long end, long total) {

        Episode with(long sent, long ended) {
            if (total == 0 || sent - end > QUIET_MILLIS) {
                // One long wait was an outage, and says nothing about the requests from now on.
                return new Episode(Math.max(sent, ended - QUIET_MILLIS), sent, ended, ended - sent);
            }
            long from = Math.max(sent, end);
            long owed = Math.max(0, total - (from - end) / PROMPT_MILLIS_PER_LATE);
            return new Episode(start, sent, ended, Math.min(LASTING_MILLIS, owed + ended - from));
        }

        /** The next request may take as long as the last one, so the episode waits for it. */
        boolean lastsAt(long now) {
            return total > 0
                    && now - end <= QUIET_MILLIS + Math.min(end - lastSent, LASTING_MILLIS);
        }

        Grade gradeAt(long now) {
            if (!lastsAt(now) || total < DOUBTFUL_TOTAL_MILLIS) {
                return Grade.GOOD;
            }
            boolean isSlow = total >= SLOW_TOTAL_MILLIS && lastSent - start >= LASTING_MILLIS;
            return isSlow ? Grade.SLOW : Grade.DOUBTFUL;
        }
    }

    private volatile Episode episode = new Episode(0, 0, 0, 0);
    private volatile long strainedMillis = Long.MIN_VALUE;

    /** Records a request that has just ended. It is late if it has reached the limit. */
    void record(long tookMillis, long limitMillis, long nowMillis) {
        if (tookMillis >= limitMillis / 2) {
            strainedMillis = nowMillis;
        }
        if (tookMillis >= limitMillis) {
            synchronized (this) {
                episode = episode.with(nowMillis - tookMillis, nowMillis);
            }
        }
    }

    Grade grade(long nowMillis) {
        return episode.gradeAt(nowMillis);
    }

    /** Includes a request that is already late, because its reply may take several more seconds. */
    Grade gradeWithOverdue(long sentMillis, long nowMillis) {
        return episode.with(sentMillis, nowMillis).gradeAt(nowMillis);
    }

    /** Whether a late reply has just arrived. That is never true of a node that is down. */
    boolean wasJustLate(long nowMillis) {
        return episode.lastsAt(nowMillis);
    }

    /** Whether a recent request has used half of its limit, as when a queue begins to build. */
    boolean wasJustStrained(long nowMillis) {
        return strainedMillis > nowMillis - LASTING_MILLIS;
    }
}
