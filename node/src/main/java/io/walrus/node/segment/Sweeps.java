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
 * deletion.
 *
 * <p>A search lists all streams of the node. It is therefore delayed in proportion to their number,
 * so that many deletions share it. Thread-safe; one search runs at a time.
 */
final class Sweeps {

    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long PROMPT_STREAMS_MAX = 1_000;
    private static final long DELAY_NANOS_PER_STREAM = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long DELAY_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

    private final SerialTask sweep;
    private final LongSupplier streams;
    private final LongSupplier clockNanos;
    private final Ticker ticker = new Ticker(this::tick);
    private final AtomicBoolean isPending = new AtomicBoolean();
    private volatile long deletedNanos;

    /** When the wait for the next search began. */
    private volatile long waitingNanos;

    /**
     * @param streams estimates how many streams a search lists; 0 if it must not be delayed
     */
    Sweeps(Supplier<CompletionStage<?>> sweep, LongSupplier streams, LongSupplier clockNanos) {
        this.streams = streams;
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

    /** Like {@link #extend}, and also sweeps now if that is cheap. */
    void begin() {
        extend();
        if (delayNanos() <= 0) {
            sweep.request();
        }
    }

    /** Keeps sweeping until one sweep has begun at least a minute from now. */
    void extend() {
        deletedNanos = clockNanos.getAsLong();
        if (!isPending.getAndSet(true)) {
            waitingNanos = deletedNanos;
        }
        ticker.request();
    }

    private boolean tick() {
        long now = clockNanos.getAsLong();
        if (now - waitingNanos >= delayNanos() && isPending.getAndSet(false)) {
            waitingNanos = now;
            sweep.request();
            if (now - deletedNanos < PERIOD_NANOS) {
                isPending.set(true);
            }
        }
        return isPending.get();
    }

    private long delayNanos() {
        long excess = streams.getAsLong() - PROMPT_STREAMS_MAX;
        return Math.min(DELAY_NANOS_MAX, excess * DELAY_NANOS_PER_STREAM);
    }
}
