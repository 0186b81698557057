package io.walrus.node.storage.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.engine.Saturation;
import io.walrus.node.storage.engine.SyncTimes;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.RecordKeyHash;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.ManualScheduler;
import io.walrus.wal.Entry;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The stored form of the index, and how it meets its disk. The key of each offset is that offset
 * modulo ten.
 */
final class KeyIndexTest {
    private static final int RECORDS = 50;
    private static final int BLOCK_BYTES = 256;
    private static final int TICK_MILLIS = 500;
    private static final String STREAM = "k.orders.7.1";

    private final ManualScheduler scheduler = new ManualScheduler();
    private final TopicMetadata topic = withRecords(7, RECORDS);
    private final FailingWork failing = new FailingWork();
    private Optional<WriteFault> fault = Optional.empty();
    private Executor workers = Runnable::run;

    @TempDir Path dir;

    @Test
    void writesAndReadsFormat2() throws IOException {
        withIndex((wal, index) -> scan(index));
        List<String> golden = linesOf("key-run-2-without-copies.hex");
        withIndex(
                (wal, index) -> {
                    assertThat(wal.readAt(STREAM, 0, 1 << 20))
                            .map(Entry::bytes)
                            .map(HexFormat.of()::formatHex)
                            .isEqualTo(golden);
                    assertWhole(find(index, 3), 3);
                });
    }

    @Test
    void runWithCopiesIsUsedAndWrittenAgainWithoutThem() throws IOException {
        storeRun("key-run-2.hex");
        List<String> plain = linesOf("key-run-2-without-copies.hex");
        withIndex(
                (wal, index) -> {
                    assertWhole(find(index, 3), 3);
                    scheduler.advance(TICK_MILLIS);

                    assertThat(wal.topics()).hasSize(1).doesNotContain(STREAM);
                    assertThat(wal.readAt(wal.topics().iterator().next(), 0, 1 << 20))
                            .map(Entry::bytes)
                            .map(HexFormat.of()::formatHex)
                            .isEqualTo(plain);
                    IntStream.range(0, 10).forEach(key -> assertWhole(find(index, key), key));
                });
    }

    @Test
    void runOfFormat1IsDeleted() throws IOException {
        storeRun("key-run-1.hex");
        withIndex(
                (wal, index) -> {
                    assertThat(find(index, 3).indexedEnd()).isZero();
                    scheduler.advance(TICK_MILLIS);
                    assertThat(wal.topics()).isEmpty();
                });
    }

    @Test
    void damageAnywhereHidesNoRecord() throws IOException {
        withIndex((wal, index) -> scan(index));
        var rebuilds = new AtomicInteger();
        for (int at = 64; at < Files.size(runFile()); at += 29) {
            byte[] bytes = Files.readAllBytes(runFile());
            bytes[at] ^= 4;
            Files.write(runFile(), bytes);
            withIndex(
                    (wal, index) -> {
                        for (int key = 0; key < 10; key++) {
                            if (find(index, key).indexedEnd() == 0) {
                                rebuilds.incrementAndGet();
                                scan(index);
                            }
                            assertWhole(find(index, key), key);
                        }
                        scheduler.advance(TICK_MILLIS);
                        assertThat(wal.topics()).hasSize(1);
                    });
        }
        assertThat(rebuilds).hasValueGreaterThan(10);
    }

    @Test
    void runWaitsInMemoryForAFaultyDisk() {
        withIndex(
                (wal, index) -> {
                    ScannedKeys keys = keysOf(index, 0, RECORDS);
                    fault = Optional.of(WriteFault.DISK_FULL);
                    assertThat(index.add(topic, keys, RECORDS, false).toCompletableFuture())
                            .isDone();
                    assertThat(wal.topics()).isEmpty();
                    assertWhole(find(index, 3), 3);

                    fault = Optional.empty();
                    scheduler.advance(5_000);
                    assertThat(wal.exists(STREAM)).isTrue();
                    fault = Optional.of(WriteFault.DISK_HANGS);
                    assertThat(find(index, 3).indexedEnd()).isZero();
                });
    }

    @Test
    void scanWaitsForTheDiskButNotForLong() {
        var queued = new ArrayDeque<Runnable>();
        workers = queued::add;
        withIndex(
                (wal, index) -> {
                    index.add(topic, keysOf(index, 0, 5_000), 5_000, false);
                    CompletableFuture<?> first =
                            index.add(topic, keysOf(index, 5_000, 6_000), 6_000, false)
                                    .toCompletableFuture();
                    assertThat(first).isNotDone();
                    scheduler.advance(1_000);
                    assertThat(first).isCompleted();

                    CompletableFuture<?> second =
                            index.add(topic, keysOf(index, 5_000, 6_000), 6_000, false)
                                    .toCompletableFuture();
                    assertThat(second).isNotDone();
                    runAll(queued);
                    assertThat(second).isCompleted();
                    assertThat(index.indexedEnd(withRecords(7, 6_000), 0)).isEqualTo(6_000);
                });
    }

    /** Their runs need several times the memory that the index may use. */
    @ParameterizedTest
    @ValueSource(ints = {20, 1_000})
    void noScanIsWastedIfManyPartitionsAreLoadedAtOnce(int records) {
        var queued = new ArrayDeque<Runnable>();
        workers = queued::add;
        List<TopicMetadata> all =
                LongStream.range(0, 200).mapToObj(id -> withRecords(id + 1, records)).toList();
        withIndex(
                (wal, index) -> {
                    all.forEach(one -> index.add(one, keysOf(index, 0, records), records, true));
                    runAll(queued);
                    assertThat(all).allMatch(one -> index.indexedEnd(one, 0) == records);
                    assertThat(wal.topics()).hasSizeGreaterThan(90);
                });
    }

