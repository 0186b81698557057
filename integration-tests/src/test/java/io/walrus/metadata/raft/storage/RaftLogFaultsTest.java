package io.walrus.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.storage.SimulatedRaftDisk.Frame;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** No power cut makes a member unsure of its Raft log, and damage to the log's end does. */
final class RaftLogFaultsTest {
    private static final Path LOG = Path.of("/metadata/log");
    private static final Path END = Path.of("/metadata/log.end");
    private static final Path VOTE = Path.of("/metadata/vote");
    private static final Path NEWEST = LogFile.pathOf(LOG, 2);
    private static final int FILE_BYTES_MAX = 3_000;
    private static final int SECTOR = RaftDisk.SECTOR_BYTES;

    private final Logger logger = (Logger) LoggerFactory.getLogger(FileLogStorage.class);
    private SimulatedDisk disk = new SimulatedDisk(1);
    private SimulatedRaftDisk process = new SimulatedRaftDisk(disk);
    private FileLogStorage log = new FileLogStorage(LOG, FILE_BYTES_MAX, process, failure -> {});

    enum Damage {
        FLIPPED_BIT,
        OVERWRITTEN_BYTES,
        OVERWRITTEN_LENGTH,
        CUT_INSIDE_A_FRAME,
        CUT_BETWEEN_FRAMES,
        CUT_INSIDE_THE_HEADER,
        MISSING_FILE
    }

    /** Thousands of starts would each log a warning. */
    @BeforeEach
    void silenceLog() {
        logger.setLevel(Level.ERROR);
    }

    @AfterEach
    void restoreLog() {
        logger.setLevel(null);
    }

    @Test
    void crashesAtAnyMomentKeepWhatWasAcknowledgedAndLeaveTheMemberSure() {
        var random = new Random(1);
        long acknowledged = 0;
        for (int run = 0; run < 1_000; run++) {
            restart(random.nextInt(4) == 0 ? disk.processCrash() : disk.crash(random.nextLong()));
            process.stopAfter(random.nextInt(50));
            try {
                open();
                assertThat(log.unsureMark().reason()).as("run %s", run).isEmpty();
                assertThat(log.getLastLogIndex())
                        .as("run %s", run)
                        .isGreaterThanOrEqualTo(acknowledged);
                for (int steps = random.nextInt(8); steps > 0; steps--) {
                    long last = log.getLastLogIndex();
                    switch (random.nextInt(12)) {
                        case 0, 1 -> {
                            long kept = Math.max(log.getFirstLogIndex(), last - 1);
                            acknowledged = Math.min(acknowledged, kept);
                            log.truncateSuffix(kept);
                        }
                        case 2 -> log.truncatePrefix(last - 1);
                        case 3 -> log.reset(last + 5);
                        default -> append(random.nextInt(1_500), random.nextInt(2));
                    }
                    acknowledged = log.getLastLogIndex();
                }
                log.shutdown();
            } catch (SimulatedRaftDisk.Stopped expected) {
                // The next run finds out what is left.
            }
        }
        assertThat(acknowledged).isGreaterThan(500);
    }

