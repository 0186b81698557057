package io.walrus.node.segment;

import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Ticker;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Repeats a search for data that should be gone. A request or copy that was in flight during a
 * deletion may create its stream again, so the search continues for a minute after the last
 * deletion. Thread-safe; one search runs at a time.
 */
final class Sweeps {

    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final SerialTask sweep;
    private final LongSupplier clockNanos;
    private final Ticker ticker = new Ticker(this::tick);
    private final AtomicBoolean isPending = new AtomicBoolean();
    private volatile long deletedNanos;

    Sweeps(Supplier<CompletionStage<?>> sweep, LongSupplier clockNanos) {
        this.sweep = new SerialTask(sweep);
        this.clockNanos = clockNanos;
    }

    Ticker ticker() {
        return ticker;
    }

    /** Sweeps once, as after a start, when nothing is in flight. */
    void once() {
        sweep.request();
    }

    /** Sweeps now, and at each tick of the next minute. */
    void begin() {
        extend();
        sweep.request();
    }

    /** Sweeps at each tick of the next minute. */
    void extend() {
        deletedNanos = clockNanos.getAsLong();
        isPending.set(true);
        ticker.request();
    }

    private boolean tick() {
        if (isPending.getAndSet(false)) {
            sweep.request();
            if (clockNanos.getAsLong() - deletedNanos < PERIOD_NANOS) {
                isPending.set(true);
            }
        }
        return isPending.get();
    }
}
