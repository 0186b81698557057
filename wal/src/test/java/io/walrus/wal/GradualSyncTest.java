package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Under each(), what the journal has is synced to its topic's files long before a checkpoint. */
final class GradualSyncTest {

    private static final int JOURNAL_BYTES = 16 << 20;

    /** Half of what the journal holds before a checkpoint is due. */
    private static final int MANY_ENTRIES = 8_000;

    private static final String ENTRY = "x".repeat(1_000);

    /** Whether somebody syncs a topic's file shows in that a disk which refuses it ends the log. */
    @Test
    void manyBytesAreSyncedWithoutACheckpoint() {
        var log = new LogOnDisk(FsyncPolicy.each(), Backend.MAPPED, JOURNAL_BYTES);
        log.append("first");
        log.disk.failAlways(DiskCall.FORCE, path -> LogPaths.isBelow(path, "streams"));

        WalException ended = null;
        for (int n = 0; n < MANY_ENTRIES && ended == null; n++) {
            ended = refusal(log, ENTRY);
        }
        if (ended == null) {
            // Seldom enough that no checkpoint becomes due.
            ended =
                    await().pollInSameThread()
                            .pollInterval(Duration.ofMillis(10))
                            .atMost(Duration.ofSeconds(30))
                            .until(() -> refusal(log, ""), Objects::nonNull);
        }

        assertThat(ended).isNotNull();
        assertThat(ended.kind()).isIn(WalException.Kind.FAILED, WalException.Kind.STOPPED);
        log.closeCrashed();
    }

    private static WalException refusal(LogOnDisk log, String text) {
        try {
            log.append(text);
            return null;
        } catch (WalException refused) {
            return refused;
        }
    }
}
