package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class TickerTest {

    private final ManualScheduler scheduler = new ManualScheduler();
    private final AtomicInteger ticks = new AtomicInteger();

    @Test
    void ticksOnlyWhileWorkIsPending() {
        Ticker ticker = Ticker.started(scheduler, 100, () -> ticks.incrementAndGet() < 3);
        assertThat(scheduler.isIdle()).isTrue();

        ticker.request();
        ticker.request();
        scheduler.advance(100);
        assertThat(ticks).hasValue(1);

        scheduler.advance(10_000);
        assertThat(ticks).hasValue(3);
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void requestDuringTheWorkLeadsToAnotherTick() {
        var ticker = new Ticker[1];
        ticker[0] =
                new Ticker(
                        () -> {
                            if (ticks.incrementAndGet() == 1) {
                                ticker[0].request();
                            }
                            return false;
                        });
        ticker[0].request();
        ticker[0].start(scheduler, 100);

        scheduler.advance(10_000);

        assertThat(ticks).hasValue(2);
    }

    @Test
    void workThatThrowsRunsAgain() {
        Ticker ticker = Ticker.started(scheduler, 100, () -> 1 / ticks.getAndIncrement() == 0);
        ticker.request();

        assertThatThrownBy(() -> scheduler.advance(100)).isInstanceOf(ArithmeticException.class);
        scheduler.advance(100);

        assertThat(ticks).hasValue(2);
    }

    @Test
    void stoppedTickerDoesNotTick() {
        Ticker ticker = Ticker.started(scheduler, 100, () -> ticks.incrementAndGet() > 0);
        ticker.request();
        ticker.stop();

        scheduler.advance(1_000);

        assertThat(ticks).hasValue(0);
    }
}
