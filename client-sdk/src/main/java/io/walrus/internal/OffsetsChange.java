package io.walrus.internal;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.Partition;
import io.walrus.text.JsonText;
import java.util.List;

/** An operator's change of one Kafka group's offsets in one topic, as KOFFSETS describes it. */
public record OffsetsChange(
        Action action, String topic, long topicId, String group, List<Offset> offsets) {

    public static final int GROUP_LENGTH_MAX = 255;
    private static final int METADATA_LENGTH_MAX = 4_096;

    /** Only a restore may create a group, or change one that has members. */
    public enum Action {
        MOVE,
        DELETE,
        RESTORE
    }

    /** The new offset in one partition. A deletion uses only the partition. */
    public record Offset(int partition, long offset, String metadata) {
        public Offset {
            check("a partition", partition, Partition.COUNT_MAX - 1);
            check("an offset", offset, Long.MAX_VALUE);
            check("the length of an offset's metadata", metadata.length(), METADATA_LENGTH_MAX);
        }
    }

    public OffsetsChange {
        offsets = List.copyOf(offsets);
        check("the length of a group id", group.length(), GROUP_LENGTH_MAX);
        check("the number of offsets", offsets.size(), Partition.COUNT_MAX);
        if (!Partition.of(topic).topic().equals(topic)) {
            throw new IllegalArgumentException("expected a whole topic, got " + topic);
        }
    }

    public KafkaCommand.KafkaOffsets request() {
        var rows = new JsonArray();
        offsets.forEach(one -> rows.add(JsonArray.of(one.partition, one.offset, one.metadata)));
        JsonObject json =
                new JsonObject()
                        .put("action", action.name())
                        .put("topic_id", topicId)
                        .put("group", group)
                        .put("offsets", rows);
        return new KafkaCommand.KafkaOffsets(topic, JsonText.toBuffer(json));
    }

    /** Throws an {@link IllegalArgumentException} if the payload is malformed. */
    public static OffsetsChange of(KafkaCommand.KafkaOffsets request) {
        try {
            var json = JsonText.parseObject(request.change());
            return new OffsetsChange(
                    Action.valueOf(json.getString("action")),
                    request.topic(),
                    json.getLong("topic_id"),
                    json.getString("group"),
                    json.getJsonArray("offsets").stream()
                            .map(row -> offsetIn((JsonArray) row))
                            .toList());
        } catch (DecodeException
                | ClassCastException
                | NullPointerException
                | IndexOutOfBoundsException malformed) {
            throw new IllegalArgumentException(
                    "expected a JSON object with action, topic_id, group and offsets", malformed);
        }
    }

    private static Offset offsetIn(JsonArray row) {
        return new Offset(row.getInteger(0), row.getLong(1), row.getString(2));
    }

    private static void check(String what, long value, long max) {
        if (value < 0 || value > max) {
            throw new IllegalArgumentException(
                    "%s must be from 0 to %d, got %d".formatted(what, max, value));
        }
    }
}
