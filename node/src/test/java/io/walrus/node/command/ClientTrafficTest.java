package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The warm-up waits for busy clients only. */
class ClientTrafficTest {

    private int pauses;

    @Test
    void waitsUntilABurstIsOver() {
        assertThat(withEntries(50, 100, 103).awaitQuiet(stored -> true)).isTrue();
        assertThat(pauses).isEqualTo(2);
    }

    @Test
    void doesNotWaitForASlowClient() {
        assertThat(withEntries(3).awaitQuiet(stored -> true)).isTrue();
        assertThat(pauses).isZero();
    }

    @Test
    void stopsWaitingWhenTheWarmUpEnds() {
        assertThat(withEntries(50, 100, 150).awaitQuiet(stored -> pauses == 0)).isFalse();
        assertThat(pauses).isOne();
    }

    private ClientTraffic withEntries(long... afterEachPause) {
        return new ClientTraffic(() -> afterEachPause[pauses], () -> pauses++);
    }
}
