package io.walrus.protocol;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/**
 * How far a Kafka consumer group is behind in one topic.
 *
 * @param positions the partitions in order, including those without a committed offset
 */
public record KafkaLag(String group, String topic, List<Position> positions) {

    /**
     * The position of a group in one partition, as topic offsets.
     *
     * @param committed empty if the group has not committed an offset in this partition
     * @param end empty, like {@code lag}, if the partition's leader did not answer
     */
    public record Position(
            int partition, OptionalLong committed, OptionalLong end, OptionalLong lag) {

        /** Computes the lag. Without a committed offset, every readable entry counts. */
        public static Position of(
                int partition, OptionalLong committed, Optional<ReadableEntries> entries) {
            if (entries.isEmpty()) {
                return new Position(
                        partition, committed, OptionalLong.empty(), OptionalLong.empty());
            }
            ReadableEntries known = entries.get();
            long lag = committed.isPresent() ? known.lagAt(committed.getAsLong()) : known.count();
            return new Position(
                    partition, committed, OptionalLong.of(known.end()), OptionalLong.of(lag));
        }

        /** Returns this position with a lag that leaves out more holes. */
        public Position withLag(long counted) {
            return new Position(partition, committed, end, OptionalLong.of(counted));
        }
    }

    public KafkaLag {
        positions = List.copyOf(positions);
    }

    /** Returns the sum over all partitions, or empty unless the lag of each is known. */
    public OptionalLong lag() {
        return isKnown() ? OptionalLong.of(lags().sum()) : OptionalLong.empty();
    }

    /** Returns the largest lag in one partition, or empty unless the lag of each is known. */
    public OptionalLong partitionLagMax() {
        return isKnown() ? lags().max() : OptionalLong.empty();
    }

    private boolean isKnown() {
        return positions.stream().allMatch(position -> position.lag().isPresent());
    }

    private LongStream lags() {
        return positions.stream().flatMapToLong(position -> position.lag().stream());
    }

    /** Returns the fields of this report's JSON form, without the numbers that are unknown. */
    public Map<String, Object> toMap() {
        var report = new LinkedHashMap<String, Object>();
        report.put("group", group);
        report.put("topic", topic);
        lag().ifPresent(lag -> report.put("lag", lag));
        report.put("offsets", positions.stream().map(KafkaLag::toMap).toList());
        return report;
    }

    private static Map<String, Object> toMap(Position position) {
        var row = new LinkedHashMap<String, Object>();
        row.put("partition", position.partition());
        // Programs rely on a number here, and -1 is what Kafka reports.
        row.put("committed", position.committed().orElse(-1));
        position.end().ifPresent(end -> row.put("end", end));
        position.lag().ifPresent(lag -> row.put("lag", lag));
        return row;
    }
}
