package io.walrus.node.task;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs a limited number of asynchronous jobs at a time, in the order of their arrival. Callers
 * limit the queue by waiting for their job before they submit another. Any thread.
 */
public final class ConcurrencyLimit {

    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicInteger free;
    private final SerialTask starting = new SerialTask(this::startWaiting);

    public ConcurrencyLimit(int jobsMax) {
        this.free = new AtomicInteger(jobsMax);
    }

    /** Completes as the job does. The job counts until its direct dependents have run. */
    public <T> CompletionStage<T> run(Supplier<CompletionStage<T>> job) {
        CompletionStage<T> result = enqueue(job);
        starting.request();
        return result;
    }

    /** Runs a job for each item. Fails at the first failure, and then starts no further jobs. */
    public <T, R> CompletionStage<List<R>> each(
            Collection<T> items, Function<T, CompletionStage<R>> job) {
        var hasFailed = new AtomicBoolean();
        Function<T, CompletionStage<R>> unlessFailed =
                item -> hasFailed.get() ? CompletableFuture.completedStage(null) : job.apply(item);
        var results = new ArrayList<CompletionStage<R>>(items.size());
        for (T item : items) {
            CompletionStage<R> result = enqueue(() -> unlessFailed.apply(item));
            Stages.onComplete(result, value -> {}, failure -> hasFailed.set(true));
            results.add(result);
        }
        starting.request();
        return Stages.allFailFast(results);
    }

    private <T> CompletionStage<T> enqueue(Supplier<CompletionStage<T>> job) {
        var turn = new CompletableFuture<Void>();
        var result = new CompletableFuture<T>();
        var _ =
                turn.thenCompose(started -> job.get())
                        .whenComplete(
                                (value, failure) -> {
                                    Stages.complete(result, value, failure);
                                    free.incrementAndGet();
                                    starting.request();
                                });
        waiting.add(() -> turn.complete(null));
        return result;
    }

    private CompletionStage<?> startWaiting() {
        while (free.get() > 0 && !waiting.isEmpty()) {
            free.decrementAndGet();
            waiting.remove().run();
        }
        return CompletableFuture.completedStage(null);
    }
}
