package io.walrus.node.command;

import static io.netty.channel.SelectStrategy.SELECT;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.thread.SpinGate;
import org.junit.jupiter.api.Test;

/** An event loop polls only where that gains something. */
class BusyPollTest {
    private static final long LIMIT = 100;
    private static final long TIME_SLICE_NANOS = 3_000_000;

    private long now;
    private long yieldNanos = 10;
    private BusyPoll poll = new BusyPoll(LIMIT, new SpinGate(() -> now, () -> now += yieldNanos));

    @Test
    void pollsUpToTheLimitAfterAShortPauseOnly() throws Exception {
        assertThat(pollsAfter(0)).isZero();
        assertThat(pollsAfter(LIMIT)).isZero();
        assertThat(pollsAfter(LIMIT - 1)).isEqualTo(10);
        assertThat(pollsAfter(1)).as("the polls were part of that pause").isZero();
    }

    @Test
    void stopsPollingForAWhileIfAnotherThreadNeedsTheProcessor() throws Exception {
        pollsAfter(0);
        yieldNanos = TIME_SLICE_NANOS;
        assertThat(pollsAfter(1)).isOne();
        yieldNanos = 10;

        assertThat(pollsAfter(1) + pollsAfter(1)).isZero();
        pollsAfter(TIME_SLICE_NANOS);
        assertThat(pollsAfter(1)).isEqualTo(10);
    }

    @Test
    void withoutALimitItNeverPollsAndNeverSleepsOnTasks() throws Exception {
        poll = new BusyPoll(0, new SpinGate(() -> now, () -> now++));

        assertThat(pollsAfter(0) + pollsAfter(0)).isZero();
        assertThat(poll.calculateStrategy(() -> 3, true)).isEqualTo(3);
        assertThat(poll.calculateStrategy(() -> 0, true)).isZero();
    }

    /** How often the loop polls in vain after it has slept so long. */
    private int pollsAfter(long sleptNanos) throws Exception {
        now += sleptNanos;
        int polls = 0;
        while (polls < 1_000 && poll.calculateStrategy(() -> 0, false) != SELECT) {
            polls++;
        }
        return polls;
    }
}
