package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.walrus.wal.format.LogLayout;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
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

            afterEachKill(
                    log,
                    afterCut,
                    () -> {
                        long resumed = log.wal.cursor(TOPIC, CURSOR).orElse(0);
                        log.wal.commit(TOPIC, CURSOR, resumed);
                        log.appendTexts(100, 200);
                        // This syncs the entries and the catalog, but not the cursors.
                        log.wal.seal(TOPIC);
                        log.disk = withoutUnsyncedChanges(log);
                        log.open();

                        assertThat(log.wal.cursor(TOPIC, CURSOR).orElse(0))
                                .isLessThanOrEqualTo(resumed);
                        log.wal.close();
                    });
        }
    }

    @Test
    void tornWritesThatWereRemovedNeverReturn() {
        for (int seed = 0; seed < POWER_CUTS; seed++) {
            var log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED);
            log.appendTexts(0, 2);
            log.wal.sync();
            log.appendTexts(2, 1_500);
            SimulatedDisk afterCut = log.disk.crash(seed * 4_099L);
            log.closeCrashed();

            afterEachKill(log, afterCut, () -> assertRepairsAreDurable(log));
        }
    }

    /** The file then has no entry that would need a sync. */
    @ParameterizedTest
    @EachBackend
    void tornWriteRightAfterTheSyncedEntriesNeverReturns(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend);
        log.appendTexts(0, 2);
        log.closeAndOpen();
        log.append("torn".repeat(500));
        Path file = log.lastFile();
        SimulatedDisk afterCut = log.disk.crashKeeping(true);
        log.closeCrashed();
        byte[] bytes = Objects.requireNonNull(afterCut.files().get(file));
        Arrays.fill(bytes, 512, 1_024, (byte) 0);
        afterCut.put(file, bytes);

        afterEachKill(log, afterCut, () -> assertRepairsAreDurable(log));
    }

    private static void assertRepairsAreDurable(LogOnDisk log) {
        Set<Path> files = log.disk.sizes().keySet();
        log.disk = withoutUnsyncedChanges(log);
        assertThat(log.disk.sizes().keySet())
                .filteredOn(path -> LogPaths.isBelow(path, "streams"))
                .isSubsetOf(files);
        log.open();
        assertThat(log.wal.recovery().cuts()).isEmpty();
        log.wal.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {LogLayout.JOURNAL, LogLayout.TAILS})
    void filesThatWereReplayedNeverReturn(String directory) {
        var killed =
                new LogOnDisk(
                        directory.equals(LogLayout.JOURNAL)
                                ? FsyncPolicy.each()
                                : FsyncPolicy.none(),
                        Backend.MAPPED);
        Predicate<Path> isReplayed = path -> LogPaths.isBelow(path, directory);
        // Only the larger files of a topic have tail files.
        killed.appendTexts(0, directory.equals(LogLayout.JOURNAL) ? 10 : 1_000);
        SimulatedDisk afterCut = killed.disk.crashKeeping(true);
        killed.closeCrashed();
        assertThat(afterCut.files(isReplayed)).isNotEmpty();
        var log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED);
        log.wal.close();

        afterEachKill(
                log,
                afterCut,
                () -> assertThat(withoutUnsyncedChanges(log).files(isReplayed)).isEmpty());
    }

    /** Kills an opening of the disk at each of its calls, opens the log again, and runs a check. */
    private static void afterEachKill(LogOnDisk log, SimulatedDisk start, Runnable check) {
        boolean hasOpened = false;
        for (int calls = 0; !hasOpened; calls++) {
            log.disk = start.copy();
            hasOpened = openAndKillAfter(log, calls);
            log.open();
            assertThatCode(check::run)
                    .as("killed after %d calls", calls)
                    .doesNotThrowAnyException();
        }
    }

    private static SimulatedDisk withoutUnsyncedChanges(LogOnDisk log) {
        SimulatedDisk next = log.disk.crashKeeping(false);
        log.closeCrashed();
        return next;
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
