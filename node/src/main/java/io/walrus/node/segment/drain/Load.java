package io.walrus.node.segment.drain;

/**
 * The rate at which a node uses its network, its disk or its processor. That rate explains delays
 * if it is clearly above that of the peers, and above what the node itself last carried without
 * strain. Moving its leaders would then only move the delays. Not thread-safe.
 *
 * <p>A load that grows slowly reaches the node's capacity before there is any strain. Its queue
 * then builds for seconds before a request is late, whereas a fault makes requests late at once.
 * The rate cannot grow any further, and even falls as the mix of the work changes, so it explains
 * the delays unless it has almost halved.
 */
final class Load {

    /** Below this many bytes per second, the differences between nodes are noise. */
    static final long BYTE_RATE_MIN = 16 << 10;

    /** Fewer requests per second fill no processor. */
    static final long REQUEST_RATE_MIN = 128;

    private static final double CLEARLY_MORE = 1.2;
    private static final double SMOOTHING_MILLIS = 2_000;

    /** Fewer are only a burst, such as the backlog after a pause. */
    private static final int HIGH_SAMPLES_MIN = 3;

    private static final int QUEUEING_SAMPLES_MIN = 6;

    private final long rateMin;
    private long count;
    private int queueingSamples;
    private int highSamples;
    private long sampledMillis;
    private double rate;
    private double calmRate;
    private boolean isBelowPeers;
    private long busyUntilMillis;

    /**
     * @param rateMin the lowest rate that can explain a delay
     */
    Load(long rateMin, long nowMillis) {
        this.rateMin = rateMin;
        sampledMillis = nowMillis;
        busyUntilMillis = nowMillis;
    }

    void update(long total, long peersRate, boolean isCalm, boolean isLate, long nowMillis) {
        double millis = (double) Math.max(1, nowMillis - sampledMillis);
        double latest = (double) (total - count) * 1_000 / millis;
        double previousRate = rate;
        rate += (latest - rate) * Math.min(1, millis / SMOOTHING_MILLIS);
        count = total;
        sampledMillis = nowMillis;
        // The delays that the latest work causes may show only in the next sample.
        calmRate = isCalm ? Math.min(previousRate, rate) : calmRate;
        if (isCalm || (isLate && queueingSamples < QUEUEING_SAMPLES_MIN)) {
            queueingSamples = 0;
        } else if (queueingSamples < QUEUEING_SAMPLES_MIN) {
            queueingSamples++;
        }
        boolean hasGrown =
                queueingSamples < QUEUEING_SAMPLES_MIN
                        ? rate > CLEARLY_MORE * calmRate
                        : !hasDropped();
        boolean isHigh = hasGrown && rate >= rateMin && rate > CLEARLY_MORE * (double) peersRate;
        isBelowPeers = rate * CLEARLY_MORE < (double) peersRate;
        highSamples = isHigh ? highSamples + 1 : 0;
        if (highSamples >= HIGH_SAMPLES_MIN) {
            // An episode of delays outlasts its cause.
            busyUntilMillis = nowMillis + Delays.LASTING_MILLIS;
        }
    }

    long perSecond() {
        return (long) rate;
    }

    /** Whether the node has real work, or had some until its trouble began. */
    boolean isNotable() {
        return Math.max(rate, calmRate) >= rateMin;
    }

    /** Whether it moves little more than half of what it did before its trouble began. */
    private boolean hasDropped() {
        return 2 * rate < CLEARLY_MORE * calmRate;
    }

    /** If it has only dropped to the rate of its peers, some extra work has probably ended. */
    boolean isThrottled() {
        return hasDropped() && isBelowPeers;
    }

    boolean explainsDelays(long nowMillis) {
        return nowMillis < busyUntilMillis;
    }
}
