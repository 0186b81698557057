package io.walrus.node.adapter.kafka.data;

import static io.walrus.node.storage.engine.BatchVisitor.Choice.EXPAND;
import static io.walrus.node.storage.engine.BatchVisitor.Choice.STOP;
import static io.walrus.node.storage.engine.BatchVisitor.Choice.TAKE;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.read.RecordSink.Isolation;
import io.walrus.node.task.DirectBuffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

final class FetchedRecordsTest {

    private static final int ROOMY = 10_000;
    private static final WholeBatch PAIR = pair(5, 10);
    private static final int PAIR_BYTES = PAIR.data().remaining();

    private final FetchedRecords records =
            new FetchedRecords(new DirectBuffers(0), 100, Isolation.COMMITTED);

    FetchedRecordsTest() {
        records.limit(ROOMY, ROOMY, 200);
        records.acceptBatches(Set.of(BatchCodec.GZIP), ROOMY);
        records.useEpochs(offset -> offset < 150 ? 3 : 4);
        records.startBatch(100, 3);
    }

    @Test
    void batchesAndEntriesGetTheirOffsetsAndEpochs() {
        records.offer(0, 5, ByteBuffer.allocate(10));
        records.offerBatch(2, 5, PAIR);
        records.offer(4, 5, ByteBuffer.allocate(10));
        records.startBatch(150, 4);
        records.offerBatch(0, 5, PAIR);

        assertThat(reply())
                .containsExactly(
                        "none 100-100@3", "gzip 102-103@3", "none 104-104@3", "gzip 150-151@4");
    }

    @Test
    void lastBatchCoversTheHolesAfterIt() {
        records.offerBatch(0, 0, PAIR);
        records.endReadAt(110);

        assertThat(reply()).containsExactly("gzip 100-109@3");
        assertThat(records.build().records())
                .extracting(record -> record.timestamp())
                .containsExactly(5L, 5L);
    }

    @Test
    void holesEndWithAMarkerInAPartitionWithTransactions() {
        records.markHoles(true);
        records.offerBatch(0, 0, PAIR);
        records.endReadAt(110);

        assertThat(reply()).containsExactly("gzip 100-101@3", "marker 109-109@3");
    }

    @Test
    void noBatchReachesBeyondTheEnd() {
        assertThat(records.offerBatch(100, 0, PAIR)).isEqualTo(STOP);
        assertThat(records.offerBatch(99, 0, PAIR)).isEqualTo(EXPAND);
        assertThat(records.offerBatch(98, 0, PAIR)).isEqualTo(TAKE);
    }

    @Test
    void batchThatDoesNotFitIsLeftForTheNextFetch() {
        records.limit(2 * PAIR_BYTES - 1, ROOMY, 200);

        assertThat(records.offerBatch(0, 0, PAIR)).isEqualTo(TAKE);
        assertThat(records.offerBatch(2, 0, PAIR)).isEqualTo(STOP);
        assertThat(records.isFull()).isTrue();
    }

    @Test
    void firstBatchStaysCompressedInAShortReplyOnceItHasTheMemory() {
        records.limit(10, PAIR_BYTES - 1, 200);
        assertThat(records.offerBatch(0, 0, PAIR)).isEqualTo(STOP);

        records.limit(10, records.oversizedBytes(), 200);
        assertThat(records.offerBatch(0, 0, PAIR)).isEqualTo(TAKE);
        assertThat(records.offerBatch(2, 0, PAIR)).isEqualTo(STOP);
        assertThat(reply()).containsExactly("gzip 100-101@3");
    }

    @Test
    void batchIsExpandedIfTheNextFetchCouldNotTakeItEither() {

        records.limit(PAIR_BYTES - 1, 0, 200);
        assertThat(records.offerBatch(0, 0, PAIR)).isEqualTo(STOP);

        records.acceptBatches(Set.of(BatchCodec.GZIP), PAIR_BYTES - 1);
        assertThat(records.offerBatch(0, 0, PAIR)).isEqualTo(EXPAND);
    }

    @Test
    void highlyCompressedBatchesCountAnEighthOfTheirRecords() {
        assertThat(records.offerBatch(0, 0, pair(5, 5 * ROOMY))).isEqualTo(EXPAND);
        assertThat(records.offerBatch(0, 0, pair(5, 3 * ROOMY))).isEqualTo(TAKE);
        assertThat(records.offerBatch(2, 0, pair(5, 3 * ROOMY))).isEqualTo(STOP);
        assertThat(records.build().sizeInBytes()).isLessThan(ROOMY / 10);
    }

    @Test
    void batchWithoutABaseTimestampIsExpanded() {
        assertThat(records.offerBatch(0, 0, pair(-1, 10))).isEqualTo(EXPAND);
    }

    private List<String> reply() {
        var batches = new ArrayList<String>();
        for (RecordBatch batch : records.build().batches()) {
            batch.ensureValid();
            batches.add(
                    "%s %d-%d@%d"
                            .formatted(
                                    batch.isControlBatch() ? "marker" : batch.compressionType(),
                                    batch.baseOffset(),
                                    batch.lastOffset(),
                                    batch.partitionLeaderEpoch()));
        }
        return batches;
    }

    private static WholeBatch pair(long timestamp, int valueBytes) {
        var record = new SimpleRecord(timestamp, new byte[valueBytes]);
        ByteBuffer data =
                MemoryRecords.withRecords(Compression.gzip().build(), record, record).buffer();
        return new WholeBatch(
                WholeBatch.Form.KAFKA, BatchCodec.GZIP, 2, 2 * valueBytes, 2 * valueBytes, data);
    }
}
