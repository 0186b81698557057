package io.walrus.wal.time;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A wall clock that doubts its own jumps. Thread-safe; all times are milliseconds since 1970.
 *
 * <p>A jump may be an error or the correction of one. Until it has lasted ten minutes there are
 * therefore two candidates: the wall clock, and the steady time, which continues from before the
 * jump on the monotonic clock. Entries that are dated with the later one and expired with the
 * earlier one are never deleted too soon, whichever is right.
 */
public final class SteadyClock {

    /** Smaller differences are drift or gradual adjustment, and are accepted at once. */
    private static final long JUMP_MILLIS_MIN = 1_000;

    private static final long DOUBT_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final LongSupplier wallMillis;
    private final LongSupplier nanoTime;
    private final long originNanos;

    /** The steady time minus the monotonic time. Written under the lock, as is the jump. */
    private volatile long offsetMillis;

    private volatile boolean hasJumped;
    private long jumpOffsetMillis;
    private long jumpedAtMillis;

    public SteadyClock(LongSupplier wallMillis, LongSupplier nanoTime) {
        this.wallMillis = wallMillis;
        this.nanoTime = nanoTime;
        this.originNanos = nanoTime.getAsLong();
        this.offsetMillis = wallMillis.getAsLong();
    }

    /** Returns the time with which to date an entry. */
    public long latestMillis() {
        long wall = wallMillis.getAsLong();
        return Math.max(wall, steadyAt(wall));
    }

    /** Returns the time with which to decide that an entry has expired. */
    public long earliestMillis() {
        long wall = wallMillis.getAsLong();
        return Math.min(wall, steadyAt(wall));
    }

    /** Returns the wall clock without the jumps of the last ten minutes. */
    public long steadyMillis() {
        return steadyAt(wallMillis.getAsLong());
    }

    private long steadyAt(long wall) {
        long monotonic = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - originNanos);
        long offset = wall - monotonic;
        boolean isAsBefore = !hasJumped && Math.abs(offset - offsetMillis) < JUMP_MILLIS_MIN / 10;
        return isAsBefore ? wall : monotonic + adjust(offset, monotonic);
    }

    private synchronized long adjust(long offset, long monotonic) {
        boolean isJump = Math.abs(offset - offsetMillis) >= JUMP_MILLIS_MIN;
        if (isJump && (!hasJumped || Math.abs(offset - jumpOffsetMillis) >= JUMP_MILLIS_MIN)) {
            jumpOffsetMillis = offset;
            jumpedAtMillis = monotonic;
        }
        hasJumped = isJump && monotonic - jumpedAtMillis < DOUBT_MILLIS;
        if (!hasJumped) {
            offsetMillis = offset;
        }
        return offsetMillis;
    }
}
