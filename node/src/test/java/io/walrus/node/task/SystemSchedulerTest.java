package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class SystemSchedulerTest {
    @Test
    void closedSchedulerDoesNotWaitForAStage() {
        var scheduler = new SystemScheduler("closed");
        scheduler.close();

        assertThat(scheduler.within(60_000, new CompletableFuture<String>(), TimeoutException::new))
                .isCompletedExceptionally();
        assertThat(
                        scheduler.within(
                                60_000,
                                CompletableFuture.completedStage("done"),
                                TimeoutException::new))
                .isCompletedWithValue("done");
    }
}
