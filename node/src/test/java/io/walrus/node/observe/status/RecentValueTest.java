package io.walrus.node.observe.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RecentValueTest {

    @Test
    void segmentsAreCountedOnceASecondHoweverOftenTheNumberIsAskedFor() {
        var clock = new AtomicLong(Long.MAX_VALUE - 10);
        var counted = new AtomicInteger();
        var recent =
                new RecentValue<>(
                        () -> new ReplicaCounts(counted.incrementAndGet(), 0, 0, 0), clock::get);

        assertThat(recent.get().segments()).isEqualTo(1);
        clock.addAndGet(999_999_999);
        assertThat(recent.get().segments()).isEqualTo(1);
        clock.addAndGet(1);
        assertThat(recent.get().segments()).isEqualTo(2);
    }
}
