package io.walrus.node.segment.drain;

import io.walrus.node.segment.drain.Delays.Grade;

/**
 * The probes of one port of one node, of which one is in flight at a time. A reply is late in
 * comparison with the fastest that the link has delivered, so distance alone is not a fault.
 * Thread-safe.
 */
final class Probe {

    /** The first reply includes connecting, and there is nothing to compare it with. */
    private static final long FIRST_REPLY_MILLIS = 1_000;

    final Delays delays = new Delays();

    private volatile long fastestMillis = FIRST_REPLY_MILLIS;
    private boolean isInFlight;
    private boolean isUnanswered;
    private boolean hasFailed;

    /** When the first probe since the last reply was sent. */
    private long askedMillis;

    /** Returns whether a probe may be sent now. If so, {@link #ended} must follow. */
    synchronized boolean begin(long nowMillis) {
        if (isInFlight) {
            return false;
        }
        askedMillis = isUnanswered ? askedMillis : nowMillis;
        isUnanswered = true;
        isInFlight = true;
        return true;
    }

    synchronized void ended(boolean isAnswered, long nowMillis) {
        isInFlight = false;
        hasFailed = !isAnswered;
        if (isAnswered) {
            isUnanswered = false;
            delays.record(nowMillis - askedMillis, limitMillis(), nowMillis);
            fastestMillis = Math.min(fastestMillis, nowMillis - askedMillis);
        }
    }

    synchronized Grade grade(long nowMillis) {
        long waitedMillis = isUnanswered ? nowMillis - askedMillis : 0;
        if (waitedMillis >= Delays.LASTING_MILLIS) {
            return Grade.BROKEN;
        }
        Grade grade =
                waitedMillis >= limitMillis()
                        ? delays.gradeWithOverdue(askedMillis, nowMillis)
                        : delays.grade(nowMillis);
        boolean isSilent = hasFailed || waitedMillis >= Delays.LASTING_MILLIS / 2;
        return isSilent && grade != Grade.SLOW ? Grade.SILENT : grade;
    }

    /** A round trip that takes this long is late. */
    long limitMillis() {
        return 2 * fastestMillis + Delays.LATE_MILLIS;
    }
}
