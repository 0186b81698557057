package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Under {@code each()}, damage that looks like a torn write never takes the next file with it. */
final class DamageBeforeANewFileTest {

    private static final WalOptions OPTIONS =
            WalOptions.in(LogOnDisk.DIR).fsync(FsyncPolicy.each()).fileBytes(1 << 20);
    private static final Path FIRST_FILE =
            LogLayout.streamIn(LogOnDisk.DIR, 1).resolve(LogLayout.streamFile(1));

    /** Makes the first frame 1,024 bytes longer, so that it ends in sectors of zeros. */
    private static final long BIT_OF_LENGTH = 8L * (FileHeader.BYTES + 4) + 10;

    /** The journal has a copy of the smaller entry, and the larger one is synced in its file. */
    @ParameterizedTest
    @CsvSource({"20000, false", "20000, true", "300000, false", "300000, true"})
    void theOnlyEntryOfTheNextFileSurvivesAFlippedBit(int entryBytes, boolean keepsUnsyncedWrites) {
        assertSurvives(
                entryBytes, keepsUnsyncedWrites, disk -> disk.flipBit(FIRST_FILE, BIT_OF_LENGTH));
    }

    /** Only the next file shows that a frame was ever written where these zeros are. */
    @ParameterizedTest
    @CsvSource({"20000, false", "20000, true", "300000, false", "300000, true"})
    void theOnlyEntryOfTheNextFileSurvivesAZeroedFrame(
            int entryBytes, boolean keepsUnsyncedWrites) {
        assertSurvives(entryBytes, keepsUnsyncedWrites, DamageBeforeANewFileTest::zeroFrames);
    }

    private static void zeroFrames(SimulatedDisk disk) {
        BitSet.valueOf(Objects.requireNonNull(disk.files().get(FIRST_FILE))).stream()
                .filter(bit -> bit >= 8 * FileHeader.BYTES)
                .forEach(bit -> disk.flipBit(FIRST_FILE, bit));
    }

    private static void assertSurvives(
            int entryBytes, boolean keepsUnsyncedWrites, Consumer<SimulatedDisk> damage) {
        var disk = new SimulatedDisk(1);
        open(disk).append("t", Setups.bytes("rots"));
        // The opening deletes the journal, which would repair the first entry.
        disk = disk.processCrash();
        String second = "x".repeat(entryBytes);
        open(disk).append("t", Setups.bytes(second));

        damage.accept(disk);
        try (Wal wal = open(disk.crashKeeping(keepsUnsyncedWrites))) {
            assertThat(wal.endOffset("t")).isEqualTo(2);
            assertThat(Setups.textsFrom(wal, "t", 1)).containsExactly(second);
            assertThat(wal.recovery().damages())
                    .extracting(RecoveryReport.Damage::offset)
                    .containsExactly(0L);
        }
    }

    private static Wal open(SimulatedDisk disk) {
        return SimulatedWal.open(OPTIONS, disk, new ManualTasks(), 1);
    }
}
