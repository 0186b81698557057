package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.format.DirectoryFormat;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.RunRecord;
import io.walrus.wal.format.TopicTotals;
import io.walrus.wal.health.LossMark;
import io.walrus.wal.health.LossMark.Cause;
import io.walrus.wal.health.LossMark.Loss;
import io.walrus.wal.sim.ChangedDisk;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Which ends of a run set the {@link LossMark}, and how long it stays. */
class LossMarkTest {

    private static final Path FORMAT = LogOnDisk.DIR.resolve(LogLayout.FORMAT);

    private static SteppedLog unsynced() {
        return new SteppedLog(FsyncPolicy.none()).append("acknowledged");
    }

    private static SteppedLog synced() {
        return new SteppedLog(FsyncPolicy.each()).append("acknowledged");
    }

    @Test
    void powerCutSetsTheMarkUnlessEachAppendWasSynced() {
        assertThat(unsynced().afterPowerCut().cause()).contains(Cause.UNSYNCED);
        assertThat(synced().afterPowerCut().loss()).isEmpty();
    }

    @Test
    void processCrashDoesNotSetTheMark() {
        assertThat(unsynced().afterKill().afterKill().loss()).isEmpty();
    }

    @Test
    void powerCutAfterClosingDoesNotSetTheMark() {
        SteppedLog log = unsynced();
        log.wal.close();

        assertThat(log.afterPowerCut().loss()).isEmpty();
    }

    @Test
    void copyOfARunningLogHasTheMark() {
        SteppedLog log = unsynced();

        assertThat(log.openOn(log.disk.copy()).cause()).contains(Cause.UNSYNCED);
    }

    @Test
    void policyOfThePreviousRunCounts() {
        SteppedLog lax = unsynced();
        SteppedLog strict = synced();

        assertThat(strict.openOn(lax.disk.crashKeeping(false)).loss()).isPresent();
        assertThat(lax.openOn(strict.disk.crashKeeping(false)).loss()).isEmpty();
        assertThat(strict.openOn(unsynced().disk.processCrash()).afterPowerCut().loss()).isEmpty();
    }

    @Test
    void failedSyncSetsTheMarkWithoutAPowerCut() {
        SteppedLog log = unsynced();
        log.disk.failOnce(DiskCall.FORCE, 0);
        LogOnDisk.refused(log.wal::sync);
        log.wal.close();

        assertThat(log.afterKill().cause()).contains(Cause.FAILED_SYNC);
    }

    @Test
    void markStaysUntilItIsCleared() {
        SteppedLog first = unsynced().afterPowerCut();
        Loss loss = first.loss().orElseThrow();
        first.wal.shareFilesAbove(0);
        first.wal.append("raises-the-format", new byte[1]);
        SteppedLog second = first.afterKill();
        second.wal.close();
        SteppedLog third = second.afterPowerCut();
        assertThat(third.loss()).contains(loss);

        third.wal.lossMark().clear(loss);

        assertThat(third.loss()).isEmpty();
        assertThat(third.afterKill().loss()).isEmpty();
    }

    @Test
    void clearingAnEarlierLossKeepsALaterOne() {
        SteppedLog first = unsynced().afterPowerCut();
        Loss earlier = first.loss().orElseThrow();
        SteppedLog second = first.afterPowerCut();

        second.wal.lossMark().clear(earlier);

        assertThat(second.loss().orElseThrow().id()).isGreaterThan(earlier.id());
    }

    @Test
    void markSurvivesAPowerCutAtAnyPointOfTheOpening() {
        SteppedLog strict = synced();
        boolean hasOpened = false;
        for (int calls = 0; !hasOpened; calls++) {
            SimulatedDisk disk = unsynced().disk.crashKeeping(false);
            disk.cutPowerAfter(calls);
            try {
                strict.openOn(disk);
                hasOpened = true;
            } catch (WalException interrupted) {
                assertThat(disk.isOff()).isTrue();
            }
            assertThat(strict.openOn(disk.crash(calls)).loss()).as("call %s", calls).isPresent();
        }
    }

    @Test
    void failedSyncOfTheRecordDoesNotMakeAReplayedJournalLookMissing() {
        boolean hasOpened = false;
        for (int calls = 0; !hasOpened; calls++) {
            SteppedLog log = synced();
            SimulatedDisk disk = log.disk.crash(calls);
            disk.failOnce(DiskCall.FORCE, FORMAT::equals, 0);
            LogOnDisk.refused(() -> log.openOn(disk));
            disk.cutPowerAfter(calls);
            try {
                log.openOn(disk);
                hasOpened = true;
            } catch (WalException interrupted) {
                assertThat(disk.isOff()).isTrue();
            }
            assertThat(log.openOn(disk.crashKeeping(false)).loss()).as("call %s", calls).isEmpty();
        }
    }

    @Test
    void markIsSetAndClearedOnAFullDisk() {
        SteppedLog log = unsynced();
        log.wal.sync();
        SimulatedDisk full = log.disk.crashKeeping(true);
        full.leaveRoom(0);

        SteppedLog reopened = log.openOn(full);
        reopened.wal.lossMark().clear(reopened.loss().orElseThrow());

        assertThat(reopened.loss()).isEmpty();
    }

