package io.walrus.node.peer.probe;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** When a node's own condition explains late probes. */
final class LocalDelaysTest {

    private final LocalDelays delays = new LocalDelays(0);

    @Test
    void repeatedPausesMakeANodeBusyForAWhile() {
        delays.ticked(250, 750);
        assertThat(delays.isBusy(250)).isFalse();
        delays.ticked(1_000, 1_500);
        assertThat(delays.isBusy(3_500)).isTrue();
        assertThat(delays.isBusy(4_000)).isFalse();
    }

    @Test
    void regularGarbageCollectionsDoNotMakeANodeBusy() {
        for (long now = 1_000; now < 60_000; now += 1_000) {
            delays.paused(now - 80, now);
            delays.paused(now - 70, now);
            assertThat(delays.isBusy(now)).isFalse();
        }
    }

    @Test
    void manyShortPausesOfAStarvedNodeMakeItBusy() {
        for (long now = 100; now <= 1_000; now += 100) {
            delays.paused(now - 40, now);
        }
        assertThat(delays.isBusy(1_000)).isTrue();
    }

    @Test
    void highThroughputMakesANodeBusy() {
        delays.appended(1 << 20, 500);
        assertThat(delays.isBusy(500)).isFalse();
        delays.appended(50 << 20, 1_000);
        assertThat(delays.isBusy(1_000)).isTrue();
    }
}
