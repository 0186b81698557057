package io.walrus.node.adapter.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.task.ManualScheduler;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class HandoverWaitTest {
    private final ManualScheduler scheduler = new ManualScheduler();
    private int led = 200;
    private int hurries;
    private final CompletionStage<Void> expiry =
            HandoverWait.expiry(scheduler, () -> led, () -> hurries++);

    @Test
    void handoverWithoutProgressEndsAfterThreeSeconds() {
        pass(2, 0);
        assertThat(expiry).isNotDone();
        pass(1, 0);
        assertThat(expiry).isCompleted();
    }

    @Test
    void handoverContinuesUntilItStalls() {
        pass(1, 0);
        pass(1, 1);
        pass(2, 0);
        assertThat(expiry).isNotDone();
        pass(1, 0);
        assertThat(expiry).isCompleted();
    }

    @Test
    void slowHandoverLeavesTimeToStop() {
        pass(3, 1);
        assertThat(hurries).isZero();
        pass(1, 1);
        assertThat(hurries).isOne();
        assertThat(expiry).isNotDone();
        pass(1, 1);
        assertThat(expiry).isCompleted();
        assertThat(hurries).isOne();
        assertThat(scheduler.isIdle()).isTrue();
    }

    private void pass(int seconds, int movedPerSecond) {
        for (int second = 0; second < seconds; second++) {
            led -= movedPerSecond;
            scheduler.advance(1_000);
        }
    }
}
