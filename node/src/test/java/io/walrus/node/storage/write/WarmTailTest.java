package io.walrus.node.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Only what was written within the last seconds is read on an event loop. */
final class WarmTailTest {

    private static final long START = Long.MAX_VALUE - 5_000_000_000L;

    private final WarmTail tail = new WarmTail();

    @Test
    void nothingIsWarmBeforeTheFirstWrite() {
        assertThat(tail.isWarm(0, at(0))).isFalse();
    }

    @Test
    void entriesOfTheLastSecondsAreWarmAndOlderOnesAreNot() {
        for (int tenth = 0; tenth < 100; tenth++) {
            tail.written(tenth, at(100 * tenth));
        }
        assertThat(tail.isWarm(99, at(9_900))).isTrue();
        assertThat(tail.isWarm(90, at(9_900))).isTrue();
        assertThat(tail.isWarm(59, at(9_900))).isFalse();
    }

    @Test
    void aQuietTopicCoolsDown() {
        tail.written(0, at(0));
        assertThat(tail.isWarm(0, at(1_000))).isTrue();
        assertThat(tail.isWarm(0, at(2_000))).isFalse();

        tail.written(1, at(60_000));
        assertThat(tail.isWarm(1, at(60_000))).isTrue();
        assertThat(tail.isWarm(0, at(60_000))).isFalse();
    }

    /** Across an overflow of the clock's number. */
    private static long at(long millis) {
        return START + TimeUnit.MILLISECONDS.toNanos(millis);
    }
}
