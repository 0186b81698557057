package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.KafkaBatch;
import io.walrus.internal.KafkaRecordWriter;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.task.DirectBuffers;
import io.walrus.node.task.ManualScheduler;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large batches, which the log reads straight into the reply. */
final class FetchFromLogTest {
    private static final StoredSegment SEGMENT = new StoredTopic("orders", 1).segment(1);
    private static final int COUNT = 300;
    private static final int ROOMY = DirectBuffers.POOLED_BYTES;

    private final DirectBuffers buffers = new DirectBuffers(ROOMY);
    @TempDir private Path dir;
    private SegmentStore store;

    @BeforeEach
    void open() {
        var options =
                new StorageOptions(
                        dir,
                        FsyncPolicy.none(),
                        10_000,
                        16 << 20,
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
        store.open(Runnable::run, Wal::open);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void replyHasTheWholeBatchesThatFit() {
        appendBatch(COUNT, 0);
        appendBatch(30, 0);
        appendBatch(3 * COUNT, 0);

        FetchedRecords full = fetch(0, ROOMY);

        assertThat(startsOf(full)).containsExactly(0L, 300L);
        assertThat(full.isFull()).isTrue();
        assertThat(startsOf(fetch(7, 2 * ROOMY))).containsExactly(7L, 300L, 330L);
        assertThat(fetch(0, 10_000).nextOffset()).isEqualTo(9);
    }

    @Test
    void damageDirectlyAfterAFetchReachesNoConsumer() throws IOException {
        appendBatch(COUNT, 0);
        appendBatch(COUNT, 0);
        FetchedRecords unsent = fetch(0, ROOMY);
        // A reader that starts inside the batch makes the log trust it for a second.
        fetch(COUNT + 1, ROOMY);

        damage(COUNT + 200);

        assertThat(startsOf(unsent)).containsExactly(0L, 300L);
        assertThat(startsOf(fetch(0, ROOMY))).containsExactly(0L);
        assertThatThrownBy(() -> fetch(COUNT, ROOMY)).hasMessageContaining("is damaged");
        assertThat(store.replicas().isDamaged(SEGMENT)).isTrue();
    }

    @Test
    void unsentReplyOutlivesItsSegment() {
        appendBatch(COUNT, 0);
        FetchedRecords unsent = fetch(0, ROOMY);

        store.replicas().drop(SEGMENT).toCompletableFuture().join();

        assertThat(startsOf(unsent)).containsExactly(0L);
    }

    @Test
    void abortedBatchLeavesNothingInTheReply() {
        appendBatch(COUNT, 1);
        append(
                List.of(
                        EntryHeader.wrap(
                                EntryHeader.markerBody(false),
                                ProducerSequence.NONE,
                                0,
                                false,
                                1)));

        assertThat(fetch(0, ROOMY).bytes()).isZero();
        assertThat(buffers.take(ROOMY).isDirect()).isTrue();

        appendBatch(COUNT, 0);
        assertThat(startsOf(fetch(0, ROOMY))).containsExactly(301L);
    }

    private FetchedRecords fetch(long offset, int bytesMax) {
        var records = new FetchedRecords(buffers, offset, RecordSink.Isolation.COMMITTED);
        records.limit(bytesMax, bytesMax, store.replicas().count(SEGMENT));
        records.acceptBatches(Set.of(BatchCodec.NONE), bytesMax);
        store.reads().read(SEGMENT, offset, records).toCompletableFuture().join();
        records.trim();
        return records;
    }

    /** Checks every record, and returns the first offset of each batch. */
    private static List<Long> startsOf(FetchedRecords records) {
        var starts = new ArrayList<Long>();
        for (RecordBatch batch : records.build().batches()) {
            batch.ensureValid();
            batch.forEach(
                    record ->
                            assertThat(new SimpleRecord(record))
                                    .isEqualTo(recordAt(record.offset())));
            starts.add(batch.baseOffset());
        }
        return starts;
    }

    private void appendBatch(int count, long transaction) {
        long base = store.replicas().count(SEGMENT);
        SimpleRecord[] records =
                IntStream.range(0, count)
                        .mapToObj(i -> recordAt(base + i))
                        .toArray(SimpleRecord[]::new);
        ByteBuffer sent = MemoryRecords.withRecords(Compression.NONE, records).buffer();
        KafkaBatch batch =
                KafkaBatch.inspect(
                                sent, sent.slice().position(KafkaRecordWriter.BATCH_HEADER_BYTES))
                        .orElseThrow();
        var entries = new ArrayList<ByteBuffer>();
        StoredBatch.addTo(
                entries,
                new BatchPayloads(batch.encode(0)),
                new ProducerSequence(1 + base, 0),
                transaction);
        append(entries);
    }

    private void append(List<ByteBuffer> entries) {
        store.replicas()
                .store(SEGMENT, store.replicas().count(SEGMENT), entries, Instant.ofEpochMilli(1))
                .toCompletableFuture()
                .join();
    }

    private void damage(long offset) throws IOException {
        try (Stream<Path> paths = Files.walk(dir)) {
            for (Path path : paths.filter(any -> any.toString().endsWith(".log")).toList()) {
                int at =
                        Files.readString(path, StandardCharsets.ISO_8859_1)
                                .indexOf(valueAt(offset));
                if (at >= 0) {
                    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
                        file.seek(at);
                        file.write(0);
                    }
                }
            }
        }
    }

    private static SimpleRecord recordAt(long offset) {
        return new SimpleRecord(offset, valueAt(offset).getBytes(StandardCharsets.ISO_8859_1));
    }

    private static String valueAt(long offset) {
        return "order " + offset + ".".repeat(1_000);
    }
}
