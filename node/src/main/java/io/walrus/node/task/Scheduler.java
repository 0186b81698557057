package io.walrus.node.task;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The clocks and timers of one node. Thread-safe. */
public interface Scheduler {

    /** A monotonic clock. */
    long nanoTime();

    /** The wall clock, in milliseconds since 1970. It may jump in either direction. */
    long currentTimeMillis();

    /** Runs work after a delay, unless the node has stopped by then. The work must not block. */
    void schedule(long delayMillis, Runnable work);

    /** Completes after a delay, or at once if that is 0. */
    default CompletionStage<Void> delay(long millis) {
        if (millis == 0) {
            return CompletableFuture.completedStage(null);
        }
        var over = new CompletableFuture<Void>();
        schedule(millis, () -> over.complete(null));
        return over;
    }
}
