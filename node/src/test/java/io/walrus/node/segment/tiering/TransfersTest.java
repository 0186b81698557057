package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.START_MILLIS;
import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static io.walrus.node.segment.tiering.TieredNodes.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionCommand;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.TransactionChange;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.copy.ProducerScan;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.ObjectCheck;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.PackedWriter;
import io.walrus.node.storage.producer.SegmentSummary;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class TransfersTest {

    private TieredNodes nodes;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        nodes = new TieredNodes(dir, 1);
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    /**
     * See {@code TransactionalEntriesTest} for the entries. Transaction 15 ends in a later segment.
     */
    @ParameterizedTest
    @CsvSource({
        "0,0,true",
        "0,3,false",
        "1,0,false",
        "1,3,true",
        "2,0,true",
        "2,0,false",
        "2,3,true"
    })
    void everyFormBecomesTheGoldenObjectOnceItIsStable(int format, int surplus, boolean commits)
            throws IOException {
        var entries =
                new ArrayList<>(
                        Golden.lines("entries-3.hex").stream().map(ByteBuffer::wrap).toList());
        int count = entries.size();
        entries.addAll(Collections.nCopies(surplus, ByteBuffer.allocate(5)));
        nodes.set(TOPIC, TopicSettings.COMPRESSION_TYPE, "uncompressed");
        long id = nodes.topic(TOPIC).id();
        nodes.apply(
                new TransactionChange.CarryTransactions(TOPIC, id, 0, 0, Optional.of(List.of())));
        StoredSegment segment = nodes.seal(TOPIC, entries, count);
        if (format > 0) {
            pack(segment, entries, format);
        }
        nodes.apply(
                new TransactionChange.CarryTransactions(
                        TOPIC,
                        id,
                        1,
                        1,
                        Optional.of(
                                List.of(
                                        new TransactionCheckpoint.Open(
                                                15, 1, new CursorPosition(1, 7))))));

        nodes.runFor(5_000);
        assertThat(nodes.begun()).isEmpty();

        nodes.apply(new TransactionChange.EndTransaction(TOPIC, id, 15, commits));
        nodes.runFor(5_000);

        List<byte[]> golden = Golden.lines("object-2.hex");
        assertThat(object()).isEqualTo(joined(golden));
        assertThat(nodes.copy(1).tailBytes())
                .isEqualTo(golden.get(2).length + golden.get(3).length);
        assertThat(nodes.copy(1).records()).isEqualTo(commits ? 3 : 2);
        assertThat(nodes.copy(1).timestampMillisMax()).isEqualTo(START_MILLIS);
    }

    @Test
    void anyChangedByteOfTheGoldenObjectIsFound() throws IOException {
        List<byte[]> golden = Golden.lines("object-2.hex");
        byte[] intact = joined(golden);
        RemoteCopy copy =
                RemoteCopy.of(
                        "key", intact.length, golden.get(2).length + golden.get(3).length, 2, 0);
        for (int at = -1; at < intact.length; at++) {
            byte[] bytes = intact.clone();
            if (at >= 0) {
                bytes[at]++;
            }
            var check = new ObjectCheck(copy, 8, true);
            // The first transfer breaks off, and is retried.
            check.add(0, bytes, bytes.length / 2);
            check.add(0, bytes, bytes.length);
            check.endRange(bytes.length);
            assertThat(check.finish()).as("byte %d", at).isEqualTo(at < 0);
        }
    }

    @Test
    void storedBlocksAreNotEncodedAgain() throws IOException {
        List<ByteBuffer> entries = Collections.nCopies(300, ByteBuffer.allocate(1_000));
        StoredSegment segment = nodes.seal(TOPIC, entries, entries.size());
        pack(segment, entries, 2);
        nodes.runFor(5_000);

        assertThat(object()).isEqualTo(blocksOf(segment));
    }

    @Test
    void batchesAreExpandedUpToTheAgreedCount() throws IOException {
        var stored = new ArrayList<ByteBuffer>();
        StoredBatch.addTo(
                stored,
                BatchPayloads.of(WholeBatch.of(noise(200, 1_000), false, BatchCodec.NONE)),
                new ProducerSequence(5, 0),
                0);
        nodes.set(TOPIC, TopicSettings.COMPRESSION_TYPE, "uncompressed");
        StoredSegment segment = nodes.seal(TOPIC, stored, 150);
        nodes.runFor(5_000);

        pack(segment, StoredBatch.expandAll(0, stored).subList(0, 150), 2);
        assertThat(object()).isEqualTo(blocksOf(segment));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void mergedSegmentKeepsItsHoles(int format) throws IOException {
        List<ByteBuffer> entries = noise(200, 1_000);
        List<ByteBuffer> kept = entries.subList(0, 90);
        nodes.set(TOPIC, TopicSettings.COMPRESSION_TYPE, "uncompressed");
        nodes.set(TOPIC, TopicSettings.REMOTE_STORAGE, "false");
        StoredSegment merged = nodes.seal(TOPIC, entries, 200).withGeneration(1);
        long id = merged.topic().id();
        nodes.apply(
                new TransactionChange.CarryTransactions(TOPIC, id, 0, 1, Optional.of(List.of())));
        nodes.apply(new CompactionCommand.BeginCompaction(TOPIC, id, 1));
        nodes.apply(
                new CompactionCommand.PublishCompacted(
                        TOPIC,
                        id,
                        List.of(new CompactionCommand.Input(1, 0)),
                        nodes.row(1).copies(),
                        new Compacted(1, kept.size(), 0, nodes.row(1).parts(), true),
                        packWithHoles(merged, kept, format)));
        nodes.set(TOPIC, TopicSettings.REMOTE_STORAGE, "true");
        nodes.runFor(5_000);

        packWithHoles(merged.withGeneration(2), kept, 2);
        assertThat(object()).isEqualTo(blocksOf(merged.withGeneration(2)));
        assertThat(nodes.copy(1).records()).isEqualTo(kept.size());
    }

    @ParameterizedTest
    @CsvSource({"0,true", "100,false", "100000,true"})
    void paceFollowsTheAppends(long appendedBytesPerStep, boolean isFast) throws IOException {
        nodes.appendedBytesPerStep = appendedBytesPerStep;
        nodes.seal(TOPIC, noise(9, 1 << 20), 9);
        nodes.runFor(2_000);
        assertThat(nodes.row(1).isUploaded()).isEqualTo(isFast);

        nodes.runFor(3_000);
        assertThat(nodes.row(1).isUploaded()).isTrue();
        assertThat(nodes.requests).containsExactly("commit", "read");
    }

    @Test
    void offloadingReadsTheWholeObjectAgain() {
        nodes.seal(TOPIC, noise(33, 1 << 20), 33);
        nodes.runFor(120_000);
        assertThat(nodes.requests).containsExactly("commit", "read", "read");
        nodes.requests.clear();

        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(5_000);

        assertThat(nodes.row(1).isOffloaded()).isTrue();
        assertThat(nodes.requests).containsExactly("read", "read");
    }

    @ParameterizedTest
    @CsvSource({"0,2", "128,1"})
    void uploadsReserveMemoryAndOneAlwaysRuns(long usedMebibytes, int running) {
        nodes.memory.newReservation().add(usedMebibytes << 20);
        nodes.stalled.add(1);
        for (int i = 0; i < 3; i++) {
            nodes.seal(TOPIC);
        }

        nodes.runFor(5_000);
        assertThat(nodes.begun()).hasSize(running);
        assertThat(nodes.memory.usedBytes()).isEqualTo((usedMebibytes + 16L * running) << 20);

        nodes.stalled.clear();
        nodes.runFor(5_000);
        assertThat(nodes.row(3).isUploaded()).isTrue();
        assertThat(nodes.memory.usedBytes()).isEqualTo(usedMebibytes << 20);
    }

    private void pack(StoredSegment segment, List<ByteBuffer> entries, int format) {
        PackedWriter writer = writer(segment, entries.size(), format);
        var scan = new ProducerScan();
        for (int offset = 0; offset < entries.size(); offset++) {
            scan.add(entries.get(offset));
            writer.add(offset, START_MILLIS, entries.get(offset));
        }
        writer.describeOriginal(0, SegmentSummary.of(scan.table(), segment.number()));
        writer.finish();
    }

    private SegmentSize packWithHoles(StoredSegment segment, List<ByteBuffer> kept, int format) {
        PackedWriter writer = writer(segment, 200, format);
        for (int at = 0; at < kept.size(); at++) {
            writer.add(2L * at + 1, START_MILLIS, kept.get(at));
        }
        return writer.finish();
    }

    private PackedWriter writer(StoredSegment segment, long count, int format) {
        PackedSegments packed = nodes.store(1).packed();
        packed.featureLevel(() -> format == 1 ? FeatureLevel.RECOVERY : FeatureLevel.SAFEGUARDS);
        return packed.writer(segment, count, false);
    }

    private byte[] object() throws IOException {
        return nodes.objects.read(nodes.copy(1).key());
    }

    private byte[] blocksOf(StoredSegment segment) {
        return joined(
                get(nodes.store(1).packed().blocks(segment, 0, 1 << 20, true)).stream()
                        .map(Buffer::getBytes)
                        .toList());
    }

    private static byte[] joined(List<byte[]> blocks) {
        var all = new ByteArrayOutputStream();
        blocks.forEach(all::writeBytes);
        return all.toByteArray();
    }

    private static List<ByteBuffer> noise(int count, int length) {
        var random = new Random(1);
        return Stream.generate(
                        () -> {
                            var bytes = new byte[length];
                            random.nextBytes(bytes);
                            return ByteBuffer.wrap(bytes).put(0, (byte) 0);
                        })
                .limit(count)
                .toList();
    }
}
