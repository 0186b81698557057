package io.walrus.cli.entry;

import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits a thread to so many operations a second, evenly: what it missed while it was busy
 * elsewhere is made up for, by at most one second's worth.
 */
final class RateLimiter {

    /** As fast as it goes. */
    static final RateLimiter UNLIMITED = new RateLimiter(0, () -> 0, nanos -> {});

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final long perSecond;
    private final LongSupplier nanoClock;
    private final LongConsumer parking;
    private long dueNanos;
    private boolean hasBegun;

    /** At most so many a second, 0 for no limit; parking may return early. */
    RateLimiter(long perSecond, LongSupplier nanoClock, LongConsumer parking) {
        this.perSecond = perSecond;
        this.nanoClock = nanoClock;
        this.parking = parking;
    }

    /** Returns when the next so many may go. */
    void await(int count) {
        if (perSecond == 0) {
            return;
        }
        long now = nanoClock.getAsLong();
        dueNanos = hasBegun ? Math.max(dueNanos, now - SECOND_NANOS) : now;
        hasBegun = true;
        for (; now < dueNanos; now = nanoClock.getAsLong()) {
            parking.accept(dueNanos - now);
        }
        dueNanos += SECOND_NANOS * count / perSecond;
    }
}
