package io.walrus.internal.report;

import io.walrus.report.ReportJson.OmitEmpty;
import java.util.Map;

/**
 * The keys of the reply to STATE that are about added partitions.
 *
 * @param checksPartitions whether every node checks the field {@code partitions}
 * @param growthEnds for each partition, its end offset by the number of partitions to which the
 *     topic grew. An entry also stands for the later growths up to the next entry. It is empty
 *     unless a whole topic was requested
 */
public record GrowthReport(
        @OmitEmpty boolean checksPartitions,
        @OmitEmpty Map<Integer, Map<Integer, Long>> growthEnds) {

    /** The end of a partition whose leader has yet to record it. */
    public static final long PENDING = -1;
}
