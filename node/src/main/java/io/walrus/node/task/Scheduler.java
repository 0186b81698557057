package io.walrus.node.task;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** The clocks and timers of one node's data plane. Thread-safe. */
public interface Scheduler {

    /** A monotonic clock. */
    long nanoTime();

    /** The wall clock, in milliseconds since 1970. It may jump in either direction. */
    long currentTimeMillis();

    /** Runs work after a delay, unless the node has stopped by then. The work must not block. */
    void schedule(long delayMillis, Runnable work);

    /**
     * As {@link #schedule}, for work that is usually not needed.
     *
     * @return cancels the work if it has not begun, and releases what it refers to
     */
    default Runnable scheduleTimeout(long delayMillis, Runnable work) {
        var pending = new AtomicReference<>(Optional.of(work));
        schedule(delayMillis, () -> pending.getAndSet(Optional.empty()).ifPresent(Runnable::run));
        return () -> pending.set(Optional.empty());
    }

    /** Returns the outcome of a stage, or the failure that {@code late} creates at the time-out. */
    default <T> CompletionStage<T> within(
            long millisMax, CompletionStage<T> outcome, Supplier<Throwable> late) {
        var first = new CompletableFuture<T>();
        Runnable cancel = scheduleTimeout(millisMax, () -> first.completeExceptionally(late.get()));
        Stages.relay(outcome.whenComplete((value, failure) -> cancel.run()), first);
        return first;
    }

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
