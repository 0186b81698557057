package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.sim.SimulatedDisk;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A process is killed while it opens a log, so its repairs may be only in the page cache. */
final class KilledOpeningTest {
    private static final String CURSOR = "reader";
    private static final int POWER_CUTS = 4;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void cursorThatAPowerCutSetBackNeverSkipsEntries(boolean isNameDurable) {
        for (int seed = 0; seed < POWER_CUTS; seed++) {
            var log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED);
            log.appendTexts(0, 2);
            if (isNameDurable) {
                log.wal.commit(TOPIC, CURSOR, 1);
            }
            log.wal.sync();
            log.appendTexts(2, 100);
            log.wal.commit(TOPIC, CURSOR, 100);
            SimulatedDisk afterCut = log.disk.crash(seed * 4_099L);
            log.closeCrashed();

            boolean hasOpened = false;
            for (int calls = 0; !hasOpened; calls++) {
                log.disk = afterCut.copy();
                hasOpened = openAndKillAfter(log, calls);
                log.open();
                long resumed = log.wal.cursor(TOPIC, CURSOR).orElse(0);
                log.wal.commit(TOPIC, CURSOR, resumed);
                log.appendTexts(100, 200);
                // This syncs the entries and the catalog, but not the cursors.
                log.wal.seal(TOPIC);
                log.cutPowerAndOpen(calls * 4_099L);

                assertThat(log.wal.cursor(TOPIC, CURSOR).orElse(0))
                        .as("seed %d, killed after %d calls", seed, calls)
                        .isLessThanOrEqualTo(resumed);
                log.wal.close();
            }
        }
    }

    /** Returns whether the opening finished before the kill. */
    private static boolean openAndKillAfter(LogOnDisk log, int calls) {
        log.disk.cutPowerAfter(calls);
        try {
            log.open();
        } catch (WalException killed) {
            log.disk = log.disk.processCrash();
            return false;
        }
        log.disk = log.disk.processCrash();
        log.closeCrashed();
        return true;
    }
}
