package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.format.DirectoryFormat;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Small topics that share files. The log has no threads, so each test runs its background work. */
final class SharedFilesTest {
    private static final int TOPICS = 400;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private WalOptions options =
            WalOptions.in(LogOnDisk.DIR).fsync(FsyncPolicy.none()).fileBytes(256 << 10);
    private SimulatedDisk disk = new SimulatedDisk(1);
    private Wal wal = open();

    @AfterEach
    void close() {
        wal.close();
    }

    @Test
    void theFormatIsRaisedOnlyByTheFirstTopicAboveTheLimit() {
        wal.shareFilesAbove(256);
        append(0, 256, 0);
        assertThat(format()).isEqualTo(1);
        append(256, 257, 0);
        assertThat(format()).isEqualTo(3);
    }

    @Test
    void smallTopicsNeedFewFilesAndFewDiskCallsToSealAndOpen() {
        fill();
        assertThat(streamFiles()).hasSizeLessThan(5);
        var syncs = new AtomicInteger();
        disk.onCall(
                (call, path) ->
                        syncs.addAndGet(
                                call == DiskCall.FORCE || call == DiskCall.SYNC_DIRECTORY ? 1 : 0));
        assertThat(wal.sealAll(wal.topics())).isEmpty();
        assertThat(syncs).hasValueLessThan(15);

        restartOn(disk.crash(1));
        assertThat(disk.calls()).isLessThan(TOPICS / 2);
        requireWhole(0, TOPICS);
    }

    @Test
    void aBusyTopicContinuesInFilesOfItsOwn() {
        IntStream.range(0, 1_000).forEach(entry -> append(0, 1, entry));
        assertThat(streamFiles().stream().map(Path::getParent).distinct()).hasSize(2);
        wal.close();
        wal = open();
        assertThat(Setups.textsFrom(wal, "t0", 0))
                .isEqualTo(IntStream.range(0, 1_000).mapToObj(entry -> text(0, entry)).toList());
        assertThat(wal.offsetAtTime("t0", Instant.EPOCH)).hasValue(0);
    }

    /** Recovery makes a damaged file durable, so the entries before it must be durable too. */
    @Test
    void powerCutAfterDamageInAnOwnFileKeepsTheSharedEntriesBeforeIt() {
        IntStream.range(0, 1_000).forEach(entry -> append(0, 1, entry));
        damage(text(0, 900));
        restartOn(disk.processCrash());

        restartOn(disk.crashKeeping(false));

        assertThat(wal.recovery().damages())
                .extracting(RecoveryReport.Damage::offset)
                .containsExactly(900L);
    }

