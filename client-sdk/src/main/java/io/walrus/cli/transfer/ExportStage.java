package io.walrus.cli.transfer;

import io.walrus.cli.connection.TopicPartitions;
import io.walrus.internal.PartitionGrowth;
import io.walrus.internal.report.GrowthReport;
import io.walrus.protocol.StoredRecord;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The time during which a topic had one number of partitions. An export writes one stage after the
 * other, so that each key's entries stay in order.
 *
 * @param partitions that number, or 0 if the topic has never grown
 * @param later the numbers of the stages that follow
 */
record ExportStage(int partitions, List<Integer> later, GrowthReport ends) {

    static List<ExportStage> of(TopicPartitions topic) {
        List<Integer> counts = topic.growth().counts();
        return IntStream.range(0, counts.size())
                .mapToObj(
                        at ->
                                new ExportStage(
                                        counts.size() == 1 ? 0 : counts.get(at),
                                        counts.subList(at + 1, counts.size()),
                                        topic.growthEnds()))
                .toList();
    }

    boolean isLast() {
        return later.isEmpty();
    }

    boolean has(int partition) {
        return isLast() || partition < partitions;
    }

    /**
     * Returns where the stage ends in a partition. If an earlier release has recorded no end, it
     * includes the stages up to the next recorded one.
     */
    long endOf(int partition) {
        return later.stream()
                .flatMapToLong(count -> ends.endAt(partition, count).stream())
                .filter(end -> end != PartitionGrowth.PENDING)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** An entry that has no topic offset yet comes after every recorded end. */
    static boolean isBefore(StoredRecord entry, long end) {
        return entry.topicOffset() == StoredRecord.NO_OFFSET
                ? end == Long.MAX_VALUE
                : entry.topicOffset() < end;
    }
}
