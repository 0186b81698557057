package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AppendLoadTest {

    private static final long THROTTLE_BYTES_PER_SECOND = 32_000_000;

    private final ManualScheduler scheduler = new ManualScheduler();
    private final AtomicLong appended = new AtomicLong();
    private final AtomicBoolean isSaturated = new AtomicBoolean();
    private final AppendLoad load = new AppendLoad(scheduler, appended::get, isSaturated::get);

    @ParameterizedTest
    @CsvSource({
        "COMPRESSION, 0, 125",
        "COMPRESSION, 10, 8000",
        "COMPRESSION, 500000, 8000",
        "COMPRESSION, 2000000, 2000",
        "COMPRESSION, 4000000, 1000",
        "COMPRESSION, 900000000, 1000",
        "COMPACTION, 0, 0",
        "COMPACTION, 10, 8000",
        "COMPACTION, 16000000, 1000",
        "SCRUB, 0, 125",
        "SCRUB, 10, 1000",
        "SCRUB, 16000000, 1000",
        "TRANSFER, 0, 62",
        "TRANSFER, 10, 8000",
        "TRANSFER, 16000000, 250",
        "DELETION, 0, 0",
        "DELETION, 10, 1000",
        "DELETION, 16000000, 250"
    })
    void workStaysAheadOfTheAppendsWithinItsLimits(
            Pace.Kind kind, long bytesPerSecond, long pauseMillis) {
        appendForASecond(bytesPerSecond);

        var pause =
                new Pace(kind, THROTTLE_BYTES_PER_SECOND, load).after(THROTTLE_BYTES_PER_SECOND);

        if (pauseMillis > 0) {
            scheduler.advance(pauseMillis - 1);
            assertThat(pause).isNotDone();
            scheduler.advance(1);
        }
        assertThat(pause).isCompleted();
    }

    @ParameterizedTest
    @CsvSource({
        "COMPRESSION, 0.125",
        "COMPACTION, 0.125",
        "SCRUB, 1",
        "TRANSFER, 4",
        "DELETION, 4"
    })
    void onlyWorkThatFreesTheDiskKeepsUpWithAppendsThatSaturateIt(Pace.Kind kind, double factor) {
        appendForASecond(16_000_000);
        isSaturated.set(true);

        assertThat(new Pace(kind, THROTTLE_BYTES_PER_SECOND, load).busyFactor()).isEqualTo(factor);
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
    void appendsSinceAnOldSampleCountUntilTheNextOne() {
        scheduler.advance(60_000);
        appended.addAndGet(1_000_000_000);
        assertThat(load.isIdle()).isFalse();

        scheduler.advance(500);
        assertThat(load.isIdle()).isTrue();
    }

    private void appendForASecond(long bytes) {
        for (int step = 0; step < 10; step++) {
            appended.addAndGet(bytes / 10);
            scheduler.advance(100);
            var _ = load.isIdle();
        }
    }
}
