package io.walrus.node.task;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Lets the callers with the same key share the call that is in flight. Unlike with {@link
 * SharedRounds}, that call may have started before theirs. Thread-safe.
 */
public final class SharedCalls<K, T> {
    private final Map<K, CompletableFuture<T>> running = new ConcurrentHashMap<>();

    /** Starts or joins a call. The key is free again before any caller sees the outcome. */
    public CompletableFuture<T> run(K key, Supplier<CompletionStage<T>> call) {
        var mine = new CompletableFuture<T>();
        CompletableFuture<T> earlier = running.putIfAbsent(key, mine);
        if (earlier != null) {
            return earlier;
        }
        Stages.relay(
                CompletableFuture.completedStage(call)
                        .thenCompose(Supplier::get)
                        .whenComplete((value, failure) -> running.remove(key)),
                mine);
        return mine;
    }
}
