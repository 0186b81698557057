package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterClockTest {
    private static final long MONTH = TimeUnit.DAYS.toMillis(30);

    @Test
    void nodeWhoseClockWasJustCorrectedDoesNotConfirmAWrongOne() {
        var clock = new ClusterClock(new ManualScheduler());
        long wrong = clock.wallMillis();
        long right = wrong - MONTH;
        clock.record(2, right, wrong, 0);
        clock.record(3, right, right, 0);

        assertThat(clock.earliestMillis()).isEqualTo(right);
    }
}
