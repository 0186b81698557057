package io.walrus.client.connection;

import java.util.function.LongSupplier;

/** A monotonic clock that pauses while a quota delays requests. Thread-safe. */
final class TimeoutClock implements LongSupplier {
    /** The clock shows {@code shownNanos} until the source reaches {@code endNanos}. */
    private record Stop(long shownNanos, long endNanos) {
        long at(long sourceNanos) {
            return shownNanos + Math.max(0, sourceNanos - endNanos);
        }
    }

    private final LongSupplier source;
    private volatile Stop last;

    TimeoutClock(LongSupplier source) {
        this.source = source;
        long now = source.getAsLong();
        this.last = new Stop(now, now);
    }

    @Override
    public long getAsLong() {
        return last.at(source.getAsLong());
    }

    /** Only the client's event loop may call. */
    void stopFor(long nanos) {
        long now = source.getAsLong();
        last = new Stop(last.at(now), now + nanos);
    }
}
