package io.walrus.node.adapter.kafka.data;

import io.walrus.protocol.Receipt;
import java.util.ArrayList;
import java.util.List;

/**
 * Records that a share consumer got together. Both their offsets and their places are consecutive.
 *
 * @param receipt that of the first record
 * @param deadlineNanos the end of their hold
 */
record Held(long first, long last, Receipt receipt, long deadlineNanos) {
    static int countOf(List<Held> runs) {
        return runs.stream().mapToInt(Held::count).sum();
    }

    static List<Receipt> receiptsOf(List<Held> runs) {
        var receipts = new ArrayList<Receipt>(countOf(runs));
        for (Held run : runs) {
            for (long offset = run.first; offset <= run.last; offset++) {
                receipts.add(run.receiptAt(offset));
            }
        }
        return receipts;
    }

    int count() {
        return (int) (last - first + 1);
    }

    Receipt receiptAt(long offset) {
        return new Receipt(
                receipt.segment(), receipt.offset() + offset - first, receipt.deliveries());
    }

    /** Returns its records in {@code [from, to]}, of which there must be some. */
    Held within(long from, long to) {
        long start = Math.max(first, from);
        return new Held(start, Math.min(last, to), receiptAt(start), deadlineNanos);
    }

    Held until(long nanos) {
        return new Held(first, last, receipt, nanos);
    }
}
