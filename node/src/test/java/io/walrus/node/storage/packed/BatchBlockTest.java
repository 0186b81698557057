package io.walrus.node.storage.packed;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.copy.ProducerScan;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.DamageRecord;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.task.ManualScheduler;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TopicRecord.Header;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What format 2 adds to the behaviour in {@link PackedSegmentsTest}. */
final class BatchBlockTest {

    private static final StoredSegment SEGMENT = new StoredTopic("a", 7).segment(3);
    private static final long MILLIS = 1_700_000_000_000L;

    @TempDir private Path dir;
    private final List<Wal> logs = new ArrayList<>();

    @AfterEach
    void close() {
        logs.forEach(Wal::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void batchesHaveAllEntriesButMarkersForBothProtocols(boolean usesZstd) {
        List<Entry> entries = mixed();
        PackedSegment segment = segmentOf(write(entries, usesZstd));
        var taker = new Taker();

        assertThat(segment.visit(0, taker)).isEqualTo(segment.count());

        assertThat(segment.entries(0, 1 << 20)).isEqualTo(entries);
        assertThat(taker.single).isEmpty();
        assertThat(taker.batches.get(0).codec())
                .isEqualTo(usesZstd ? BatchCodec.ZSTD : BatchCodec.GZIP);
        assertThat(taker.transactions).containsOnly(9L, 12L, 15L);
        assertThat(taker.expanded)
                .isEqualTo(
                        entries.stream()
                                .filter(one -> !EntryHeader.isMarker(one.payload()))
                                .map(BatchBlockTest::withoutProducer)
                                .toList());
        assertThat(taker.consumed)
                .isEqualTo(taker.expanded.stream().map(BatchBlockTest::asConsumed).toList());
    }

    @Test
    void onlyTheBlockInWhichAReadStartsIsExpanded() {
        PackedSegment segment = segmentOf(write(mixed(), true));
        var all = new Taker();
        var rest = new Taker();
        segment.entries(0, 1);

        segment.visit(0, all);
        segment.visit(3, rest);

        assertThat(rest.single).startsWith(4L);
        assertThat(rest.batches).isNotEmpty().isEqualTo(all.batches.subList(1, all.batches.size()));
    }

    @ParameterizedTest
    @CsvSource({"-1,-1,true", "-1,-5,false", "-5,-5,false", "-1,x,false", "-01,-1,false"})
    void negativeTimestampsSurvive(String first, String second, boolean suitsKafka) {
        assertSurvive(suitsKafka, withTimestampHeader(first), withTimestampHeader(second));
    }

    /** A padded length, no headers, a null value with bytes, a short key, and no flags. */
    @ParameterizedTest
    @ValueSource(strings = {"020481006b76", "02080076", "021076", "02047f6b", "02"})
    void recordThatKafkaCannotReproduceSurvives(String hex) {
        assertSurvive(false, ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
    }

    @Test
    void fullReaderResumesDirectlyAfterItsLastEntry() {
        var taker = new Taker();
        taker.wantsMore = false;
        var only = new Entry(5, MILLIS, plain(record(0), true));

        assertThat(segmentOf(write(List.of(only), true)).visit(0, taker)).isEqualTo(6);
    }

    @Test
    void noiseStaysUncompressed() {
        var noise = new byte[1_000];
        new Random(1).nextBytes(noise);

        assertThat(assertSurvive(true, plain(ByteBuffer.wrap(noise), false)).codec())
                .isEqualTo(BatchCodec.NONE);
    }

    @Test
    void holeThatNoKafkaBatchCanSpanEndsTheBlock() {
        ByteBuffer stored = plain(ByteBuffer.allocate(0), false);
        List<Entry> entries =
                List.of(
                        new Entry(0, MILLIS, stored),
                        new Entry(Integer.MAX_VALUE, MILLIS, marker(9, true)),
                        new Entry(1L << 33, MILLIS, stored));

        assertThat(segmentOf(write(entries, true)).entries(0, 1 << 20)).isEqualTo(entries);
    }

    @Test
    void concatenatedBlocksAreReadByRange() throws IOException {
        List<Entry> entries = mixed();
        try (var file = new RandomAccessFile(dir.resolve("object").toFile(), "rw")) {
            for (Buffer block : blocksOf(write(entries, true))) {
                file.write(block.getBytes());
            }
            var source = new Ranges(file);
            var segment =
                    new PackedSegment(
                            source,
                            2,
                            source.footer.count(),
                            new BlockCache(new ManualScheduler()),
                            new DescriptionCache(new ManualScheduler()),
                            () -> {});

            assertThat(segment.entries(entries.get(50).offset(), 1))
                    .containsExactly(entries.get(50));
            assertThat(source.reads).isEqualTo(3);
            assertDescribes(segment.summary().orElseThrow());
            assertThat(source.reads).isEqualTo(4);
            assertThat(segment.offsetAtTime(MILLIS + 10)).isEqualTo(entries.get(30).offset());
            assertThat(segment.entries(0, 1 << 20)).isEqualTo(entries);
        }
    }

    @Test
    void copyRefusesTheBlocksOfTwoWriters() {
        var blocks = new ArrayList<>(blocksOf(write(mixed(), true)));
        blocks.set(2, blocksOf(write(mixed(), false)).get(2));

        assertThatThrownBy(() -> copy(blocks)).hasMessageContaining("written for other blocks");
    }

    @ParameterizedTest
    @ValueSource(strings = {"packed-zstd-2.hex", "packed-gzip-2.hex"})
    void goldenBlocksAreCopiedUnchangedAndHoldTheirEntries(String file) throws IOException {
        List<Buffer> golden = Golden.lines(file).stream().map(Buffer::buffer).toList();

        PackedSegments copy = copy(golden);

        assertThat(blocksOf(copy)).isEqualTo(golden);
        assertThat(segmentOf(copy).entries(0, 1 << 20)).isEqualTo(mixed());
        assertDescribes(segmentOf(copy).summary().orElseThrow());
    }

    private static void assertDescribes(SegmentSummary summary) {
        assertThat(List.of(9L, 12L, 15L))
                .map(summary.transactions()::statusOf)
                .containsExactly(Status.ABORTED, Status.COMMITTED, Status.OPEN);
        assertThat(summary.transactions().prefix(3, 0))
                .isEqualTo(scan(mixed()).table().transactions().prefix(3, 0));
        assertThat(ProducerHistoryFormat.decode(summary.producers().getBytes()).producers())
                .containsOnlyKeys(77L);
    }

    private WholeBatch assertSurvive(boolean suitsKafka, ByteBuffer... stored) {
        var entries = new ArrayList<Entry>();
        for (ByteBuffer one : stored) {
            entries.add(new Entry(entries.size(), MILLIS, one));
        }
        PackedSegment segment = segmentOf(write(entries, true));
        var taker = new Taker();
        segment.visit(0, taker);

        assertThat(segment.entries(0, 1 << 20)).isEqualTo(entries);
        assertThat(taker.expanded).isEqualTo(entries);
        assertThat(taker.consumed).hasSize(suitsKafka ? entries.size() : 0);
        return taker.batches.get(0);
    }

    /** Each combination of fields, with holes. Transaction 9 aborts, 12 commits, and 15 is open. */
    static List<Entry> mixed() {
        var entries = new ArrayList<Entry>();
        for (int i = 0; i < 75; i++) {
            long transaction = 9 + i / 25 * 3L;
            ProducerSequence mark =
                    i % 3 == 0 ? ProducerSequence.NONE : new ProducerSequence(77, i);
            boolean isRecord = i % 7 != 0;
            ByteBuffer stored =
                    i % 25 == 0
                            ? marker(transaction - 3, i == 50)
                            : EntryHeader.wrap(
                                    record(i),
                                    mark,
                                    0,
                                    isRecord,
                                    isRecord && i % 3 == 1 ? transaction : 0);
            entries.add(new Entry(1 + i + i / 2, MILLIS + i / 3, stored));
        }
        return entries;
    }

    private static ByteBuffer record(int bits) {
        return encode(
                new TopicRecord(
                        (bits & 1) == 0 ? null : Buffer.buffer("k".repeat(bits % 3)),
                        (bits & 2) == 0
                                ? List.of()
                                : List.of(
                                        new Header("a", null), new Header("b", Buffer.buffer("c"))),
                        (bits & 4) == 0 ? TopicRecord.NO_TIME : MILLIS - bits,
                        (bits & 8) == 0 ? TopicRecord.NO_TIME : MILLIS + 60_000,
                        (bits & 16) == 0 ? Buffer.buffer("an order ".repeat(bits % 9)) : null));
    }

    private static ByteBuffer withTimestampHeader(String value) {
        List<Header> headers = List.of(new Header("walrus.timestamp", Buffer.buffer(value)));
        return plain(
                encode(new TopicRecord(null, headers, TopicRecord.NO_TIME, MILLIS, null)), true);
    }

    private static ByteBuffer encode(TopicRecord record) {
        return ByteBuffer.wrap(RecordFormat.encode(record).getBytes());
    }

    private static ByteBuffer marker(long transaction, boolean commits) {
        return EntryHeader.wrap(
                EntryHeader.markerBody(commits), ProducerSequence.NONE, 0, false, transaction);
    }

    private static ByteBuffer plain(ByteBuffer payload, boolean isRecord) {
        return EntryHeader.wrap(payload, ProducerSequence.NONE, 0, isRecord, 0);
    }

    private static Entry withoutProducer(Entry entry) {
        ByteBuffer stored = entry.payload();
        ByteBuffer body = stored.duplicate().position(EntryHeader.bodyStart(0, stored)).slice();
        return new Entry(
                entry.offset(), entry.timestampMillis(), plain(body, EntryHeader.isRecord(stored)));
    }

    private record Consumed(
            long offset,
            long timestamp,
            @Nullable Buffer key,
            @Nullable Buffer value,
            List<Header> headers) {}

    private static Consumed asConsumed(Entry entry) {
        Buffer body = Buffer.buffer(Arrays.copyOfRange(entry.bytes(), 1, entry.bytes().length));
        if (!EntryHeader.isRecord(entry.payload())) {
            return new Consumed(entry.offset(), entry.timestampMillis(), null, body, List.of());
        }
        TopicRecord record = RecordFormat.decode(body);
        long millis =
                record.timestampMillis() == TopicRecord.NO_TIME
                        ? entry.timestampMillis()
                        : record.timestampMillis();
        return new Consumed(entry.offset(), millis, record.key(), record.value(), record.headers());
    }

    /** Takes every batch, and reads it as a native client and with Kafka's classes. */
    private static final class Taker implements BatchVisitor {
        final List<Long> single = new ArrayList<>();
        final List<Long> transactions = new ArrayList<>();
        final List<WholeBatch> batches = new ArrayList<>();
        final List<Entry> expanded = new ArrayList<>();
        final List<Consumed> consumed = new ArrayList<>();
        boolean wantsMore = true;

        @Override
        public boolean wantsMore() {
            return wantsMore;
        }

        @Override
        public boolean visit(long offset, long millis, ByteBuffer stored) {
            return single.add(offset);
        }

        @Override
        public Choice visitBatch(long offset, long millis, long[] numbers, WholeBatch offered) {
            WholeBatch batch = WholeBatch.read(offered.encode(0), 0);
            batches.add(batch);
            Arrays.stream(numbers).forEach(transactions::add);
            batch.expand(
                    millis,
                    1,
                    (delta, time, isRecord, payload) ->
                            expanded.add(
                                    new Entry(offset + delta, time, plain(payload, isRecord))));
            assertThat(expanded.get(expanded.size() - 1).offset())
                    .isEqualTo(offset + batch.offsetCount() - 1);
            if (batch.hasKafkaBatch()) {
                consume(offset, MemoryRecords.readableRecords(batch.kafkaBatch()));
            }
            return Choice.TAKE;
        }

        private void consume(long offset, MemoryRecords records) {
            records.firstBatch().ensureValid();
            for (var one : records.records()) {
                var headers = new ArrayList<Header>();
                for (var header : one.headers()) {
                    headers.add(
                            new Header(
                                    header.key(),
                                    header.value() == null ? null : Buffer.buffer(header.value())));
                }
                consumed.add(
                        new Consumed(
                                offset + one.offset(),
                                one.timestamp(),
                                copyOf(one.key()),
                                copyOf(one.value()),
                                headers));
            }
        }

        private static @Nullable Buffer copyOf(@Nullable ByteBuffer bytes) {
            return bytes == null ? null : Buffer.buffer(new Entry(0, 0, bytes).bytes());
        }
    }

    /** Knows nothing about a file but its length. */
    private static final class Ranges implements BlockSource {
        private final RandomAccessFile file;
        private final long end;
        final PackedFooter footer;
        int reads;

        Ranges(RandomAccessFile file) throws IOException {
            this.file = file;
            this.end = file.length();
            this.footer = PackedFooter.endOf(range(end - PackedFooter.BYTES, PackedFooter.BYTES));
        }

        @Override
        public long blockCount() {
            return footer.blockCount();
        }

        @Override
        public StoredBlock index() {
            return read(0, footer.indexPosition(), (int) (end - footer.indexPosition()));
        }

        @Override
        public StoredBlock read(long number, long position, int length) {
            return new StoredBlock(range(position, length));
        }

        private byte[] range(long position, int length) {
            reads++;
            var bytes = new byte[length];
            try {
                file.seek(position);
                file.readFully(bytes);
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
            return bytes;
        }
    }

    private static ProducerScan scan(List<Entry> entries) {
        var scan = new ProducerScan();
        entries.forEach(one -> scan.add(one.payload()));
        return scan;
    }

    private PackedSegments write(List<Entry> entries, boolean usesZstd) {
        PackedSegments store = open(usesZstd);
        PackedWriter writer = store.writer(SEGMENT, entries.get(entries.size() - 1).offset() + 2);
        entries.forEach(one -> writer.add(one.offset(), one.timestampMillis(), one.payload()));
        writer.describeOriginal(1_000, SegmentSummary.of(scan(entries).table(), 3));
        writer.finish();
        return store;
    }

    private PackedSegments copy(List<Buffer> blocks) {
        PackedSegments store = open(false);
        get(store.appendBlocks(SEGMENT, 0, blocks));
        get(store.finishCopy(SEGMENT));
        return store;
    }

    private PackedSegments open(boolean usesZstd) {
        Wal wal =
                Wal.open(WalOptions.in(dir.resolve("log" + logs.size())).fsync(FsyncPolicy.none()));
        logs.add(wal);
        var store =
                new PackedSegments(
                        wal,
                        Runnable::run,
                        new ManualScheduler(),
                        new DamageRecord(wal),
                        damaged -> {},
                        new PackOptions(1, 2_000, 0, 0.9, usesZstd));
        store.featureLevel(() -> FeatureLevel.SAFEGUARDS);
        return store;
    }

    private static PackedSegment segmentOf(PackedSegments store) {
        return requireNonNull(store.find(SEGMENT));
    }

    private static List<Buffer> blocksOf(PackedSegments store) {
        return get(store.blocks(SEGMENT, 0, 1 << 20, false));
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
