package io.walrus.node.command;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Keeps one event loop awake for a moment when it runs out of work, because waking a thread takes
 * longer than an append.
 *
 * <p>The loop polls only while its last pause was shorter than the limit, so an idle node sleeps.
 * Between two polls it yields to other threads. If one of them keeps the processor, the loop stops
 * polling for a while: the system prefers a thread that wakes up to one that has yielded.
 */
final class BusyPoll implements SelectStrategy {
    static final long CONTENDED_NANOS = 500_000;
    static final long BACK_OFF_NANOS = 5_000_000;

    private final long limitNanos;
    private final LongSupplier clockNanos;
    private final Runnable yield;

    private long idleSinceNanos;
    private long backOffEndNanos;
    private boolean isIdle;
    private boolean hasSlept;
    private boolean isWorthIt;

    BusyPoll(long limitNanos, LongSupplier clockNanos, Runnable yield) {
        this.limitNanos = limitNanos;
        this.clockNanos = clockNanos;
        this.yield = yield;
        this.backOffEndNanos = clockNanos.getAsLong();
    }

    /** Returns the number of ready channels, or {@link #SELECT} to sleep until there are some. */
    @Override
    public int calculateStrategy(IntSupplier poll, boolean hasTasks) throws Exception {
        long now = clockNanos.getAsLong();
        if (hasSlept) {
            isWorthIt = now - idleSinceNanos < limitNanos;
        }
        if (hasSlept || hasTasks || !isIdle) {
            idleSinceNanos = now;
        }
        boolean mayPoll =
                isWorthIt && now - idleSinceNanos < limitNanos && now - backOffEndNanos >= 0;
        hasSlept = !hasTasks && !mayPoll;
        if (hasSlept) {
            return SELECT;
        }
        int ready = poll.get();
        isIdle = ready == 0 && !hasTasks;
        if (isIdle) {
            giveWay(now);
        }
        return ready;
    }

    private void giveWay(long beganNanos) {
        this.yield.run();
        long now = clockNanos.getAsLong();
        if (now - beganNanos > CONTENDED_NANOS) {
            backOffEndNanos = now + BACK_OFF_NANOS;
        }
    }
}
