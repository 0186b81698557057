package io.walrus.node.task;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Makes one connection take turns with the others on its event loop. Its tasks run at once, until
 * they have used a few milliseconds. Further ones then wait, in order, until the loop has read its
 * sockets. The connection limits their number. Event loop only.
 */
public final class LoopShare implements Executor {

    static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final LongSupplier clockNanos;
    private final Executor afterReads;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private long usedNanos;
    private boolean isBusy;

    /** Takes an executor that runs a task on the event loop, after its next poll of the sockets. */
    public LoopShare(LongSupplier clockNanos, Executor afterReads) {
        this.clockNanos = clockNanos;
        this.afterReads = afterReads;
    }

    @Override
    public void execute(Runnable task) {
        waiting.add(task);
        if (!isBusy) {
            runWaiting();
        }
    }

    private void runWaiting() {
        isBusy = true;
        try {
            while (usedNanos < TURN_NANOS && !waiting.isEmpty()) {
                long startNanos = clockNanos.getAsLong();
                waiting.remove().run();
                usedNanos += clockNanos.getAsLong() - startNanos;
            }
        } finally {
            isBusy = !waiting.isEmpty();
            if (isBusy) {
                afterReads.execute(this::beginTurn);
            }
        }
    }

    private void beginTurn() {
        usedNanos = 0;
        runWaiting();
    }
}
