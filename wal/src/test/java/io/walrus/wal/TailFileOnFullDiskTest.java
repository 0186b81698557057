package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static io.walrus.wal.LogOnDisk.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Without a journal, a large file is not filled ahead of its frames. Their tail file keeps them if
 * the disk then turns out to be full.
 */
@Timeout(300)
final class TailFileOnFullDiskTest {
    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED, 1 << 20);
    private final List<String> acked = new ArrayList<>();

    @BeforeEach
    void reachLargeFile() {
        while (acked.size() < 400) {
            append(1_000);
        }
        log.wal.sync();
    }

    @AfterEach
    void close() {
        assertThat(log.disk.writtenIntoHoles()).isEmpty();
        log.wal.close();
    }

    private void append(int bytes) {
        String text = acked.size() + "x".repeat(bytes);
        assertThat(log.append(text)).isEqualTo(acked.size());
        acked.add(text);
    }

    private boolean tryAppend(int bytes) {
        try {
            append(bytes);
            return true;
        } catch (WalException refusal) {
            assertThat(refusal.kind()).isEqualTo(Kind.FULL);
            return false;
        }
    }

    /** Leaves acknowledged entries that are only in the tail file. */
    private void fillDisk() {
        log.disk.leaveRoom(0);
        int before = acked.size();
        boolean hasRoom = true;
        while (hasRoom) {
            hasRoom = tryAppend(1_000);
        }
        assertThat(acked).hasSizeGreaterThan(before + 10);
    }

    private void assertAllAreThere() {
        assertThat(log.wal.recovery().damages()).isEmpty();
        assertThat(log.read(TOPIC)).isEqualTo(acked);
    }

    private static boolean isStreamFile(Path path) {
        return LogPaths.isBelow(path, "streams");
    }

    @Test
    void eachBufferIsWrittenOnce() {
        var writes = new AtomicInteger();
        Path file = log.lastFile();
        log.disk.onCall(
                (call, path) -> {
                    if (call == DiskCall.WRITE && path.equals(file)) {
                        writes.incrementAndGet();
                    }
                });
        append(1_000);
        log.wal.sync();
        for (int n = 0; n < 300; n++) {
            append(1_000);
        }
        // One write for the sync, and one for the buffer that has filled up.
        assertThat(writes).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {40_000, 131_000})
    void mediumFramesAreBufferedAndSurviveAKillOnAFullDisk(int bytes) {
        // The next frame of 131,000 bytes ends just after a round position, and gets a large
        // buffer.
        append(80_000);
        append(bytes);
        log.disk.leaveRoom(0);
        int before = acked.size();
        boolean hasRoom = true;
        while (hasRoom) {
            hasRoom = tryAppend(bytes);
        }
        assertThat(acked).hasSizeGreaterThan(before);
        assertThat(
                        new String(
                                        log.disk.files().get(log.lastFile()),
                                        StandardCharsets.ISO_8859_1)
                                .contains(acked.get(acked.size() - 1)))
                .isFalse();
        assertAllAreThere();

        log.killAndOpen();

        assertAllAreThere();
    }

    @Test
    void appendsResumeWhenThereIsSpace() {
        fillDisk();
        log.wal.sync();
        assertAllAreThere();
        log.disk.capacity(Long.MAX_VALUE);
        append(1_000);
        log.closeAndOpen();
        assertAllAreThere();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logOpensOnDiskThatIsStillFull(boolean isKilled) {
        fillDisk();
        if (isKilled) {
            log.killAndOpen();
        } else {
            log.closeAndOpen();
        }
        assertAllAreThere();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4096, 8192, 12288})
    void syncedEntriesSurvivePowerCut(int seed) {
        fillDisk();
        log.wal.sync();
        log.cutPowerAndOpen(seed);
        assertAllAreThere();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4096, 8192, 12288})
    void syncedEntriesStayDurableWhenTheirTailFileIsReused(int seed) {
        fillDisk();
        log.wal.sync();
        List<String> synced = List.copyOf(acked);
        log.disk.capacity(Long.MAX_VALUE);
        append(1_000);
        log.cutPowerAndOpen(seed);
        assertThat(log.read(TOPIC)).startsWith(synced.toArray(String[]::new));
    }

    @Test
    void sealWorks() {
        fillDisk();
        log.wal.seal(TOPIC);
        assertAllAreThere();
        log.cutPowerAndOpen(4096);
        assertAllAreThere();
    }

    @Test
    void failedSyncOfKeptEntriesFailsTheLog() {
        fillDisk();
        log.wal.sync();
        log.disk.capacity(Long.MAX_VALUE);
        log.disk.failOnce(DiskCall.FORCE, TailFileOnFullDiskTest::isStreamFile, 0);
        assertThat(refused(() -> append(1_000)).kind()).isEqualTo(Kind.FAILED);
        log.cutPowerAndOpen(4096);
        assertAllAreThere();
    }

    @Test
    void noOrderOfFaultsLosesAnEntry() {
        var random = new Random(1);
        int synced = acked.size();
        for (int step = 0; step < Effort.of(300, 1_500); step++) {
            switch (random.nextInt(12)) {
                case 0, 1 -> log.disk.leaveRoom(random.nextInt(3) * 40_000L);
                case 2 -> log.disk.capacity(Long.MAX_VALUE);
                case 3, 4 -> {
                    log.wal.sync();
                    synced = acked.size();
                }
                case 5 -> {
                    restart(random, synced);
                    synced = acked.size();
                }
                default -> {
                    int bytes = List.of(100, 1_000, 6_000, 40_000).get(random.nextInt(4));
                    int left = random.nextInt(40_000 / bytes + 1);
                    while (left >= 0 && tryAppend(bytes)) {
                        left--;
                    }
                }
            }
        }
        assertAllAreThere();
    }

    private void restart(Random random, int synced) {
        assertThat(log.disk.writtenIntoHoles()).isEmpty();
        switch (random.nextInt(3)) {
            case 0 -> log.closeAndOpen();
            case 1 -> log.killAndOpen();
            default -> {
                log.cutPowerAndOpen(random.nextLong());
                assertThat(log.wal.endOffset(TOPIC)).isBetween((long) synced, (long) acked.size());
                acked.subList((int) log.wal.endOffset(TOPIC), acked.size()).clear();
            }
        }
        assertAllAreThere();
        log.wal.sync();
    }
}
