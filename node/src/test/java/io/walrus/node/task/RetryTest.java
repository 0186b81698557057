package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class RetryTest {

    private final ManualScheduler scheduler = new ManualScheduler();
    private final Retry retry = new Retry(scheduler, 10, 40);
    private final List<Long> attemptMillis = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();

    @Test
    void pausesDoubleUpToTheLimit() {
        CompletionStage<String> result =
                retry.run(() -> succeedAfter(4), () -> false, failures::add);
        scheduler.advance(1_000);

        assertThat(result).isCompletedWithValue("done");
        assertThat(attemptMillis).containsExactly(0L, 10L, 30L, 70L, 110L);
        assertThat(failures).hasSize(4);
    }

    @Test
    void attemptsEndWhenTheyAreNoLongerNeeded() {
        CompletionStage<String> result =
                retry.run(() -> succeedAfter(100), () -> attemptMillis.size() == 2, failures::add);
        scheduler.advance(1_000);

        assertThat(result).isCancelled();
        assertThat(failures).hasSize(1);
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void waitingEndsWithTheConditionOrTheTimeLimit() {
        CompletionStage<Void> met = retry.await(() -> scheduler.currentTimeMillis() >= 30, 100);
        CompletionStage<Void> never = retry.await(() -> false, 100);

        scheduler.advance(30);
        assertThat(met).isCompleted();
        assertThat(never).isNotDone();

        scheduler.advance(80);
        assertThat(never).isCompleted();
    }

    private CompletionStage<String> succeedAfter(int failedAttempts) {
        attemptMillis.add(scheduler.currentTimeMillis());
        return attemptMillis.size() > failedAttempts
                ? CompletableFuture.completedStage("done")
                : CompletableFuture.failedStage(new IllegalStateException("not yet"));
    }
}