    @Test
    void deletingTopicsFreesTheirSpace() {
        fill();
        long before = streamBytes();
        wal.deleteAll(names(20, TOPICS));
        runTasks();
        assertThat(streamBytes()).isLessThan(before / 4);
        requireWhole(0, 20);
        restartOn(disk.crash(1));
        requireWhole(0, 20);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aFileThatWasEmptyAtARestartKeepsItsLaterEntries(boolean isJournaled, boolean isClosed) {
        options = options.fsync(isJournaled ? FsyncPolicy.each() : FsyncPolicy.none());
        for (int seed = 0; seed < 12; seed++) {
            restartOn(new SimulatedDisk(seed));
            append(0, 200, 0);
            wal.deleteAll(wal.topics());
            runTasks();
            assertThat(streamFiles()).as("the empty file that the cleaner began").hasSize(1);
            if (isClosed) {
                wal.close();
            }
            restartOn(disk.processCrash());

            append(0, 1, 0);
            append(0, 1, 1);
            if (!isJournaled || seed % 2 == 0) {
                wal.close();
            }
            restartOn(disk.crash(seed));

            requireWhole(0, 1);
        }
    }

    @Test
    void onAFullDiskADeletionFreesSpaceBeforeItReturns() {
        fill();
        disk.leaveRoom(0);
        long before = disk.usedBytes();
        assertThat(wal.deleteAll(names(100, TOPICS))).isEmpty();
        assertThat(disk.usedBytes()).isLessThan(before - 100_000);
        requireWhole(0, 100);
        append(0, 100, 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPowerCutInAnyCallOfTheCleanerLosesNothing(boolean isJournaled) {
        wal.close();
        options = options.fsync(isJournaled ? FsyncPolicy.each() : FsyncPolicy.none());
        wal = open();
        append(0, 120, 0);
        append(0, 120, 1);
        wal.sync();
        wal.deleteAll(names(30, 120));
        SimulatedDisk start = disk.processCrash();
        boolean wasCut = true;
        int calls = 0;
        for (; wasCut; calls++) {
            restartOn(start.copy());
            disk.cutPowerAfter(calls);
            runTasks();
            wasCut = disk.isOff();
            restartOn(disk.crash(calls));
            requireWhole(0, 30);
            assertThat(wal.recovery().damages())
                    .noneMatch(damage -> damage.topic().startsWith("t"));
        }
        assertThat(calls).isGreaterThan(10);
    }

    @Test
    void damageToTheLastRecordOfAClosedLogStopsOnlyItsTopicEvenAfterCleaning() {
        fill();
        wal.close();
        damage(text(TOPICS - 1, 1));
        wal = open();
        for (int opening = 0; opening < 2; opening++) {
            assertThat(damagedTopics()).containsExactly("t399");
            assertThat(wal.endOffset("t399")).isEqualTo(2);
            assertThat(Setups.text(wal.readAt("t399", 0, 1).get(0))).isEqualTo(text(399, 0));
            assertThat(LogOnDisk.refused(() -> wal.readAt("t399", 1, 1)).kind())
                    .isEqualTo(WalException.Kind.DAMAGED);
            assertThat(LogOnDisk.refused(() -> append(399, 400, 2)).kind())
                    .isEqualTo(WalException.Kind.STOPPED);
            append(0, 1, 2 + opening);
            wal.deleteAll(names(10, 399));
            runTasks();
            wal.close();
            wal = open();
        }
        assertThat(wal.recovery().damages()).hasSize(1);
        requireWhole(1, 10);
    }

    @Test
    void aLostRecordThatNoIndexListsStopsEveryTopicThatMayHaveEndedWithIt() {
        append(0, 4, 0);
        wal.sync();
        append(1, 4, 1);
        damage(text(0, 0));
        restartOn(disk.processCrash());
        assertThat(damagedTopics()).containsExactly("t0");
        wal.create("later");
        wal.close();
        wal = open();
        assertThat(damagedTopics()).containsExactly("t0");
        requireWhole(1, 4);
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "false, 1", "true, 0", "true, 1"})
    void anEntryAfterALossSurvivesTheRemovalOfTheDamagedSharedLog(boolean isJournaled, int lost) {
        loseLastSharedEntryBeforeAnEmptyFile(
                lost, isJournaled ? FsyncPolicy.each() : FsyncPolicy.none());
        append(0, 1, lost + 1);
        wal.sync();

        removeDamagedSharedLogAndCutPower();
        assertThat(Setups.textsFrom(wal, "t0", lost + 1)).containsExactly(text(0, lost + 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aReportedLossKeepsItsOffsetAfterTheRemovalOfTheDamagedSharedLog(int lost) {
        loseLastSharedEntryBeforeAnEmptyFile(lost, FsyncPolicy.none());

        removeDamagedSharedLogAndCutPower();
        assertThat(wal.endOffset("t0")).isEqualTo(lost + 1);
        assertThat(damagedTopics()).containsExactly("t0");
    }

    /** A shared entry that no index lists rots, and a power cut tears the topic's own first one. */
    private void loseLastSharedEntryBeforeAnEmptyFile(int lost, FsyncPolicy policyAfterwards) {
        options = options.fsync(FsyncPolicy.none());
        restartOn(new SimulatedDisk(1));
        wal.create("t0");
        append(1, TOPICS, 0);
        IntStream.rangeClosed(0, lost).forEach(entry -> append(0, 1, entry));
        append(1, 2, 1);
        wal.sync();
        wal.append("t0", Setups.bytes("x".repeat(100_000)));
        disk = disk.crashKeeping(true);
        Path ownFile = streamFiles().get(0);
        disk.truncate(ownFile, 50_000);
        damage(text(0, lost));
        options = options.fsync(policyAfterwards);
        restartOn(disk);
        assertThat(wal.endOffset("t0")).isEqualTo(lost + 1);
        assertThat(damagedTopics()).contains("t0");
    }

    private void removeDamagedSharedLogAndCutPower() {
        Path firstSharedFile = streamFiles().get(1);
        wal.deleteAll(names(1, TOPICS));
        runTasks();
        assertThat(streamFiles()).doesNotContain(firstSharedFile);
        restartOn(disk.crashKeeping(false));
    }

    @Test
    void aMissingFileIsReportedForTheTopicsThatUsedIt() {
        fill();
        wal.close();
        disk.removeTree(streamFiles().get(0));
        wal = open();
        assertThat(damagedTopics()).contains("t0").doesNotContain("t399");
        requireWhole(300, TOPICS);
    }

    @Test
    void theIdOfATopicThatAPowerCutTookIsNotUsedAgain() {
        append(0, 1, 0);
        wal.sync();
        Path catalog = LogOnDisk.DIR.resolve("catalog.log");
        byte[] before = Objects.requireNonNull(disk.files().get(catalog));
        append(1, 3, 0);
        SimulatedDisk next = disk.processCrash();
        next.put(catalog, before);
        restartOn(next);
        wal.createAll(List.of("new", "newer"));
        wal.close();
        wal = open();
        assertThat(wal.endOffset("new") + wal.endOffset("newer")).isZero();
    }

    private Wal open() {
        Wal opened =
                SimulatedWal.open(
                        options,
                        disk,
                        new SimulatedWal.Tasks() {
                            @Override
                            public void schedule(long delayNanos, Runnable work) {
                                tasks.add(work);
                            }

                            @Override
                            public long nanoTime() {
                                return 0;
                            }
                        },
                        disk.calls());
        opened.shareFilesAbove(0);
        return opened;
    }

    /** The old log has no threads and no real files, so it can simply be dropped. */
    private void restartOn(SimulatedDisk next) {
        tasks.clear();
        disk = next;
        wal = open();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void fill() {
        append(0, TOPICS, 0);
        append(0, TOPICS, 1);
    }

    private void append(int from, int to, int entry) {
        for (int topic = from; topic < to; topic++) {
            assertThat(wal.append("t" + topic, Setups.bytes(text(topic, entry)))).isEqualTo(entry);
        }
    }

    private void requireWhole(int from, int to) {
        for (int topic = from; topic < to; topic++) {
            assertThat(Setups.textsFrom(wal, "t" + topic, 0))
                    .containsExactly(text(topic, 0), text(topic, 1));
        }
    }

    private static String text(int topic, int entry) {
        return "<%d/%d>".formatted(topic, entry) + "x".repeat(100);
    }

    private static List<String> names(int from, int to) {
        return IntStream.range(from, to).mapToObj(n -> "t" + n).toList();
    }

    private List<String> damagedTopics() {
        return wal.recovery().damages().stream()
                .map(RecoveryReport.Damage::topic)
                .filter(topic -> !topic.isEmpty())
                .toList();
    }

    private void damage(String text) {
        disk.files(SharedFilesTest::isStreamFile)
                .forEach(
                        (path, bytes) -> {
                            int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text);
                            if (at >= 0) {
                                disk.flipBit(path, 8L * at);
                            }
                        });
    }

    private List<Path> streamFiles() {
        return List.copyOf(disk.files(SharedFilesTest::isStreamFile).keySet());
    }

    private long streamBytes() {
        return disk.files(SharedFilesTest::isStreamFile).values().stream()
                .mapToLong(bytes -> bytes.length)
                .sum();
    }

    private static boolean isStreamFile(Path path) {
        return path.startsWith(LogOnDisk.DIR.resolve("streams"));
    }

    private int format() {
        byte[] mark =
                Objects.requireNonNull(disk.files().get(LogOnDisk.DIR.resolve("format.walrus")));
        return DirectoryFormat.versionIn(ByteBuffer.wrap(mark).order(ByteOrder.LITTLE_ENDIAN));
    }
}
