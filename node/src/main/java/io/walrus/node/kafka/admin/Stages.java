package io.walrus.node.kafka.admin;

import io.vertx.core.Future;
import io.walrus.node.kafka.api.KafkaRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Runs the parts of a request, such as one change for each of its topics. */
final class Stages {

    /** The metadata service limits the number of pending proposals. */
    private static final int CONCURRENT_MAX = 16;

    private Stages() {}

    /** Runs a step for each item, a few at a time, and returns the results in the same order. */
    static <T, R> CompletionStage<List<R>> each(
            Collection<T> items, Function<T, CompletionStage<R>> step) {
        List<CompletableFuture<R>> results = new ArrayList<>(items.size());
        for (T item : items) {
            CompletableFuture<?> turn =
                    results.size() < CONCURRENT_MAX
                            ? CompletableFuture.completedFuture(null)
                            : results.get(results.size() - CONCURRENT_MAX);
            results.add(turn.thenCompose(before -> step.apply(item)));
        }
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> results.stream().map(CompletableFuture::join).toList());
    }

    /** Returns a stage whose dependents run on the request's event loop. */
    static <T> CompletionStage<T> onEventLoop(KafkaRequest request, CompletionStage<T> stage) {
        return Future.fromCompletionStage(stage, request.eventLoop()).toCompletionStage();
    }
}
