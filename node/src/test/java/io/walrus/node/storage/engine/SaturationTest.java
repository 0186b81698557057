package io.walrus.node.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.task.ManualScheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When appends count as using up the disk, and what that does to copies. */
final class SaturationTest {

    private final ManualScheduler scheduler = new ManualScheduler();
    private final SyncTimes syncs = new SyncTimes(scheduler::nanoTime, CompletableFuture::new);
    private final Saturation disk = new Saturation(scheduler, syncs);

    @ParameterizedTest
    @CsvSource({"100, 10, 0, true", "100, 1, 0, false", "100, 10, 10, false", "1, 10, 0, false"})
    void needsManyBytesAndSlowSyncsWithoutPauses(
            int mibPerSecond, int syncMillis, int pauseMillis, boolean isSaturated) {
        appendForASecond(mibPerSecond, syncMillis, pauseMillis);

        assertThat(disk.isSaturated()).isEqualTo(isSaturated);
    }

    @Test
    void copyWaitsOnlyWhileTheAppendsContinue() {
        appendForASecond(100, 10, 0);
        CompletionStage<Void> pause = disk.afterCopying(8 << 20);
        scheduler.advance(999);
        assertThat(pause).isNotDone();

        scheduler.advance(1);
        assertThat(pause).isCompleted();
        assertThat(disk.afterCopying(8 << 20)).isCompleted();
    }

    @Test
    void copyThatSaturatesTheDiskAloneNeverWaits() {
        for (int piece = 0; piece < 200; piece++) {
            commit(1 << 20, 10);
            assertThat(disk.afterCopying(1 << 20)).isCompleted();
        }
    }

    private void appendForASecond(int mibPerSecond, int syncMillis, int pauseMillis) {
        int groups = 1_000 / (syncMillis + pauseMillis);
        for (int group = 0; group < groups; group++) {
            commit(((long) mibPerSecond << 20) / groups, syncMillis);
            scheduler.advance(pauseMillis);
        }
    }

    private void commit(long bytes, int syncMillis) {
        scheduler.advance(syncMillis);
        syncs.synced(TimeUnit.MILLISECONDS.toNanos(syncMillis));
        syncs.written(bytes);
    }
}
