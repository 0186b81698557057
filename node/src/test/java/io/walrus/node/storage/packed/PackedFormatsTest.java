package io.walrus.node.storage.packed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.SegmentJob;
import io.walrus.node.storage.producer.CrossingTransactions;
import io.walrus.wal.Entry;
import io.walrus.wal.WalException;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Behaviour of only one format. {@link PackedSegmentsTest} covers what both have in common. */
final class PackedFormatsTest extends PackedFixture {

    @Test
    void uncompressedBlocksAreCopiedAndReadLikeOthers() {
        format = 2;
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
    void headersAndTimesOfBatchesCostLessThanAByteForFiveEntries() {
        // In format 2, a Kafka record also has its offset and its length.
        format = 1;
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
    void nodeWithoutZstdGetsRecodedBlocksButRefusesToStartWithZstdBlocks() {
        format = 1;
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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void producersComeFromTheSummaryUnlessItIsDamaged(boolean isDamaged) throws IOException {
        format = 2;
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

    @ParameterizedTest
    @ValueSource(strings = {"packed-zstd-1.hex", "packed-zlib-1.hex"})
    void goldenBlocksHoldTheirEntries(String file) throws IOException {
        format = 1;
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
        format = 2;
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

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void goldenIndexHasTheCrossingTransactions(int version) throws IOException {
        format = version;
        var builder = new CrossingTransactions.Builder();
        builder.addMarker(300, true);
        builder.addRecord(301, 7, 0);
        builder.addMarker(301, true);
        builder.addRecord(302, 8, 2);
        builder.add(CrossingTransactions.unknownUntil(MILLIS), 3, MILLIS);
        builder.addRecord(303, 9, 4);
        CrossingTransactions crossing = builder.build(false);
        SegmentStore store = open("a", DEFLATE);
        PackedWriter writer = store.packed().writer(COMPACTED, COUNT, false);
        writer.describeRewritten(crossing);
        writer.finish();
        List<Buffer> blocks = get(store.packed().blocks(COMPACTED, 0, 1 << 20, false));
        byte[] golden = Golden.lines("crossing-transactions.hex").get(version - 1);

        assertThat(blocks.get(blocks.size() - 1).getBytes()).isEqualTo(golden);
        assertThat(new StoredBlock(golden).readCrossingTransactions()).contains(crossing);
    }

    @Test
    void newerFormatIsRefused() {
        StoredBlock header =
                StoredBlock.of(StoredBlock.HEADER, BlockCodec.ZSTD, List.of(new byte[] {3, 1}));

        assertThatThrownBy(header::countInHeader)
                .isInstanceOf(WalException.class)
                .hasMessageContaining("newer release");
    }
}
