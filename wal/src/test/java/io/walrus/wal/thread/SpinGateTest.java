package io.walrus.wal.thread;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** Each test models a machine by the time that a yield takes on it. */
class SpinGateTest {
    private static final long STEP = 100_000;
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;

    private long now;
    private long spun;
    private int others;
    private LongSupplier yieldNanos = () -> STEP;
    private final SpinGate gate = new SpinGate(() -> now, () -> now += yieldNanos.getAsLong());

    @Test
    void busyNeighboursCloseItUntilTheyLeave() {
        yieldNanos = () -> stallAfter(MILLI, 4 * MILLI);
        assertThat(openShareOf(SECOND)).isLessThan(0.03);
        assertThat(openShareOf(60 * SECOND)).isLessThan(0.003);

        yieldNanos = () -> STEP;
        openShareOf(2 * SECOND);
        assertThat(openShareOf(SECOND)).isOne();
    }

    @Test
    void quotaThatSpinningExhaustsClosesIt() {
        yieldNanos = () -> stallAfter(75 * MILLI, 25 * MILLI);
        assertThat(openShareOf(60 * SECOND)).isLessThan(0.06);
    }

    @Test
    void garbageCollectionsLeaveItOpen() {
        yieldNanos = () -> stallAfter(100 * MILLI, 3 * MILLI);
        assertThat(openShareOf(10 * SECOND)).isOne();
    }

    @Test
    void turnsOfOtherWaitersAreNotAStall() {
        others = 100;
        yieldNanos = () -> MILLI;
        assertThat(openShareOf(SECOND)).isOne();
    }

    @Test
    void crowdStopsOnlyIfStallsTakeMostOfTheTime() {
        others = 10;
        yieldNanos = () -> stallAfter(10 * MILLI, 4 * MILLI);
        assertThat(openShareOf(SECOND)).isOne();
        yieldNanos = () -> stallAfter(MILLI, 4 * MILLI);
        assertThat(openShareOf(SECOND)).isLessThan(0.03);
    }

    @Test
    void stallThatManyThreadsSeeCountsOnce() {
        now = 3 * MILLI;
        for (int thread = 0; thread < 10; thread++) {
            gate.giveWay(0, 0);
        }
        assertThat(gate.isOpen(now)).isFalse();
        assertThat(gate.isOpen(now + 3 * MILLI)).isTrue();
    }

    private long stallAfter(long spinNanos, long stallNanos) {
        spun += STEP;
        return spun % spinNanos == 0 ? stallNanos : STEP;
    }

    private double openShareOf(long nanos) {
        long closed = 0;
        long end = now + nanos;
        while (now < end) {
            if (gate.isOpen(now)) {
                gate.giveWay(now, others);
            } else {
                now += STEP;
                closed += STEP;
            }
        }
        return 1 - (double) closed / nanos;
    }
}
