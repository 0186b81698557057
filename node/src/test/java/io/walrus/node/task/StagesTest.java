package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class StagesTest {

    private final CompletableFuture<String> first = new CompletableFuture<>();
    private final CompletableFuture<String> second = new CompletableFuture<>();
    private final RuntimeException failure = new IllegalStateException("refused");

    @Test
    void resultsKeepTheOrderOfTheirStages() {
        CompletionStage<List<String>> all = Stages.allFailFast(List.of(first, second));
        second.complete("b");
        first.complete("a");
        assertThat(all).isCompletedWithValue(List.of("a", "b"));
    }

    @Test
    void onlyFailFastEndsBeforeTheLastStage() {
        CompletionStage<List<String>> patient = Stages.all(List.of(first, second));
        CompletionStage<List<String>> fast = Stages.allFailFast(List.of(first, second));
        second.completeExceptionally(failure);
        assertThat(fast).isCompletedExceptionally();
        assertThat(patient).isNotDone();
        first.complete("a");
        assertThat(patient).isCompletedExceptionally();
    }

    @Test
    void callbackReceivesTheUnwrappedFailure() {
        var failures = new ArrayList<Throwable>();
        Stages.onComplete(first.thenApply(String::length), length -> {}, failures::add);
        first.completeExceptionally(failure);
        assertThat(failures).containsExactly(failure);
    }

    @Test
    void limitStartsNoJobAfterAFailure() {
        var started = new ArrayList<Integer>();
        CompletionStage<List<String>> all =
                new ConcurrencyLimit(2)
                        .each(
                                List.of(1, 2, 3),
                                item -> {
                                    started.add(item);
                                    return item == 1 ? first : second;
                                });
        second.completeExceptionally(failure);
        assertThat(all).isCompletedExceptionally();
        assertThat(started).containsExactly(1, 2);
    }
}
