package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class SerialTaskTest {

    private final List<CompletableFuture<Void>> rounds = new ArrayList<>();
    private final SerialTask task = new SerialTask(this::begin);

    @Test
    void requestsDuringARoundLeadToOneMoreRound() {
        task.request();
        task.request();
        task.request();
        assertThat(rounds).hasSize(1);

        rounds.get(0).completeExceptionally(new IllegalStateException("a round may fail"));
        assertThat(rounds).hasSize(2);

        rounds.get(1).complete(null);
        assertThat(rounds).hasSize(2);
        assertThat(task.isIdle()).isTrue();
    }

    @Test
    void immediateRoundsDoNotGrowTheStack() {
        var counter =
                new Object() {
                    int left = 100_000;
                    final SerialTask countdown = new SerialTask(this::round);

                    CompletionStage<Void> round() {
                        if (--left > 0) {
                            countdown.request();
                        }
                        return CompletableFuture.completedStage(null);
                    }
                };

        counter.countdown.request();

        assertThat(counter.left).isZero();
    }

    private CompletionStage<Void> begin() {
        var round = new CompletableFuture<Void>();
        rounds.add(round);
        return round;
    }
}
