package io.walrus.node.storage.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.copy.ProducerScan;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.producer.SegmentTransactions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Transaction 9 of the golden file aborts, 12 commits before a second marker, and 15 stays open.
 */
class TransactionalEntriesTest {

    private final List<ByteBuffer> golden;

    TransactionalEntriesTest() throws IOException {
        golden = Golden.lines("entries-3.hex").stream().map(ByteBuffer::wrap).toList();
    }

    @Test
    void headersKeepTheirFormat() {
        assertThat(
                        EntryHeader.wrap(
                                ByteBuffer.wrap(new byte[] {0, 'b'}),
                                new ProducerEpoch(1, (short) 0).at(0),
                                1,
                                true,
                                9))
                .isEqualTo(golden.get(1));
        assertThat(
                        EntryHeader.wrap(
                                EntryHeader.markerBody(true), ProducerSequence.NONE, 0, false, 12))
                .isEqualTo(golden.get(5));
    }

    @Test
    void scanFindsTheOutcomesAndKeepsOnlyTheLatestEpoch() {
        var scan = new ProducerScan();
        golden.forEach(scan::add);
        long latest = new ProducerEpoch(1, (short) 1).at(0).producer();

        SegmentTransactions found = scan.table().transactions();

        assertThat(List.of(9L, 12L, 15L))
                .map(found::statusOf)
                .containsExactly(Status.ABORTED, Status.COMMITTED, Status.OPEN);
        assertThat(found.unfinished(3))
                .containsExactly(
                        new TransactionCheckpoint.Open(15, latest, new CursorPosition(3, 7)));
        assertThat(scan.table().history(3).orElseThrow().producers()).containsOnlyKeys(latest);
    }

    @Test
    void packedBlockKeepsThem() {
        var block = new PackedBlock(0, 0);
        golden.forEach(entry -> block.add(block.count(), 1_000, entry));

        assertThat(PackedBlock.decode(block.encode(BlockCodec.DEFLATE)).hasSameEntries(block))
                .isTrue();
    }
}
