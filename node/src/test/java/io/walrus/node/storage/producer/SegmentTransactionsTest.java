package io.walrus.node.storage.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.storage.format.VarBytes;
import org.junit.jupiter.api.Test;

final class SegmentTransactionsTest {

    @Test
    void transactionsMayEndInAnyOrder() {
        var written = new SegmentTransactions();
        for (long turn = 1; turn <= 100; turn++) {
            long transaction = turn * 37 % 101;
            written.addRecords(transaction, 1, 2 * turn, 1);
            written.addMarker(transaction, transaction % 3 == 0, 2 * turn + 1);
        }
        var read = SegmentTransactions.decode(new VarBytes.Reader(Buffer.buffer(written.encode())));

        for (long transaction = 1; transaction <= 100; transaction++) {
            Status expected = transaction % 3 == 0 ? Status.COMMITTED : Status.ABORTED;
            assertThat(written.statusOf(transaction)).isEqualTo(expected);
            assertThat(read.statusOf(transaction)).isEqualTo(expected);
        }
    }
}
