package io.walrus.node.command;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;
import io.walrus.wal.thread.SpinGate;

/**
 * Keeps one event loop awake for a moment when it runs out of work, because waking a thread takes
 * longer than an append.
 *
 * <p>The loop polls only while its last pause was shorter than the limit, so an idle node sleeps.
 * Between two polls it yields to other threads. It does not poll while the processors are
 * contended.
 */
final class BusyPoll implements SelectStrategy {
    private final long limitNanos;
    private final SpinGate gate;

    private long idleSinceNanos;
    private boolean isIdle;
    private boolean hasSlept;
    private boolean isWorthIt;

    BusyPoll(long limitNanos, SpinGate gate) {
        this.limitNanos = limitNanos;
        this.gate = gate;
    }

    /** Returns the number of ready channels, or {@link #SELECT} to sleep until there are some. */
    @Override
    public int calculateStrategy(IntSupplier poll, boolean hasTasks) throws Exception {
        long now = gate.nanoTime();
        if (hasSlept) {
            isWorthIt = now - idleSinceNanos < limitNanos;
        }
        if (hasSlept || hasTasks || !isIdle) {
            idleSinceNanos = now;
        }
        boolean mayPoll = isWorthIt && now - idleSinceNanos < limitNanos && gate.isOpen(now);
        hasSlept = !hasTasks && !mayPoll;
        if (hasSlept) {
            return SELECT;
        }
        int ready = poll.get();
        isIdle = ready == 0 && !hasTasks;
        if (isIdle) {
            gate.giveWay(now, 0);
        }
        return ready;
    }
}
