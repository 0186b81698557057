package io.walrus.wal;

import static io.walrus.wal.SteppedLog.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Commit groups on a cloud volume, of which one part skips the journal. */
class SyncInPlaceTest {

    /** The log recognizes the disk by its first sync of the journal. */
    private static SteppedLog onCloudVolume(int sharedAbove) {
        var log = new SteppedLog(FsyncPolicy.each());
        log.disk.beCloudVolume();
        log.wal.shareFilesAbove(sharedAbove);
        return log.append("first");
    }

    private static void send(SteppedLog log, String topic, int bytes) {
        log.wal.appendAsync(topic, ByteBuffer.wrap(LogOnDisk.bytes("x".repeat(bytes))));
    }

    @Test
    void cursorMoveIsDurableIfItsTopicIsSyncedInPlace() {
        SteppedLog log = onCloudVolume(Integer.MAX_VALUE);
        List<Path> forced = new ArrayList<>();
        log.disk.onCall(
                (call, path) -> {
                    if (call == DiskCall.FORCE) {
                        forced.add(path);
                    }
                });
        send(log, TOPIC, 150_000);

        log.wal.commit(TOPIC, "reader", 1);

        assertThat(forced).anyMatch(path -> LogPaths.isBelow(path, "streams"));
        Wal reopened = log.afterPowerCut().wal;
        assertThat(reopened.endOffset(TOPIC)).isEqualTo(2);
        assertThat(reopened.cursor(TOPIC, "reader")).hasValue(1);
    }

    @Test
    void powerCutNeverKeepsAJournaledFrameWithoutTheSharedOnesBeforeIt() {
        boolean isCut = true;
        for (int calls = 0; isCut; calls++) {
            SteppedLog log = onCloudVolume(0);
            for (int n = 0; n < 9; n++) {
                send(log, "other-" + n, 15_000);
            }
            send(log, TOPIC, 100);
            // Too large for the shared log, and too small for a sync in place.
            send(log, TOPIC, 20_000);
            log.disk.cutPowerAfter(calls);
            try {
                log.wal.commit(TOPIC, "reader", 1);
            } catch (WalException refused) {
                assertThat(log.disk.isOff()).isTrue();
            }
            isCut = log.disk.isOff();

            SteppedLog reopened = log.afterPowerCut();

            assertThat(reopened.wal.recovery().damages()).as("call %s", calls).isEmpty();
            assertThat(reopened.loss()).isEmpty();
            assertThat(Setups.textsFrom(reopened.wal, TOPIC, 0)).hasSizeBetween(isCut ? 1 : 3, 3);
        }
    }
}
