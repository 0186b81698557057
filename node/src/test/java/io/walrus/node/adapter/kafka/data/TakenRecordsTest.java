package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TakenRecordsTest {
    @Test
    void recordsAreSortedAndJoinedWhileTheirReceiptsAreConsecutive() {
        var taken =
                new TakenRecords(
                        List.of(
                                entry(7, new Receipt(2, 0, 1)),
                                entry(8, new Receipt(2, 1, 1)),
                                entry(9, new Receipt(2, 2, 2)),
                                entry(StoredRecord.NO_OFFSET, new Receipt(3, 0, 1)),
                                entry(5, new Receipt(1, 5, 1)),
                                entry(6, new Receipt(1, 6, 1))),
                        0);

        assertThat(taken.acquired())
                .map(one -> one.firstOffset() + "-" + one.lastOffset() + " " + one.deliveryCount())
                .containsExactly("5-6 1", "7-8 1", "9-9 2");
        assertThat(taken.withoutOffsets()).containsExactly(new Receipt(3, 0, 1));
    }

    private static Buffer entry(long offset, Receipt receipt) {
        return receipt.with(new StoredRecord(0, offset, TopicRecord.of(null, "value")).encode());
    }
}
