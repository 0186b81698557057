package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.walrus.wal.WalException.Kind;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** {@link Wal#probe} finds out whether the log could write, and leaves nothing behind. */
final class ProbeTest {

    private static final long BYTES = 64 << 10;

    private final SimulatedDisk disk = new SimulatedDisk(1);

    @Test
    void reportsTheFreeSpaceAndGivesBackWhatItWrote() {
        try (Wal wal = open()) {
            disk.leaveRoom(10 * BYTES);
            long syncs = wal.stats().syncs();

            assertThat(wal.probe(BYTES).toCompletableFuture().join()).isEqualTo(10 * BYTES);
            assertThat(wal.stats().syncs()).isEqualTo(syncs);
        }
    }

    @Test
    void syncProbeFailsWithoutStoppingTheLog() {
        try (Wal wal = open()) {
            disk.failAlways(DiskCall.FORCE, path -> path.endsWith("reserve.tmp"));
            assertThat(kindOf(wal.probeSync().thenApply(took -> 0L))).isEqualTo(Kind.IO);

            disk.heal();
            assertThat(wal.probeSync().toCompletableFuture().join()).isNotNull();
            assertThat(wal.append("events", new byte[1])).isZero();
        }
    }

    @Test
    void leavesTheLastSpaceAlone() {
        try (Wal wal = open()) {
            disk.leaveRoom(BYTES / 2);

            assertThat(wal.probe(BYTES).toCompletableFuture().join()).isEqualTo(BYTES / 2);
        }
    }

    @Test
    void failsOnAReadOnlyDiskWithoutStoppingTheLog() {
        try (Wal wal = open()) {
            disk.readOnly(true);
            assertThat(kindOf(wal.probe(1))).isEqualTo(Kind.IO);

            disk.heal();
            assertThat(wal.append("events", new byte[1])).isZero();
        }
    }

    @Test
    void failsAfterAFailedSync() {
        try (Wal wal = open()) {
            disk.failOnce(DiskCall.FORCE, 0);
            LogOnDisk.refused(() -> wal.append("events", new byte[1]));

            assertThat(kindOf(wal.probe(0))).isEqualTo(Kind.STOPPED);
        }
    }

    @Test
    void refusesANegativeSize() {
        try (Wal wal = open()) {
            assertThatIllegalArgumentException().isThrownBy(() -> wal.probe(-1));
        }
    }

    private Wal open() {
        return Wal.open(
                WalOptions.in(LogOnDisk.DIR).fsync(FsyncPolicy.each()).reserve(BYTES, "cursors."),
                disk);
    }

    private static Kind kindOf(CompletionStage<Long> probe) {
        CompletableFuture<Throwable> failure =
                probe.handle((free, thrown) -> thrown).toCompletableFuture();
        return ((WalException) Objects.requireNonNull(failure.join().getCause())).kind();
    }
}
