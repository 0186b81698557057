package io.walrus.node.task;

import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Joins stages, and ends their chains. {@link ConcurrencyLimit} runs a few at a time. */
public final class Stages {

    private static final System.Logger LOG = System.getLogger(Stages.class.getName());

    private Stages() {}

    /** Starts a step for each item at once, and completes like {@link #all}. */
    public static <T, R> CompletionStage<List<R>> each(
            Collection<T> items, Function<T, ? extends CompletionStage<? extends R>> step) {
        return all(items.stream().map(step).toList());
    }

    /** Waits for all stages, even if one fails, and returns their results in the same order. */
    public static <T> CompletionStage<List<T>> all(
            Collection<? extends CompletionStage<? extends T>> stages) {
        List<CompletableFuture<? extends T>> futures =
                stages.stream()
                        .<CompletableFuture<? extends T>>map(CompletionStage::toCompletableFuture)
                        .toList();
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> futures.stream().<T>map(CompletableFuture::join).toList());
    }

    /** Like {@link #all}, but fails as soon as one stage does. */
    public static <T> CompletionStage<List<T>> allFailFast(
            Collection<? extends CompletionStage<? extends T>> stages) {
        var result = new CompletableFuture<List<T>>();
        stages.forEach(stage -> onComplete(stage, value -> {}, result::completeExceptionally));
        Stages.<T>all(stages).thenAccept(result::complete);
        return result;
    }

    /**
     * Repeats a step until it returns false or fails, without building up stages or stack frames.
     */
    public static CompletionStage<Void> repeat(Supplier<CompletionStage<Boolean>> step) {
        var ended = new CompletableFuture<Void>();
        repeat(step, ended);
        return ended;
    }

    private static void repeat(
            Supplier<CompletionStage<Boolean>> step, CompletableFuture<Void> ended) {
        CompletableFuture<Boolean> last;
        do {
            last = CompletableFuture.completedFuture(step).thenCompose(Supplier::get);
        } while (last.isDone() && !last.isCompletedExceptionally() && last.join());
        onComplete(
                last,
                continues -> {
                    if (continues) {
                        repeat(step, ended);
                    } else {
                        ended.complete(null);
                    }
                },
                ended::completeExceptionally);
    }

    /** Runs a step for one item after the other, until one fails. */
    public static <T> CompletionStage<Void> inOrder(
            Collection<T> items, Function<T, ? extends CompletionStage<?>> step) {
        Iterator<T> next = items.iterator();
        return repeat(
                () ->
                        next.hasNext()
                                ? step.apply(next.next()).thenApply(done -> true)
                                : CompletableFuture.completedStage(false));
    }

    /** Completes the target with the outcome of a stage. */
    public static <T> void relay(CompletionStage<T> stage, CompletableFuture<T> target) {
        onComplete(stage, target::complete, target::completeExceptionally);
    }

    /** Completes the target with the failure, as it is, or with the value if there is none. */
    public static <T> void complete(
            CompletableFuture<T> target, @Nullable T value, @Nullable Throwable failure) {
        if (failure == null) {
            target.complete(value);
        } else {
            target.completeExceptionally(failure);
        }
    }

    /** Like {@link #onComplete}, and ignores a failure. */
    public static <T> void onSuccess(CompletionStage<T> stage, Consumer<? super T> succeeded) {
        onComplete(stage, succeeded, OutOfMemory::check);
    }

    /** Like {@link #onComplete(CompletionStage, BiConsumer)}, with a callback for each outcome. */
    public static <T> void onComplete(
            CompletionStage<T> stage, Consumer<? super T> succeeded, Consumer<Throwable> failed) {
        onComplete(
                stage,
                (value, failure) -> {
                    if (failure == null) {
                        succeeded.accept(value);
                    } else {
                        failed.accept(failure);
                    }
                });
    }

    /**
     * Ends a chain. Unlike {@code whenComplete}, this unwraps the failure, and reports an exception
     * that a callback throws.
     */
    public static <T> void onComplete(
            CompletionStage<T> stage, BiConsumer<? super T, @Nullable Throwable> ended) {
        stage.handle(
                (value, failure) -> {
                    try {
                        ended.accept(value, failure == null ? null : Failures.causeOf(failure));
                    } catch (RuntimeException | Error thrown) {
                        OutOfMemory.check(thrown);
                        LOG.log(
                                System.Logger.Level.ERROR,
                                "unhandled exception in a callback",
                                thrown);
                    }
                    return null;
                });
    }
}
