package io.walrus.node.task;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Lets concurrent callers share an expensive operation, such as a sync. Each caller gets the result
 * of a round that started after its call. Thread-safe; the lock guards the waiting callers.
 */
public final class SharedRounds<T> {

    private final Supplier<CompletionStage<T>> operation;
    private final SerialTask rounds = new SerialTask(this::runRound);
    private List<CompletableFuture<T>> waiting = new ArrayList<>();

    public SharedRounds(Supplier<CompletionStage<T>> operation) {
        this.operation = operation;
    }

    /** Completes with the result of the next round. Callers are completed in order. */
    public CompletionStage<T> next() {
        var result = new CompletableFuture<T>();
        synchronized (this) {
            waiting.add(result);
        }
        rounds.request();
        return result;
    }

    private CompletionStage<?> runRound() {
        List<CompletableFuture<T>> callers = takeWaiting();
        if (callers.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        return CompletableFuture.completedStage(operation)
                .thenCompose(Supplier::get)
                .whenComplete(
                        (value, failure) -> {
                            for (CompletableFuture<T> caller : callers) {
                                Stages.complete(caller, value, failure);
                            }
                        });
    }

    private synchronized List<CompletableFuture<T>> takeWaiting() {
        List<CompletableFuture<T>> taken = waiting;
        waiting = new ArrayList<>();
        return taken;
    }
}
