package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.task.ManualScheduler;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AppendLoadTest {

    private static final long THROTTLE_BYTES_PER_SECOND = 32_000_000;

    private final ManualScheduler scheduler = new ManualScheduler();
    private final AtomicLong appended = new AtomicLong();
    private final AppendLoad load = new AppendLoad(scheduler, appended::get);

    @ParameterizedTest
    @CsvSource({"10, 8000", "500000, 8000", "2000000, 2000", "4000000, 1000", "900000000, 1000"})
    void workStaysAheadOfTheAppendsWithinItsLimits(long bytesPerSecond, long cost) {
        appendForASecond(bytesPerSecond);

        assertThat(load.isIdle()).isFalse();
        assertThat(load.costOf(1_000, THROTTLE_BYTES_PER_SECOND)).isEqualTo(cost);
    }

    @Test
    void nodeIsIdleFromASecondAfterAnAppendUntilTheNextOne() {
        appendForASecond(1_000);
        appendForASecond(0);
        assertThat(load.isIdle()).isTrue();

        appended.incrementAndGet();
        assertThat(load.isIdle()).isFalse();
    }

    @Test
    void appendsOfLongAgoDoNotSlowNewWork() {
        appended.addAndGet(1_000_000_000);
        scheduler.advance(60_000);

        assertThat(load.isIdle()).isTrue();
    }

    private void appendForASecond(long bytes) {
        for (int step = 0; step < 10; step++) {
            appended.addAndGet(bytes / 10);
            scheduler.advance(100);
            var unused = load.isIdle();
        }
    }
}
