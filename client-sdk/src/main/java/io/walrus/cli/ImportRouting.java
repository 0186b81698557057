package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.protocol.Partitioner;

/**
 * Chooses the partition of an imported entry. The choice depends only on the arguments, so that a
 * resumed import splits its last batch exactly as the interrupted one did.
 *
 * @param partitions the number of partitions to import into
 * @param repartitions whether keys decide the partition, even for lines that name one
 */
record ImportRouting(int partitions, boolean repartitions) {

    /** Entries without a key stay together in runs, which keeps the requests large. */
    private static final int RUN_ENTRIES = 1_000;

    /**
     * @param index how many entries of the input precede this one
     * @throws IllegalArgumentException if the line names a partition that does not exist
     */
    int partitionOf(EntryLine line, long index, String topic) {
        Integer named = line.partition();
        if (named != null && !repartitions) {
            if (named >= partitions) {
                throw new IllegalArgumentException(
                        ("the entry belongs to partition %d, but %s has %s; add partitions with 'walrus"
                                        + " topic partitions %s N', or use --repartition to choose partitions by key")
                                .formatted(
                                        named,
                                        topic,
                                        partitions == 1
                                                ? "only partition 0"
                                                : "partitions 0 to " + (partitions - 1),
                                        topic));
            }
            return named;
        }
        Buffer key = partitions == 1 ? null : KeyedEntry.keyOf(line.record());
        if (key != null) {
            return Partitioner.ofKey(key, partitions);
        }
        return (int) ((named == null ? index / RUN_ENTRIES : named) % partitions);
    }
}
