package io.walrus.node.storage.packed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.copy.SegmentSizes;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.wal.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@ParameterizedClass(name = "format {0}")
@ValueSource(ints = {1, 2})
final class PackedSegmentsTest extends PackedFixture {

    PackedSegmentsTest(int format) {
        this.format = format;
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

        // Only the header of format 1 records the holes at the end.
        if (where.equals("index") || (where.equals("header") && format == 2)) {
            assertThat(readAll(store, COMPACTED, 0, offset -> {})).isEqualTo(entries);
        } else {
            long from = where.equals("header") ? COUNT - 1 : 0;
            assertThatThrownBy(() -> readAll(store, COMPACTED, from, offset -> {}))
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

    @Test
    void scanDoesNotFillTheCache() {
        SegmentStore store = open("a", ZSTD);
        var memory = new NodeMemory(new MemoryPlan(1 << 30, 8 << 20), 1 << 20, System::nanoTime);
        store.chargeTo(memory);
        MemoryBudget budget = memory.budget(NodeMemory.Use.READ_AHEAD);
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
        var memory =
                new NodeMemory(new MemoryPlan(1 << 30, 8L * 16_000), 1 << 20, System::nanoTime);
        store.chargeTo(memory);
        MemoryBudget budget = memory.budget(NodeMemory.Use.READ_AHEAD);
        write(store, sparse());

        var used = new ArrayList<Long>();
        readAll(store, COMPACTED, 0, offset -> used.add(budget.usedBytes()));
        assertThat(Collections.max(used)).isBetween(1L, 8_000L);
        scheduler.advance(1_000);
        scheduler.advance(1_000);

        assertThat(budget.usedBytes()).isZero();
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

    private SegmentSize sizeOf(SegmentStore store) {
        var log = new StoredLog(wal(), store.packed());
        return new SegmentSizes(wal(), log, store.replicas()).of(WRITTEN, COUNT).orElseThrow();
    }
}
