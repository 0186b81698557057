package io.walrus.node.segment.drain;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadTest {

    private static final long PEERS_RATE = 100_000;

    private final Load load = new Load(Load.BYTE_RATE_MIN, 0);
    private long bytes;
    private long nowMillis;

    @Test
    void burstBeforeTheFirstLateReplyIsNotTakenForCapacity() {
        carry(100_000, 20, true);
        carry(5_000_000, 1, true);
        carry(900_000, 20, false);

        assertThat(load.explainsDelays(nowMillis)).isTrue();
    }

    @Test
    void rateThatWasCarriedCalmlyExplainsNoDelays() {
        carry(900_000, 20, true);
        carry(900_000, 20, false);

        assertThat(load.explainsDelays(nowMillis)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"650000, true", "400000, false"})
    void saturatedNodeIsExcusedUntilItsRateHasAlmostHalved(long rate, boolean isExcused) {
        carry(900_000, 20, true);
        carry(900_000, 8, false, false);
        carry(rate, 30, false);

        assertThat(load.explainsDelays(nowMillis)).isEqualTo(isExcused);
    }

    @ParameterizedTest
    @CsvSource({"100000, false", "50000, true"})
    void nodeIsThrottledOnlyIfItFallsBehindItsPeers(long rate, boolean isThrottled) {
        carry(300_000, 20, true);
        carry(rate, 30, false);

        assertThat(load.isThrottled()).isEqualTo(isThrottled);
    }

    private void carry(long bytesPerSecond, int samples, boolean isCalm) {
        carry(bytesPerSecond, samples, isCalm, !isCalm);
    }

    private void carry(long bytesPerSecond, int samples, boolean isCalm, boolean isLate) {
        for (int i = 0; i < samples; i++) {
            bytes += bytesPerSecond / 2;
            nowMillis += 500;
            load.update(bytes, PEERS_RATE, isCalm, isLate, nowMillis);
        }
    }
}
