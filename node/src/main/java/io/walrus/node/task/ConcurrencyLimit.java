package io.walrus.node.task;

import io.vertx.core.CompositeFuture;
import io.vertx.core.Future;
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
        var turn = new CompletableFuture<Void>();
        var result = new CompletableFuture<T>();
        var unused =
                turn.thenCompose(started -> job.get())
                        .whenComplete(
                                (value, failure) -> {
                                    if (failure == null) {
                                        result.complete(value);
                                    } else {
                                        result.completeExceptionally(failure);
                                    }
                                    free.incrementAndGet();
                                    starting.request();
                                });
        waiting.add(() -> turn.complete(null));
        starting.request();
        return result;
    }

    /** Runs a job for each item. Fails at the first failure, and then starts no further jobs. */
    public <T, R> Future<List<R>> each(List<T> items, Function<T, Future<R>> job) {
        var hasFailed = new AtomicBoolean();
        Function<T, CompletionStage<R>> unlessFailed =
                item ->
                        hasFailed.get()
                                ? CompletableFuture.completedStage(null)
                                : job.apply(item)
                                        .onFailure(failure -> hasFailed.set(true))
                                        .toCompletionStage();
        return Future.all(
                        items.stream()
                                .map(
                                        item ->
                                                Future.fromCompletionStage(
                                                        run(() -> unlessFailed.apply(item))))
                                .toList())
                .map(CompositeFuture::list);
    }

    private CompletionStage<?> startWaiting() {
        while (free.get() > 0 && !waiting.isEmpty()) {
            free.decrementAndGet();
            waiting.remove().run();
        }
        return CompletableFuture.completedStage(null);
    }
}
