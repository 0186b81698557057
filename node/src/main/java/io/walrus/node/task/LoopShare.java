package io.walrus.node.task;

import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Makes one connection take turns with the others on its event loop. After its requests have used a
 * few milliseconds, it starts no more until the loop has read its sockets. Event loop only.
 */
public final class LoopShare {

    static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final LongSupplier clockNanos;
    private final Executor afterReads;
    private final Runnable resume;
    private long usedNanos;

    /**
     * @param afterReads runs a task on the event loop, once that has polled its sockets again
     * @param resume starts the requests that have waited for the next turn
     */
    public LoopShare(LongSupplier clockNanos, Executor afterReads, Runnable resume) {
        this.clockNanos = clockNanos;
        this.afterReads = afterReads;
        this.resume = resume;
    }

    /** Whether the connection may start another request now. */
    public boolean hasTurn() {
        return usedNanos < TURN_NANOS;
    }

    /** Runs work of the connection, and counts its time. */
    public void run(Runnable work) {
        long startNanos = clockNanos.getAsLong();
        work.run();
        boolean hadTurn = hasTurn();
        usedNanos += clockNanos.getAsLong() - startNanos;
        if (hadTurn && !hasTurn()) {
            afterReads.execute(this::beginTurn);
        }
    }

    private void beginTurn() {
        usedNanos = 0;
        resume.run();
    }
}
