package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.WalException.Kind;
import io.walrus.wal.proof.ManualClock;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Everything that is needed to empty a disk works when that disk has no free byte. */
@Tag("slow")
final class FullDiskRescueTest {

    private static final String TOPIC = "events";
    private static final int ENTRY_BYTES = 100_000;
    private static final Duration SWEEP = Duration.ofSeconds(1);
    private static final Duration AGE = Duration.ofHours(1);

    private final ManualClock clock = new ManualClock();
    private ManualTasks tasks = new ManualTasks();
    private SimulatedDisk disk = new SimulatedDisk(1);

    static Stream<FsyncPolicy> policies() {
        return Stream.of(FsyncPolicy.each(), FsyncPolicy.none());
    }

    @ParameterizedTest
    @MethodSource("policies")
    void everyTopicCanBeConsumedSealedAndDeleted(FsyncPolicy policy) {
        int topics = 300;
        try (Wal wal = open(options().fsync(policy))) {
            append(wal);
            for (int n = 0; n < topics; n++) {
                wal.create("empty-" + n);
            }
            disk.leaveRoom(0);
            fill(wal);

            wal.commit(TOPIC, "reader", 1);
            assertThat(wal.readNext(TOPIC, true)).isPresent();
            for (int n = 0; n < 30; n++) {
                wal.create("next-" + n);
            }
            for (int n = 0; n < topics; n++) {
                wal.seal("empty-" + n);
                wal.delete("empty-" + n);
            }
            wal.seal(TOPIC);
            wal.delete(TOPIC);

            assertThat(wal.append("next-0", new byte[1_000])).isZero();
        }
    }

    @Test
    void newTopicsCannotTakeTheRoomForDeletions() {
        try (Wal wal = open(options().reserve(64 << 10, "cursors."))) {
            append(wal);
            long bytesBefore = wal.stats().bytesOnDisk();
            disk.leaveRoom(0);
            WalException refused =
                    LogOnDisk.refused(
                            () -> {
                                for (int n = 0; n < 10_000; n++) {
                                    wal.create("empty-" + n);
                                }
                            });

            assertThat(refused.kind()).isEqualTo(Kind.FULL);
            assertThat(wal.stats().bytesOnDisk())
                    .as("half of the reserve was lent")
                    .isEqualTo(bytesBefore - (32 << 10));
            assertThat(wal.append("cursors.events", new byte[1])).isZero();
            wal.topics().forEach(wal::delete);
        }
    }

    @Test
    void truncationsKeepWorkingWhenAppendsTakeAllFreedSpace() {
        try (Wal wal = open(options())) {
            for (int round = 0; round < 300; round++) {
                disk.heal();
                append(wal);
                disk.leaveRoom(0);
                wal.truncateBefore(TOPIC, round + 1);
            }
            assertThat(wal.startOffset(TOPIC)).isEqualTo(300);
        }
    }

    static Stream<Retention> sizeLimits() {
        return Stream.of(Retention.ofBytes(1 << 20), Retention.ofEntries(10));
    }

    /**
     * Without early ends, the file of 16 MiB would have the whole disk from the second round on.
     */
    @ParameterizedTest
    @MethodSource("sizeLimits")
    void writesResumeAfterEverySweep(Retention limit) {
        try (Wal wal = open(options().retention(limit))) {
            disk.leaveRoom(10 << 20);
            for (int round = 0; round < 4; round++) {
                assertThat(fill(wal)).as("appends in round %d", round).isGreaterThan(10);
                tasks.advance(SWEEP);
                assertThat(wal.entryCount(TOPIC)).isGreaterThanOrEqualTo(10);
            }
        }
    }

    @Test
    void oldEntriesDoNotWaitForTheRestOfALargeFile() {
        try (Wal wal = open(options().retention(Retention.ofAge(AGE)))) {
            for (int n = 0; n < 110; n++) {
                append(wal);
            }
            for (int quarter = 0; quarter < 6; quarter++) {
                clock.turn(AGE.dividedBy(4).plus(SWEEP));
                tasks.advance(SWEEP);
                append(wal);
            }
            assertThat(wal.startOffset(TOPIC)).isEqualTo(110);
        }
    }

    @ParameterizedTest
    @MethodSource("policies")
    void anActiveFileThatHasExpiredIsDeleted(FsyncPolicy policy) {
        WalOptions options = options().fsync(policy).retention(Retention.ofAge(AGE));
        Wal wal = open(options);
        disk.leaveRoom(1 << 20);
        long end = fill(wal);
        clock.turn(AGE.plus(SWEEP));
        tasks.advance(SWEEP);

        assertThat(topicFiles()).isEmpty();
        assertThat(append(wal)).isEqualTo(end);
        wal.sync();
        disk.heal();
        disk = disk.crash(1);
        try (Wal reopened = open(options)) {
            assertThat(reopened.recovery().damages()).isEmpty();
            assertThat(reopened.readAt(TOPIC, end, 1)).hasSize(1);
        }
    }

    @Test
    void aTruncatedActiveFileThatWasLeftBehindIsDeletedAtTheNextOpening() {
        try (Wal wal = open(options())) {
            append(wal);
            disk.failAlways(DiskCall.DELETE, path -> LogPaths.isBelow(path, "streams"));
            wal.truncateBefore(TOPIC, 1);
            disk.heal();
        }
        assertThat(topicFiles()).isNotEmpty();
        try (Wal wal = open(options())) {
            assertThat(topicFiles()).isEmpty();
            assertThat(append(wal)).isOne();
        }
    }

    private WalOptions options() {
        return WalOptions.in(LogOnDisk.DIR).fsync(FsyncPolicy.none()).clock(clock);
    }

    private Wal open(WalOptions options) {
        tasks = new ManualTasks();
        return SimulatedWal.open(options, disk, tasks, 1);
    }

    private List<Path> topicFiles() {
        return disk.sizes().keySet().stream()
                .filter(path -> LogPaths.isBelow(path, "streams"))
                .toList();
    }

    private static long append(Wal wal) {
        return wal.append(TOPIC, new byte[ENTRY_BYTES]);
    }

    /** Appends until the disk is full, and returns the number of entries that fitted. */
    private static int fill(Wal wal) {
        for (int count = 0; ; count++) {
            try {
                append(wal);
            } catch (WalException refused) {
                assertThat(refused.kind()).isEqualTo(Kind.FULL);
                return count;
            }
        }
    }
}
