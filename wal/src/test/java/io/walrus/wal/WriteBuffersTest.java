package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static io.walrus.wal.LogOnDisk.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A stream's last frames are in memory before they are in its file: under each() the journal has
 * them too, else a tail file.
 */
@Timeout(120)
final class WriteBuffersTest {

    private static final int ENTRIES = 600;

    private static boolean isStreamFile(Path path) {
        return LogPaths.isBelow(path, "streams");
    }

    @Test
    void whatIsInMemoryOnlyIsThereAfterAKillAndAfterAPowerCut() {
        for (int seed = 0; seed < Effort.of(6, 12); seed++) {
            var log = new LogOnDisk(FsyncPolicy.each(), Backend.MAPPED);
            log.appendTexts(0, 5);
            assertThat(new String(log.disk.files().get(log.lastFile()), StandardCharsets.UTF_8))
                    .doesNotContain(LogOnDisk.text(4));
            log.killAndOpen();
            assertThat(log.read(TOPIC)).hasSize(5).endsWith(LogOnDisk.text(4));
            log.appendTexts(5, 10);
            log.cutPowerAndOpen(seed);
            assertThat(log.read(TOPIC)).hasSize(10).endsWith(LogOnDisk.text(9));
            log.wal.close();
        }
    }

    private static Stream<FsyncPolicy> policies() {
        Duration hour = Duration.ofHours(1);
        return Stream.of(
                FsyncPolicy.each(),
                FsyncPolicy.every(hour),
                FsyncPolicy.window(hour),
                FsyncPolicy.none());
    }

    private static Stream<FsyncPolicy> policiesWithoutAJournal() {
        return policies().filter(policy -> !(policy instanceof FsyncPolicy.Each));
    }

    /** A sixteenth of a file may end anywhere, and frames start at each eighth byte. */
    @ParameterizedTest
    @MethodSource("policies")
    void filesOfAnySizeKeepTheirLastFrames(FsyncPolicy policy) {
        for (int fileBytes : new int[] {500_000, 100_001, 65_543}) {
            var log = new LogOnDisk(policy, Backend.MAPPED, fileBytes);
            log.appendTexts(0, 10_000);
            log.wal.sync();
            assertThat(log.read(TOPIC)).hasSize(10_000).endsWith(LogOnDisk.text(9_999));
            log.wal.close();
        }
    }

    @ParameterizedTest
    @MethodSource("policiesWithoutAJournal")
    void withoutAJournalTheyAreInATailFileAndOutliveAKill(FsyncPolicy policy) {
        var log = busyLog(policy);
        int appended = 1_000;
        for (int life = 0; life < 5; life++) {
            log.appendTexts(appended, appended + 3);
            appended += 3;
            String last = LogOnDisk.text(appended - 1);
            assertThat(textIn(log, log.lastFile())).doesNotContain(last);
            assertThat(tailFiles(log)).hasSize(1);
            assertThat(textIn(log, tailFiles(log).get(0))).contains(last);
            log.killAndOpen();
            assertThat(log.wal.recovery().cuts()).isEmpty();
            assertThat(tailFiles(log)).isEmpty();
            assertThat(log.read(TOPIC)).hasSize(appended).endsWith(last);
        }
        log.wal.close();
    }

