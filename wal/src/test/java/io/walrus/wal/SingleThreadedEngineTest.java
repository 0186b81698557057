package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.testing.Effort;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.proof.ManualClock;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The engine as {@link SimulatedWal} runs it: on one thread, deterministic and crash-safe. */
class SingleThreadedEngineTest {

    private static final Path DIR = Path.of("/data/log").toAbsolutePath();
    private static final Duration INTERVAL = Duration.ofMillis(100);

    private final ManualTasks tasks = new ManualTasks();
    private final SimulatedDisk disk = new SimulatedDisk(1);

    static Stream<WalOptions> everyPolicyAndBackend() {
        return Stream.of(
                        FsyncPolicy.each(),
                        FsyncPolicy.every(INTERVAL),
                        FsyncPolicy.window(INTERVAL),
                        FsyncPolicy.none())
                .map(SingleThreadedEngineTest::options)
                .flatMap(
                        options ->
                                Stream.of(Backend.MAPPED, Backend.FILE_CHANNEL)
                                        .map(options::backend));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("everyPolicyAndBackend")
    void aSeedDeterminesEveryDiskCallAndEveryByte(WalOptions options) {
        for (long seed = 0; seed < Effort.of(1, 5); seed++) {
            assertThat(new Workload(options, seed).run())
                    .isEqualTo(new Workload(options, seed).run())
                    .isNotEqualTo(new Workload(options, seed + 1).run());
        }
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("everyPolicyAndBackend")
    void durableEntriesSurviveCrashes(WalOptions options) {
        for (long seed = 100; seed < 100 + Effort.of(5, 30); seed++) {
            new Workload(options, seed).run();
        }
    }

    @Test
    void aGroupCommitWaitsForTheScheduler() {
        Wal wal = open(FsyncPolicy.each());
        CompletableFuture<Long> first = append(wal, "a");
        CompletableFuture<Long> second = append(wal, "a");
        assertThat(first).isNotDone();
        assertThat(wal.endOffset("a")).isZero();

        tasks.advance(Duration.ZERO);

        assertThat(first).isCompletedWithValue(0L);
        assertThat(second).isCompletedWithValue(1L);
        assertThat(tasks.queue).isEmpty();
    }

    @Test
    void aWriteBufferIsNotReusedBeforeTheJournalHasItsFrames() {
        Wal wal = open(FsyncPolicy.each());
        wal.create("a");
        List<CompletableFuture<Long>> appends = new ArrayList<>();
        // The second entry starts a new file, which releases the buffer that holds the first.
        appends.add(wal.appendAsync("a", Setups.buffer("first")).toCompletableFuture());
        appends.add(wal.appendAsync("a", ByteBuffer.allocate(20_000)).toCompletableFuture());
        appends.add(wal.appendAsync("b", Setups.buffer("other")).toCompletableFuture());
        tasks.advance(Duration.ZERO);
        assertThat(appends).allMatch(CompletableFuture::isDone);

        try (Wal reopened =
                SimulatedWal.open(
                        options(FsyncPolicy.each()), disk.crash(1), new ManualTasks(), 2)) {
            assertThat(Setups.textsFrom(reopened, "a", 0)).hasSize(2).startsWith("first");
        }
    }

    static Stream<ToLongFunction<Wal>> cursorReads() {
        return Stream.of(
                wal -> wal.readNext("a", true).orElseThrow().offset(),
                wal -> wal.readNext("a", false).orElseThrow().offset(),
                wal -> wal.readBatch("a", 1, true).get(0).offset(),
                wal -> {
                    var visited = new AtomicLong(-1);
                    wal.visitNext(
                            "a",
                            1,
                            (offset, timestampMillis, payload) ->
                                    visited.compareAndSet(-1, offset));
                    return visited.get();
                });
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("cursorReads")
    void aCursorSkipsAFileThatIsDeletedWhileItIsRead(ToLongFunction<Wal> read) {
        try (Wal wal = open(FsyncPolicy.none())) {
            wal.append("a", new byte[10_000]);
            wal.append("a", new byte[10_000]);
        }
        try (Wal wal = open(FsyncPolicy.none())) {
            disk.onCall(
                    (call, path) -> {
                        disk.onCall((laterCall, laterPath) -> {});
                        wal.truncateBefore("a", 1);
                    });
            assertThat(read.applyAsLong(wal)).isOne();
        }
    }

    @Test
    void blockingCallsLeaveOtherStagesToTheScheduler() {
        Wal wal = open(FsyncPolicy.each());
        wal.append("a", new byte[1]);
        CompletableFuture<Long> quick =
                wal.tryAppendBatchAsync("a", List.of(ByteBuffer.allocate(1)), Instant.EPOCH)
                        .orElseThrow()
                        .toCompletableFuture();
        assertThat(wal.seal("a")).isEqualTo(2);
        CompletableFuture<Long> last = append(wal, "b");
        wal.close();
        assertThat(quick).isNotDone();
        assertThat(last).isNotDone();

        tasks.advance(Duration.ZERO);

        assertThat(quick).isCompletedWithValue(1L);
        assertThat(last).isCompletedWithValue(0L);
        assertThat(disk.openPaths()).isEmpty();
    }

    @Test
    void everySyncsAtTheNextIntervalAndSchedulesNothingWhileIdle() {
        Wal wal = open(FsyncPolicy.every(INTERVAL));
        List<Runnable> writes =
                List.of(
                        () -> wal.create("a"),
                        () -> wal.append("a", new byte[1]),
                        () -> wal.commit("a", "reader", 1));
        tasks.advance(INTERVAL.multipliedBy(10).plusMillis(30));
        for (Runnable write : writes) {
            assertThat(tasks.queue).isEmpty();
            write.run();
            long syncs = wal.stats().syncs();
            tasks.advance(Duration.ofMillis(69));
            assertThat(wal.stats().syncs()).isEqualTo(syncs);
            tasks.advance(Duration.ofMillis(1));
            assertThat(wal.stats().syncs()).isGreaterThan(syncs);
            tasks.advance(INTERVAL.multipliedBy(10).plusMillis(30));
        }
    }

    @ParameterizedTest(name = "{0} ms apart")
    @CsvSource({"0, 0", "10, 5"})
    void journaledFilesAreSyncedInSmallStepsOnlyAtLowRates(int pauseMillis, int fileSyncs) {
        Wal wal =
                SimulatedWal.open(options(FsyncPolicy.each()).fileBytes(16 << 20), disk, tasks, 1);
        // After this, the topic has a file that holds all further entries.
        for (int i = 0; i < 384; i++) {
            wal.append("a", new byte[16 << 10]);
        }
        wal.sync();
        long before = wal.stats().syncs();
        int appends = 48;
        for (int i = 0; i < appends; i++) {
            wal.append("a", new byte[16 << 10]);
            tasks.advance(Duration.ofMillis(pauseMillis));
        }
        assertThat(wal.stats().syncs() - before).isEqualTo(appends + fileSyncs);
    }

    @Test
    void windowDelaysTheFirstAppendAfterTheWindow() {
        Wal wal = open(FsyncPolicy.window(INTERVAL));
        assertThat(append(wal, "a")).isDone();
        tasks.advance(INTERVAL);
        CompletableFuture<Long> late = append(wal, "a");
        assertThat(late).isNotDone();

        tasks.advance(Duration.ZERO);

        assertThat(late).isCompletedWithValue(1L);
        assertThat(tasks.queue).isEmpty();
    }

    @Test
    void largeFilesAndParallelSyncsNeedNoThread() {
        Thread caller = Thread.currentThread();
        disk.onCall((call, path) -> assertThat(Thread.currentThread()).isSameAs(caller));
        try (Wal wal =
                SimulatedWal.open(options(FsyncPolicy.each()).fileBytes(1 << 20), disk, tasks, 1)) {
            for (int n = 0; n < 100; n++) {
                wal.append("large", new byte[n == 50 ? 2 << 20 : 40_000]);
                wal.append("small-" + n, new byte[1]);
            }
            wal.sync();
            assertThat(wal.seal("large")).isEqualTo(100);
        }
    }

    @Test
    void aRemovedDirectoryStaysRemovedAfterAPowerCut() {
        open(FsyncPolicy.none()).append("a", new byte[1]);
        disk.removeTree(DIR);

        SimulatedDisk restarted = disk.crash(1);

        assertThat(restarted.sizes()).isEmpty();
        assertThat(SimulatedWal.open(options(FsyncPolicy.none()), restarted, tasks, 2).topics())
                .isEmpty();
    }

    @Test
    void aTruncatedFileStaysShortAfterAPowerCut() {
        open(FsyncPolicy.none()).close();
        Path format = DIR.resolve(LogLayout.FORMAT);
        disk.truncate(format, 3);

        SimulatedDisk restarted = disk.crash(1);

        assertThat(restarted.sizes()).containsEntry(format, 3L);
        assertThatThrownBy(
                        () -> SimulatedWal.open(options(FsyncPolicy.none()), restarted, tasks, 2))
                .isInstanceOf(WalException.class);
    }

    private Wal open(FsyncPolicy policy) {
        return SimulatedWal.open(options(policy), disk, tasks, 1);
    }

    private static WalOptions options(FsyncPolicy policy) {
        return WalOptions.in(DIR).fsync(policy).fileBytes(64 << 10).clock(new ManualClock());
    }

    private static CompletableFuture<Long> append(Wal wal, String topic) {
        return wal.appendAsync(topic, ByteBuffer.allocate(8)).toCompletableFuture();
    }

    /** Random calls and crashes. After each crash it checks that nothing durable was lost. */
    private static final class Workload {

        private final WalOptions options;
        private final Random random;
        private final List<String> trace = new ArrayList<>();

        /** The number of entries of each topic that must survive a power cut. */
        private final Map<String, Long> durable = new TreeMap<>();

        private final Map<String, Long> written = new TreeMap<>();
        private SimulatedDisk disk;

        Workload(WalOptions options, long seed) {
            this.options = options;
            this.random = new Random(seed);
            this.disk = new SimulatedDisk(seed);
        }

        /** Returns the disk calls, followed by a hash of each file. */
        List<String> run() {
            for (int life = 0; life < 6; life++) {
                disk.onCall((call, path) -> trace.add(call + " " + path));
                disk.keepNamesInOrder();
                var tasks = new ManualTasks();
                Wal wal = SimulatedWal.open(options, disk, tasks, random.nextLong());
                check(wal);
                disk.cutPowerAfter(random.nextInt(1000));
                try {
                    for (int step = 0; step < 200; step++) {
                        step(wal, tasks);
                    }
                    if (random.nextInt(4) == 0) {
                        wal.close();
                    }
                } catch (WalException failure) {
                    assertThat(disk.isOff()).as("the power is off: %s", failure).isTrue();
                }
                disk = random.nextBoolean() ? disk.crash(random.nextLong()) : disk.processCrash();
            }
            disk.files().forEach((path, bytes) -> trace.add(path + " " + Arrays.hashCode(bytes)));
            return trace;
        }

        private void step(Wal wal, ManualTasks tasks) {
            String topic = "topic-" + random.nextInt(20);
            int action = random.nextInt(20);
            if (action < 4) {
                tasks.advance(Duration.ofMillis(random.nextInt(30)));
            } else if (!wal.exists(topic)) {
                written.put(topic, 0L);
                wal.create(topic);
            } else if (wal.isSealed(topic)) {
                durable.remove(topic);
                wal.delete(topic);
                // Old stages must not count for the next topic with this name.
                tasks.advance(Duration.ZERO);
                durable.remove(topic);
            } else if (action == 4) {
                durable.put(topic, wal.seal(topic));
            } else if (action < 7) {
                wal.commit(topic, "reader-" + random.nextInt(3), wal.endOffset(topic));
            } else {
                append(wal, topic);
            }
        }

        private void append(Wal wal, String topic) {
            long end = written.merge(topic, 1L, Long::sum);
            var bytes = new byte[8 + random.nextInt(3000)];
            Arrays.fill(bytes, (byte) 'x');
            ByteBuffer payload = ByteBuffer.wrap(bytes).putLong(0, end - 1);
            var stage = wal.appendAsync(topic, payload);
            if (options.fsync() instanceof FsyncPolicy.Each) {
                stage.thenRun(() -> durable.merge(topic, end, Math::max));
            }
        }

        private void check(Wal wal) {
            durable.forEach(
                    (topic, end) -> assertThat(wal.endOffset(topic)).isGreaterThanOrEqualTo(end));
            for (String topic : wal.topics()) {
                written.put(topic, wal.endOffset(topic));
                long next = 0;
                for (Entry entry : wal.readAt(topic, 0, Integer.MAX_VALUE)) {
                    assertThat(entry.payload().getLong(0)).isEqualTo(next++);
                }
                assertThat(next).isEqualTo(wal.endOffset(topic));
            }
        }
    }
}