    /** The frame starts this many bytes before a sector ends, which splits each of its fields. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 7, 8, 9, 17, 20, 21, 25, 300})
    void lostSectorsAreTornAndAFlippedBitIsNot(int bytesInFirstSector) {
        int start = SECTOR - bytesInFirstSector;
        byte[] zeros = new byte[1_300];
        zeros[0] = 3;
        for (ByteBuffer frame :
                List.of(
                        LogFormat.frame(LogFormat.ENTRIES, 7, List.of(filled(100, 'x'))),
                        LogFormat.frame(LogFormat.ENTRIES, 7, List.of(filled(800, 'x'), zeros)),
                        LogFormat.frame(LogFormat.KEEP_TO, 7, List.of()))) {
            LogFormat.sign(frame, 1, start);
            byte[] file = new byte[6 * SECTOR];
            frame.get(0, file, start, frame.limit());
            assertEveryTearIsTorn(file, start);
            assertEveryFlipIsDamage(file, start, start + frame.limit());
        }
    }

    private static void assertEveryTearIsTorn(byte[] file, int start) {
        for (int lost = 1; lost < 1 << 6; lost++) {
            byte[] torn = file.clone();
            for (int sector = 0; sector < 6; sector++) {
                if ((lost >> sector & 1) == 1) {
                    Arrays.fill(torn, sector * SECTOR, (sector + 1) * SECTOR, (byte) 0);
                }
            }
            if (!Arrays.equals(torn, file)) {
                assertThat(new BadTail(torn, start, 1).isTorn()).as("sectors %s", lost).isTrue();
            }
        }
    }

    private static void assertEveryFlipIsDamage(byte[] file, int start, int end) {
        for (int bit = 8 * start; bit < 8 * end; bit += bit < 8 * (start + 40) ? 1 : 61) {
            byte[] flipped = file.clone();
            flipped[bit / 8] ^= (byte) (1 << (bit % 8));
            int sector = bit / 8 / SECTOR * SECTOR;
            // Losing a sector's only set bit leaves the same bytes as losing the sector.
            if (!Arrays.equals(flipped, sector, sector + SECTOR, new byte[SECTOR], 0, SECTOR)) {
                assertThat(new BadTail(flipped, start, 1).isTorn()).as("bit %s", bit).isFalse();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void damageIsFoundAfterAKillAStopAndAPowerCut(Damage damage) {
        List<Runnable> endings =
                List.of(
                        () -> restart(disk.processCrash()),
                        () -> {
                            log.shutdown();
                            restart(disk.crashKeeping(true));
                        },
                        () -> restart(disk.crashKeeping(false)));
        for (Runnable ending : endings) {
            writeTwoFiles();
            ending.run();
            inflict(damage);

            open();

            assertThat(log.unsureMark().reason()).get().asString().contains(NEWEST.toString());
            assertThat(log.getLastLogIndex()).isBetween(1L, 3L);
        }
    }

    @ParameterizedTest
    @EnumSource
    void secondCrashAtAnyMomentOfTheStartDoesNotEraseTheLoss(Damage damage) {
        writeTwoFiles();
        restart(disk.crashKeeping(false));
        inflict(damage);
        SimulatedDisk damaged = disk;
        for (int changes = 0; changes < 25; changes++) {
            for (boolean keepsAll : List.of(false, true)) {
                restart(damaged.copy());
                process.stopAfter(changes);
                try {
                    open();
                } catch (SimulatedRaftDisk.Stopped expected) {
                    assertThat(changes).as("the start is covered to its end").isLessThan(24);
                }
                restart(disk.crashKeeping(keepsAll));
                open();
                assertThat(log.unsureMark().isSet()).as("after %s changes", changes).isTrue();
            }
        }
    }

    @Test
    void markStaysUntilItIsCleared() throws IOException {
        writeTwoFiles();
        restart(disk.processCrash());
        inflict(Damage.MISSING_FILE);
        open();
        append(10, 1);
        log.shutdown();
        restart(disk.processCrash());
        open();
        assertThat(log.unsureMark().isSet()).isTrue();

        log.unsureMark().clear();
        restart(disk.crashKeeping(false));
        open();

        assertThat(log.unsureMark().isSet()).isFalse();
    }

    @Test
    void zeroedFrameIsFoundByTheRecordOfTheEnd() {
        writeTwoFiles();
        restart(disk.processCrash());
        change(file -> Arrays.fill(file, lastFrame().start(), file.length, (byte) 0));

        open();

        assertThat(log.unsureMark().reason()).get().asString().contains("was synced up to byte");
    }

    @Test
    void damagedRecordOfTheEndMakesTheMemberUnsureOnce() throws IOException {
        writeTwoFiles();
        restart(disk.processCrash());
        disk.put(END, filled(700, 'x'));
        open();
        assertThat(log.unsureMark().reason()).get().asString().contains(END + " is damaged");
        assertThat(log.getLastLogIndex()).isEqualTo(4);

        log.unsureMark().clear();
        restart(disk.processCrash());
        open();

        assertThat(log.unsureMark().isSet()).isFalse();
    }

    @Test
    void logOfAnEarlierReleaseHasNoRecordAndIsJudgedByItself() {
        writeTwoFiles();
        restart(disk.processCrash());
        disk.removeTree(END);
        SimulatedDisk intact = disk.copy();
        inflict(Damage.CUT_INSIDE_A_FRAME);
        open();
        assertThat(log.unsureMark().isSet()).isTrue();

        restart(intact);
        open();
        assertThat(log.unsureMark().isSet()).isFalse();
    }

    @Test
    void recordOfTheEndKeepsItsFormat() {
        open();
        log.shutdown();

        assertThat(new String(bytesOf(END), StandardCharsets.UTF_8))
                .isEqualTo("%-512s".formatted("walrus-log-end-1 1 32 32 447a72db\n"));
    }

    @Test
    void damagedHeaderAndALogWithoutFilesAreRefusedUnchanged() {
        writeTwoFiles();
        restart(disk.processCrash());
        disk.flipBit(NEWEST, 100);
        assertRefused("header is damaged");

        disk.removeTree(NEWEST);
        disk.truncate(LogFile.pathOf(LOG, 1), 10);
        assertRefused("none of its files is left");
    }

    private void assertRefused(String finding) {
        var before = disk.files();
        assertThatThrownBy(log::check)
                .isInstanceOf(MetadataStartException.class)
                .hasMessageContainingAll(finding, "Do not restore an older copy");
        assertThat(disk.files()).containsExactlyEntriesOf(before);
    }

    @Test
    void voteThatIsMissingOrOlderThanTheLogIsRefused() {
        writeTwoFiles();
        restart(disk.processCrash());
        var votes = new FileVoteStorage(VOTE, process, failure -> {});
        assertThat(refusalOfTheVote()).contains("found no file");

        votes.setTerm(6);
        assertThat(refusalOfTheVote()).contains("found term 6");

        votes.setTerm(7);
        assertThat(refusalOfTheVote()).isEmpty();
    }

    private String refusalOfTheVote() {
        var refusal = new StringBuilder();
        var votes = new FileVoteStorage(VOTE, process, refusal::append);
        votes.requireTerm(log.check());
        assertThat(votes.init(new RaftMetaStorageOptions())).isEqualTo(refusal.isEmpty());
        return refusal.toString();
    }

    private void inflict(Damage damage) {
        Frame last = lastFrame();
        switch (damage) {
            case FLIPPED_BIT -> disk.flipBit(NEWEST, 8L * (last.end() - 5));
            case OVERWRITTEN_BYTES ->
                    change(file -> Arrays.fill(file, last.end() - 90, last.end(), (byte) 7));
            case OVERWRITTEN_LENGTH -> change(file -> file[last.start() + 2] = 0x77);
            case CUT_INSIDE_A_FRAME -> disk.truncate(NEWEST, last.start() + 100);
            case CUT_BETWEEN_FRAMES -> disk.truncate(NEWEST, last.start());
            case CUT_INSIDE_THE_HEADER -> disk.truncate(NEWEST, 10);
            case MISSING_FILE -> disk.removeTree(NEWEST);
        }
    }

    /** Entry 1 fills the first file, and the newest file has entries 2 to 4. */
    private void writeTwoFiles() {
        restart(new SimulatedDisk(1));
        open();
        for (int bytes : List.of(FILE_BYTES_MAX, 700, 700, 700)) {
            append(bytes, 'x');
        }
    }

    private void restart(SimulatedDisk found) {
        disk = found;
        disk.keepSectorsWhole();
        process = new SimulatedRaftDisk(disk);
        log = new FileLogStorage(LOG, FILE_BYTES_MAX, process, failure -> {});
    }

    private void open() {
        var options = new LogStorageOptions();
        options.setLogEntryCodecFactory(LogEntryV2CodecFactory.getInstance());
        assertThat(log.init(options)).isTrue();
    }

    private void append(int bytes, int value) {
        var entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
        entry.setId(new LogId(log.getLastLogIndex() + 1, 7));
        entry.setData(ByteBuffer.wrap(filled(bytes, value)));
        assertThat(log.appendEntry(entry)).isTrue();
    }

    private Frame lastFrame() {
        List<Frame> frames = SimulatedRaftDisk.framesOf(NEWEST, bytesOf(NEWEST));
        return frames.get(frames.size() - 1);
    }

    private void change(Consumer<byte[]> edit) {
        byte[] file = bytesOf(NEWEST);
        edit.accept(file);
        disk.put(NEWEST, file);
    }

    private byte[] bytesOf(Path file) {
        return Objects.requireNonNull(disk.files(file::equals).get(file));
    }

    private static byte[] filled(int length, int value) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }
}
