package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.DIR;
import static io.walrus.wal.SteppedLog.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import io.walrus.wal.format.CatalogFormat;
import io.walrus.wal.format.CursorSlotFormat;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.JournalHeader;
import io.walrus.wal.format.JournalRecord;
import io.walrus.wal.format.LittleEndian;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.SharedRecord;
import io.walrus.wal.format.TailHeader;
import io.walrus.wal.health.LossMark.Cause;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damage to the newest acknowledged write, in every kind of file, is repaired or sets the mark. */
class NewestWriteDamageTest {

    private static final String NEWEST = "the newest";
    private static final int FRAME_BYTES = FrameFormat.HEADER_BYTES + NEWEST.length();
    private static final int RECORD_BYTES = JournalRecord.HEADER_BYTES + FRAME_BYTES;
    private static final Path CATALOG = DIR.resolve(LogLayout.CATALOG);

    /** A thorough run flips every bit. */
    private static final int BIT_STEP = Effort.of(23, 1);

    /** A log that has stopped, and its disk at that moment. */
    private record Stopped(SteppedLog log, SimulatedDisk disk) {

        static Stopped byPowerCut(SteppedLog log) {
            return new Stopped(log, log.disk.crashKeeping(false));
        }

        static Stopped byKill(SteppedLog log) {
            return new Stopped(log, log.disk.processCrash());
        }

        SimulatedDisk with(Consumer<SimulatedDisk> damage) {
            SimulatedDisk damaged = disk.processCrash();
            damage.accept(damaged);
            return damaged;
        }

        SteppedLog openWith(Consumer<SimulatedDisk> damage) {
            return log.openOn(with(damage));
        }

        /** Returns the place after the text in the last file of a directory that has it. */
        Place after(String text, String directory) {
            Map<Path, byte[]> files = disk.files(path -> LogPaths.isBelow(path, directory));
            return files.entrySet().stream()
                    .map(file -> new Place(file.getKey(), textOf(file.getValue()).indexOf(text)))
                    .filter(place -> place.position() >= 0)
                    .map(place -> place.plus(text.length()))
                    .reduce((earlier, later) -> later)
                    .orElseThrow();
        }

        void forEachFlippedBit(Place end, int bytes, Consumer<SteppedLog> check) {
            for (int bit = 0; bit < bytes * Byte.SIZE; bit += BIT_STEP) {
                long flipped = (long) (end.position() - bytes) * Byte.SIZE + bit;
                try {
                    check.accept(openWith(damaged -> damaged.flipBit(end.file(), flipped)));
                } catch (AssertionError broken) {
                    throw new AssertionError("bit " + bit + ": " + broken.getMessage(), broken);
                }
            }
        }
    }

    private record Place(Path file, int position) {

        Place plus(int bytes) {
            return new Place(file, position + bytes);
        }

        void flip(SimulatedDisk disk) {
            disk.flipBit(file, (long) position * Byte.SIZE);
        }
    }

