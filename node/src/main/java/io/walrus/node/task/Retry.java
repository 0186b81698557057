package io.walrus.node.task;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Repeats an operation, with a pause that doubles after each failure. Thread-safe.
 *
 * @param firstPauseMillis the pause after the first failure
 * @param pauseMillisMax the longest pause
 */
public record Retry(Scheduler scheduler, long firstPauseMillis, long pauseMillisMax) {

    /** Retries at a fixed interval. */
    public static Retry every(Scheduler scheduler, long pauseMillis) {
        return new Retry(scheduler, pauseMillis, pauseMillis);
    }

    /**
     * Runs an attempt until it succeeds, or until {@code isOver} says that it is no longer needed.
     *
     * @param failed receives the cause of each failure that occurs while the attempt is needed
     * @return the result; fails with a {@link CancellationException} if it is no longer needed
     */
    public <T> CompletionStage<T> run(
            Supplier<CompletionStage<T>> attempt,
            BooleanSupplier isOver,
            Consumer<Throwable> failed) {
        var result = new CompletableFuture<T>();
        run(attempt, isOver, failed, firstPauseMillis, result);
        return result;
    }

    private <T> void run(
            Supplier<CompletionStage<T>> attempt,
            BooleanSupplier isOver,
            Consumer<Throwable> failed,
            long pauseMillis,
            CompletableFuture<T> result) {
        if (isOver.getAsBoolean()) {
            result.cancel(false);
            return;
        }
        attempt.get()
                .whenComplete(
                        (value, failure) -> {
                            if (failure == null) {
                                result.complete(value);
                                return;
                            }
                            if (!isOver.getAsBoolean()) {
                                failed.accept(failure);
                            }
                            scheduler.schedule(
                                    pauseMillis,
                                    () -> run(attempt, isOver, failed, after(pauseMillis), result));
                        });
    }

    /**
     * Runs an attempt at once, and again until its result is final or the time is up.
     *
     * @return the last result; a failed attempt fails it
     */
    public <T> CompletionStage<T> until(
            Supplier<CompletionStage<T>> attempt, Predicate<T> isFinal, long millisMax) {
        long deadlineNanos = scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millisMax);
        Predicate<T> isLast = isFinal.or(result -> scheduler.nanoTime() - deadlineNanos >= 0);
        return repeat(attempt, isLast, firstPauseMillis);
    }

    private <T> CompletionStage<T> repeat(
            Supplier<CompletionStage<T>> attempt, Predicate<T> isLast, long pauseMillis) {
        Function<Void, CompletionStage<T>> again =
                paused -> repeat(attempt, isLast, after(pauseMillis));
        return attempt.get()
                .thenCompose(
                        result ->
                                isLast.test(result)
                                        ? CompletableFuture.completedStage(result)
                                        : scheduler.delay(pauseMillis).thenCompose(again));
    }

    /** Completes when the condition holds, or after the time limit. */
    public CompletionStage<Void> await(BooleanSupplier condition, long millisMax) {
        if (condition.getAsBoolean()) {
            return CompletableFuture.completedStage(null);
        }
        var over = new CompletableFuture<Void>();
        poll(condition, millisMax, firstPauseMillis, over);
        return over;
    }

    /** Counts pauses instead of reading the clock, so that a suspended process keeps its time. */
    private void poll(
            BooleanSupplier condition,
            long millisLeft,
            long pauseMillis,
            CompletableFuture<Void> over) {
        scheduler.schedule(
                pauseMillis,
                () -> {
                    if (millisLeft <= pauseMillis || condition.getAsBoolean()) {
                        over.complete(null);
                    } else {
                        poll(condition, millisLeft - pauseMillis, after(pauseMillis), over);
                    }
                });
    }

    /** The pause that follows this one. */
    public long after(long pauseMillis) {
        return Math.min(2 * pauseMillis, pauseMillisMax);
    }
}
