package io.walrus.node.observe;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/**
 * How far a Kafka consumer group is behind in one topic.
 *
 * @param offsets the partitions in which the group has committed an offset, in order
 */
public record KafkaGroupLag(String group, String topic, List<Offset> offsets) {

    /**
     * The position of a group in one partition, as topic offsets.
     *
     * @param end empty if the partition's leader did not answer in time
     */
    record Offset(int partition, long committed, OptionalLong end) {

        /** A client may commit any number. */
        OptionalLong lag() {
            return end.isEmpty()
                    ? end
                    : OptionalLong.of(Math.max(0, end.getAsLong() - Math.max(0, committed)));
        }
    }

    /** The sum over all partitions; empty unless the lag of each is known. */
    OptionalLong lag() {
        return isKnown() ? OptionalLong.of(lags().sum()) : OptionalLong.empty();
    }

    /** The largest lag in one partition; empty unless the lag of each is known. */
    OptionalLong partitionLagMax() {
        return isKnown() ? lags().max() : OptionalLong.empty();
    }

    private boolean isKnown() {
        return offsets.stream().allMatch(offset -> offset.end().isPresent());
    }

    private LongStream lags() {
        return offsets.stream().flatMapToLong(offset -> offset.lag().stream());
    }

    /** Leaves out the numbers that are unknown. */
    ObjectNode toJson() {
        ObjectNode json =
                JsonNodeFactory.instance.objectNode().put("group", group).put("topic", topic);
        lag().ifPresent(lag -> json.put("lag", lag));
        ArrayNode rows = json.putArray("offsets");
        for (Offset offset : offsets) {
            ObjectNode row =
                    rows.addObject()
                            .put("partition", offset.partition())
                            .put("committed", offset.committed());
            offset.end().ifPresent(end -> row.put("end", end));
            offset.lag().ifPresent(lag -> row.put("lag", lag));
        }
        return json;
    }
}
