package io.walrus.client;

import static io.walrus.client.KeyOffset.LATE_MODULUS;

import io.vertx.core.Future;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The records that a key's former partitions have after their recorded ends. They come from clients
 * that send no number of partitions, such as Kafka's producers.
 *
 * <p>Such a record can arrive after a snapshot, and yet come before the snapshot's offset. A read
 * that continues an earlier one therefore counts them again.
 *
 * @param count how many come before the offset
 * @param unseen those of them that the earlier read did not return
 */
record LateRecords(int count, List<Entry> unseen) {

    /**
     * Reads the ranges that may have late records. The result is empty if there are new ones, but
     * it is unclear which.
     */
    static Future<Optional<LateRecords>> find(
            KeyRead reads, List<KeyRead.Range> ranges, KeyOffset position) {
        var parts = new ArrayList<List<Entry>>();
        Future<?> read = Future.succeededFuture();
        for (KeyRead.Range range : ranges) {
            read = read.compose(done -> recordsIn(reads, range)).map(parts::add);
        }
        return read.map(done -> among(parts, position));
    }

    /** A loss can leave a partition shorter than its recorded end. */
    private static Future<List<Entry>> recordsIn(KeyRead reads, KeyRead.Range range) {
        return reads.read(range)
                .map(KeyRead.Part::entries)
                .recover(
                        failure ->
                                WalrusClientException.hasCode(failure, ErrorCode.BAD_REQUEST)
                                        ? Future.succeededFuture(List.of())
                                        : Future.failedFuture(failure));
    }

    /** There are fewer than before if some were trimmed. */
    private static Optional<LateRecords> among(List<List<Entry>> parts, KeyOffset position) {
        List<Entry> all = parts.stream().flatMap(List::stream).toList();
        int count = all.size();
        int seen = position.lateRecords();
        if (count == 0 || count < seen || count % LATE_MODULUS == seen % LATE_MODULUS) {
            return Optional.of(new LateRecords(count, List.of()));
        }
        boolean isInOnePartition = parts.stream().anyMatch(part -> part.size() == count);
        return position.isCounted() && isInOnePartition && count < LATE_MODULUS
                ? Optional.of(new LateRecords(count, all.subList(seen, count)))
                : Optional.empty();
    }
}
