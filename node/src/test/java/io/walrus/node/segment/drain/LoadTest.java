package io.walrus.node.segment.drain;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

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

    private void carry(long bytesPerSecond, int samples, boolean isCalm) {
        for (int i = 0; i < samples; i++) {
            bytes += bytesPerSecond / 2;
            nowMillis += 500;
            load.update(bytes, PEERS_RATE, isCalm, !isCalm, nowMillis);
        }
    }
}
