package io.walrus.node.storage.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.engine.Saturation;
import io.walrus.node.storage.engine.SyncTimes;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.RecordKeyHash;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.task.ManualScheduler;
import io.walrus.wal.Entry;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The stored form of the index, and its damage. The key of each offset is that offset modulo ten.
 */
final class KeyIndexTest {
    private static final int RECORDS = 50;
    private static final int BLOCK_BYTES = 2_048;
    private static final String STREAM = "k.orders.7.1";

    private final ManualScheduler scheduler = new ManualScheduler();
    private final TopicMetadata topic =
            new TopicMetadata(
                    "orders",
                    7,
                    List.of(
                            segment(1, 0, OptionalLong.of(RECORDS)),
                            segment(2, RECORDS, OptionalLong.empty())),
                    CursorPosition.START,
                    new TreeMap<>(),
                    ReadRule.AS_NODE);
    private Optional<WriteFault> fault = Optional.empty();

    @TempDir Path dir;

    @Test
    void writesAndReadsFormat1() throws IOException {
        withIndex((wal, index) -> scan(index));
        List<String> golden;
        try (var in = Objects.requireNonNull(getClass().getResourceAsStream("key-run-1.hex"))) {
            golden = new String(in.readAllBytes(), StandardCharsets.US_ASCII).lines().toList();
        }
        withIndex(
                (wal, index) -> {
                    assertThat(wal.readAt(STREAM, 0, 1 << 20))
                            .map(Entry::bytes)
                            .map(HexFormat.of()::formatHex)
                            .isEqualTo(golden);
                    assertThat(find(index, 3).offsets()).containsExactly(3L, 13L, 23L, 33L, 43L);
                });
    }

    @Test
    void damageAnywhereHidesNoRecord() throws IOException {
        withIndex((wal, index) -> scan(index));
        var rebuilds = new AtomicInteger();
        for (int at = 64; at < Files.size(runFile()); at += 41) {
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
                            assertThat(find(index, key).offsets())
                                    .containsExactly(
                                            (long) key, key + 10L, key + 20L, key + 30L, key + 40L);
                        }
                        assertThat(wal.topics()).hasSize(1);
                    });
        }
        assertThat(rebuilds).hasValueGreaterThan(10);
    }

    @Test
    void runWaitsInMemoryForAFaultyDisk() {
        withIndex(
                (wal, index) -> {
                    fault = Optional.of(WriteFault.DISK_FULL);
                    scan(index);
                    assertThat(wal.topics()).isEmpty();
                    assertThat(find(index, 3).offsets()).hasSize(5);

                    fault = Optional.empty();
                    index.monitor();
                    assertThat(wal.isSealed(STREAM)).isTrue();
                    fault = Optional.of(WriteFault.DISK_HANGS);
                    assertThat(find(index, 3).indexedEnd()).isZero();
                });
    }

    private void withIndex(BiConsumer<Wal, KeyIndex> steps) {
        var saturation =
                new Saturation(
                        scheduler, new SyncTimes(scheduler::nanoTime, CompletableFuture::new));
        try (Wal wal = Wal.open(WalOptions.in(dir))) {
            steps.accept(
                    wal,
                    new KeyIndex(
                            wal,
                            new DescriptionCache(scheduler),
                            BLOCK_BYTES,
                            new KeyIndex.Disk(Runnable::run, () -> fault, saturation)));
        }
    }

    private void scan(KeyIndex index) {
        var keys = new ScannedKeys(0, 0);
        IntStream.range(0, RECORDS).forEach(offset -> keys.addKey(hashOf(offset % 10), offset));
        index.add(topic, keys, RECORDS, false);
    }

    private Candidates find(KeyIndex index, int key) {
        return index.find(topic, hashOf(key), 0, first -> RECORDS).toCompletableFuture().join();
    }

    private static long hashOf(int key) {
        return RecordKeyHash.of(StandardCharsets.US_ASCII.encode("key-" + key), 0, 5);
    }

    private Path runFile() throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("streams"))) {
            return files.filter(Files::isRegularFile).findFirst().orElseThrow();
        }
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