    /**
     * Few appends wait for a flush, and a kill loses none of them. The log has no threads here,
     * because an append also waits whenever a background thread holds the stream's lock.
     */
    @Test
    void shortEntriesGetALargeBufferAndATailFileOfThatSize() {
        var log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED, 4 << 20);
        log.wal.close();
        var tasks = new ManualTasks();
        log.wal = SimulatedWal.open(log.options, log.disk, tasks, 1);
        List<ByteBuffer> entry = List.of(ByteBuffer.allocate(100));
        int total = 20_000;
        int measured = 6_000;
        int waits = 0;
        for (int n = 0; n < total; n++) {
            if (n == 0 || log.wal.tryAppendBatchAsync(TOPIC, entry, Instant.EPOCH).isEmpty()) {
                log.wal.appendBatch(TOPIC, entry);
                waits += n >= total - measured ? 1 : 0;
            }
            tasks.advance(Duration.ZERO);
        }
        // Buffers of the usual size would fill up more than 20 times.
        assertThat(waits).isEqualTo(4);
        log.killAndOpen();
        assertThat(log.wal.recovery().cuts()).isEmpty();
        assertThat(log.read(TOPIC)).hasSize(total);
        log.wal.close();
    }

    /** Appended until the files are as big as they get: smaller ones keep no tail. */
    private static LogOnDisk busyLog(FsyncPolicy policy) {
        var log = new LogOnDisk(policy, Backend.MAPPED);
        log.appendTexts(0, 1_000);
        log.wal.sync();
        return log;
    }

    private static List<Path> tailFiles(LogOnDisk log) {
        return log.disk.files().keySet().stream()
                .filter(path -> LogPaths.isBelow(path, "tails"))
                .toList();
    }

    private static String textIn(LogOnDisk log, Path path) {
        return new String(log.disk.files().get(path), StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @MethodSource("policiesWithoutAJournal")
    void afterAPowerCutATopicIsWhatItWasUpToSomePlace(FsyncPolicy policy) {
        for (int seed = 0; seed < Effort.of(10, 30); seed++) {
            var log = busyLog(policy);
            log.appendTexts(1_000, 1_300);
            log.cutPowerAndOpen(seed);
            List<String> left = log.read(TOPIC);
            assertThat(left).hasSizeBetween(1_000, 1_300);
            assertThat(left)
                    .isEqualTo(IntStream.range(0, left.size()).mapToObj(LogOnDisk::text).toList());
            assertThat(log.wal.recovery().damages()).isEmpty();
            log.wal.close();
        }
    }

    @Test
    void aSyncFailsIfTheDiskHasDamagedATailFile() {
        var log = busyLog(FsyncPolicy.none());
        log.append("unsynced");
        Path tail = tailFiles(log).get(0);
        int at =
                new String(log.disk.files().get(tail), StandardCharsets.ISO_8859_1)
                        .indexOf("unsynced");
        log.disk.flipBit(tail, 8L * at);
        assertThat(refused(log.wal::sync).kind()).isEqualTo(Kind.FAILED);
        log.killAndOpen();
        assertThat(log.wal.recovery().damages())
                .extracting(RecoveryReport.Damage::file)
                .contains(tail);
        assertThat(log.read(TOPIC)).hasSize(1_000);
        log.wal.close();
    }

    @Test
    void aLogThatIsClosedLeavesNoTailFile() {
        var log = busyLog(FsyncPolicy.none());
        assertThat(tailFiles(log)).hasSize(1);
        log.wal.close();
        assertThat(tailFiles(log)).isEmpty();
        assertThat(textIn(log, log.lastFile())).contains(LogOnDisk.text(999));
        log.open();
        assertThat(log.read(TOPIC)).hasSize(1_000);
        log.wal.close();
    }

    /** One is used by one topic after the other, and after a kill only the last one's count. */
    @Test
    void aTailFileIsUsedAgainWhenItsTopicIsDoneWithIt() {
        var log = busyLog(FsyncPolicy.none());
        log.wal.seal(TOPIC);
        for (int n = 0; n < 1_000; n++) {
            log.wal.append("second", LogOnDisk.bytes(LogOnDisk.text(n)));
        }
        assertThat(tailFiles(log)).hasSize(1);
        log.wal.delete("second");
        for (int n = 0; n < 1_000; n++) {
            log.wal.append("third", LogOnDisk.bytes(LogOnDisk.text(n)));
        }
        assertThat(tailFiles(log)).hasSize(1);
        log.killAndOpen();
        assertThat(log.wal.recovery().damages()).isEmpty();
        assertThat(log.wal.exists("second")).isFalse();
        assertThat(log.read(TOPIC)).hasSize(1_000).endsWith(LogOnDisk.text(999));
        assertThat(log.read("third")).hasSize(1_000).endsWith(LogOnDisk.text(999));
        log.wal.close();
    }

    @ParameterizedTest
    @EnumSource(
            value = DiskCall.class,
            names = {"CREATE", "WRITE", "MAP"})
    void withoutATailFileFramesGoThroughTheMapping(DiskCall refused) {
        var log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED);
        log.disk.failOnce(refused, path -> LogPaths.isBelow(path, "tails"), 0);
        log.appendTexts(0, 1_000);
        // The next file of the topic tried again.
        assertThat(tailFiles(log)).hasSize(1);
        log.killAndOpen();
        assertThat(log.read(TOPIC)).hasSize(1_000).endsWith(LogOnDisk.text(999));
        log.wal.close();
    }

    /**
     * The write happens when an append does not fit into the buffer, long after the frames were
     * acknowledged.
     */
    @Test
    void aTailThatCannotBeWrittenFailsTheLogAndLosesNothing() {
        var log = new LogOnDisk(FsyncPolicy.each(), Backend.MAPPED);
        log.append(LogOnDisk.text(0));
        log.disk.failOnce(DiskCall.WRITE, WriteBuffersTest::isStreamFile, 0);
        int acked = 1;
        WalException failed = null;
        while (failed == null) {
            try {
                log.append(LogOnDisk.text(acked));
                acked++;
            } catch (WalException refused) {
                failed = refused;
            }
        }
        assertThat(acked).isGreaterThan(10);
        assertThat(failed.kind()).isEqualTo(Kind.FAILED);
        assertThat(failed.mayHaveHappened()).isTrue();
        assertThat(log.refusalOf("later").kind()).isEqualTo(Kind.STOPPED);
        log.disk.heal();
        log.killAndOpen();
        assertThat(log.read(TOPIC).subList(0, acked)).endsWith(LogOnDisk.text(acked - 1));
        assertThat(log.append("again")).isGreaterThanOrEqualTo(acked);
        log.wal.close();
    }

    @Test
    void aSyncOrASealThatCannotWriteATailFailsTheLog() {
        for (boolean seals : new boolean[] {false, true}) {
            var log = new LogOnDisk(FsyncPolicy.each(), Backend.MAPPED);
            log.append("acked");
            log.disk.failOnce(DiskCall.WRITE, WriteBuffersTest::isStreamFile, 0);
            assertThat(refused(seals ? () -> log.wal.seal(TOPIC) : log.wal::sync).kind())
                    .isEqualTo(Kind.FAILED);
            log.disk.heal();
            log.killAndOpen();
            assertThat(log.read(TOPIC)).containsExactly("acked");
            log.wal.close();
        }
    }

    /**
     * Files of 64 KiB, tails of 4: memory is used again, and files roll over, under the readers.
     */
    @Test
    void readersSeeEachEntryInOrderWhileTheMemoryIsUsedAgain() throws Exception {
        var log = new LogOnDisk(FsyncPolicy.each(), Backend.MAPPED);
        var written = new AtomicBoolean();
        List<CompletableFuture<Void>> readers = new ArrayList<>();
        for (int n = 0; n < 2; n++) {
            readers.add(CompletableFuture.runAsync(() -> readAll(log.wal, written)));
        }
        for (int n = 0; n < ENTRIES; n++) {
            if (n % 3 == 0) {
                log.append(LogOnDisk.text(n));
            } else {
                log.wal.appendAsync(TOPIC, ByteBuffer.wrap(LogOnDisk.bytes(LogOnDisk.text(n))));
            }
        }
        log.wal.sync();
        written.set(true);
        for (CompletableFuture<Void> reader : readers) {
            reader.get();
        }
        log.wal.close();
    }

    private static void readAll(Wal wal, AtomicBoolean written) {
        long next = 0;
        boolean last = false;
        while (!last || next < ENTRIES) {
            last = written.get();
            for (Entry entry : wal.exists(TOPIC) ? wal.readAt(TOPIC, next, 1) : List.<Entry>of()) {
                assertThat(entry.offset()).isEqualTo(next);
                assertThat(new String(entry.bytes(), StandardCharsets.UTF_8))
                        .isEqualTo(LogOnDisk.text((int) next));
                next++;
            }
        }
    }
}
