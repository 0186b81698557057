package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.file.SealedFiles;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What a log costs must not depend on its history, or on idle sealed topics. */
final class OldLogTest {
    private static final WalOptions OPTIONS =
            WalOptions.in(LogOnDisk.DIR)
                    .fsync(FsyncPolicy.none())
                    .backend(Backend.FILE_CHANNEL)
                    .fileBytes(64 << 10);
    private static final Path CATALOG = LogOnDisk.DIR.resolve(LogLayout.CATALOG);

    private SimulatedDisk disk = new SimulatedDisk(1);
    private ManualTasks tasks = new ManualTasks();
    private Wal wal = SimulatedWal.open(OPTIONS, disk, tasks, 1);

    @Test
    void shortLivedTopicsLeaveNothingOnTheDisk() {
        wal.shareFilesAbove(0);
        for (int round = 0; round < 30; round++) {
            List<String> topics = fillAndSeal(200, 10);
            topics.forEach(topic -> wal.commit(topic, "reader", 1));
            assertThat(wal.deleteAll(topics)).isEmpty();
            tasks.advance(Duration.ZERO);
            assertThat(disk.usedBytes()).isLessThan(1 << 20);
            assertThat(disk.sizes()).hasSizeLessThan(10);
        }
        wal.close();
    }

    @Test
    void changesDuringACompactionSurviveAPowerCutAtEveryStep() {
        makeCompactionDue();
        List<SimulatedDisk> images = new ArrayList<>();
        disk.onCall(
                (call, path) -> {
                    if (call == DiskCall.CREATE) {
                        wal.create("meanwhile");
                        wal.seal("meanwhile");
                        disk.onCall((later, any) -> images.add(disk.copy()));
                    }
                });
        tasks.advance(Duration.ZERO);
        assertThat(disk.sizes().get(CATALOG)).isLessThan(64L << 10);
        wal.seal("kept");
        SimulatedDisk last = disk;
        assertThat(images).hasSizeGreaterThan(8);
        for (int seed = 0; seed < 8; seed++) {
            for (SimulatedDisk image : images) {
                restartOn(image.crash(seed));
                assertThat(wal.topics()).containsExactly("kept", "meanwhile");
                assertThat(wal.isSealed("meanwhile")).isTrue();
            }
            restartOn(last.crash(seed));
            assertThat(wal.isSealed("kept")).isTrue();
        }
    }

    @Test
    void compactionOnAFullDiskKeepsTheOldCatalog() {
        makeCompactionDue();
        disk.leaveRoom(1_000);
        var before = disk.sizes();
        tasks.advance(Duration.ZERO);
        assertThat(disk.sizes()).isEqualTo(before);
        wal.delete("kept");
        wal.close();
    }

    @Test
    void onlyTheSealedFilesThatWereReadLastStayOpen() {
        List<String> topics = fillAndSeal(SealedFiles.LOADED_MAX + 10, 10);
        assertThat(openStreamFiles()).isZero();
        topics.forEach(topic -> assertThat(wal.readAt(topic, 0, 1)).hasSize(1));
        assertThat(openStreamFiles()).isEqualTo(SealedFiles.LOADED_MAX);
        wal.close();
        assertThat(disk.openPaths()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("io.walrus.wal.Setups#all")
    void readContinuesWhileItsFileIsSealedAndUnloaded(Setups.Setup setup, @TempDir Path dir) {
        try (Wal real = setup.open(dir)) {
            for (int n = 0; n < 20; n++) {
                real.append("t", new byte[10_000]);
            }
            long end =
                    real.visit(
                            "t",
                            2,
                            (offset, millis, payload) -> {
                                real.seal("t");
                                real.closeIdleFiles();
                                real.closeIdleFiles();
                                return true;
                            });
            assertThat(end).isEqualTo(20);
        }
    }

    @Test
    void restartReadsOnlyTheHeaderOfAFullSealedFile() {
        fillAndSeal(1, 600_000);
        SimulatedDisk next = disk.processCrash();
        next.failOnce(DiskCall.READ, path -> LogPaths.isBelow(path, "streams"), 1);
        restartOn(next);
        assertThat(disk.hasFaults()).isTrue();
    }

    @Test
    void powerCutThatInterruptsTheTrimLeavesTheUsedBytesUnchanged() {
        fillAndSeal(1, 20_000);
        wal.append("t", new byte[100]);
        wal.seal("t");
        List<Long> used = List.of(wal.usedBytes("t0"), wal.usedBytes("t"));
        SimulatedDisk sealed = disk;
        for (int seed = 0; seed < 40; seed++) {
            restartOn(sealed.crash(seed));
            assertThat(List.of(wal.usedBytes("t0"), wal.usedBytes("t"))).isEqualTo(used);
        }
    }

    @Test
    void syncsContinueWhileTheFilesOfDeletedTopicsAreRemoved() throws Exception {
        var removing = new CompletableFuture<String>();
        var resume = new CompletableFuture<String>();
        var slow =
                new WalObserver() {
                    @Override
                    public void deleted(String topic) {
                        removing.complete(topic);
                        resume.join();
                    }
                };
        try (Wal threaded =
                Wal.open(OPTIONS.fsync(FsyncPolicy.each()).observer(slow), new SimulatedDisk(1))) {
            threaded.append("a", new byte[1]);
            threaded.append("b", new byte[1]);
            var deletion = new Thread(() -> threaded.deleteAll(List.of("a", "b")));
            deletion.start();
            try {
                removing.get(1, TimeUnit.MINUTES);
                var other =
                        CompletableFuture.supplyAsync(
                                () -> {
                                    threaded.append("other", new byte[600_000]);
                                    return threaded.seal("other");
                                });
                assertThat(other.get(1, TimeUnit.MINUTES)).isEqualTo(1);
            } finally {
                resume.complete("");
                deletion.join();
            }
        }
    }

    private void makeCompactionDue() {
        wal.create("kept");
        wal.createAll(names(1_100));
        assertThat(wal.deleteAll(names(1_100))).isEmpty();
    }

    private List<String> fillAndSeal(int count, int bytes) {
        List<String> topics = names(count);
        topics.forEach(topic -> wal.append(topic, new byte[bytes]));
        assertThat(wal.sealAll(topics)).isEmpty();
        tasks.advance(Duration.ZERO);
        return topics;
    }

    private static List<String> names(int count) {
        return IntStream.range(0, count).mapToObj(n -> "t" + n).toList();
    }

    private long openStreamFiles() {
        return disk.openPaths().stream().filter(path -> LogPaths.isBelow(path, "streams")).count();
    }

    private void restartOn(SimulatedDisk next) {
        disk = next;
        tasks = new ManualTasks();
        wal = SimulatedWal.open(OPTIONS, disk, tasks, 1);
    }
}
