package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class OutagesTest {

    private Set<Integer> live = Set.of();
    private long nowNanos;
    private final Outages outages = new Outages(() -> Set.of(1, 2), () -> live, () -> nowNanos);

    @Test
    void nodeThatWasNeverSeenCountsOnlyWhileItIsDown() {
        assertThat(observe(0, Set.of(1))).isTrue();
        assertThat(observe(1, Set.of(1, 2))).isFalse();
    }

    @Test
    void restartIsRememberedForFifteenMinutes() {
        assertThat(observe(0, Set.of(1, 2))).isFalse();
        assertThat(observe(1, Set.of(1))).isTrue();
        assertThat(observe(15, Set.of(1, 2))).isTrue();
        assertThat(observe(16, Set.of(1, 2))).isFalse();
    }

    private boolean observe(int minute, Set<Integer> liveNodes) {
        nowNanos = TimeUnit.MINUTES.toNanos(minute);
        live = liveNodes;
        outages.observe();
        return outages.isCurrentOrRecent();
    }
}
