package io.walrus.report;

import java.util.List;

/**
 * A partition's topic offsets and open transactions, as its leader confirms them in the reply to
 * {@code TXSTATE}.
 *
 * @param stable the last stable offset: the first offset of the oldest open transaction, or else
 *     the end
 * @param open oldest first
 */
public record PartitionStatus(long start, long stable, long end, List<Open> open) {

    /** An open transaction, with the topic offset of its first remaining record. */
    public record Open(long transaction, long producer, int epoch, long offset) {}

    /** Returns the status of a partition without open transactions. */
    public static PartitionStatus allStable(long start, long end) {
        return new PartitionStatus(start, end, end, List.of());
    }
}
