package io.walrus.node.storage.packed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.copy.SegmentJob;
import io.walrus.node.storage.copy.SegmentSizes;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.RecordFormat;
import io.walrus.wal.Backend;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@ParameterizedClass(name = "format {0}")
@ValueSource(ints = {1, 2})
final class PackedSegmentsTest {

    private static final StoredSegment WRITTEN = new StoredTopic("a.b@2", 7).segment(3);
    private static final StoredSegment COMPACTED = WRITTEN.withGeneration(5);
    private static final int COUNT = 600;
    private static final long MILLIS = 1_700_000_000_000L;
    private static final long PRODUCER = -7_345_678_901_234_567_890L;
    private static final PackOptions ZSTD = new PackOptions(1, 2_000, 0, 0.9, true);
    private static final PackOptions DEFLATE = new PackOptions(1, 2_000, 0, 0.9, false);

    @TempDir private Path dir;
    private final ManualScheduler scheduler = new ManualScheduler();
    private final List<SegmentStore> stores = new ArrayList<>();
    private @Nullable Wal lastWal;
    private final int format;

    PackedSegmentsTest(int format) {
        this.format = format;
    }

    @AfterEach
    void close() {
        stores.forEach(SegmentStore::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readFromAnyOffsetReturnsTheEntriesAfterTheHoles(boolean usesZstd) {
        List<Entry> entries = sparse();
        SegmentStore store = open("a", usesZstd ? ZSTD : DEFLATE);
        write(store, entries);
        store = reopen(store, "a", ZSTD);

        assertThat(store.replicas().count(COMPACTED)).isEqualTo(COUNT);
        assertThat(store.segments()).containsExactly(COMPACTED);
        for (int from = 0; from <= COUNT; from++) {
            long start = from;
            assertThat(readAll(store, COMPACTED, from, offset -> {}))
                    .isEqualTo(entries.stream().filter(one -> one.offset() >= start).toList());
        }
    }

    @Test
    void uncompressedBlocksAreCopiedAndReadLikeOthers() {
        assumeTrue(format == 2);
        SegmentStore source = open("a", ZSTD);
        PackedWriter writer = source.packed().writer(COMPACTED, COUNT, false);
        sparse().forEach(one -> writer.add(one.offset(), one.timestampMillis(), one.payload()));
        writer.finish();
        List<Buffer> blocks = get(source.packed().blocks(COMPACTED, 0, 1 << 20, false));
        SegmentStore target = open("b", DEFLATE);
        get(target.packed().appendBlocks(COMPACTED, 0, blocks));
        get(target.packed().finishCopy(COMPACTED));

        assertThat(blocks).anyMatch(block -> block.toString().matches("(?s).*(value ...){4}.*"));
        assertThat(readAll(reopen(target, "b", DEFLATE), COMPACTED, 0, offset -> {}))
                .isEqualTo(sparse());
    }

    @Test
    void segmentWithoutSurvivorsIsOneHole() {
        SegmentStore store = open("a", ZSTD);
        assertThat(write(store, List.of())).isEqualTo(new SegmentSize(COUNT, 0, 0, 0));

        assertThat(readAll(store, COMPACTED, 0, offset -> {})).isEmpty();
        assertThat(get(store.reads().offsetAtTime(COMPACTED, 0))).isEqualTo(COUNT);
        assertThat(get(store.reads().maxTimestamp(COMPACTED, 0))).hasValue(-1);
    }

    @Test
    void searchesAgreeWithAScan() {
        List<Entry> entries = sparse();
        SegmentStore store = open("a", ZSTD);
        write(store, entries);

        for (long millis = MILLIS + 50; millis < MILLIS + 1_100; millis += 7) {
            long time = millis;
            assertThat(get(store.reads().offsetAtTime(COMPACTED, time)))
                    .isEqualTo(first(entries, one -> one.timestampMillis() >= time));
            assertThat(get(store.reads().offsetAtTimestamp(COMPACTED, 200, time)))
                    .hasValue(first(entries, one -> one.offset() >= 200 && timestamp(one) >= time));
        }
        for (int from = 0; from < COUNT; from += 11) {
            long start = from;
            assertThat(get(store.reads().maxTimestamp(COMPACTED, from)))
                    .hasValue(
                            entries.stream()
                                    .filter(one -> one.offset() >= start)
                                    .mapToLong(PackedSegmentsTest::timestamp)
                                    .max()
                                    .orElse(-1));
        }
    }

    @Test
    void headersAndTimesOfBatchesCostLessThanAByteForFiveEntries() {
        assumeTrue(format == 1, "a Kafka record also has its offset and its length");
        SegmentStore store = open("a", PackOptions.DEFAULTS);
        PackedWriter writer = store.packed().writer(COMPACTED, 100_000);
        for (int offset = 0; offset < 100_000; offset++) {
            long millis = MILLIS + offset / 200;
            writer.add(offset, millis, entry(3, offset, millis - 2, new byte[0]));
        }
        writer.finish();

        assertThat(store.packed().storedBytes(COMPACTED)).isLessThan(20_000);
    }

    @Test
    void readContinuesWhenTheFormSwitchesUnderIt() {
        SegmentStore store = open("a", ZSTD);
        List<Entry> entries = append(store);

        List<Entry> read =
                readAll(
                        store,
                        WRITTEN,
                        0,
                        offset -> {
                            if (offset == 10) {
                                assertThat(pack(store, COUNT)).isEqualTo(PackJob.State.PACKED);
                            }
                        });

        assertThat(read).isEqualTo(entries);
        assertThat(wal().topics()).containsExactly("p.a.b.7-2.3.0");
    }

    @Test
    void readThatLosesTheOriginalUsesThePackedForm() {
        SegmentStore store = open("a", ZSTD);
        List<Entry> entries = append(store);

        List<Entry> read =
                new StoredLog(wal(), store.packed())
                        .inEitherForm(
                                WRITTEN,
                                () -> {
                                    pack(store, COUNT);
                                    return wal().readAt(SegmentStreams.streamOf(WRITTEN), 0, 1);
                                },
                                blocks -> blocks.entries(0, 1));

        assertThat(read).containsExactly(entries.get(0));
    }

    @Test
    void packedReplicaAnswersLikeTheOriginalAndRecreatesNothing() {
        SegmentStore original = open("a", ZSTD);
        List<Entry> entries = append(original);
        SegmentSize size = sizeOf(original);
        byte[] producers = get(original.replicas().producers().of(WRITTEN, COUNT));
        pack(original, COUNT);
        SegmentStore store = reopen(original, "a", ZSTD);
        ReplicaStore replicas = store.replicas();
        List<ByteBuffer> late = List.of(entries.get(0).payload());

        assertThat(sizeOf(store)).isEqualTo(size);
        assertThat(store.packed().storedBytes(WRITTEN)).isLessThan(size.bytes() / 2);
        assertThat(get(replicas.producers().of(WRITTEN, COUNT))).isEqualTo(producers);
        assertThat(get(store.reads().find(WRITTEN, new ProducerSequence(-PRODUCER, 599))))
                .hasValue(599);
        assertThat(get(replicas.raw(WRITTEN, 5, 1 << 20))).isEqualTo(entries.subList(5, COUNT));
        assertThat(get(replicas.raw(WRITTEN, 5, 1))).containsExactly(entries.get(5));
        assertThat(get(store.writers().fence(WRITTEN))).isEqualTo(COUNT);
        assertThat(get(store.writers().seal(WRITTEN))).isEqualTo(COUNT);
        get(replicas.seal(WRITTEN, COUNT));
        assertThat(get(replicas.copy(WRITTEN, 0, late, Instant.EPOCH))).isEqualTo(COUNT);
        assertThatThrownBy(() -> get(replicas.store(WRITTEN, 0, late, Instant.EPOCH)))
                .hasCauseInstanceOf(SegmentStateException.class);
        assertThat(replicas.isSealed(WRITTEN)).isTrue();
        assertThat(wal().topics()).hasSize(1);
    }

    @Test
    void entriesBeyondTheAgreedCountAreLeftOut() {
        SegmentStore store = open("a", ZSTD);
        List<Entry> entries = append(store);
        pack(store, COUNT - 5);

        assertThat(readAll(store, WRITTEN, 0, offset -> {}))
                .isEqualTo(entries.subList(0, COUNT - 5));
    }

    @ParameterizedTest
    @CsvSource({"2,PACKED", "600,LEFT_ALONE"})
    void compressedBatchesArePackedOnlyIfThatSavesDisk(int batchCount, PackJob.State outcome) {
        SegmentStore store = open("a", ZSTD);
        List<ByteBuffer> payloads =
                Collections.nCopies(batchCount, UTF_8.encode("an order ".repeat(20)));
        WholeBatch batch = WholeBatch.of(payloads, false, BatchCodec.ZSTD);
        var stored = new ArrayList<ByteBuffer>();
        while (stored.size() < COUNT) {
            StoredBatch.addTo(stored, BatchPayloads.of(batch), ProducerSequence.NONE, 0);
        }
        get(store.replicas().store(WRITTEN, 0, stored, Instant.EPOCH));
        get(store.replicas().seal(WRITTEN, COUNT));
        List<Entry> entries = readAll(store, WRITTEN, 0, offset -> {});
        SegmentSize size = sizeOf(store);

        assertThat(pack(store, COUNT)).isEqualTo(outcome);

        assertThat(readAll(store, WRITTEN, 0, offset -> {})).hasSize(COUNT).isEqualTo(entries);
        assertThat(sizeOf(store)).isEqualTo(size);
    }

    @Test
    void incompressibleSegmentIsNotTriedAgainAfterARestart() {
        SegmentStore store = open("a", ZSTD);
        var random = new Random(1);
        for (int offset = 0; offset < COUNT; offset++) {
            var noise = new byte[1_500];
            random.nextBytes(noise);
            get(
                    store.replicas()
                            .store(WRITTEN, offset, List.of(entry(0, 0, 0, noise)), Instant.EPOCH));
        }
        get(store.replicas().seal(WRITTEN, COUNT));

        assertThat(pack(store, COUNT)).isEqualTo(PackJob.State.LEFT_ALONE);
        assertThat(store.mayPack(WRITTEN, COUNT)).isFalse();
        assertThat(wal().topics()).containsExactly("e.a.b.7-2.3");

        Reservation memory = new MemoryBudget(1 << 20).newReservation();
        PackJob again = reopen(store, "a", ZSTD).packJob(WRITTEN, COUNT, memory);
        assertThat(again.step()).isZero();
        assertThat(again.state()).isEqualTo(PackJob.State.LEFT_ALONE);
    }

    @Test
    void nodeWithoutZstdGetsRecodedBlocksButRefusesToStartWithZstdBlocks() {
        assumeTrue(format == 1);
        List<Entry> entries = sparse();
        SegmentStore source = open("a", ZSTD);
        write(source, entries);
        SegmentStore target = open("b", DEFLATE);
        long next = 0;
        while (next < source.packed().blockCount(COMPACTED)) {
            List<Buffer> blocks = get(source.packed().blocks(COMPACTED, next, 1_500, false));
            assertThat(blocks).allMatch(block -> block.getByte(1) == BlockCodec.DEFLATE.id);
            next = get(target.packed().appendBlocks(COMPACTED, next, blocks));
            assertThat(target.replicas().count(COMPACTED)).isZero();
        }
        get(target.packed().finishCopy(COMPACTED));

        assertThat(readAll(reopen(target, "b", DEFLATE), COMPACTED, 0, offset -> {}))
                .isEqualTo(entries);
        assertThatThrownBy(() -> reopen(source, "a", DEFLATE))
                .hasMessageContaining("add com.github.luben:zstd-jni to the class path");
        assertThat(open("a", ZSTD).replicas().damaged()).isEmpty();
    }

    @Test
    void copyRefusesAGapAChangedBlockAndAMissingEnd() {
        SegmentStore source = open("a", ZSTD);
        write(source, sparse());
        List<Buffer> blocks = get(source.packed().blocks(COMPACTED, 0, 1 << 20, true));
        PackedSegments target = open("b", ZSTD).packed();

        assertThatThrownBy(() -> get(target.appendBlocks(COMPACTED, 1, blocks.subList(1, 2))))
                .hasMessageContaining("expected block 0");
        for (int at = 0; at < blocks.get(1).length(); at += 5) {
            Buffer changed = blocks.get(1).copy();
            changed.setByte(at, (byte) ~changed.getByte(at));
            assertThatThrownBy(() -> get(target.appendBlocks(COMPACTED, 0, List.of(changed))))
                    .hasMessageContaining("is damaged");
        }
        get(target.appendBlocks(COMPACTED, 0, blocks.subList(0, blocks.size() - 1)));
        assertThatThrownBy(() -> get(target.finishCopy(COMPACTED)))
                .hasMessageContaining("is damaged");
        assertThat(wal().topics()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"header", "block", "index"})
    void changedByteOnTheDiskIsRecordedAsDamage(String where) throws IOException {
        List<Entry> entries = sparse();
        SegmentStore before = open("a", ZSTD);
        write(before, entries);
        List<Buffer> blocks = get(before.packed().blocks(COMPACTED, 0, 1 << 20, true));
        int number = where.equals("header") ? 0 : where.equals("block") ? 3 : blocks.size() - 1;
        stores.remove(before);
        before.close();
        flipLastByteOf(blocks.get(number).getBytes());
        SegmentStore store = open("a", ZSTD);
        store.reads().agreedCount(segment -> OptionalLong.of(COUNT));

        if (where.equals("index")) {
            assertThat(readAll(store, COMPACTED, 0, offset -> {})).isEqualTo(entries);
        } else {
            assertThatThrownBy(() -> readAll(store, COMPACTED, 0, offset -> {}))
                    .cause()
                    .matches(StorageFailures::isDamage);
        }
        assertThat(store.replicas().damaged()).containsExactly(COMPACTED);
        get(store.replicas().drop(COMPACTED));
        assertThat(store.segments()).isEmpty();
    }

    @Test
    void damagedBlockAndIndexCostOnlyThatBlock() throws IOException {
        List<Entry> entries = sparse();
        SegmentStore before = open("a", ZSTD);
        write(before, entries);
        List<Buffer> blocks = get(before.packed().blocks(COMPACTED, 0, 1 << 20, true));
        stores.remove(before);
        before.close();
        flipLastByteOf(blocks.get(3).getBytes());
        flipLastByteOf(blocks.get(blocks.size() - 1).getBytes());
        SegmentStore store = open("a", ZSTD);
        long lost = PackedBlock.firstOffsetIn(new StoredBlock(blocks.get(3).getBytes()));
        long intact = PackedBlock.firstOffsetIn(new StoredBlock(blocks.get(4).getBytes()));
        var read = new ArrayList<Long>();

        assertThatThrownBy(() -> readAll(store, COMPACTED, 0, read::add))
                .hasMessageContaining("to %d are damaged", intact - 1)
                .hasMessageContaining(".log at byte");
        assertThat(read)
                .isEqualTo(entries.stream().map(Entry::offset).filter(at -> at < lost).toList());
        assertThat(readAll(store, COMPACTED, intact, offset -> {}))
                .isEqualTo(entries.stream().filter(one -> one.offset() >= intact).toList());
        assertThatThrownBy(() -> get(store.reads().maxTimestamp(COMPACTED, 0)))
                .hasMessageContaining("are damaged");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void producersComeFromTheSummaryUnlessItIsDamaged(boolean isDamaged) throws IOException {
        assumeTrue(format == 2);
        SegmentStore before = open("a", ZSTD);
        append(before);
        byte[] producers = get(before.replicas().producers().of(WRITTEN, COUNT));
        before = reopen(before, "a", ZSTD);
        pack(before, COUNT);
        List<Buffer> blocks = get(before.packed().blocks(WRITTEN, 0, 1 << 20, true));
        stores.remove(before);
        before.close();
        // A scan would fail at block 3.
        flipLastByteOf(blocks.get(isDamaged ? blocks.size() - 2 : 3).getBytes());

        assertThat(get(open("a", ZSTD).replicas().producers().of(WRITTEN, COUNT)))
                .isEqualTo(producers);
    }

    @Test
    void scanDoesNotFillTheCache() {
        SegmentStore store = open("a", ZSTD);
        var budget = new MemoryBudget(1 << 20);
        store.packed().chargeTo(budget);
        long bytes = write(store, sparse()).bytes();

        readAll(store, COMPACTED, 0, offset -> {});

        assertThat(budget.usedBytes()).isLessThan(bytes / 2);
    }

    @Test
    void deletionStopsAWriterAndSparesOtherGenerations() {
        SegmentStore store = open("a", ZSTD);
        append(store);
        PackedWriter writer = store.packed().writer(COMPACTED, COUNT);
        sparse().forEach(one -> writer.add(one.offset(), one.timestampMillis(), one.payload()));

        get(store.deleteSegment(COMPACTED, OptionalLong.empty()));

        assertThatThrownBy(writer::finish).isInstanceOf(SegmentStateException.class);
        assertThat(store.segments()).containsExactly(WRITTEN);
        assertThatThrownBy(() -> readAll(store, COMPACTED, 0, offset -> {}))
                .hasCauseInstanceOf(SegmentStateException.class);
        write(store, sparse());
        store.delete(List.of(WRITTEN, COMPACTED), Set.of(WRITTEN.topic()));
        assertThat(wal().topics()).isEmpty();
        assertThat(store.replicas().count(COMPACTED)).isZero();
    }

    @Test
    void cacheTakesAtMostHalfOfItsBudgetAndReturnsItWhenIdle() {
        SegmentStore store = open("a", ZSTD);
        var budget = new MemoryBudget(16_000);
        store.packed().chargeTo(budget);
        write(store, sparse());

        var used = new ArrayList<Long>();
        readAll(store, COMPACTED, 0, offset -> used.add(budget.usedBytes()));
        assertThat(Collections.max(used)).isBetween(1L, 8_000L);
        scheduler.advance(1_000);
        scheduler.advance(1_000);

        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"packed-zstd-1.hex", "packed-zlib-1.hex"})
    void goldenBlocksHoldTheirEntries(String file) throws IOException {
        assumeTrue(format == 1);
        List<Entry> entries = sparse().subList(0, 40);
        SegmentStore written = open("a", file.contains("zstd") ? ZSTD : DEFLATE);
        write(written, entries);
        List<Buffer> golden = Golden.lines(file).stream().map(Buffer::buffer).toList();
        SegmentStore store = open("b", ZSTD);
        get(store.packed().appendBlocks(COMPACTED, 0, golden));
        get(store.packed().finishCopy(COMPACTED));

        assertThat(readAll(store, COMPACTED, 0, offset -> {})).isEqualTo(entries);
        // Compressed bytes depend on the library's version, but the sections must not change.
        assertThat(get(written.packed().blocks(COMPACTED, 0, 1 << 20, false)))
                .isEqualTo(get(store.packed().blocks(COMPACTED, 0, 1 << 20, false)));
    }

    @Test
    void goldenDescriptionIsWrittenAndRead() throws IOException {
        assumeTrue(format == 2);
        SegmentStore store = open("a", ZSTD);
        append(store);
        SegmentJob job = store.replicas().describeJob(WRITTEN, COUNT);
        while (job.isRunning()) {
            job.step();
        }
        job.close();
        List<Entry> blocks = wal().readAt("d.a.b.7-2.3", 0, 1 << 20);

        assertThat(blocks)
                .map(Entry::bytes)
                .containsExactlyElementsOf(Golden.lines("description-2.hex"));
        assertThat(get(reopen(store, "a", ZSTD).reads().offsetAtTimestamp(WRITTEN, 0, MILLIS + 77)))
                .hasValue(77);
    }

    @Test
    void newerFormatIsRefused() {
        StoredBlock header =
                StoredBlock.of(StoredBlock.HEADER, BlockCodec.ZSTD, List.of(new byte[] {3, 1}));

        assertThatThrownBy(header::countInHeader)
                .isInstanceOf(WalException.class)
                .hasMessageContaining("newer release");
    }

    /** Entries of every kind, with holes at the start, in between and at the end. */
    private static List<Entry> sparse() {
        var random = new Random(1);
        var entries = new ArrayList<Entry>();
        for (int offset = 3; offset < COUNT - 9; offset += 1 + random.nextInt(2) * (offset % 4)) {
            byte[] value =
                    ("value " + offset).repeat(offset == 301 ? 400 : offset % 5).getBytes(UTF_8);
            ByteBuffer stored =
                    offset % 41 == 0
                            ? ByteBuffer.wrap(new byte[] {99, 1, 2})
                            : entry(
                                    random.nextInt(4),
                                    offset / 2,
                                    MILLIS + random.nextInt(1_000),
                                    value);
            entries.add(new Entry(offset, MILLIS + 100 + offset / 3 * 4L, stored));
        }
        return entries;
    }

    private static ByteBuffer entry(int kind, long sequence, long timestampMillis, byte[] value) {
        ByteBuffer out = ByteBuffer.allocate(26 + value.length).put((byte) kind);
        if ((kind & 1) != 0) {
            out.putLong(PRODUCER).putLong(sequence);
        }
        if ((kind & 2) != 0) {
            out.put((byte) RecordFormat.TIMESTAMP).putLong(timestampMillis);
        }
        return out.put(value).flip();
    }

    private static long timestamp(Entry entry) {
        return switch (entry.payload().get(0)) {
            case 2 -> entry.payload().getLong(2);
            case 3 -> entry.payload().getLong(18);
            default -> entry.timestampMillis();
        };
    }

    /** A search for a time before all entries may return the hole at the start. */
    private static long first(List<Entry> entries, Predicate<Entry> matches) {
        return matches.test(entries.get(0))
                ? 0
                : entries.stream()
                        .filter(matches)
                        .mapToLong(Entry::offset)
                        .findFirst()
                        .orElse(COUNT);
    }

    private static SegmentSize write(SegmentStore store, List<Entry> entries) {
        PackedWriter writer = store.packed().writer(COMPACTED, COUNT);
        entries.forEach(one -> writer.add(one.offset(), one.timestampMillis(), one.payload()));
        return writer.finish();
    }

    /** Stores and seals a segment that spans several files. */
    private static List<Entry> append(SegmentStore store) {
        var entries = new ArrayList<Entry>();
        for (int offset = 0; offset < COUNT; offset++) {
            long millis = MILLIS + offset;
            ByteBuffer stored = entry(3, offset, millis, "an order ".repeat(9).getBytes(UTF_8));
            // A negative id stands for no producer, and would leave the summary empty.
            stored.putLong(1, -PRODUCER);
            get(
                    store.replicas()
                            .store(WRITTEN, offset, List.of(stored), Instant.ofEpochMilli(millis)));
            entries.add(new Entry(offset, millis, stored));
        }
        get(store.replicas().seal(WRITTEN, COUNT));
        return entries;
    }

    private static PackJob.State pack(SegmentStore store, long count) {
        Reservation memory = new MemoryBudget(1 << 20).newReservation();
        PackJob job = store.packJob(WRITTEN, count, memory);
        while (job.state() == PackJob.State.RUNNING) {
            job.step();
        }
        job.close();
        return job.state();
    }

    private SegmentSize sizeOf(SegmentStore store) {
        var log = new StoredLog(wal(), store.packed());
        return new SegmentSizes(wal(), log, store.replicas()).of(WRITTEN, COUNT).orElseThrow();
    }

    private static List<Entry> readAll(
            SegmentStore store, StoredSegment segment, long from, LongConsumer atEach) {
        var entries = new ArrayList<Entry>();
        var sink =
                new RecordSink() {
                    @Override
                    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
                        byte[] copy = new Entry(offset, appendedMillis, stored).bytes();
                        entries.add(new Entry(offset, appendedMillis, ByteBuffer.wrap(copy)));
                        atEach.accept(offset);
                        return true;
                    }

                    @Override
                    public int entriesMax() {
                        return 30;
                    }

                    @Override
                    public int bytesWanted() {
                        return 1 << 20;
                    }
                };
        ReadResult result = get(store.reads().read(segment, from, sink));
        while (result.stop() != ReadResult.Stop.END_OF_SEGMENT) {
            result = get(store.reads().read(segment, result.next().offset(), sink));
        }
        assertThat(result.next().offset()).isEqualTo(store.replicas().count(segment));
        return entries;
    }

    private void flipLastByteOf(byte[] block) throws IOException {
        try (Stream<Path> all = Files.walk(dir.resolve("a/streams"))) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                byte[] bytes = Files.readAllBytes(file);
                for (int end = block.length; end <= bytes.length; end++) {
                    if (Arrays.equals(bytes, end - block.length, end, block, 0, block.length)) {
                        bytes[end - 1] ^= 1;
                        Files.write(file, bytes);
                    }
                }
            }
        }
    }

    private SegmentStore open(String name, PackOptions packing) {
        var options =
                new StorageOptions(
                        dir.resolve(name),
                        FsyncPolicy.none(),
                        1_000,
                        1 << 20,
                        1,
                        Backend.AUTO,
                        packing);
        var store =
                new SegmentStore(
                        options,
                        (segment, epoch) -> true,
                        full -> {},
                        StorageObserver.NONE,
                        scheduler);
        store.open(
                Runnable::run,
                log -> {
                    lastWal = Wal.open(log);
                    return lastWal;
                });
        store.packed().featureLevel(() -> FeatureLevel.SAFEGUARDS - (format == 1 ? 1 : 0));
        stores.add(store);
        return store;
    }

    private SegmentStore reopen(SegmentStore store, String name, PackOptions packing) {
        stores.remove(store);
        store.close();
        return open(name, packing);
    }

    /** The log of the store that was opened last. */
    private Wal wal() {
        return Objects.requireNonNull(lastWal);
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
