package io.walrus.internal.report;

import io.walrus.report.ReportJson.OmitEmpty;
import io.walrus.report.TopicState;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The keys of the reply to STATE that are about added partitions.
 *
 * @param checksPartitions whether every node checks the field {@code partitions}
 * @param growthEnds for each partition, its end offset by the number of partitions to which the
 *     topic grew. An entry also stands for the later growths up to the next entry, and is -1 until
 *     the leader has recorded it. The map is empty unless a whole topic was requested
 */
public record GrowthReport(
        @OmitEmpty boolean checksPartitions,
        @OmitEmpty Map<Integer, Map<Integer, Long>> growthEnds) {

    /** The report of a topic that has never grown. */
    public static final GrowthReport NONE = new GrowthReport(false, Map.of());

    /** Returns the ids of the partitions, whose gaps show how the topic has grown. */
    public static List<Long> idsIn(TopicState state) {
        return state.partitionStates().stream().map(TopicState.Summary::topicId).toList();
    }

    /**
     * Returns where a partition ended when its topic grew to this many partitions, unless an
     * earlier release made that growth.
     */
    public OptionalLong endAt(int partition, int count) {
        return growthEnds.getOrDefault(partition, Map.of()).entrySet().stream()
                .filter(end -> end.getKey() <= count)
                .max(Map.Entry.comparingByKey())
                .map(end -> OptionalLong.of(end.getValue()))
                .orElse(OptionalLong.empty());
    }
}
