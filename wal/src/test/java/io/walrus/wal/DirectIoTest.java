package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shared files that are written directly. A simulated disk has direct I/O if its seed is even. */
final class DirectIoTest {
    private static final int TOPICS = 100;
    private static final int FILE_BYTES = 256 << 10;
    private static final WalOptions OPTIONS =
            WalOptions.in(LogOnDisk.DIR).fsync(FsyncPolicy.each()).fileBytes(FILE_BYTES);

    private ManualTasks tasks = new ManualTasks();
    private SimulatedDisk disk = new SimulatedDisk(0);
    private Wal wal = configured(SimulatedWal.open(OPTIONS, disk, tasks, 1));
    private int acked;

    @AfterEach
    void close() {
        wal.close();
    }

    @Test
    void appendsAndReadsOfTheCurrentFileDoNotTouchIt() {
        append(30);
        requireAcked();
        List<Path> touched = new ArrayList<>();
        disk.onCall((call, path) -> touched.add(path));
        append(15);
        requireAcked();
        assertThat(touched).noneMatch(DirectIoTest::isStreamFile);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void reusedMemoryLeavesNoOldBytesAfterTheLastFrame(int seed) {
        openOn(new SimulatedDisk(seed));
        append(400);
        wal.sync();
        List<String> used =
                disk.files(DirectIoTest::isStreamFile).values().stream()
                        .map(bytes -> new String(bytes, StandardCharsets.ISO_8859_1).trim())
                        .filter(text -> text.contains(text(399)))
                        .toList();
        assertThat(used).singleElement().matches(file -> file.endsWith(text(399)));
        openOn(disk.crash(1));
        requireAcked();
    }

    @Test
    void aGroupMaySpanMoreFilesThanThereIsMemoryFor() {
        append(30);
        appendAtOnce(600);
        requireAcked();
        openOn(disk.crash(1));
        requireAcked();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aFullDiskRefusesAppendsAndKeepsWhatWasAcknowledged(int seed) {
        openOn(new SimulatedDisk(seed));
        append(TOPICS + 30);
        WalException refused =
                refused(
                        () -> {
                            while (acked < 1_000) {
                                disk.leaveRoom(0);
                                append(1);
                            }
                        });
        assertThat(refused.kind()).isEqualTo(WalException.Kind.FULL);
        assertThat(refused.mayHaveHappened()).isFalse();
        disk.leaveRoom(0);
        wal.sync();
        requireAcked();
        disk.heal();
        append(200);
        wal.close();
        assertThat(disk.sizes().keySet()).noneMatch(path -> path.toString().contains("spare"));
        assertThat(disk.openPaths()).isEmpty();
        openOn(disk.crash(1));
        requireAcked();
    }

    /** The first group skips the journal, so the replaced file has the only copy of it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCrashWhileASpareReplacesAFileLosesNothing(boolean cutsPower) {
        boolean wasCut = true;
        List<DiskCall> seen = new ArrayList<>();
        for (int calls = 0; wasCut; calls++) {
            acked = 0;
            openOn(new SimulatedDisk(0));
            appendAtOnce(170);
            wal.sync();
            append(5);
            disk.leaveRoom(0);
            disk.onCall((call, path) -> seen.add(call));
            disk.cutPowerAfter(calls);
            try {
                wal.sync();
                wasCut = false;
            } catch (WalException cut) {
                assertThat(disk.isOff()).isTrue();
            }
            SimulatedDisk left = cutsPower ? disk.crash(calls) : disk.processCrash();
            left.heal();
            openOn(left);
            requireAcked();
        }
        assertThat(seen).contains(DiskCall.RENAME);
    }

    @Test
    void aKilledLogOpensOnAFullDisk() {
        append(80);
        SimulatedDisk left = disk.processCrash();
        left.leaveRoom(0);
        openOn(left);
        requireAcked();
    }

    @Test
    void aFailedWriteFailsTheLogAndLosesNothing() {
        append(40);
        wal.sync();
        wal.sync();
        append(5);
        disk.failOnce(DiskCall.WRITE, DirectIoTest::isStreamFile, 0);
        assertThat(refused(wal::sync).kind()).isEqualTo(WalException.Kind.FAILED);
        openOn(disk.crash(1));
        requireAcked();
    }

    @ParameterizedTest
    @MethodSource("io.walrus.wal.Backends#here")
    void aRealDiskKeepsEveryEntry(Backend backend, @TempDir Path dir) {
        WalOptions options =
                WalOptions.in(dir).fsync(FsyncPolicy.each()).fileBytes(FILE_BYTES).backend(backend);
        wal.close();
        wal = configured(Wal.open(options));
        for (int round = 0; round < 10; round++) {
            appendAtOnce(50);
            wal.sync();
            requireAcked();
        }
        wal.close();
        wal = Wal.open(options);
        requireAcked();
    }

    private void openOn(SimulatedDisk next) {
        disk = next;
        tasks = new ManualTasks();
        wal = configured(SimulatedWal.open(OPTIONS, disk, tasks, acked));
    }

    private static Wal configured(Wal opened) {
        opened.shareFilesAbove(0);
        opened.useDirectIo();
        return opened;
    }

    private void append(int count) {
        for (int n = 0; n < count; n++) {
            wal.append(topic(acked), LogOnDisk.bytes(text(acked)));
            acked++;
            tasks.advance(Duration.ZERO);
        }
    }

    private void appendAtOnce(int count) {
        for (int n = 0; n < count; n++, acked++) {
            wal.appendAsync(topic(acked), ByteBuffer.wrap(LogOnDisk.bytes(text(acked))));
        }
        tasks.advance(Duration.ZERO);
    }

    private void requireAcked() {
        assertThat(wal.recovery().damages()).isEmpty();
        for (int first = 0; first < Math.min(TOPICS, acked); first++) {
            assertThat(Setups.textsFrom(wal, topic(first), 0))
                    .isEqualTo(
                            IntStream.iterate(first, n -> n < acked, n -> n + TOPICS)
                                    .mapToObj(DirectIoTest::text)
                                    .toList());
        }
    }

    private static String topic(int entry) {
        return "t" + entry % TOPICS;
    }

    private static String text(int entry) {
        return "<" + entry + "x".repeat(3_500 + entry % 13) + entry + ">";
    }

    private static boolean isStreamFile(Path path) {
        return LogPaths.isBelow(path, "streams");
    }
}
