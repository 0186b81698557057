package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.WalException.Kind;
import io.walrus.wal.proof.ManualClock;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Large frames are written without zeros before them, and large groups without the journal. */
final class WrittenOnceTest {
    private static final WalOptions EACH =
            WalOptions.in(LogOnDisk.DIR)
                    .fsync(FsyncPolicy.each())
                    .fileBytes(4 << 20)
                    .clock(new ManualClock());
    private static final String LARGE = "large".repeat(54_000);

    static Stream<WalOptions> buffered() {
        return Stream.of(EACH, EACH.fsync(FsyncPolicy.none()))
                .flatMap(
                        options ->
                                Stream.of(Backend.MAPPED, Backend.IO_URING).map(options::backend));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("buffered")
    void largeFrameTakesOneWriteAndSurvivesAKillBetweenSmallOnes(WalOptions options) {
        var log = new Log(options).inLargeFile();
        List<Path> writes = log.recordWrites("streams");
        log.append(LARGE);
        assertThat(writes).hasSize(1);

        List.of("small", LARGE + "1", LARGE + "22", "last").forEach(log::append);

        assertThat(Setups.textsFrom(log.wal, "t", 0)).isEqualTo(log.acked);
        assertThat(log.textsAfter(log.disk.processCrash())).isEqualTo(log.acked);
    }

    @Test
    void mediumFramesOfOneGroupTakeOneWriteEachAndSurviveAPowerCutInTheJournal() {
        var log = new Log(EACH).inLargeFile();
        List<Path> writes = log.recordWrites("streams");

        assertThat(
                        log.commit(
                                Stream.of("a", "b", "c")
                                        .map(letter -> log.submit(letter.repeat(40_000)))
                                        .toList()))
                .isTrue();

        assertThat(writes).hasSize(3);
        assertThat(log.textsAfter(log.disk.crash(1))).isEqualTo(log.acked);
    }

    @Test
    void busyWriterOfBatchesHasItsFileFilledInTheBackground() {
        var log = new Log(EACH).inLargeFile();
        String batch = "b".repeat(16_000);
        for (int n = 0; n < 100; n++) {
            log.commit(List.of(log.submit(batch)));
        }
        List<Path> writes = log.recordWrites("streams");

        int writesOfAppender = 0;
        for (int n = 0; n < 64; n++) {
            writes.clear();
            CompletableFuture<String> appended = log.submit(batch);
            writesOfAppender += writes.size();
            log.commit(List.of(appended));
        }

        assertThat(writesOfAppender).as("one for each full buffer").isLessThanOrEqualTo(4);
        assertThat(log.textsAfter(log.disk.crash(1))).isEqualTo(log.acked);
    }

    @Test
    void mediumFrameThatAFullDiskRefusesLeavesNoTrace() {
        var log = new Log(EACH).inLargeFile();
        log.append("a".repeat(40_000));
        log.disk.leaveRoom(20_000);

        assertThat(log.refusalOf("b".repeat(100_000))).isEqualTo(Kind.FULL);

        log.disk.leaveRoom(100 << 20);
        log.append("c".repeat(40_000));
        assertThat(log.textsAfter(log.disk.crash(1))).isEqualTo(log.acked);
    }

    /** The end of the frame is zeros, so its start alone would pass the checksum. */
    @ParameterizedTest(name = "{index}")
    @MethodSource("buffered")
    void refusedFrameIsNotRecoveredEvenIfItsStartReachedTheDisk(WalOptions options) {
        for (int seed = 0; seed < 12; seed++) {
            var log = new Log(options).inLargeFile();
            var random = new Random(seed);
            log.disk.onCall(
                    (call, path) -> {
                        for (int n = 0; call == DiskCall.READ && n < 10; n++) {
                            log.disk.writeBackSome(random);
                        }
                    });
            log.disk.leaveRoom(20_000);

            assertThat(log.refusalOf("start" + "\0".repeat(300_000))).isEqualTo(Kind.FULL);

            assertThat(log.textsAfter(log.disk.crash(seed))).hasSameSizeAs(log.acked);
        }
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("buffered")
    void appendsResumeAfterAShortWrite(WalOptions options) {
        var log = new Log(options).inLargeFile();
        log.disk.failOnce(DiskCall.WRITE, WrittenOnceTest::isStream, 0);

        assertThat(log.refusalOf(LARGE)).isEqualTo(Kind.IO);
        List.of("small", LARGE).forEach(log::append);
        log.wal.sync();

        assertThat(log.disk.writtenIntoHoles()).isEmpty();
        assertThat(log.textsAfter(log.disk.crash(1))).isEqualTo(log.acked);
    }

    @Test
    void logFailsIfARefusedFrameCannotBeErased() {
        var log = new Log(EACH).inLargeFile();
        log.append("journaled");
        log.disk.leaveRoom(20_000);
        log.disk.failOnce(DiskCall.FORCE, WrittenOnceTest::isStream, 0);

        assertThat(log.refusalOf(LARGE)).isEqualTo(Kind.FAILED);

        assertThat(log.wal.stats().failed()).isTrue();
        log.disk.heal();
        assertThat(log.textsAfter(log.disk.crash(1))).isEqualTo(log.acked);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largeGroupNeedsTheJournalOnlyForItsLightTopics(boolean hasLightTopic) {
        var log = new Log(EACH).inLargeFile();
        var light =
                hasLightTopic
                        ? log.wal.appendAsync("light", Setups.buffer("x"))
                        : CompletableFuture.completedStage(0L);
        List<Path> writes = log.recordWrites("journal");

        assertThat(log.commit(log.submitLargeGroup())).isTrue();

        assertThat(light).isCompletedWithValue(0L);
        assertThat(writes).hasSize(hasLightTopic ? 1 : 0);
        assertThat(log.textsAfter(log.disk.crash(1))).isEqualTo(log.acked);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void powerCutAtAnyStepOfALargeGroupKeepsWhatWasAcknowledged(boolean isShared) {
        boolean isAcked = false;
        for (int calls = 0; !isAcked; calls++) {
            var log = new Log(EACH);
            log.wal.shareFilesAbove(isShared ? 0 : 10);
            log.append("journaled");
            List<CompletableFuture<String>> group = log.submitLargeGroup();
            log.disk.cutPowerAfter(calls);

            isAcked = log.commit(group);

            assertThat(log.textsAfter(log.disk.crash(calls)))
                    .startsWith(log.acked.toArray(String[]::new));
        }
    }

    @Test
    void frameThatIsTooLargeForTheJournalSyncsNoOtherTopic() {
        var log = new Log(EACH).inLargeFile();
        log.wal.append("light", Setups.bytes("first"));
        log.wal.sync();
        var light = log.wal.appendAsync("light", Setups.buffer("second"));
        var synced = new HashSet<Path>();
        log.disk.onCall(
                (call, path) -> {
                    if (call == DiskCall.FORCE && isStream(path)) {
                        synced.add(path);
                    }
                });

        assertThat(log.commit(List.of(log.submit(LARGE)))).isTrue();

        assertThat(light).isCompletedWithValue(1L);
        assertThat(synced).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "1000, 12, 64000, 0",
        "1000, 2, 64000, 0",
        "1000, 1, 64000, 1",
        "1000, 12, 16000, 1",
        "100, 4, 64000, 1"
    })
    void groupSkipsTheJournalOfASlowDiskIfItsFilesAreWorthTheirSyncs(
            int syncMicros, int topics, int bytes, int journalWrites) {
        var log = new Log(EACH);
        log.disk.onCall(
                (call, path) -> log.tasks.now += call == DiskCall.FORCE ? syncMicros * 1_000L : 0);
        log.wal.append("t0", Setups.bytes("measured"));
        List<Path> writes = log.recordWrites("journal");
        for (int topic = 0; topic < topics; topic++) {
            var _ = log.wal.appendAsync("t" + topic, Setups.buffer("x".repeat(bytes)));
        }
        log.tasks.advance(Duration.ZERO);

        assertThat(log.wal.stats().entriesAppended()).isEqualTo(1 + topics);
        assertThat(writes).hasSize(journalWrites);
        try (Wal reopened = SimulatedWal.open(EACH, log.disk.crash(1), new ManualTasks(), 2)) {
            assertThat(reopened.topics())
                    .hasSize(topics)
                    .allMatch(topic -> reopened.endOffset(topic) == log.wal.endOffset(topic));
        }
    }

    @Test
    void powerCutAtAnyStepOfAMixedGroupKeepsWhatWasAcknowledged() {
        boolean isAcked = false;
        for (int calls = 0; !isAcked; calls++) {
            var log = new Log(EACH);
            log.append("journaled");
            var heavy = log.wal.appendAsync("heavy", Setups.buffer(LARGE)).toCompletableFuture();
            List<CompletableFuture<String>> light = List.of(log.submit("light"));
            log.disk.cutPowerAfter(calls);
            isAcked = log.commit(light);

            assertThat(heavy.isCompletedExceptionally()).isEqualTo(!isAcked);
            try (Wal reopened =
                    SimulatedWal.open(EACH, log.disk.crash(calls), new ManualTasks(), 2)) {
                assertThat(reopened.recovery().damages()).isEmpty();
                assertThat(Setups.textsFrom(reopened, "t", 0))
                        .startsWith(log.acked.toArray(String[]::new));
                assertThat(!isAcked || reopened.endOffset("heavy") == 1).isTrue();
            }
        }
    }

    @Test
    void failedSyncAcknowledgesNothingOfALargeGroup() {
        var log = new Log(EACH).inLargeFile();
        List<CompletableFuture<String>> group = log.submitLargeGroup();
        log.disk.failOnce(DiskCall.FORCE, WrittenOnceTest::isStream, 0);

        log.commit(group);

        assertThat(group).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    private static boolean isStream(Path path) {
        return LogPaths.isBelow(path, "streams");
    }

    private static final class Log {
        final SimulatedDisk disk = new SimulatedDisk(1);
        final ManualTasks tasks = new ManualTasks();
        final List<String> acked = new ArrayList<>();
        final WalOptions options;
        final Wal wal;

        Log(WalOptions options) {
            this.options = options;
            this.wal = SimulatedWal.open(options, disk, tasks, 1);
        }

        /** Continues in a file of 1 MiB that is filled only as far as it is used. */
        Log inLargeFile() {
            append("x".repeat(300_000));
            append(LARGE);
            wal.sync();
            tasks.advance(Duration.ZERO);
            return this;
        }

        void append(String text) {
            wal.append("t", Setups.bytes(text));
            acked.add(text);
        }

        Kind refusalOf(String text) {
            return LogOnDisk.refused(() -> append(text)).kind();
        }

        List<CompletableFuture<String>> submitLargeGroup() {
            List<CompletableFuture<String>> group = new ArrayList<>();
            for (int n = 0; n < 80; n++) {
                String text = n + "g".repeat(n % 2 == 0 ? 1_000 : 60_000);
                group.add(submit(text));
            }
            return group;
        }

        CompletableFuture<String> submit(String text) {
            return wal.appendAsync("t", Setups.buffer(text))
                    .thenApply(offset -> text)
                    .toCompletableFuture();
        }

        /** Returns whether the group was acknowledged. */
        boolean commit(List<CompletableFuture<String>> group) {
            tasks.advance(Duration.ZERO);
            return acked.addAll(
                    group.stream()
                            .filter(one -> !one.isCompletedExceptionally())
                            .map(CompletableFuture::join)
                            .toList());
        }

        List<Path> recordWrites(String directory) {
            List<Path> writes = new ArrayList<>();
            disk.onCall(
                    (call, path) -> {
                        if (call == DiskCall.WRITE && LogPaths.isBelow(path, directory)) {
                            writes.add(path);
                        }
                    });
            return writes;
        }

        List<String> textsAfter(SimulatedDisk crashed) {
            try (Wal reopened = SimulatedWal.open(options, crashed, new ManualTasks(), 2)) {
                assertThat(reopened.recovery().damages()).isEmpty();
                return Setups.textsFrom(reopened, "t", 0);
            }
        }
    }
}
