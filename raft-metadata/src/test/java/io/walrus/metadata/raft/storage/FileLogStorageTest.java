package io.walrus.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FileLogStorageTest {
    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final Locale ARABIC_DIGITS = Locale.forLanguageTag("en-u-nu-arab");

    /** The common pool may have one thread only. */
    private static final Executor OWN_THREAD = task -> new Thread(task).start();

    private Path directory;
    private final List<Throwable> failures = new ArrayList<>();
    private final ConfigurationManager configurations = new ConfigurationManager();
    private final AtomicBoolean isFull = new AtomicBoolean();

    /** Held while the disk is busy. */
    private final ReentrantLock disk = new ReentrantLock();

    private long fileBytesMax = 1000;
    private FileLogStorage log;

    @BeforeEach
    void chooseDirectory(@TempDir Path metadata) {
        directory = metadata.resolve("log");
    }

    @AfterEach
    void close() {
        if (log != null) {
            log.shutdown();
        }
    }

    @Test
    void emptyLogStartsAtOne() {
        open();
        assertThat(log.getFirstLogIndex()).isEqualTo(1);
        assertThat(log.getLastLogIndex()).isZero();
        assertThat(log.getEntry(1)).isNull();
    }

    @Test
    void entriesAndTermsComeBackAfterReopening() {
        open();
        append(1, 3);
        reopen();
        append(4, 5);
        assertHas(1, 5);
        reopen();
        assertHas(1, 5);
        assertThat(log.getEntry(3).getId().getTerm()).isEqualTo(7);
    }

    @Test
    void logSurvivesARestartInALocaleWithOtherDigits() {
        Locale before = Locale.getDefault(Locale.Category.FORMAT);
        Locale.setDefault(Locale.Category.FORMAT, ARABIC_DIGITS);
        try {
            open();
            append(1, 3);
            assertThat(directory.resolve("000000000001.log")).exists();
            reopen();
            assertHas(1, 3);
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, before);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void filesWithLocalizedNamesAreAdoptedIfTheyContinueTheLog(int first) throws IOException {
        assumeTrue(
                "UTF-8".equals(System.getProperty("sun.jnu.encoding")),
                "file names must be in UTF-8");
        fileBytesMax = 100;
        open();
        for (int index = 1; index <= 8; index++) {
            append(index, index);
        }
        log.shutdown();
        int abandoned = 1;
        while (Files.exists(LogFile.pathOf(directory, abandoned))) {
            abandoned++;
        }
        assertThat(abandoned).isGreaterThan(2);
        LogFile.create(new LocalDisk(), directory, abandoned, 3).close();
        for (int number = first; number <= abandoned; number++) {
            Files.move(
                    LogFile.pathOf(directory, number),
                    directory.resolve(String.format(ARABIC_DIGITS, "%012d.log", number)));
        }

        open();
        assertHas(1, 8);
        append(9, 12);
        reopen();
        assertHas(1, 12);
    }

    /** Heartbeats and leases need the last entry's term, and must not wait for the disk. */
    @Test
    void newestEntriesAreReadWhileTheDiskIsBusy() throws Exception {
        open();
        append(1, 2);
        reopen();
        assertThat(log.getEntry(2)).isNotNull();
        disk.lock();
        CompletableFuture<Void> writes;
        try {
            writes = CompletableFuture.runAsync(() -> append(3, 500), OWN_THREAD);
            await().atMost(WAIT).until(disk::hasQueuedThreads);

            var term =
                    CompletableFuture.supplyAsync(
                            () -> log.getEntry(2).getId().getTerm(), OWN_THREAD);

            assertThat(term).succeedsWithin(WAIT).isEqualTo(7L);
            assertThat(writes).isNotDone();
        } finally {
            disk.unlock();
        }
        writes.join();
    }

    @Test
    void truncatedEntriesAreGoneFromMemoryToo() {
        open();
        append(1, 5);
        assertThat(log.truncateSuffix(3)).isTrue();
        assertThat(log.getEntry(4)).isNull();
        assertThat(log.getEntry(3)).isNotNull();
        assertThat(log.truncatePrefix(3)).isTrue();
        assertThat(log.getEntry(2)).isNull();
        assertThat(log.reset(10)).isTrue();
        assertThat(log.getEntry(3)).isNull();
    }

    @Test
    void gapIsRefused() {
        open();
        append(1, 2);
        assertThat(log.appendEntries(List.of(entry(4)))).isZero();
        assertThat(log.appendEntries(List.of(entry(2)))).isZero();
        assertHas(1, 2);
    }

    @Test
    void membershipsInTheLogAreTold() {
        open();
        LogEntry change = new LogEntry(EntryType.ENTRY_TYPE_CONFIGURATION);
        change.setId(new LogId(1, 7));
        change.setPeers(List.of(PeerId.parsePeer("127.0.0.1:6000")));
        assertThat(log.appendEntry(change)).isTrue();
        reopen();
        assertThat(configurations.getLastConfiguration().getConf().getPeers()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 20, 60})
    void shortenedLastFrameIsRemovedAndAllBeforeItIsKept(int bytesMissing) throws IOException {
        open();
        append(1, 3);
        append(4, 6);
        log.shutdown();
        Path file = files().get(0);
        shorten(file, Files.size(file) - bytesMissing);
        open();
        assertHas(1, 3);
        append(4, 4);
        reopen();
        assertHas(1, 4);
    }

    @Test
    void zerosBehindTheLastFrameAreRoom() throws IOException {
        open();
        append(1, 3);
        log.shutdown();
        Files.write(files().get(0), new byte[5000], java.nio.file.StandardOpenOption.APPEND);
        open();
        assertHas(1, 3);
        append(4, 4);
        reopen();
        assertHas(1, 4);
    }

    @Test
    void recoveryTwiceInARowIsTheSame() throws IOException {
        open();
        append(1, 3);
        append(4, 6);
        log.shutdown();
        shorten(files().get(0), Files.size(files().get(0)) - 5);
        open();
        reopen();
        assertHas(1, 3);
    }

    @Test
    void entryThatLooksLikeAFrameIsNotTakenForOne() throws IOException {
        open();
        append(1, 3);
        log.shutdown();
        byte[] frames = Files.readAllBytes(files().get(0));
        open();
        LogEntry tricky = entry(4);
        tricky.setData(ByteBuffer.wrap(frames));
        assertThat(log.appendEntries(List.of(tricky))).isEqualTo(1);
        log.shutdown();
        shorten(files().get(0), Files.size(files().get(0)) - 1);
        open();
        assertHas(1, 3);
    }

    @Test
    void bitFlipWithWholeFramesBehindItIsRefusedAndNothingIsChanged() throws IOException {
        open();
        append(1, 3);
        append(4, 6);
        append(7, 9);
        log.shutdown();
        Path file = files().get(0);
        flip(file, Files.size(file) / 2);
        byte[] before = Files.readAllBytes(file);
        assertThat(tryOpen()).isFalse();
        assertThat(failures).hasSize(1);
        assertThat(failures.get(0))
                .isInstanceOf(LogDamagedException.class)
                .hasMessageContaining("at byte");
        assertThat(Files.readAllBytes(file)).isEqualTo(before);
    }

    @Test
    void everyBitOfTheFirstBatchIsGuarded() throws IOException {
        open();
        append(1, 2);
        append(3, 4);
        log.shutdown();
        Path file = files().get(0);
        byte[] good = Files.readAllBytes(file);
        for (int at = 0; at < good.length / 2; at += 3) {
            flip(file, at);
            assertThat(tryOpen()).as("flipped at %s", at).isFalse();
            Files.write(file, good);
        }
        open();
        assertHas(1, 4);
    }

    @Test
    void damageUnderARunningLogIsAnErrorOfThatEntry() throws IOException {
        open();
        append(1, 1);
        long endOfFirst = lastFrameEnd(files().get(0));
        // The newest ones are in memory.
        append(2, 40);
        flip(files().get(0), endOfFirst - 1);
        assertThat(log.getEntry(1)).isNull();
        assertThat(failures).hasSize(1);
        assertThat(log.appendEntries(List.of(entry(41)))).as("failed is final").isZero();
    }

    @Test
    void suffixIsTakenBackForGood() {
        open();
        append(1, 6);
        assertThat(log.truncateSuffix(4)).isTrue();
        assertHas(1, 4);
        append(5, 5);
        reopen();
        assertHas(1, 5);
        assertThat(log.truncateSuffix(0)).isTrue();
        reopen();
        assertThat(log.getLastLogIndex()).isZero();
        append(1, 1);
        assertHas(1, 1);
    }

    @Test
    void prefixIsForgottenFileByFile() {
        open();
        for (int i = 1; i <= 60; i++) {
            append(i, i);
        }
        assertThat(files().size()).isGreaterThan(3);
        int before = files().size();
        assertThat(log.truncatePrefix(50)).isTrue();
        assertHas(50, 60);
        assertThat(files().size()).isLessThan(before);
        assertThat(log.getEntry(49)).isNull();
        reopen();
        assertThat(log.getFirstLogIndex()).isLessThanOrEqualTo(50);
        assertThat(log.getLastLogIndex()).isEqualTo(60);
        append(61, 61);
    }

    @Test
    void logOpensAfterATruncationReachedIntoAFileThatIsNowDeleted() {
        open();
        append(1, 40);
        assertThat(log.truncateSuffix(38)).isTrue();
        append(39, 45);
        assertThat(log.truncatePrefix(44)).isTrue();
        assertThat(files()).containsExactly(LogFile.pathOf(directory, 2));

        reopen();

        assertHas(39, 45);
    }

    @Test
    void prefixBeyondTheEndStartsTheLogAnew() {
        open();
        append(1, 6);
        assertThat(log.truncatePrefix(100)).isTrue();
        assertThat(log.getFirstLogIndex()).isEqualTo(100);
        assertThat(log.getLastLogIndex()).isEqualTo(99);
        append(100, 102);
        reopen();
        assertHas(100, 102);
    }

    @Test
    void resetForgetsEverything() {
        open();
        append(1, 6);
        assertThat(log.reset(4)).isTrue();
        reopen();
        assertThat(log.getFirstLogIndex()).isEqualTo(4);
        append(4, 4);
        assertHas(4, 4);
    }

    @Test
    void crashBeforeANewFileHasItsHeaderIsHarmless() throws IOException {
        open();
        append(1, 3);
        log.shutdown();
        Files.write(LogFile.pathOf(directory, 2), new byte[10]);
        open();
        assertHas(1, 3);
        append(4, 4);
        reopen();
        assertHas(1, 4);
    }

    @Test
    void missingFileInTheMiddleIsRefused() throws IOException {
        open();
        for (int i = 1; i <= 60; i++) {
            append(i, i);
        }
        log.shutdown();
        Files.delete(files().get(1));
        assertThat(tryOpen()).isFalse();
        assertThat(failures.get(0)).hasMessageContaining("missing");
    }

    @Test
    void newerFormatIsRefusedUntouched() throws IOException {
        open();
        append(1, 1);
        log.shutdown();
        Path file = files().get(0);
        byte[] newer = Files.readAllBytes(file);
        ByteBuffer.wrap(newer).putInt(8, LogFormat.VERSION + 1);
        ByteBuffer.wrap(newer).putInt(28, LogFormat.crc(newer, 0, 28));
        Files.write(file, newer);
        assertThat(tryOpen()).isFalse();
        assertThat(failures.get(0)).hasMessageContaining("newer release");
        assertThat(Files.readAllBytes(file)).isEqualTo(newer);
    }

    @Test
    void roomThatWasMadeBeforeLastsOnAFullDisk() {
        fileBytesMax = 1 << 20;
        open();
        append(1, 1);
        isFull.set(true);
        append(2, 300);
        assertThat(log.waitsForRoom()).isFalse();
        reopen();
        assertHas(1, 300);
    }

    @Test
    void onAFullDiskAWriteWaitsAndGoesOnWhenThereIsRoom() {
        open();
        append(1, 3);
        isFull.set(true);
        CompletableFuture<Void> written = CompletableFuture.runAsync(() -> appendOneByOne(4, 200));
        await().atMost(WAIT).until(log::waitsForRoom);
        assertThat(log.getEntry(3)).as("reads go on").isNotNull();
        isFull.set(false);
        await().atMost(WAIT).until(written::isDone);
        written.join();
        assertThat(log.waitsForRoom()).isFalse();
        assertThat(failures).isEmpty();
        reopen();
        assertHas(1, 200);
    }

    @Test
    void aMemberThatStopsDoesNotWaitForRoom() {
        open();
        isFull.set(true);
        CompletableFuture<Integer> taken =
                CompletableFuture.supplyAsync(() -> log.appendEntries(List.of(entry(1))));
        await().atMost(WAIT).until(log::waitsForRoom);
        log.giveUp();
        await().atMost(WAIT).until(taken::isDone);
        assertThat(taken.join()).isZero();
        assertThat(log.getLastLogIndex()).isZero();
    }

    @Test
    void roomOfAKilledProcessIsUsedAgain() throws IOException {
        fileBytesMax = 1 << 20;
        open();
        append(1, 3);
        Path file = files().get(0);
        byte[] asKilled = Files.readAllBytes(file);
        assertThat(asKilled.length).isGreaterThan(LogFile.AHEAD_BYTES);
        log.shutdown();
        assertThat(Files.size(file)).as("a stop gives it back").isLessThan(1000);
        Files.write(file, asKilled);
        open();
        isFull.set(true);
        append(4, 6);
        reopen();
        assertHas(1, 6);
    }

    @Test
    void closedLogTakesNothing() {
        open();
        log.shutdown();
        assertThat(log.appendEntries(List.of(entry(1)))).isZero();
    }

    private void open() {
        assertThat(tryOpen()).as("failures: %s", failures).isTrue();
    }

    private void reopen() {
        log.shutdown();
        open();
    }

    private boolean tryOpen() {
        failures.clear();
        log = new FileLogStorage(directory, fileBytesMax, new BusyDisk(), failures::add);
        LogStorageOptions options = LogOptions.create();
        options.setConfigurationManager(configurations);
        return log.init(options);
    }

    /** Is full or busy when a file grows by preallocation. */
    private final class BusyDisk extends LocalDisk {
        @Override
        public OpenFile open(Path path, Mode mode) throws IOException {
            OpenFile file = super.open(path, mode);
            return new OpenFile() {
                @Override
                public void write(long position, byte[] bytes) throws IOException {
                    if (position > 0 && position + bytes.length > Files.size(path)) {
                        if (isFull.get()) {
                            throw new IOException("No space left on device");
                        }
                        disk.lock();
                        disk.unlock();
                    }
                    file.write(position, bytes);
                }

                @Override
                public byte[] read(long position, int length) throws IOException {
                    return file.read(position, length);
                }

                @Override
                public void truncate(long length) throws IOException {
                    file.truncate(length);
                }

                @Override
                public void sync() throws IOException {
                    file.sync();
                }

                @Override
                public void close() throws IOException {
                    file.close();
                }
            };
        }
    }

    private void appendOneByOne(long first, long last) {
        for (long index = first; index <= last; index++) {
            append(index, index);
        }
    }

    private static long lastFrameEnd(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int end = bytes.length;
        while (bytes[end - 1] == 0) {
            end--;
        }
        return end;
    }

    private void append(long first, long last) {
        List<LogEntry> entries = new ArrayList<>();
        for (long index = first; index <= last; index++) {
            entries.add(entry(index));
        }
        assertThat(log.appendEntries(entries)).isEqualTo(entries.size());
    }

    private void assertHas(long first, long last) {
        assertThat(log.getFirstLogIndex()).isEqualTo(first);
        assertThat(log.getLastLogIndex()).isEqualTo(last);
        for (long index = first; index <= last; index++) {
            LogEntry entry = log.getEntry(index);
            assertThat(entry.getId()).isEqualTo(new LogId(index, 7));
            assertThat(StandardCharsets.UTF_8.decode(entry.getData()).toString())
                    .isEqualTo("entry " + index);
        }
    }

    private static LogEntry entry(long index) {
        LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
        entry.setId(new LogId(index, 7));
        entry.setData(ByteBuffer.wrap(("entry " + index).getBytes(StandardCharsets.UTF_8)));
        return entry;
    }

    private List<Path> files() {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static void shorten(Path file, long size) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.setLength(size);
        }
    }

    private static void flip(Path file, long position) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(position);
            int old = bytes.read();
            bytes.seek(position);
            bytes.write(old ^ 0x10);
        }
    }
}
