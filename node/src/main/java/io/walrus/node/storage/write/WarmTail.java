package io.walrus.node.storage.write;

import java.util.concurrent.TimeUnit;

/**
 * Knows which entries of a segment were written within the last seconds: these are in memory, so
 * that an event loop may read them. One thread at a time writes, any may ask.
 */
final class WarmTail {

    private static final long NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Entries from here on are at most {@code 4 * NANOS} old while {@link #isWarm} says so. */
    private volatile long from = Long.MAX_VALUE;

    private volatile long beganNanos;
    private long nextFrom;

    /** Entries from that offset on are written. */
    void written(long firstOffset, long nowNanos) {
        long age = nowNanos - beganNanos;
        if (from == Long.MAX_VALUE || age >= 2 * NANOS) {
            nextFrom = firstOffset;
        } else if (age < NANOS) {
            return;
        }
        from = nextFrom;
        nextFrom = firstOffset;
        beganNanos = nowNanos;
    }

    boolean isWarm(long offset, long nowNanos) {
        return offset >= from && nowNanos - beganNanos < 2 * NANOS;
    }
}