    @Test
    void fullCopyOnWriteDiskRefusesOnlyALogWhoseMarkIsObserved() {
        SteppedLog log = unsynced();
        SimulatedDisk cut = log.disk.crashKeeping(true);
        Disk full = ChangedDisk.withoutSpaceToRewrite(cut, FORMAT);
        LossMark.Observer observer = mark -> {};

        assertThat(LogOnDisk.refused(() -> Wal.open(log.options.observer(observer), full)).kind())
                .isEqualTo(WalException.Kind.FULL);
        Wal.open(log.options, full).close();

        assertThat(log.openOn(cut).cause()).contains(Cause.UNSYNCED);
    }

    @Test
    void directoryOfAReleaseHasTheMarkOnlyIfItWasNeitherClosedNorSynced() {
        SteppedLog closed = unsynced();
        closed.wal.close();

        assertThat(withoutRecord(closed, closed.disk.processCrash()).loss()).isEmpty();
        SteppedLog strict = synced();
        assertThat(withoutRecord(closed, strict.disk.crashKeeping(true)).loss()).isEmpty();
        SteppedLog lax = unsynced();
        assertThat(withoutRecord(strict, lax.disk.crashKeeping(true)).cause())
                .contains(Cause.UNSYNCED);
    }

    private static SteppedLog withoutRecord(SteppedLog like, SimulatedDisk disk) {
        disk.truncate(FORMAT, DirectoryFormat.BYTES);
        return like.openOn(disk);
    }

    @Test
    void noFlippedBitInTheRecordChangesTheMark() throws IOException {
        SteppedLog log = unsynced().afterPowerCut();
        log.wal.close();
        RunRecord intact = RunRecord.in(DiskFiles.readAll(log.disk, FORMAT)).orElseThrow();

        for (int bit = 0; bit < RunRecord.BYTES * Byte.SIZE; bit++) {
            SimulatedDisk disk = log.disk.copy();
            disk.flipBit(FORMAT, (long) RunRecord.POSITION * Byte.SIZE + bit);
            assertThat(RunRecord.in(DiskFiles.readAll(disk, FORMAT))).contains(intact);
        }
    }

    @Test
    void damageToBothCopiesOfTheRecordSetsTheMark() {
        SteppedLog log = synced();
        SimulatedDisk disk = log.disk.crashKeeping(true);
        disk.flipBit(FORMAT, (long) RunRecord.POSITION * Byte.SIZE);
        disk.flipBit(FORMAT, (long) (RunRecord.POSITION + RunRecord.BYTES) * Byte.SIZE - 1);

        assertThat(log.openOn(disk).cause()).contains(Cause.DAMAGE);
    }

    @Test
    void powerCutMayTakeTheNameOfAFileAndKeepTheNextOne() {
        SteppedLog log = unsynced().append("x".repeat(60_000)).append("y".repeat(60_000));
        Path second = LogLayout.streamIn(LogOnDisk.DIR, 1).resolve(LogLayout.streamFile(2));
        SimulatedDisk killed = log.disk.processCrash();
        killed.removeTree(second);
        SimulatedDisk cut = killed.copy();

        SteppedLog reopened = log.openOn(cut);

        assertThat(reopened.wal.recovery().damages()).isEmpty();
        assertThat(reopened.wal.append(SteppedLog.TOPIC, new byte[1])).isEqualTo(1);
        assertThat(log.openOn(killed).wal.recovery().damages()).isNotEmpty();
    }

    @Test
    void powerCutMayEndAFileWithinItsHeaderAndKeepTheNextOne() {
        SteppedLog log = unsynced().append("x".repeat(60_000));
        SimulatedDisk cut = log.disk.crashKeeping(true);
        cut.truncate(LogLayout.streamIn(LogOnDisk.DIR, 1).resolve(LogLayout.streamFile(1)), 30);

        SteppedLog reopened = log.openOn(cut);

        assertThat(reopened.wal.recovery().damages()).isEmpty();
        assertThat(reopened.wal.append(SteppedLog.TOPIC, new byte[1])).isZero();
    }

    @Test
    void recordOfThisReleaseStaysReadable() throws IOException {
        try (var golden =
                Objects.requireNonNull(
                        getClass().getResourceAsStream("/formats/run-record.walrus"))) {
            ByteBuffer file = ByteBuffer.wrap(golden.readAllBytes()).order(ByteOrder.LITTLE_ENDIAN);
            var record =
                    new RunRecord(
                            RunRecord.Run.CACHED,
                            3,
                            0x1122_3344_5566_7788L,
                            1_767_323_045_000L,
                            new TopicTotals(9, 7, 5_000_000_000L));

            assertThat(RunRecord.in(file)).contains(record);
            assertThat(record.bytes()).isEqualTo(file.position(RunRecord.POSITION));
        }
    }

    @Test
    void observerGetsTheMarkButCannotClearItAfterClosing() {
        SteppedLog log = unsynced();
        List<LossMark> marks = new ArrayList<>();
        LossMark.Observer observer = marks::add;

        new SteppedLog(log.options.observer(observer), log.disk.crashKeeping(false)).wal.close();

        assertThat(marks).hasSize(1);
        Loss loss = marks.get(0).loss().orElseThrow();
        assertThat(LogOnDisk.refused(() -> marks.get(0).clear(loss)).kind())
                .isEqualTo(WalException.Kind.CLOSED);
    }
}