    private static String textOf(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static SteppedLog withTwoEntries(FsyncPolicy policy) {
        return new SteppedLog(policy).append("first").append(NEWEST);
    }

    private static void requireMark(SteppedLog log) {
        assertThat(log.cause()).contains(Cause.DAMAGE);
        assertThat(log.wal.recovery().damages()).isNotEmpty();
        assertThat(log.wal.recovery().summary()).contains("no torn writes", "DAMAGED");
    }

    private static void requireRepair(SteppedLog log) {
        assertThat(log.loss()).isEmpty();
        assertThat(Setups.textsFrom(log.wal, TOPIC, 0)).endsWith(NEWEST);
    }

    @Test
    void flippedBitInAJournaledFrameSetsTheMark() {
        Stopped stopped = Stopped.byPowerCut(withTwoEntries(FsyncPolicy.each()));

        stopped.forEachFlippedBit(
                stopped.after(NEWEST, LogLayout.JOURNAL),
                RECORD_BYTES,
                NewestWriteDamageTest::requireMark);
    }

    @Test
    void flippedBitInAJournaledCursorMoveSetsTheMark() {
        SteppedLog log = withTwoEntries(FsyncPolicy.each());
        log.wal.commit(TOPIC, "reader", 2);
        Stopped stopped = Stopped.byPowerCut(log);
        int padding = JournalRecord.padded(FRAME_BYTES) - RECORD_BYTES;
        Place end =
                stopped.after(NEWEST, LogLayout.JOURNAL).plus(padding + JournalRecord.HEADER_BYTES);

        stopped.forEachFlippedBit(
                end, JournalRecord.HEADER_BYTES, NewestWriteDamageTest::requireMark);
    }

    @Test
    void flippedBitInARecycledJournalSetsTheMark() {
        SteppedLog log = new SteppedLog(FsyncPolicy.each());
        fillJournal(log, 16);
        log.wal.delete("filler");
        Stopped stopped = Stopped.byPowerCut(log.append("x".repeat(600) + NEWEST));
        Place end = stopped.after(NEWEST, LogLayout.JOURNAL);
        byte[] journal =
                stopped.disk.files(end.file()::equals).getOrDefault(end.file(), new byte[0]);
        JournalHeader header =
                JournalHeader.read(LittleEndian.allocate(journal.length).put(0, journal));
        assertThat(end.file().endsWith(LogLayout.journalFile(header.sequence()))).isFalse();

        assertThat(stopped.openWith(disk -> {}).loss()).isEmpty();
        stopped.forEachFlippedBit(end, NEWEST.length(), NewestWriteDamageTest::requireMark);
        stopped.forEachFlippedBit(
                end.plus(-600 - NEWEST.length()),
                RECORD_BYTES - NEWEST.length(),
                NewestWriteDamageTest::requireMark);
    }

    /** Five of these appends fill a journal file. */
    private static void fillJournal(SteppedLog log, int appends) {
        for (int n = 0; n < appends; n++) {
            log.wal.append("filler", LogOnDisk.bytes("f".repeat(200_000)));
        }
    }

    @Test
    void flippedBitInAFrameOfZerosThatWasSyncedInPlaceSetsTheMark() {
        SteppedLog log = new SteppedLog(FsyncPolicy.each());
        log.wal.append(TOPIC, Arrays.copyOf(LogOnDisk.bytes(NEWEST), 300_000));
        Stopped stopped = Stopped.byPowerCut(log);
        Place start = stopped.after(NEWEST, LogLayout.STREAMS);

        stopped.forEachFlippedBit(start, FRAME_BYTES, NewestWriteDamageTest::requireMark);
        requireMark(stopped.openWith(start.plus(200_000)::flip));
    }

    @Test
    void flippedBitInATopicsFileSetsTheMark() {
        Stopped stopped = Stopped.byKill(withTwoEntries(FsyncPolicy.none()));

        stopped.forEachFlippedBit(
                stopped.after(NEWEST, LogLayout.STREAMS),
                FRAME_BYTES,
                NewestWriteDamageTest::requireMark);
    }

    @Test
    void flippedBitInATopicsFileIsRepairedFromTheJournal() {
        SteppedLog log = withTwoEntries(FsyncPolicy.each());
        log.wal.sync();
        Stopped stopped = Stopped.byPowerCut(log);

        stopped.forEachFlippedBit(
                stopped.after(NEWEST, LogLayout.STREAMS),
                FRAME_BYTES,
                NewestWriteDamageTest::requireRepair);
    }

    @Test
    void flippedBitInAFileHeaderIsReportedAndLosesNothing() {
        Stopped stopped = Stopped.byKill(new SteppedLog(FsyncPolicy.none()).append(NEWEST));
        Place mark = new Place(stopped.after(NEWEST, LogLayout.STREAMS).file(), FileHeader.MARK_AT);

        stopped.forEachFlippedBit(
                mark,
                FileHeader.MARK_AT,
                log -> {
                    requireRepair(log);
                    assertThat(log.wal.recovery().damages()).hasSize(1);
                });
    }

    @Test
    void flippedBitInASharedLogSetsTheMark() {
        SteppedLog log = new SteppedLog(FsyncPolicy.none());
        log.wal.shareFilesAbove(0);
        Stopped stopped = Stopped.byKill(log.append("first").append(NEWEST));

        stopped.forEachFlippedBit(
                stopped.after(NEWEST, LogLayout.STREAMS),
                SharedRecord.BYTES + FRAME_BYTES,
                NewestWriteDamageTest::requireMark);
    }

    @Test
    void emptyDirectoryDoesNotHideTheLossOfATopicsLastSharedFrame() throws IOException {
        SteppedLog log = new SteppedLog(FsyncPolicy.none());
        log.wal.shareFilesAbove(0);
        log.append("first").append(NEWEST).wal.append("other", new byte[1]);
        // An append that was refused a file of the topic's own leaves this.
        log.disk.createDirectory(LogLayout.streamIn(DIR, 1));
        Stopped stopped = Stopped.byKill(log);

        SteppedLog opened =
                stopped.openWith(stopped.after(NEWEST, LogLayout.STREAMS).plus(-1)::flip);

        assertThat(opened.wal.recovery().damages())
                .extracting(RecoveryReport.Damage::topic)
                .contains(TOPIC);
    }

    /** The entry that fills the first file makes the later ones go to a tail file. */
    private static Stopped withTailFile() {
        SteppedLog log = new SteppedLog(FsyncPolicy.none()).append("x".repeat(16_250));
        return Stopped.byKill(log.append("buffered").append(NEWEST));
    }

    @Test
    void flippedBitInATailFilesFrameSetsTheMark() {
        Stopped stopped = withTailFile();

        stopped.forEachFlippedBit(
                stopped.after(NEWEST, LogLayout.TAILS),
                FRAME_BYTES,
                NewestWriteDamageTest::requireMark);
    }

    @Test
    void flippedBitInATailFileSparesTheLaterFrames() {
        Stopped stopped = withTailFile();

        stopped.forEachFlippedBit(
                stopped.after("buffered", LogLayout.TAILS),
                FrameFormat.HEADER_BYTES + "buffered".length(),
                log -> {
                    requireMark(log);
                    assertThat(Setups.textsFrom(log.wal, TOPIC, 2)).containsExactly(NEWEST);
                });
    }

    @Test
    void flippedBitInATailFilesHeaderIsRepaired() {
        Stopped stopped = withTailFile();
        Place end = new Place(stopped.after(NEWEST, LogLayout.TAILS).file(), TailHeader.BYTES);

        stopped.forEachFlippedBit(end, TailHeader.BYTES, NewestWriteDamageTest::requireRepair);
    }

    @Test
    void missingFileOfBufferedFramesSetsTheMark() {
        Stopped stopped = withTailFile();
        Path second = LogLayout.streamIn(DIR, 1).resolve(LogLayout.streamFile(2));

        requireMark(stopped.openWith(disk -> disk.removeTree(second)));
    }

    @Test
    void flippedBitInTheCatalogIsRepaired() {
        Stopped stopped = Stopped.byPowerCut(withTwoEntries(FsyncPolicy.each()));
        int bytes = CatalogFormat.HEADER_BYTES + 2 * 56;

        stopped.forEachFlippedBit(
                new Place(CATALOG, bytes), bytes, NewestWriteDamageTest::requireRepair);
    }

    @Test
    void flippedBitInTheCursorFileIsRepaired() {
        SteppedLog log = withTwoEntries(FsyncPolicy.none());
        log.wal.commit(TOPIC, "reader", 2);
        int bytes = (int) CursorSlotFormat.positionOf(1);

        Stopped.byKill(log)
                .forEachFlippedBit(
                        new Place(DIR.resolve(LogLayout.CURSORS), bytes),
                        bytes,
                        opened -> assertThat(opened.wal.cursor(TOPIC, "reader")).hasValue(2));
    }

    @Test
    void damageToBothCopiesOfTheLastCatalogRecordSetsTheMark() {
        SteppedLog log = new SteppedLog(FsyncPolicy.each());
        log.wal.create(TOPIC);
        Place first = new Place(CATALOG, CatalogFormat.HEADER_BYTES + 24);
        Consumer<SimulatedDisk> flip = first::flip;

        requireMark(Stopped.byPowerCut(log).openWith(flip.andThen(first.plus(56)::flip)));
    }

    @Test
    void shortenedCatalogSetsTheMarkOnce() {
        SteppedLog log = new SteppedLog(FsyncPolicy.each());
        log.wal.create(TOPIC);

        SteppedLog opened =
                Stopped.byPowerCut(log)
                        .openWith(disk -> disk.truncate(CATALOG, CatalogFormat.HEADER_BYTES));

        requireMark(opened);
        assertThat(opened.afterPowerCut().loss()).isEqualTo(opened.loss());
    }

    @Test
    void zeroedCatalogRecordOfAJournaledTopicSetsTheMark() {
        Stopped stopped = Stopped.byPowerCut(withTwoEntries(FsyncPolicy.each()));

        SteppedLog opened =
                stopped.openWith(zeroFrom(new Place(CATALOG, CatalogFormat.HEADER_BYTES)));

        assertThat(opened.cause()).contains(Cause.DAMAGE);
    }

    private static Consumer<SimulatedDisk> zeroFrom(Place place) {
        return disk ->
                disk.files(place.file()::equals)
                        .forEach(
                                (path, bytes) -> {
                                    Arrays.fill(bytes, place.position(), bytes.length, (byte) 0);
                                    disk.put(path, bytes);
                                });
    }

    @Test
    void shortenedOrMissingJournalSetsTheMark() {
        Stopped stopped = Stopped.byPowerCut(withTwoEntries(FsyncPolicy.each()));
        Place end = stopped.after(NEWEST, LogLayout.JOURNAL);

        for (int missing : new int[] {1, FRAME_BYTES + 1, RECORD_BYTES}) {
            requireMark(
                    stopped.openWith(disk -> disk.truncate(end.file(), end.position() - missing)));
        }
        requireMark(stopped.openWith(disk -> disk.removeTree(end.file())));
    }

    @Test
    void zeroedEndOfAJournalFileThatAnotherFollowsSetsTheMark() {
        SteppedLog log = withTwoEntries(FsyncPolicy.each());
        fillJournal(log, 6);
        Stopped stopped = Stopped.byPowerCut(log);
        Place newest = stopped.after(NEWEST, LogLayout.JOURNAL).plus(-RECORD_BYTES);

        assertThat(stopped.openWith(disk -> {}).loss()).isEmpty();
        assertThat(stopped.openWith(zeroFrom(newest)).cause()).contains(Cause.DAMAGE);
    }

    @Test
    void topicsFileThatWasShortenedAfterAKillSetsTheMark() {
        Stopped stopped = Stopped.byKill(withTwoEntries(FsyncPolicy.none()));
        Place end = stopped.after(NEWEST, LogLayout.STREAMS);

        requireMark(stopped.openWith(disk -> disk.truncate(end.file(), end.position() - 1)));
    }

    private static Stopped closed(SteppedLog log) {
        log.wal.close();
        return Stopped.byPowerCut(log);
    }

    private static FsyncPolicy policy(boolean syncsEachAppend) {
        return syncsEachAppend ? FsyncPolicy.each() : FsyncPolicy.none();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void topicsFileOfAClosedLogIsReportedIfItWasShortened(boolean syncsEachAppend) {
        Stopped stopped = closed(withTwoEntries(policy(syncsEachAppend)));
        Place end = stopped.after(NEWEST, LogLayout.STREAMS);

        assertThat(IntStream.range(0, end.position()))
                .filteredOn(length -> !isReported(stopped, new Place(end.file(), length)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void removedNewestFileOfAClosedLogSetsTheMarkOnce(boolean isShared) {
        SteppedLog log = new SteppedLog(FsyncPolicy.none());
        if (isShared) {
            log.wal.shareFilesAbove(0);
        }
        Stopped stopped = closed(log.append("x".repeat(isShared ? 1 : 60_000)).append(NEWEST));
        Path file = stopped.after(NEWEST, LogLayout.STREAMS).file();

        for (Path removed : List.of(file, LogLayout.streamIn(DIR, isShared ? 2 : 1))) {
            SteppedLog opened = stopped.openWith(disk -> disk.removeTree(removed));
            requireMark(opened);
            assertThat(opened.afterKill().loss()).isEqualTo(opened.loss());
        }
    }

    @Test
    void lossOfEntriesFromBeforeAClosingIsNoticedAfterALaterCrash() {
        SteppedLog log = withTwoEntries(FsyncPolicy.each());
        log.wal.close();
        SteppedLog later = log.afterPowerCut();
        later.wal.append("newer", new byte[1]);
        Stopped stopped = Stopped.byPowerCut(later);

        assertThat(stopped.openWith(disk -> {}).loss()).isEmpty();
        requireMark(stopped.openWith(disk -> disk.removeTree(LogLayout.streamIn(DIR, 1))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void topicThatIsDeletedOrEmptiedAfterAClosingIsNoLoss(boolean isDeleted) {
        SteppedLog log = withTwoEntries(FsyncPolicy.each());
        log.wal.append("other", new byte[1]);
        log.wal.close();
        SteppedLog later = log.afterPowerCut();

        if (isDeleted) {
            later.wal.delete(TOPIC);
            later.wal.append(TOPIC, new byte[1]);
        } else {
            later.wal.truncateBefore(TOPIC, 2);
        }

        assertThat(later.afterPowerCut().loss()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void zeroedCreationOrDeletionOfAClosedLogSetsTheMark(boolean isDeletion) {
        SteppedLog log = new SteppedLog(FsyncPolicy.each());
        log.wal.create("one");
        log.wal.create("two");
        if (isDeletion) {
            log.wal.delete("one");
        }
        var last = new Place(CATALOG, CatalogFormat.HEADER_BYTES + (isDeletion ? 4 : 2) * 56);

        requireMark(closed(log).openWith(zeroFrom(last)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void catalogRecordOfAClosedLogIsNeverTakenForATornOne(boolean syncsEachAppend) {
        SteppedLog log = new SteppedLog(policy(syncsEachAppend));
        log.wal.create("one");
        log.wal.seal("one");
        var withinTheSeal = new Place(CATALOG, CatalogFormat.HEADER_BYTES + 2 * 56 + 24);

        assertThat(closed(log).openWith(zeroFrom(withinTheSeal)).cause()).contains(Cause.DAMAGE);
    }

    /** A power cut may leave up to two bytes of a file that was prepared and removed unused. */
    @Test
    void topicsFileThatEndsInItsHeaderAfterAKillIsReported() {
        Stopped stopped = Stopped.byKill(withTwoEntries(FsyncPolicy.none()));
        Path file = stopped.after(NEWEST, LogLayout.STREAMS).file();

        assertThat(IntStream.range(0, FileHeader.BYTES))
                .filteredOn(length -> !isReported(stopped, new Place(file, length)))
                .containsExactly(0, 1, 2);
    }

    private static boolean isReported(Stopped stopped, Place cut) {
        SteppedLog opened = stopped.openWith(disk -> disk.truncate(cut.file(), cut.position()));
        return opened.loss().isPresent() || !opened.wal.recovery().damages().isEmpty();
    }

    @Test
    void cursorBeyondTheEndOfItsTopicSetsTheMark() {
        SteppedLog log = withTwoEntries(FsyncPolicy.none());
        log.wal.commit(TOPIC, "reader", 2);
        Stopped stopped = Stopped.byKill(log);
        Place newest = stopped.after(NEWEST, LogLayout.STREAMS).plus(-FRAME_BYTES);

        assertThat(stopped.openWith(zeroFrom(newest)).cause()).contains(Cause.DAMAGE);
    }

    @Test
    void markIsDurableBeforeTheDamageIsRemoved() {
        SteppedLog log = new SteppedLog(FsyncPolicy.each());
        log.wal.append(TOPIC, Arrays.copyOf(LogOnDisk.bytes(NEWEST), 300_000));
        requireMarkAfterAnyPowerCut(Stopped.byPowerCut(log), LogLayout.STREAMS);
        requireMarkAfterAnyPowerCut(
                Stopped.byPowerCut(withTwoEntries(FsyncPolicy.each())), LogLayout.JOURNAL);
    }

    private static void requireMarkAfterAnyPowerCut(Stopped stopped, String directory) {
        Place place = stopped.after(NEWEST, directory).plus(-1);
        boolean hasOpened = false;
        for (int calls = 0; !hasOpened; calls++) {
            SimulatedDisk disk = stopped.with(place::flip);
            disk.cutPowerAfter(calls);
            try {
                stopped.log.openOn(disk);
                hasOpened = true;
            } catch (WalException interrupted) {
                assertThat(disk.isOff()).isTrue();
            }
            assertThat(stopped.log.openOn(disk.crash(calls)).cause())
                    .as("call %s", calls)
                    .contains(Cause.DAMAGE);
        }
    }

    @Test
    void damageSetsTheMarkOnAFullDisk() {
        Stopped stopped = Stopped.byKill(withTwoEntries(FsyncPolicy.none()));
        Consumer<SimulatedDisk> flip = stopped.after(NEWEST, LogLayout.STREAMS).plus(-1)::flip;

        requireMark(stopped.openWith(flip.andThen(disk -> disk.leaveRoom(0))));
    }
}
