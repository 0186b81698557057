package io.walrus.node.storage.producer;

import io.vertx.core.buffer.Buffer;
import java.util.Optional;

/**
 * What the entries of a sealed segment show about their producers and transactions.
 *
 * @param producers in {@link ProducerHistoryFormat}
 */
public record SegmentSummary(Buffer producers, SegmentTransactions transactions) {

    /** Empty if the table does not know for sure what the segment has. */
    public static Optional<SegmentSummary> of(ProducerTable table, int segment) {
        return table.history(segment)
                .map(ProducerHistoryFormat::encode)
                .map(
                        producers ->
                                new SegmentSummary(Buffer.buffer(producers), table.transactions()));
    }
}