    @Test
    void copyAddsOnlyThePartThatIsMissing(@TempDir Path other) {
        withIndex(
                (sourceWal, source) -> {
                    scan(source);
                    withIndex(
                            other,
                            (wal, index) -> {
                                index.add(topic, keysOf(index, 0, 15), 15, false);
                                index.add(topic, keysOf(index, 35, RECORDS), RECORDS, false);
                                KeyIndex.RunSource peer =
                                        (number, entry) -> source.readRun(topic, 15, number, entry);

                                assertThat(index.copy(topic, 15, peer)).isCompletedWithValue(true);
                                IntStream.range(0, 10)
                                        .forEach(key -> assertWhole(find(index, key), key));
                                assertThat(source.readRun(topic, 15, 99, 0))
                                        .isCompletedWithValue(Optional.empty());
                            });
                });
    }

    @Test
    void nodeThatWasDownFollowsADrop() {
        withIndex((wal, index) -> scan(index));
        TopicMetadata dropped = topic.withKeys(new KeyMetadata(new TreeMap<>(), false, 1));
        withIndex(
                (wal, index) -> {
                    assertThat(index.diskBytes()).isEqualTo(wal.usedBytes(STREAM));
                    index.find(dropped, hashOf(3), 0, first -> RECORDS);
                    scheduler.advance(TICK_MILLIS);
                    assertThat(wal.topics()).isEmpty();
                    assertThat(index.diskBytes()).isZero();
                });
    }

    @Test
    void healthLearnsOfARunThatCannotBeStored() {
        withIndex(
                (wal, index) -> {
                    wal.close();
                    scan(index);
                    scheduler.advance(120_000);
                    assertThat(failing.current())
                            .map(FailingWork.Failure::message)
                            .anyMatch(
                                    text ->
                                            text.startsWith(
                                                    "storing a part of a key index has failed"));
                    assertWhole(find(index, 3), 3);
                });
    }

    private void storeRun(String golden) throws IOException {
        try (Wal wal = Wal.open(WalOptions.in(dir))) {
            linesOf(golden).forEach(hex -> wal.append(STREAM, HexFormat.of().parseHex(hex)));
            wal.seal(STREAM);
        }
    }

    private static void runAll(Queue<Runnable> queued) {
        while (!queued.isEmpty()) {
            queued.remove().run();
        }
    }

    private void withIndex(BiConsumer<Wal, KeyIndex> steps) {
        withIndex(dir, steps);
    }

    private void withIndex(Path folder, BiConsumer<Wal, KeyIndex> steps) {
        var saturation =
                new Saturation(
                        scheduler, new SyncTimes(scheduler::nanoTime, CompletableFuture::new));
        var host =
                new KeyIndex.Host(
                        workers,
                        scheduler,
                        new ClusterClock(scheduler),
                        failing,
                        () -> fault,
                        saturation);
        try (Wal wal = Wal.open(WalOptions.in(folder))) {
            var index = new KeyIndex(wal, new DescriptionCache(scheduler), BLOCK_BYTES, host);
            index.addTickers((period, ticker) -> ticker.start(scheduler, TICK_MILLIS));
            steps.accept(wal, index);
            index.stop();
        }
    }

    private void scan(KeyIndex index) {
        index.add(topic, keysOf(index, 0, RECORDS), RECORDS, true);
    }

    private ScannedKeys keysOf(KeyIndex index, int from, int to) {
        ScannedKeys keys = index.beginScan(topic.firstSegment(), from);
        for (int offset = from; offset < to; offset++) {
            keys.addKey(hashOf(offset % 10), offset);
            keys.addBytes(16);
        }
        return keys;
    }

    private static void assertWhole(Candidates found, int key) {
        List<Long> offsets = LongStream.range(0, 5).mapToObj(round -> 10 * round + key).toList();
        assertThat(found.offsets()).containsExactlyElementsOf(offsets);
    }

    private Candidates find(KeyIndex index, int key) {
        return index.find(topic, hashOf(key), 0, first -> RECORDS).toCompletableFuture().join();
    }

    private static long hashOf(int key) {
        return RecordKeyHash.of(StandardCharsets.US_ASCII.encode("key-" + key), 0, 5);
    }

    private List<String> linesOf(String resource) throws IOException {
        try (var in = Objects.requireNonNull(getClass().getResourceAsStream(resource))) {
            return new String(in.readAllBytes(), StandardCharsets.US_ASCII).lines().toList();
        }
    }

    private Path runFile() throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("streams"))) {
            return files.filter(Files::isRegularFile).findFirst().orElseThrow();
        }
    }

    private static TopicMetadata withRecords(long id, int count) {
        return new TopicMetadata(
                "orders",
                id,
                List.of(
                        segment(1, 0, OptionalLong.of(count)),
                        segment(2, count, OptionalLong.empty())),
                CursorPosition.START,
                new TreeMap<>(),
                ReadRule.AS_NODE);
    }

    private static SegmentMetadata segment(int number, long base, OptionalLong count) {
        return new SegmentMetadata(
                number,
                OptionalLong.of(base),
                count.isPresent() ? SegmentState.SEALED : SegmentState.OPEN,
                number,
                1,
                "store",
                1,
                List.of(1),
                count);
    }
}
