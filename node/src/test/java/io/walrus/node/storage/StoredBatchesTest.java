package io.walrus.node.storage;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.copy.SegmentSizes;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.wal.Backend;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A segment with batches behaves like its twin, which has the same entries one by one. */
final class StoredBatchesTest {

    private static final StoredSegment SEGMENT = new StoredTopic("orders", 1).segment(1);
    private static final StoredSegment TWIN = new StoredTopic("twin", 2).segment(1);
    private static final Instant NOW = Instant.ofEpochMilli(1_700_000_000_000L);
    private static final ProducerSequence FIRST = new ProducerSequence(5, 0);

    @TempDir private Path dir;
    private SegmentStore store;
    private Wal wal;
    private int workerTasks;

    @BeforeEach
    void open() {
        var options =
                new StorageOptions(
                        dir,
                        FsyncPolicy.none(),
                        1_000,
                        1 << 20,
                        1,
                        Backend.AUTO,
                        new PackOptions(1, 64 << 10, 0, 0.9, true));
        store =
                new SegmentStore(
                        options,
                        (segment, epoch) -> true,
                        full -> {},
                        StorageObserver.NONE,
                        new ManualScheduler());
        var opened = new CompletableFuture<Wal>();
        store.open(
                task -> {
                    workerTasks++;
                    task.run();
                },
                log -> {
                    opened.complete(Wal.open(log));
                    return get(opened);
                });
        wal = get(opened);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void layoutMatchesTheGoldenFile() throws IOException {
        List<ByteBuffer> payloads = List.of(UTF_8.encode("\0a"), UTF_8.encode("\0bc"));
        var written = new ArrayList<ByteBuffer>();
        StoredBatch.addTo(
                written,
                BatchPayloads.of(WholeBatch.of(payloads, false, BatchCodec.NONE)),
                ProducerSequence.NONE,
                0);
        StoredBatch.addTo(
                written,
                BatchPayloads.of(WholeBatch.of(payloads, true, BatchCodec.NONE)),
                FIRST.plus(9),
                7);

        List<ByteBuffer> golden =
                Golden.lines("batches-1.hex").stream().map(ByteBuffer::wrap).toList();
        assertThat(written).isEqualTo(golden);
        assertThat(StoredBatch.expandAll(0, golden))
                .hasSize(4)
                .endsWith(EntryHeader.wrap(payloads.get(1), FIRST, 10, true, 7));
    }

    @Test
    void readFromAnyOffsetReturnsTheEntries() {
        appendToBoth(0, 20);
        appendToBoth(20, 21);
        appendToBoth(21, 40);
        for (int from = 0; from < 40; from++) {
            assertThat(read(from, 3)).isEqualTo(singles(from, Math.min(40, from + 3)));
            assertThat(read(from, 99)).isEqualTo(singles(from, 40));
        }
    }

    @Test
    void sinkIsOfferedOnlyTheBatchesThatItMayReadCompletely() {
        for (int from = 0; from < 40; from += 10) {
            appendToBoth(from, from + 10);
        }
        var sink = new Sink(30, Choice.TAKE);
        assertThat(get(store.reads().read(SEGMENT, 5, sink)).next().offset()).isEqualTo(35);
        assertThat(sink.offered).containsExactly(10L, 20L);
        assertThat(sink.entries).hasSize(10);
        assertThat(get(store.reads().read(SEGMENT, 0, new Sink(10, Choice.TAKE))).count())
                .isEqualTo(10);
        assertThat(get(store.reads().read(SEGMENT, 5, new Sink(99, Choice.STOP))).next().offset())
                .isEqualTo(10);
    }

    @Test
    void abortedAndOpenBatchesAreNeitherOfferedNorDecompressed() {
        append(undecodable(0, 1));
        append(List.of(marker(1, false)));
        append(undecodable(10, 2));
        append(List.of(marker(2, true)));
        append(undecodable(20, 3));

        var sink = new Sink(99, Choice.TAKE);
        ReadResult result = get(store.reads().read(SEGMENT, 0, sink));

        assertThat(sink.offered).containsExactly(11L);
        assertThat(result.next().offset()).isEqualTo(22);
        assertThat(result.stop()).isEqualTo(ReadResult.Stop.END_OF_TOPIC);
    }

    @Test
    void sizeAndProducersAreThoseOfTheEntriesAlsoAfterRestarts() {
        appendToBoth(0, 300);
        assertSameSize();
        restart();
        appendToBoth(300, 600);
        assertSameSize();
        get(store.replicas().seal(SEGMENT, 600));
        restart();
        assertSameSize();
        assertThat(get(store.reads().find(SEGMENT, FIRST.plus(444)))).hasValue(444);
        assertThat(get(store.replicas().producers().of(SEGMENT, 600)))
                .isEqualTo(get(store.replicas().producers().of(TWIN, 600)));

        PackJob job = store.packJob(SEGMENT, 600, new MemoryBudget(16 << 20).newReservation());
        while (job.state() == PackJob.State.RUNNING) {
            job.step();
        }
        job.close();
        assertThat(job.state()).isEqualTo(PackJob.State.PACKED);
        assertSameSize();
        assertThat(read(0, 600)).isEqualTo(singles(0, 600));
    }

    @Test
    void recordedSizeReplacesTheTallyAndTheScan() {
        append(batch(0, 10));
        var savings = store.replicas().savings();
        var recorded = new SegmentSize(10, wal.usedBytes(streamOf(SEGMENT)) + 7, 0, 0);
        savings.recordedSizes(segment -> Optional.of(recorded));
        for (int number = 1; number < 100; number++) {
            savings.written(TWIN.topic().segment(number), 0, singles(0, 1));
        }
        assertThat(savings.known(SEGMENT)).hasValue(7);
    }

    @Test
    void copyMayChangeItsSourceAndEndWithinBatches() {
        get(store.replicas().copy(SEGMENT, 0, singles(0, 4), NOW));
        get(store.replicas().copy(SEGMENT, 4, batch(0, 10).subList(4, 10), NOW));
        assertThat(get(store.replicas().copy(SEGMENT, 10, batch(10, 20), NOW, 13))).isEqualTo(13);
        get(store.replicas().seal(SEGMENT, 13));
        get(store.replicas().copy(TWIN, 0, singles(0, 13), NOW));

        assertThat(read(0, 99)).isEqualTo(singles(0, 13));
        assertThat(store.replicas().producers().isKnown(SEGMENT, 13)).isTrue();
        assertThat(get(store.replicas().producers().of(SEGMENT, 13)))
                .isEqualTo(get(store.replicas().producers().of(TWIN, 13)));
        assertThat(StoredStream.expanded(wal.readBatchesAt(streamOf(SEGMENT), 4, 1)))
                .extracting(Entry::payload)
                .isEqualTo(singles(4, 10));
    }

    @Test
    void followerAcceptsARepeatedBatchButNoDividedOrDifferentOne() {
        append(batch(0, 10));
        assertThat(get(store.replicas().store(SEGMENT, 0, batch(0, 10), NOW))).isEqualTo(10);
        assertThatThrownBy(() -> append(batch(10, 20).subList(0, 9)))
                .hasMessageContaining("placeholders from offset 10 to 18");
        assertThatThrownBy(() -> get(store.replicas().store(SEGMENT, 0, batch(0, 12), NOW)))
                .hasMessageContaining("a different entry");
    }

    @Test
    void placeholdersWithoutTheirBatchAreDamage() {
        append(batch(0, 10));
        wal.appendBatch(streamOf(SEGMENT), batch(10, 20).subList(0, 5));
        assertThatThrownBy(() -> read(10, 99)).hasMessageContaining("is damaged");
        wal.appendBatch(streamOf(SEGMENT), singles(15, 20));

        assertThat(read(0, 99)).isEqualTo(singles(0, 10));
        assertThatThrownBy(() -> read(10, 99)).hasMessageContaining("is damaged");
        assertThat(store.replicas().damagedOffsets(SEGMENT)).containsExactly(10L);
        assertThat(read(15, 99)).isEqualTo(singles(15, 20));
    }

    @Test
    void batchThatCannotBeDecompressedIsDamage() {
        append(undecodable(0, 0));
        assertThatThrownBy(() -> read(0, 1)).hasMessageContaining("is damaged");
        assertThat(store.replicas().isDamaged(SEGMENT)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"16000000, 2", "320000, 6"})
    void smallReadsShareAnExpansion(int budgetBytes, int expansions) {
        var memory =
                new NodeMemory(
                        new MemoryPlan(1 << 30, 8L * budgetBytes), 1 << 20, System::nanoTime);
        store.chargeTo(memory);
        MemoryBudget budget = memory.budget(NodeMemory.Use.READ_AHEAD);
        append(batch(0, 500));
        append(batch(500, 1_000));
        var log = new StoredLog(wal, store.packed());
        var reader = new OneAtATime();
        for (int offset = 0; offset < 1_000; offset++) {
            assertThat(log.visit(SEGMENT, offset, reader)).isEqualTo(offset + 1);
        }
        assertThat(reader.expansions).isEqualTo(expansions);
        assertThat(budget.usedBytes()).isBetween(1L, 110_000L);
        get(store.replicas().drop(SEGMENT));
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void readOfTheTailMovesToAWorkerForALargeBatch() {
        get(
                store.writers()
                        .openSegment(
                                SEGMENT, 1, DurableQuorum.of(1, List.of(1), 1), ReplicaFeed.NONE));
        lead(0, 5);
        lead(5, 900);
        workerTasks = 0;

        assertThat(read(0, 5)).isEqualTo(singles(0, 5));
        assertThat(workerTasks).isZero();
        assertThat(read(0, 8)).isEqualTo(singles(0, 8));
        assertThat(workerTasks).isOne();
        assertThat(read(8, 8)).isEqualTo(singles(8, 16));
        assertThat(workerTasks).isOne();
    }

    private void lead(int from, int end) {
        var outcome = new CompletableFuture<AppendOutcome>();
        var request = AppendRequest.ofRecords(compressed(from, end), FIRST.plus(from), 0);
        store.writers()
                .append(
                        SEGMENT,
                        request,
                        ProducerHistory.NONE,
                        new AppendPipeline(),
                        outcome::complete)
                .run();
        assertThat(get(outcome)).isInstanceOf(AppendOutcome.Appended.class);
    }

    private void restart() {
        close();
        open();
    }

    /** Only the padding of frames and the headers of files differ. */
    private void assertSameSize() {
        var sizes = new SegmentSizes(wal, new StoredLog(wal, store.packed()), store.replicas());
        long bytes = wal.usedBytes(streamOf(TWIN));
        assertThat(sizes.of(SEGMENT, store.replicas().count(TWIN)).orElseThrow().bytes())
                .isCloseTo(bytes, within(100L));
        assertThat(store.packed().storedBytes(SEGMENT)).isLessThan(bytes / 10);
    }

    private void appendToBoth(int from, int end) {
        append(batch(from, end));
        get(store.replicas().store(TWIN, from, singles(from, end), NOW));
    }

    private void append(List<ByteBuffer> entries) {
        get(store.replicas().store(SEGMENT, store.replicas().count(SEGMENT), entries, NOW));
    }

    private List<ByteBuffer> read(long from, int entriesMax) {
        var sink = new Sink(entriesMax, Choice.EXPAND);
        get(store.reads().read(SEGMENT, from, sink));
        return sink.entries;
    }

    private static ByteBuffer payload(int number) {
        return UTF_8.encode("\0order " + number + " was paid and shipped".repeat(8));
    }

    private static List<ByteBuffer> singles(int from, int end) {
        return IntStream.range(from, end)
                .mapToObj(i -> EntryHeader.wrap(payload(i), FIRST, i, true, 0))
                .toList();
    }

    private static BatchPayloads compressed(int from, int end) {
        return BatchPayloads.of(
                WholeBatch.of(
                        IntStream.range(from, end).mapToObj(StoredBatchesTest::payload).toList(),
                        true,
                        BatchCodec.GZIP));
    }

    private static List<ByteBuffer> batch(int from, int end) {
        var entries = new ArrayList<ByteBuffer>();
        StoredBatch.addTo(entries, compressed(from, end), FIRST.plus(from), 0);
        return entries;
    }

    private static List<ByteBuffer> undecodable(int from, long transaction) {
        var batch =
                new WholeBatch(
                        WholeBatch.Form.RECORDS,
                        BatchCodec.GZIP,
                        10,
                        90,
                        50,
                        ByteBuffer.allocate(30));
        var entries = new ArrayList<ByteBuffer>();
        StoredBatch.addTo(entries, BatchPayloads.of(batch), FIRST.plus(from), transaction);
        return entries;
    }

    private static ByteBuffer marker(long transaction, boolean commits) {
        return EntryHeader.wrap(
                EntryHeader.markerBody(commits), ProducerSequence.NONE, 0, false, transaction);
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private record Sink(int entriesMax, Choice choice, List<ByteBuffer> entries, List<Long> offered)
            implements RecordSink {
        Sink(int entriesMax, Choice choice) {
            this(entriesMax, choice, new ArrayList<>(), new ArrayList<>());
        }

        @Override
        public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
            return entries.add(
                    ByteBuffer.allocate(stored.remaining()).put(stored.duplicate()).flip());
        }

        @Override
        public Choice offerBatch(long offset, long appendedMillis, WholeBatch batch) {
            offered.add(offset);
            return choice;
        }

        @Override
        public int bytesWanted() {
            return 1 << 20;
        }
    }

    private static final class OneAtATime implements BatchVisitor {
        private int expansions;

        @Override
        public Choice visitBatch(
                long offset, long appendedMillis, long[] transactions, WholeBatch batch) {
            return Choice.EXPAND;
        }

        @Override
        public boolean mayExpand(WholeBatch batch) {
            expansions++;
            return true;
        }

        @Override
        public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
            assertThat(singles((int) offset, (int) offset + 1)).containsExactly(stored);
            return false;
        }
    }
}
